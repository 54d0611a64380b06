package io.mailraft.config.rewriting;

import java.util.List;
import java.util.Optional;

/**
 * Changes of accepted mail: the section {@code rewriting}.
 *
 * @param addresses rules for addresses; the first one that matches an address applies
 * @param srs envelope senders of forwarded mail; empty if they are kept
 * @param headers rules for header fields; all that match a message apply
 * @param copies blind copies
 * @param footers texts below messages; all that match a message apply
 */
public record Rewriting(
    List<AddressRule> addresses,
    Optional<SrsSettings> srs,
    List<HeaderRule> headers,
    List<CopyRule> copies,
    List<FooterRule> footers) {
  /** No changes. */
  public static final Rewriting NONE =
      new Rewriting(List.of(), Optional.empty(), List.of(), List.of(), List.of());
}
