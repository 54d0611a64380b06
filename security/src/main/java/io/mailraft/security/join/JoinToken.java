package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.member.JoinTicket;
import io.mailraft.config.value.HostPort;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.CRC32;

/**
 * Token with which a new machine joins the cluster.
 *
 * @param secret known only to the cluster and the owner of the token
 * @param authority fingerprint of the authority that issues the certificates of the members
 * @param members Raft addresses of members
 * @param keys fingerprints of the keys of these members; empty with own certificates
 * @param ownCertificates whether the operator issues the certificates of the nodes
 */
record JoinToken(
    ByteString secret,
    ByteString authority,
    List<HostPort> members,
    Set<String> keys,
    boolean ownCertificates) {
  /** Marks the text, so that people and scanners for leaked secrets recognize it. */
  private static final String PREFIX = "mailraft-join-";

  /** Characters of the secret and the authority, which each token has. */
  private static final int CONTENT_CHARS_MIN = 64;

  static boolean resembles(String text) {
    return text.startsWith(PREFIX) && text.length() >= PREFIX.length() + CONTENT_CHARS_MIN;
  }

  /** Returns the form for operators: letters, digits, hyphens and underscores. */
  String text() {
    byte[] ticket =
        JoinTicket.newBuilder()
            .setSecret(secret)
            .setAuthority(authority)
            .addAllAddresses(members.stream().map(HostPort::toString).toList())
            .addAllKeys(keys.stream().sorted().map(ByteString::fromHex).toList())
            .setOwnCertificates(ownCertificates)
            .build()
            .toByteArray();
    ByteBuffer checked =
        ByteBuffer.allocate(ticket.length + Integer.BYTES).put(ticket).putInt(checksum(ticket));
    return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(checked.array());
  }

  /**
   * Reads the {@link #text} of a token.
   *
   * @throws IllegalArgumentException if it is incomplete or changed
   */
  static JoinToken parse(String text) {
    if (!text.startsWith(PREFIX)) {
      throw new IllegalArgumentException(
          "this is no join token; copy the text that \"mailraft node token\" printed, which begins"
              + " with "
              + PREFIX);
    }
    try {
      ByteBuffer checked =
          ByteBuffer.wrap(Base64.getUrlDecoder().decode(text.substring(PREFIX.length())));
      byte[] ticket = new byte[Math.max(0, checked.remaining() - Integer.BYTES)];
      checked.get(ticket);
      if (checked.remaining() == Integer.BYTES && checked.getInt() == checksum(ticket)) {
        JoinTicket read = JoinTicket.parseFrom(ticket);
        return new JoinToken(
            read.getSecret(),
            read.getAuthority(),
            read.getAddressesList().stream().map(HostPort::parse).toList(),
            read.getKeysList().stream()
                .map(key -> HexFormat.of().formatHex(key.toByteArray()))
                .collect(Collectors.toSet()),
            read.getOwnCertificates());
      }
    } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
      throw new IllegalArgumentException(damaged(), e);
    }
    throw new IllegalArgumentException(damaged());
  }

  private static String damaged() {
    return "the join token is incomplete or has a typing error; copy all of it";
  }

  private static int checksum(byte[] bytes) {
    CRC32 checksum = new CRC32();
    checksum.update(bytes);
    return (int) checksum.getValue();
  }

  /** Returns a text without the secret. */
  @Override
  public String toString() {
    return "join token for " + members;
  }
}
