package io.mailraft.admin.domain.spf;

import static java.util.Objects.requireNonNull;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Expansion of macros in the domains of an SPF record (RFC 7208 7).
 *
 * @param client address of the SMTP client
 * @param sender envelope sender with a local part
 * @param helo HELO name
 */
record SpfMacros(InetAddress client, String sender, String helo) {
  private static final Pattern MACRO =
      Pattern.compile("%(?:\\{([a-zA-Z])([0-9]*)([rR]?)([-.+,/_=]*)}|([%_-]))");
  private static final int NAME_CHARS_MAX = 253;

  /**
   * Expands a domain. A result that is too long loses labels on its left side.
   *
   * @param domain current domain
   * @param clientName validated name of the client, for the macro {@code p}
   */
  String expand(String text, String domain, String clientName) throws SpfException {
    StringBuilder expanded = new StringBuilder();
    Matcher macro = MACRO.matcher(text);
    int end = 0;
    while (macro.find()) {
      expanded.append(text, end, macro.start());
      end = macro.end();
      if (macro.group(5) != null) {
        expanded.append(
            switch (macro.group(5)) {
              case "_" -> " ";
              case "-" -> "%20";
              default -> "%";
            });
      } else {
        expanded.append(transformed(macro, domain, clientName));
      }
    }
    String name = expanded.append(text, end, text.length()).toString();
    if (name.length() > NAME_CHARS_MAX) {
      int dot = name.indexOf('.', name.length() - NAME_CHARS_MAX - 1);
      name = name.substring((dot < 0 ? name.lastIndexOf('.') : dot) + 1);
    }
    return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }

  private String transformed(Matcher macro, String domain, String clientName) throws SpfException {
    char letter = requireNonNull(macro.group(1)).charAt(0);
    String delimiters =
        requireNonNull(macro.group(4)).isEmpty() ? "." : requireNonNull(macro.group(4));
    List<String> parts =
        Splitter.on(CharMatcher.anyOf(delimiters))
            .splitToList(value(Character.toLowerCase(letter), domain, clientName));
    if (!requireNonNull(macro.group(3)).isEmpty()) {
      parts = parts.reversed();
    }
    if (!requireNonNull(macro.group(2)).isEmpty()) {
      int kept = macro.group(2).length() > 4 ? 10_000 : Integer.parseInt(macro.group(2));
      if (kept == 0) {
        throw SpfException.permanent("the macro '" + macro.group() + "' keeps no labels");
      }
      parts = parts.subList(Math.max(0, parts.size() - kept), parts.size());
    }
    String value = String.join(".", parts);
    return Character.isUpperCase(letter)
        ? URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20")
        : value;
  }

  private String value(char letter, String domain, String clientName) {
    int at = sender.lastIndexOf('@');
    return switch (letter) {
      case 's' -> sender;
      case 'l' -> sender.substring(0, at);
      case 'o' -> sender.substring(at + 1);
      case 'd' -> domain;
      case 'i' -> dotted(client);
      case 'p' -> clientName;
      case 'v' -> client.getAddress().length == 4 ? "in-addr" : "ip6";
      default -> helo;
    };
  }

  /** Returns an IPv4 address in its usual form, or the hexadecimal digits of an IPv6 address. */
  private static String dotted(InetAddress address) {
    if (address.getAddress().length == 4) {
      return address.getHostAddress();
    }
    StringBuilder digits = new StringBuilder();
    for (byte b : address.getAddress()) {
      digits.append(Character.forDigit((b >> 4) & 15, 16)).append('.');
      digits.append(Character.forDigit(b & 15, 16)).append('.');
    }
    return digits.substring(0, digits.length() - 1);
  }
}
