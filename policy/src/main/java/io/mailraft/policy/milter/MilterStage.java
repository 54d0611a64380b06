package io.mailraft.policy.milter;

import java.util.List;
import java.util.Optional;

/** Events of a message that have macros. */
enum MilterStage {
  CONNECT('C'),
  HELO('H'),
  MAIL('M'),
  RCPT('R'),
  DATA('T'),
  END_OF_MESSAGE('E'),
  END_OF_HEADERS('N');

  /** The stages by the numbers with which a milter requests macros. */
  private static final List<MilterStage> NUMBERS =
      List.of(CONNECT, HELO, MAIL, RCPT, DATA, END_OF_MESSAGE, END_OF_HEADERS);

  private final char command;

  MilterStage(char command) {
    this.command = command;
  }

  /** Returns the stage with a number; empty if there is none. */
  static Optional<MilterStage> of(int number) {
    return number >= 0 && number < NUMBERS.size()
        ? Optional.of(NUMBERS.get(number))
        : Optional.empty();
  }

  /** Returns the code of the command that reports the event. */
  char command() {
    return command;
  }
}
