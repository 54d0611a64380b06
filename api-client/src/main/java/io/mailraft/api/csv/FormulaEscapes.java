package io.mailraft.api.csv;

/**
 * Apostrophes that keep spreadsheets from running a cell as a formula. Addresses and reasons can
 * begin with any character, and strangers choose them.
 *
 * <p>Spreadsheets of some countries also begin a cell after each semicolon. A text that has
 * apostrophes before a formula already gets one more, so that each text is read back unchanged.
 */
public final class FormulaEscapes {
  /** First characters of a formula, also in full width. */
  private static final String FORMULA_STARTS = "=+-@\uFF1D\uFF0B\uFF0D\uFF20";

  private FormulaEscapes() {}

  /** Returns a cell with an apostrophe before each formula. */
  public static String add(String text) {
    StringBuilder cell = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      cell.append(beginsFormula(text, i) ? "'" : "").append(text.charAt(i));
    }
    return cell.toString();
  }

  /** Returns the text for which {@link #add} has returned a cell. */
  public static String remove(String cell) {
    StringBuilder text = new StringBuilder(cell.length());
    for (int i = 0; i < cell.length(); i++) {
      if (cell.charAt(i) != '\'' || !beginsFormula(cell, i)) {
        text.append(cell.charAt(i));
      }
    }
    return text.toString();
  }

  private static boolean beginsFormula(String text, int start) {
    if (start > 0 && text.charAt(start - 1) != ';') {
      return false;
    }
    int first = start;
    while (first < text.length()
        && (text.charAt(first) <= ' ' || "'\"".indexOf(text.charAt(first)) >= 0)) {
      first++;
    }
    return first < text.length() && FORMULA_STARTS.indexOf(text.charAt(first)) >= 0;
  }
}
