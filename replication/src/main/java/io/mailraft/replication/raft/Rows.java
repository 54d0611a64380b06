package io.mailraft.replication.raft;

import com.google.common.base.Joiner;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;

/** Parser of the rows that state machines store. */
public final class Rows {
  private Rows() {}

  /**
   * Parses a row.
   *
   * @param name parts of the name of the row in an error, like "row of message" and an id
   * @throws ApplyException if the row is damaged
   */
  public static <T> T parse(Parser<T> parser, byte[] row, Object... name) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new ApplyException("cannot parse " + Joiner.on(' ').join(name), e);
    }
  }
}
