package io.mailraft.ops.migration;

import io.mailraft.config.value.Cidr;
import io.mailraft.ops.migration.PostfixSettings.Service;
import io.mailraft.ops.migration.PostfixSettings.Value;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Clients that can relay through one service: its restrictions (postconf(5)), and mynetworks. */
final class PostfixClients {
  static final List<String> LOOPBACK = List.of("127.0.0.0/8", "::1/128");

  private static final String USUAL =
      "permit_mynetworks permit_sasl_authenticated defer_unauth_destination";

  private final PostfixSettings postfix;
  private final Service service;
  private final List<Value> lists = new ArrayList<>();

  PostfixClients(PostfixSettings postfix, Service service) {
    this.postfix = postfix;
    this.service = service;
    Stream.of("client", "helo", "sender", "recipient", "relay")
        .forEach(stage -> lists.add(postfix.get(service, "smtpd_" + stage + "_restrictions")));
    Value relay = lists.getLast();
    if (!relay.isSet() && relay.isEmpty() && lists.get(3).isEmpty()) {
      // Postfix 3.3 and later refuse all mail with these settings. Older versions have this
      // default.
      lists.add(relay.part(relay.line(), USUAL));
    }
  }

  /**
   * Returns whether a client can send to any domain. Notes each restriction that is not converted,
   * and that this client meets.
   */
  boolean canRelay(boolean isInNetworks, boolean hasLogin) {
    List<Value> skipped = new ArrayList<>();
    boolean canRelay = true;
    for (Value list : lists) {
      List<String> unknown = new ArrayList<>();
      boolean passes = passes(list, isInNetworks, hasLogin, unknown);
      canRelay &= passes;
      // Of a list that refuses the client, only the exceptions matter.
      unknown.removeIf(word -> !passes && word.matches("reject_.*|defer_.*"));
      unknown.forEach(word -> skipped.add(list.part(list.line(), word)));
      if (!passes) {
        skipped.removeIf(word -> !word.name().equals(list.name()));
        break;
      }
    }
    for (Value word : skipped) {
      word.omit(
          word.text()
              + (canRelay
                  ? " is not checked for clients that can send; use a hook or a milter"
                  : " is not converted, so clients that only it permits are refused"),
          canRelay);
    }
    return canRelay;
  }

  private boolean passes(Value list, boolean isInNetworks, boolean hasLogin, List<String> unknown) {
    List<String> words = list.words();
    for (int i = 0; i < words.size(); i++) {
      String word = AsciiCase.lower(words.get(i));
      if (word.equals("warn_if_reject") && i + 1 < words.size()) {
        // The next restriction only writes to the log.
        i += hasArgument(AsciiCase.lower(words.get(i + 1))) ? 2 : 1;
      } else if (!postfix.converts("restriction " + word)) {
        // Only the type of a table, because its name can contain a password.
        unknown.add(word.split(":", 2)[0]);
        i += hasArgument(word) ? 1 : 0;
      } else if (!word.startsWith("permit")) {
        return false;
      } else if (word.equals("permit")
          || (word.equals("permit_mynetworks") ? isInNetworks : hasLogin)) {
        return true;
      }
    }
    return true;
  }

  private static boolean hasArgument(String word) {
    return word.matches("check_.*_access|check_policy_service|.*_(rbl|rhsbl|dnswl|rhswl)_.*|sleep");
  }

  /**
   * Returns mynetworks in CIDR notation. The result never has more clients than Postfix allows.
   *
   * @param hasIpv6 whether Postfix accepts connections by IPv6
   */
  List<String> networks(boolean hasIpv6) throws IOException {
    Value value = postfix.get(service, "mynetworks");
    List<String> networks = new ArrayList<>();
    if (value.isSet()) {
      var _ = add(value, value.words(), networks, true);
    } else {
      value.differs(
          "Postfix takes the networks from the interfaces of its machine; only loopback is allowed here");
      networks.addAll(LOOPBACK);
    }
    networks.removeIf(network -> !hasIpv6 && network.contains(":"));
    return networks.stream().distinct().toList();
  }

  /** Returns false after an entry that can exclude clients from the later networks. */
  private boolean add(Value value, List<String> words, List<String> networks, boolean readsFiles)
      throws IOException {
    for (String word : words) {
      boolean isTable = word.startsWith("cidr:");
      String network = word.replace("[", "").replace("]", "");
      if (word.startsWith("!") || word.startsWith("#") || word.equalsIgnoreCase("if")) {
        value.blocks("exceptions and conditions are not converted, nor the networks after them");
        return false;
      }
      if (readsFiles
          && (isTable || word.startsWith("/"))
          && postfix.converts(isTable ? "mynetworks=cidr" : "mynetworks=FILE")) {
        for (Value line : PostfixTable.lines(postfix, value, word.substring(isTable ? 5 : 0))) {
          // The result of a table has no meaning in this parameter.
          if (!add(
              line,
              isTable ? line.words().stream().limit(1).toList() : line.words(),
              networks,
              false)) {
            return false;
          }
        }
      } else if (isNetwork(network)) {
        networks.add(network);
      } else if (!network.equalsIgnoreCase("::ffff:127.0.0.0/104")) {
        // Only the type of a table, because its name can contain a password.
        String shown = word.startsWith("[") ? word : word.split(":", 2)[0];
        value.differs(shown + " is no network like 192.0.2.0/24, and is left out");
      }
    }
    return true;
  }

  private static boolean isNetwork(String text) {
    try {
      return !AsciiCase.lower(text).startsWith("::ffff:") && Cidr.parse(text).prefix() >= 0;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}
