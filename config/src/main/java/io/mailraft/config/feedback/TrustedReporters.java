package io.mailraft.config.feedback;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.TextForm;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reporters whose complaints and late bounces can start a sanction ({@code reports.trusted}).
 *
 * @param domains signing domains of DKIM, as A-labels in lower case; subdomains do not count
 * @param networks networks of the clients that deliver the reports
 */
public record TrustedReporters(Set<String> domains, List<Cidr> networks) {
  public static final TrustedReporters NONE = new TrustedReporters(Set.of(), List.of());

  private static final int ENTRIES_MAX = 1_000;
  private static final TextForm IPV4 = TextForm.of("0-9.", 1, 255);

  public TrustedReporters {
    domains = Set.copyOf(domains);
    networks = List.copyOf(networks);
  }

  /** Reads the key {@code trusted} of the section {@code reports}. */
  static TrustedReporters read(YamlSection reports) {
    List<TrustedReporters> entries =
        reports.list("trusted", List.of(), ENTRIES_MAX, TrustedReporters::entry);
    return new TrustedReporters(
        entries.stream().flatMap(entry -> entry.domains().stream()).collect(Collectors.toSet()),
        entries.stream().flatMap(entry -> entry.networks().stream()).toList());
  }

  private static TrustedReporters entry(String text) {
    if (text.contains("/") || text.contains(":") || IPV4.matches(text)) {
      return new TrustedReporters(Set.of(), List.of(Cidr.parse(text)));
    }
    return DomainName.of(text)
        .filter(name -> name.indexOf('.') > 0)
        .map(name -> new TrustedReporters(Set.of(name), List.of()))
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text)
                    + " is neither a domain nor a network, like fbl.example.net or 192.0.2.0/24"));
  }
}
