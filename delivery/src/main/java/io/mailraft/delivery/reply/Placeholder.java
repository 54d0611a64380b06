package io.mailraft.delivery.reply;

/** Replacement of a part of a reply that the host only repeats. */
enum Placeholder {
  ADDRESS("<address>", "@"),
  DOMAIN("<domain>", "%"),
  ID("<id>", "%");

  private final String text;
  private final String word;

  Placeholder(String text, String word) {
    this.text = text;
    this.word = word;
  }

  /** Returns the form in the text that the operator's rules see. */
  String text() {
    return text;
  }

  /** Returns the form in the phrases of the shipped rules. */
  String word() {
    return word;
  }
}
