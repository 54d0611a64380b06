package io.mailraft.ops.migration;

import io.mailraft.ops.migration.PostfixSettings.Value;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.function.Predicate;

/**
 * Explanations for the parameters that are not converted. A parameter counts as a restriction,
 * unless a rule here shows that its loss allows no further recipient or client, and no weaker TLS.
 */
final class PostfixOmissions {
  static final String NO_MAILBOXES =
      "Mailraft has no mailboxes and no aliases, and sends mail for local domains out like all other"
          + " mail; give these domains a zone with the old server as host";

  /**
   * Explanation for some parameters.
   *
   * @param names expression for their names
   * @param values selects the values to which the rule applies
   */
  private record Rule(String names, Predicate<Value> values, boolean restricts, String reason) {}

  private static final List<Rule> RULES =
      List.of(
          harmless(
              "(command|daemon|data|html|manpage|meta|queue|readme|sample|shlib)_directory"
                  + "|(mailq|newaliases|sendmail)_path|mail_(owner|name|version)|setgid_group"
                  + "|debug_peer_(level|list)|debugger_command|import_environment|syslog_(name|facility)"
                  + "|maillog_file.*|smtpd?_tls_(loglevel|session_cache_(database|timeout))"
                  + "|smtp_tls_note_starttls_offer|tls_random_(source|exchange_name)|multi_instance_.*"
                  + "|default_database_type|enable_long_queue_ids|smtpd_client_port_logging"
                  + "|(?!smtp).*_time_limit|proxy_(read|write)_maps|smtpd_log_access_permit_actions|anvil_status_update_time",
              "concerns only the files, processes, logs and caches of Postfix"),
          harmless(
              "alias_(maps|database)|mailbox_.*|home_mailbox|mail_spool_directory|biff|luser_relay"
                  + "|local_(transport|destination_.*)|forward_path|allow_mail_to_.*|default_privs"
                  + "|virtual_(mailbox_(base|limit)|uid_maps|gid_maps|minimum_uid|transport)|lmtp_.*"
                  + "|local_recipient_maps|smtpd_reject_unlisted_recipient",
              "concerns only delivery to local mailboxes, which Mailraft does not have"),
          harmless(
              "smtpd_banner|smtpd_reject_footer|.*_reject_code|disable_vrfy_command|smtpd_delay_reject"
                  + "|smtpd_tls_received_header|smtpd_sasl_authenticated_header|bounce_template_file"
                  + "|broken_sasl_auth_clients|smtpd_discard_ehlo_keywords|show_user_unknown_table_name"
                  + "|rbl_reply_maps|bounce_size_limit|always_add_missing_headers|smtpd_peername_lookup",
              "Mailraft has its own replies, notifications and added header fields"),
          harmless(
              "default_process_limit|queue_(run_delay|minfree)|in_flow_delay|qmgr_.*|max_(use|idle)"
                  + "|initial_destination_concurrency|.*_concurrency_(failed_cohort_limit|.*_feedback)"
                  + "|smtp_connection_(cache|reuse)_.*|smtp_tls_connection_reuse|bounce_queue_lifetime"
                  + "|smtp_(connect|mail|rcpt|rset|quit|starttls|data_xfer)_timeout|smtpd_timeout"
                  + "|smtpd_(error_sleep_time|(soft|hard)_error_limit)|smtp_mx_.*_limit"
                  + "|smtp_address_preference|smtp_always_send_ehlo|smtputf8_enable|(header_size|line_length)_limit",
              "the default of Mailraft applies; see docs/reference/configuration.md"),
          harmless(
              ".*_(transport|destination)_rate_delay|.*_destination_(concurrency|recipient)_limit",
              "no zone has this limit; set rate or receivers of a zone"),
          harmless(
              "soft_bounce", "Postfix keeps refused mail in its queue, but Mailraft bounces it"),
          harmless(
              "(smtp_)?fallback_relay",
              "give this host a zone, and move mail there with a rule 'when: unreachable'"),
          harmless(
              "notify_classes|.*_notice_recipient",
              "Mailraft has alerts and webhooks instead of mail to the postmaster"),
          harmless(
              "non_smtpd_milters|internal_mail_filter_classes",
              "only mail that arrives by SMTP passes the imported milters"),
          harmless(
              "milter_(protocol|.*_macros|macro_.*|.*_timeout)",
              "Mailraft has its own protocol version, macros and timeout for milters"),
          harmless(
              "smtpd_sasl_(type|path|local_domain|service|(tls_)?security_options)|cyrus_.*",
              "the cluster has its own accounts, or asks a hook"),
          harmless("postscreen_.*", "a port with postscreen gets no listener, so it serves nobody"),
          harmless(
              "smtpd_restriction_classes", "a class matters only if a restriction refers to it"),
          harmless(
              "local_header_rewrite_clients",
              "the rules of Mailraft rewrite the header fields of all clients"),
          harmless(
              "sender_bcc_maps",
              "no copies are made; senderDomains in rewriting.copies selects by From, not by the envelope"),
          harmless(
              "masquerade_exceptions",
              "these users are rewritten, too; add rules that replace their addresses with themselves"),
          harmless("mynetworks_style", "without mynetworks, only loopback is allowed"),
          new Rule(
              "smtp_dns_support_level",
              value -> all(value, "enabled|dnssec"),
              false,
              "\"mailraft status\" shows whether Mailraft can use DNSSEC"),
          harmless("smtp_bind_address6", "add this address to the pool of the zone"),
          harmless("proxy_interfaces", "list these addresses in smtp.publicAddresses"),
          harmless(
              "smtp_tls_(cert_file|key_file|chain_files)",
              "Mailraft shows no client certificate; if a relay host needs it, set clientCertificateSecret of the zone"),
          harmless(
              "smtpd_tls_(CAfile|CApath|ask_ccert|ccert_verifydepth)",
              "Mailraft asks clients for no certificate, and sends only the chain in its certificate file"),
          harmless(
              "smtpd_tls_(dh(512|1024)_param_file|eecdh_grade)|tls_preempt_cipherlist",
              "the Java runtime chooses the key exchange and the order of ciphers"),
          new Rule(
              "smtpd?_tls_(mandatory_)?protocols",
              PostfixOmissions::allowsCurrentTls,
              false,
              "Mailraft uses only TLS 1.2 and 1.3, which this value allows"),
          new Rule(
              "smtpd?_tls_(mandatory_)?(exclude_)?ciphers",
              value ->
                  all(
                      value,
                      value.name().contains("exclude")
                          ? "anull|enull|null|adh|aecdh|exp|export|low|des|3des|rc4|md5|psk|srp|idea|seed"
                          : "high|medium|low|export"),
              false,
              "Mailraft uses only AES and ChaCha20 with certificates, which this value allows"),
          new Rule(
              "smtp_sasl_mechanism_filter",
              value -> all(value, "plain|login|cram-md5|digest-md5") && !all(value, ".*-md5"),
              false,
              "Mailraft logs in with PLAIN or LOGIN"),
          new Rule(
              "smtpd_forbid_bare_newline(_exclusions)?",
              value -> !value.text().equalsIgnoreCase("reject"),
              false,
              "Mailraft normalizes the line ends of all clients"),
          new Rule(
              "smtpd_(.*_restrictions|client_.*_limit|sender_login_maps)|content_filter",
              value -> value.isEmpty() || value.isZero(),
              false,
              "the value turns off a check that is not imported"),
          restricting(
              "virtual_alias_.*",
              "Mailraft would send this mail to the original address; write rules in rewriting.addresses"),
          restricting("virtual_mailbox_(domains|maps)", NO_MAILBOXES),
          restricting(
              "smtpd_upstream_proxy_protocol",
              "set proxies of the listener to the addresses of the load balancers"),
          restricting("smtpd_authorized_xclient_hosts", "set xclient of the listener"),
          restricting(
              "smtpd_client_.*_limit(_exceptions)?|anvil_.*",
              "use quotas, or maxConnectionsPerAddress of the listener"),
          restricting(
              "smtpd_sender_login_maps", "limit the sender domains of each account instead"),
          restricting(
              "smtpd_helo_required|strict_rfc821_envelopes|smtpd_forbid_.*",
              "Mailraft accepts some sessions that Postfix refuses with this setting"),
          restricting(
              "content_filter|smtpd_proxy_filter|.*_checks|smtpd_.*_restrictions|relay_recipient_maps",
              "mail would not pass this check; use a milter or a hook"),
          restricting(".*tls.*", "Mailraft would not apply this rule for TLS"));

  private PostfixOmissions() {}

  private static Rule harmless(String names, String reason) {
    return new Rule(names, _ -> true, false, reason);
  }

  private static Rule restricting(String names, String reason) {
    return new Rule(names, _ -> true, true, reason);
  }

  private static boolean all(Value value, String words) {
    return value.words().stream().allMatch(word -> AsciiCase.lower(word).matches(words));
  }

  private static boolean allowsCurrentTls(Value value) {
    List<String> words = List.of(AsciiCase.lower(value.text()).split("[\\s,:]+", -1));
    String old = "(sslv[23]|tlsv1|tlsv1\\.1)";
    return words.stream()
            .allMatch(word -> word.matches("|(!|>=)" + old + "|>=tlsv1\\.2|<=tlsv1\\.3"))
        || (words.containsAll(List.of("tlsv1.2", "tlsv1.3"))
            && words.stream().allMatch(word -> word.matches("!?" + old + "|tlsv1\\.[23]")));
  }

  /** Returns whether the loss of a setting can allow mail that Postfix prevents. */
  static boolean restricts(Value value) {
    return rule(value).restricts();
  }

  /** Notes a setting that is not converted. */
  static void note(Value value) {
    Rule rule = rule(value);
    value.omit(rule.reason(), rule.restricts());
  }

  private static Rule rule(Value value) {
    boolean isUnused =
        !value.isOption()
            && (PostfixConversions.ALL.contains(value.name())
                || PostfixConversions.ALL.contains("-o " + value.name()));
    if (isUnused) {
      return harmless("", "no imported listener or zone uses it");
    }
    return RULES.stream()
        .filter(rule -> value.name().matches(rule.names()) && rule.values().test(value))
        .findFirst()
        .orElseGet(() -> restricting("", "the import does not know the effect of this setting"));
  }
}
