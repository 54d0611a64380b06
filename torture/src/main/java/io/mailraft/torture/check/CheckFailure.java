package io.mailraft.torture.check;

/**
 * Failure of a check.
 *
 * @param check the check that failed
 * @param text description of the failure, with an example if there is one
 */
public record CheckFailure(Check check, String text) {
  @Override
  public String toString() {
    return check.label() + ": " + text;
  }
}
