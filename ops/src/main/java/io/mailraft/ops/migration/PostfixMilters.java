package io.mailraft.ops.migration;

import io.mailraft.ops.migration.PostfixSettings.Service;
import io.mailraft.ops.migration.PostfixSettings.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Import of milters as content checks. */
final class PostfixMilters {
  /** Size above which a check without {@code skipAboveBytes} refuses messages. */
  private static final long CHECKED_BYTES = 50L << 20;

  private final PostfixSettings postfix;
  private final ImportedSettings result;

  /** Listeners share checks only if they have the same milters in the same order. */
  private final Map<Chain, List<String>> checks = new HashMap<>();

  private int count;

  private record Chain(List<String> addresses, boolean continuesOnError) {}

  PostfixMilters(PostfixSettings postfix, ImportedSettings result) {
    this.postfix = postfix;
    this.result = result;
  }

  /** Adds the milters of a service to one of its listeners. */
  void add(Service service, String listener, long messageBytes) {
    Value milters = postfix.get(service, "smtpd_milters");
    Value onError = postfix.get(service, "milter_default_action");
    List<String> addresses = new ArrayList<>();
    for (String word : milters.words()) {
      List<String> parts = PostfixSettings.words(PostfixSettings.withoutBraces(word));
      String[] address = parts.isEmpty() ? new String[] {""} : parts.getFirst().split(":", 2);
      String type = address[0].equals("local") ? "unix" : address[0];
      if (address.length < 2 || !postfix.converts("smtpd_milters=" + type)) {
        milters.blocks("the milter " + word + " is not converted");
        continue;
      }
      if (parts.size() > 1) {
        milters.blocks("the own settings of the milter " + parts.getFirst() + " are not converted");
      }
      // Postfix looks for relative paths in its queue directory.
      String directory =
          address[1].startsWith("/") ? "" : postfix.peek("queue_directory").text() + "/";
      addresses.add(type.equals("inet") ? address[1] : "unix:" + directory + address[1]);
    }
    if (addresses.isEmpty()) {
      return;
    }
    Chain chain = new Chain(addresses, onError.word().filter("accept"::equals).isPresent());
    for (String name : checks.computeIfAbsent(chain, _ -> create(chain, messageBytes))) {
      result.cluster().add(listener, "hooks", "checks", name, "listeners");
    }
    result.task(
        "Check that the node can reach the milters in hooks.checks. If one only signs mail, such as"
            + " OpenDKIM, remove it and import its keys: mailraft dkim import");
  }

  private List<String> create(Chain chain, long messageBytes) {
    List<String> names = new ArrayList<>();
    for (String address : chain.addresses()) {
      String name = "milter" + ++count;
      names.add(name);
      result.cluster().set(address, "hooks", "checks", name, "milter");
      if (chain.continuesOnError()) {
        result.cluster().set("continue", "hooks", "checks", name, "onError");
      }
      if (messageBytes > CHECKED_BYTES) {
        result.cluster().set(messageBytes, "hooks", "checks", name, "skipAboveBytes");
      }
    }
    return names;
  }
}
