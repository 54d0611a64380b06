package io.mailraft.config.hook;

import java.net.URI;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Check of messages by a program, before they are queued. A message must match every list that is
 * not empty.
 *
 * @param name name in the cluster document, logs and metrics
 * @param scanner program that checks messages
 * @param actions what follows from actions of the program, by their names in lower case; others
 *     have their usual meaning
 * @param listeners names of listeners
 * @param zones zones, of which a recipient must have one
 * @param accounts accounts in lower case
 * @param bytesMax size in bytes of the largest message that is checked
 * @param skipsLarger whether larger messages pass unchecked; otherwise they are refused
 * @param dryRun whether the result is only logged
 * @param limits limits of the calls
 */
public record ContentCheck(
    String name,
    Scanner scanner,
    Map<String, CheckResult> actions,
    List<String> listeners,
    List<String> zones,
    List<String> accounts,
    long bytesMax,
    boolean skipsLarger,
    boolean dryRun,
    HookLimits limits) {

  /** Program that checks messages. */
  public sealed interface Scanner {}

  /**
   * Worker of rspamd.
   *
   * @param url base URL
   * @param headers additional header fields of the requests
   */
  public record Rspamd(URI url, SecretHeaders secretHeaders, Map<String, String> headers)
      implements Scanner {
    public Rspamd {
      headers = Collections.unmodifiableMap(new LinkedHashMap<>(headers));
    }
  }

  /** Program that speaks Sendmail's milter protocol. */
  public record Milter(MilterAddress address) implements Scanner {}

  public ContentCheck {
    actions = Collections.unmodifiableMap(new LinkedHashMap<>(actions));
    listeners = List.copyOf(listeners);
    zones = List.copyOf(zones);
    accounts = List.copyOf(accounts);
  }
}
