package io.mailraft.ops.migration;

import java.util.ArrayList;
import java.util.List;

/**
 * Settings and mail with which Postfix judges each entry of {@link PostfixConversions}.
 *
 * <p>A case has lines of main.cf, and lines that begin with {@code master:}, {@code file NAME:} or
 * {@code ?}. The last kind is a probe: {@code ? ENTRIES | MAIL | PART OF THE RESULT}. {@link
 * ImportRig} describes the mail, and replaces the names between percent signs.
 */
final class PostfixCases {
  /**
   * Mail that shows the effect of settings.
   *
   * @param judges entries of the list on which the result depends
   */
  record Probe(List<String> judges, String mail, String expected) {}

  record Case(String name, String text) {
    List<Probe> probes() {
      List<Probe> probes = new ArrayList<>();
      for (String line : lines("? ")) {
        String[] columns = line.split(" *\\| *", -1);
        probes.add(
            new Probe(
                columns[0].isBlank() ? List.of() : List.of(columns[0].split(", ", -1)),
                columns[1],
                columns[2]));
      }
      return probes;
    }

    /** Returns the lines with a prefix, without it. */
    List<String> lines(String prefix) {
      return text.lines()
          .filter(line -> line.startsWith(prefix))
          .map(line -> line.substring(prefix.length()))
          .toList();
    }

    @Override
    public String toString() {
      return name;
    }
  }

  static final List<Case> ALL =
      List.of(
          new Case(
              "clients",
              """
              relayhost = %PLAIN%
              mynetworks = 192.0.2.1
              mynetworks = 127.0.0.1,
                # a comment between continuation lines
                %DIR%/networks cidr:%DIR%/cidr
              message_size_limit = 20000
              append_dot_mydomain = no
              inet_interfaces = all
              inet_protocols = all
              closed = permit_mynetworks, reject
              smtpd_sasl_type = dovecot
              smtpd_sasl_path = inet:%LOGINS%
              file networks: 127.0.1.0/24
              file cidr: 127.0.2.0/24 OK
              master: %L1% inet n - n - - smtpd -o myhostname=other.example.com -o smtpd_recipient_limit=1
              master:   -o mynetworks=127.0.0.9
              master: %L2% inet n - n - - smtpd -o smtpd_sasl_auth_enable=yes
              master:   -o { smtpd_client_restrictions = permit_sasl_authenticated, reject }
              master: %L3% inet n - n - - smtpd -o smtpd_sasl_auth_enable=yes -o smtpd_helo_restrictions=$closed
              master:   -o smtpd_relay_restrictions=permit_sasl_authenticated,reject_unauth_destination
              master: %L4% inet n - n - - smtpd -o smtpd_sasl_auth_enable=yes -o smtpd_sender_restrictions=$closed
              master:   -o smtpd_recipient_restrictions=permit_sasl_authenticated,reject
              master:   -o smtpd_client_restrictions=permit,reject
              ? service smtpd, service smtp, relayhost, restriction permit_mynetworks | | [delivered] PLAIN
              ? restriction defer_unauth_destination | client=127.0.0.9 | refused
              ? mynetworks=FILE | client=127.0.1.1 | delivered
              ? mynetworks=cidr | client=127.0.2.1 | delivered
              ? message_size_limit | bytes=30000 | refused
              ? append_dot_mydomain | from=ann@web01 | <ann@web01>
              ? mydestination | to=root@relay.example.com | to root@relay.example.com
              ? -o mynetworks | port=%L1% | refused
              ? -o myhostname | port=%L1% client=127.0.0.9 greeting | other.example.com
              ? -o smtpd_recipient_limit | port=%L1% client=127.0.0.9 to=a@example.net,b@example.net | 1 refused
              ? inet_interfaces, inet_interfaces=all | port=%L1% client=127.0.0.9 server=127.0.0.5 | delivered
              ? -o smtpd_client_restrictions, restriction reject | port=%L2% | refused
              ? -o smtpd_sasl_auth_enable, restriction permit_sasl_authenticated | port=%L2% client=127.0.0.9 login | delivered
              ? -o smtpd_helo_restrictions | port=%L3% client=127.0.0.9 login | refused
              ? -o smtpd_relay_restrictions, restriction reject_unauth_destination | port=%L3% | refused
              ? | port=%L3% login | delivered
              ? -o smtpd_sender_restrictions | port=%L4% client=127.0.0.9 login | refused
              ? -o smtpd_recipient_restrictions | port=%L4% | refused
              ? restriction permit | port=%L4% login | delivered
              """),
          new Case(
              "tls and milters of listeners",
              """
              relayhost = %PLAIN%
              inet_interfaces = loopback-only
              smtpd_sasl_type = dovecot
              smtpd_sasl_path = inet:%LOGINS%
              pair = %KEY% %CERT%
              logins = permit_sasl_authenticated, reject
              master: %L1% inet n - n - - smtpd -o smtpd_tls_security_level=may -o smtpd_tls_chain_files=$pair
              master:   -o smtpd_tls_auth_only=yes -o smtpd_sasl_auth_enable=yes -o smtpd_relay_restrictions=$logins
              master: %L2% inet n - n - - smtpd -o smtpd_tls_security_level=encrypt -o smtpd_tls_chain_files=%BOTH%
              master:   -o smtpd_sasl_auth_enable=yes -o smtpd_relay_restrictions=$logins
              master: %L3% inet n - n - - smtpd -o smtpd_tls_wrappermode=yes
              master:   -o smtpd_tls_cert_file=%CERT% -o smtpd_tls_key_file=%KEY%
              master: %L4% inet n - n - - smtpd -o smtpd_use_tls=yes -o smtpd_tls_cert_file=%BOTH%
              master:   -o smtpd_milters=inet:127.0.0.1:%CLOSED% -o milter_default_action=accept
              master: %L9% inet n - n - - smtpd -o smtpd_use_tls=yes -o smtpd_tls_cert_file=%BOTH%
              master:   -o smtpd_sasl_auth_enable=yes -o smtpd_relay_restrictions=$logins
              master:   -o smtpd_sasl_security_options=noplaintext -o smtpd_sasl_tls_security_options=noanonymous
              master: %L5% inet n - n - - smtpd -o smtpd_enforce_tls=yes -o smtpd_tls_cert_file=%BOTH%
              master:   -o smtpd_sasl_auth_enable=yes -o smtpd_relay_restrictions=$logins
              master: %L6% inet n - n - - smtpd -o smtpd_use_tls=yes -o smtpd_tls_security_level=none
              master:   -o smtpd_tls_cert_file=%BOTH% -o smtpd_milters=inet:%MILTER%
              master: %L7% inet n - n - - smtpd -o smtpd_milters=unix:%SOCKET%
              master: %L8% inet n - n - - smtpd -o smtpd_milters=inet:127.0.0.1:%CLOSED%
              master:   -o milter_default_action=tempfail
              ? -o smtpd_tls_security_level, smtpd_tls_security_level=may, -o smtpd_tls_chain_files | port=%L1% starttls login | delivered
              ? -o smtpd_tls_auth_only | port=%L1% login | refused
              ? smtpd_tls_security_level=encrypt | port=%L2% login | refused
              ? | port=%L2% starttls login | delivered
              ? -o smtpd_tls_wrappermode, -o smtpd_tls_cert_file, -o smtpd_tls_key_file | port=%L3% tls | delivered
              ? -o smtpd_use_tls, -o milter_default_action, milter_default_action=accept | port=%L4% starttls | delivered
              ? inet_interfaces=loopback-only | port=%L4% server=127.0.0.5 | refused
              ? -o smtpd_enforce_tls | port=%L5% login | refused
              ? | port=%L5% starttls login | delivered
              ? smtpd_tls_security_level=none | port=%L6% starttls | refused
              ? -o smtpd_milters, smtpd_milters=inet | port=%L6% | X-Milter: seen
              ? | port=%L9% login | refused
              ? | port=%L9% starttls login | delivered
              ? smtpd_milters=unix | port=%L7% | X-Milter: seen
              ? milter_default_action=tempfail | port=%L8% | refused
              """),
          new Case(
              "routes of recipients",
              """
              inet_interfaces = localhost
              recipient_delimiter = +
              smtp_tcp_port = %MX%
              mydomain = example.org
              smtp_helo_name = ${{$compatibility_level} >=level {3.6} ? {new} : {old}}.$mydomain
              transport_maps = hash:%DIR%/h, btree:%DIR%/b, lmdb:%DIR%/l, cdb:%DIR%/c, texthash:%DIR%/t,
                inline:{ {i.example = smtp:%OTHER%}, h.example=smtp:%PLAIN% }
              smtp_tls_policy_maps = inline:{ city.example=encrypt, .city.example=encrypt, %SELF%=none }
              smtp_tls_security_level = may
              file h: h.example smtp:%OTHER%
              file b: .b.example smtp:%OTHER%
              file l: bob@l.example smtp:%OTHER%
              file c: c.example own:%PLAIN%
              file t: bank.example strict:
              file t: self.example smtp:%SELF%
              file t: six.example smtp:%SIX%
              master: own unix - - n - - smtp -o smtp_bind_address=127.0.0.7 -o smtp_helo_name=own.example.com
              master: strict unix - - n - - smtp -o smtp_tls_security_level=encrypt
              master: %L1% inet n - n - - smtpd
              ? smtp_tcp_port, compatibility_level, mydomain | | MX clear new.example.org
              ? inet_interfaces=localhost | port=%L1% server=127.0.0.5 | refused
              ? transport_maps, transport_maps key NAME, table hash | to=bob@h.example | OTHER
              ? | to=bob@a.h.example | MX
              ? transport_maps key SUBDOMAINS, table btree | to=bob@a.b.example | OTHER
              ? | to=bob@b.example | MX
              ? transport_maps key ADDRESS, table lmdb, recipient_delimiter, recipient_delimiter=+ | to=bob+x@l.example | OTHER
              ? table inline | to=bob@i.example | OTHER
              ? table cdb, -o smtp_bind_address, -o smtp_helo_name | to=bob@c.example | own.example.com from 127.0.0.7
              ? table texthash, -o smtp_tls_security_level, smtp_tls_security_level=encrypt | to=bob@bank.example | deferred
              ? smtp_tls_policy_maps, smtp_tls_policy_maps key NAME | to=bob@city.example | deferred
              ? smtp_tls_policy_maps key SUBDOMAINS | to=bob@a.city.example | deferred
              ? smtp_tls_policy_maps key NEXT_HOP, smtp_tls_security_level=none | to=bob@self.example | SELF clear
              ? inet_protocols, inet_protocols=ipv4 | to=bob@six.example outcome=no | nothing
              """),
          new Case(
              "tls to relay hosts",
              """
              inet_interfaces = all
              inet_protocols = all
              smtp_use_tls = yes
              smtp_tls_CAfile = %CA%
              parent_domain_matches_subdomains = transport_maps
              smtp_sasl_tls_security_options = noanonymous
              transport_maps = texthash:%DIR%/t
              file t: * smtp:%SELF%
              file t: a.example verifying:%TRUSTED%
              file t: b.example verifying:%SELF%
              file t: c.example secure:%TRUSTED%
              file t: d.example secure:%SELF%
              file t: e.example wrapped:%WRAPPED%
              file t: f.example login:%LOGIN%
              file t: six.example smtp:%SIX%
              master: verifying unix - - n - - smtp -o smtp_tls_security_level=verify
              master: secure unix - - n - - smtp -o smtp_tls_security_level=secure
              master: wrapped unix - - n - - smtp -o smtp_tls_security_level=encrypt -o smtp_tls_wrappermode=yes
              master: login unix - - n - - smtp -o smtp_tls_security_level=encrypt -o smtp_sasl_auth_enable=yes
              master:   -o smtp_sasl_password_maps=static:ann:s3cret
              ? smtp_use_tls, smtp_tls_security_level=may, transport_maps key STAR | | SELF tls
              ? smtp_tls_CAfile, parent_domain_matches_subdomains | to=bob@x.a.example | TRUSTED tls
              ? smtp_tls_security_level=verify | to=bob@b.example | deferred
              ? | to=bob@c.example | TRUSTED tls
              ? smtp_tls_security_level=secure | to=bob@d.example | deferred
              ? -o smtp_tls_wrappermode | to=bob@e.example | WRAPPED tls
              ? -o smtp_sasl_auth_enable, -o smtp_sasl_password_maps, smtp_sasl_password_maps key ANY, smtp_sasl_tls_security_options | to=bob@f.example | LOGIN tls
              ? inet_protocols=all | to=bob@six.example | SIX
              """),
          new Case(
              "routes and logins of senders",
              """
              default_transport = relay
              relayhost = %PLAIN%
              smtp_tls_security_level = none
              smtp_sasl_auth_enable = yes
              smtp_sasl_password_maps = texthash:%DIR%/p
              sender_dependent_relayhost_maps = inline:{ @a.example=%OTHER%, ann@a.example=DUNNO,
                ann@b.example=%OTHER%, <>=%NAMED% }
              sender_dependent_default_transport_maps = inline:{ @c.example=relay:%NAMED%,
                ann@c.example=DUNNO, ann@d.example=relay:%OTHER% }
              sender_canonical_maps = inline:{ old@e.example=joe@a.example }
              file p: %PLAIN% hop:s3cret
              file p: named.example name:s3cret
              file p: ann@f.example address:s3cret
              file p: @f.example domain:s3cret
              master: relay unix - - n - - smtp -o smtp_sender_dependent_authentication=yes
              master:   -o smtp_sasl_security_options=noanonymous
              ? default_transport, -o smtp_sasl_security_options, smtp_sasl_password_maps key NEXT_HOP | | as hop
              ? sender_dependent_relayhost_maps, sender_dependent_relayhost_maps key DOMAIN | from=joe@a.example | OTHER
              ? sender_dependent_relayhost_maps=dunno | from=ann@a.example | PLAIN
              ? sender_dependent_relayhost_maps key ADDRESS | from=ann@b.example | OTHER
              ? sender_dependent_relayhost_maps key NULL_SENDER, smtp_sasl_password_maps key NAME | from= | as name
              ? sender_dependent_default_transport_maps, sender_dependent_default_transport_maps key DOMAIN | from=joe@c.example | as name
              ? sender_dependent_default_transport_maps=dunno | from=ann@c.example | as hop
              ? sender_dependent_default_transport_maps key ADDRESS | from=ann@d.example | OTHER
              ? -o smtp_sender_dependent_authentication, smtp_sasl_password_maps key ADDRESS | from=ann@f.example | as address
              ? smtp_sasl_password_maps key DOMAIN | from=joe@f.example | as domain
              ? | from=old@e.example | OTHER
              """),
          new Case(
              "limits and timeouts",
              """
              relayhost = %PLAIN%
              sender_dependent_default_transport_maps = inline:{ <>=smtp:%OTHER% }
              transport_maps = inline:{ a.example=few:%PLAIN%, b.example=one:%PLAIN%, c.example=slow:%PLAIN%,
                d.example=smtp:%MUTE% }
              few_destination_concurrency_limit = 1
              few_destination_recipient_limit = 2
              slow_destination_rate_delay = 2s
              smtp_helo_timeout = 4
              smtp_data_init_timeout = 4s
              smtp_data_done_timeout = 4s
              master: few unix - - n - - smtp
              master: one unix - - n - 1 smtp
              master: slow unix - - n - - smtp
              ? sender_dependent_default_transport_maps key NULL_SENDER | from= | OTHER
              ? TRANSPORT_destination_concurrency_limit | to=slow@a.example messages=4 | one connection
              ? TRANSPORT_destination_recipient_limit | to=a@a.example,b@a.example,c@a.example,d@a.example,e@a.example largest | at most 2
              ? service maxproc | to=slow@b.example messages=4 | one connection
              ? TRANSPORT_destination_rate_delay | to=bob@c.example messages=3 paced | with pauses
              ? smtp_helo_timeout | to=bob@d.example | deferred
              ? smtp_data_init_timeout | to=mute-data@example.net | deferred
              ? smtp_data_done_timeout | to=mute-dot@example.net | deferred
              """),
          new Case(
              "general limits, and warnings",
              """
              transport_maps = static:smtp:%PLAIN%
              default_destination_concurrency_limit = 1
              default_destination_recipient_limit = 2
              queue_run_delay = 1s
              minimal_backoff_time = 3s
              maximal_backoff_time = 6s
              delay_warning_time = 2s
              ? table static, transport_maps key ANY, default_destination_concurrency_limit | to=slow@example.net messages=4 | one connection
              ? default_destination_recipient_limit | to=a@example.net,b@example.net,c@example.net largest | at most 2
              ? delay_warning_time, minimal_backoff_time, maximal_backoff_time | to=later@example.net outcome=no | notice delayed
              """),
          new Case(
              "rate of a relay host, and expiry",
              """
              relayhost = %PLAIN%
              default_destination_rate_delay = 2s
              queue_run_delay = 1s
              minimal_backoff_time = 3s
              maximal_backoff_time = 3s
              maximal_queue_lifetime = 20s
              ? default_destination_rate_delay | messages=3 paced | with pauses
              ? maximal_queue_lifetime | to=later@example.net outcome=no | notice failed
              """),
          new Case(
              "test system",
              """
              relayhost = %PLAIN%
              recipient_canonical_maps = static:test@example.com
              recipient_canonical_classes = envelope_recipient
              sender_canonical_maps = regexp:%DIR%/senders
              sender_canonical_classes = envelope_sender
              header_checks = pcre:%DIR%/headers
              file senders: /.+/ noreply@example.com
              file headers: /^X-Mailer:/ IGNORE
              ? recipient_canonical_maps, ADDRESS_MAPS key ANY, ADDRESS_MAPS=ADDRESS | | to test@example.com
              ? sender_canonical_maps, table regexp | | <noreply@example.com>
              ? recipient_canonical_classes, sender_canonical_classes | | From: ann@example.org; To: bob@example.net
              ? header_checks, header_checks=IGNORE, table pcre | | To: bob@example.net.
              ? | to=root | to test@example.com
              """),
          new Case(
              "canonical addresses",
              """
              relayhost = %PLAIN%
              myorigin = example.com
              recipient_delimiter = +
              canonical_maps = texthash:%DIR%/c
              canonical_classes = envelope_sender, envelope_recipient, header_sender
              sender_canonical_maps = inline:{ a@s.example=one@example.org, b@s.example=two@example.org }
              masquerade_domains = !keep.corp.example, eu.corp.example, corp.example
              masquerade_classes = envelope_sender
              always_bcc = archive@example.org
              recipient_bcc_maps = inline:{ @copy.example=copy@example.org }
              smtp_header_checks = regexp:{ {/^x-mailer:.*/ IGNORE} }
              file c: @old.example @new.example
              file c: Ann@old.example ann.doe@example.org
              file c: joe joe.doe
              ? canonical_maps, ADDRESS_MAPS key DOMAIN, ADDRESS_MAPS=DOMAIN | from=eve+x@old.example | <eve+x@new.example>
              ? ADDRESS_MAPS key ADDRESS | from=ann@OLD.example | <ann.doe@example.org>
              ? canonical_classes | to=ann+x@old.example | To: ann+x@old.example
              ? ADDRESS_MAPS key NAME, ADDRESS_MAPS=NAME, myorigin | from=joe@example.com | <joe.doe@example.com>
              ? | from=joe | <joe.doe@example.com>
              ? | from=joe@example.org | <joe@example.org>
              ? | from=b@s.example to=a@s.example | <two@example.org>
              ? masquerade_domains, masquerade_classes | from=ann@a.b.corp.example | <ann@corp.example>
              ? | from=ann@eu.corp.example | <ann@eu.corp.example>
              ? | from=ann@a.eu.corp.example | <ann@eu.corp.example>
              ? masquerade_domains=!DOMAIN | from=ann@keep.corp.example | <ann@keep.corp.example>
              ? | from=ann@a.keep.corp.example | <ann@a.keep.corp.example>
              ? always_bcc, smtp_header_checks | | to archive@example.org; From: ann@example.org; To: bob@example.net.
              ? recipient_bcc_maps, recipient_bcc_maps key DOMAIN | to=bob@copy.example | to copy@example.org
              """),
          new Case(
              "generic addresses",
              """
              relayhost = %PLAIN%
              recipient_delimiter = +
              smtp_generic_maps = inline:{ root@web01.internal=ops@example.com, @db.internal=db@example.com }
              ? smtp_generic_maps | from=root+x@web01.internal to=ann@db.internal | <ops@example.com> to db@example.com
              """));

  private PostfixCases() {}
}
