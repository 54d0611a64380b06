package io.mailraft.ingress.submission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Signing;
import io.mailraft.api.log.SigningRight;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.value.DomainName;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.mail.header.HeaderSectionFilter;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountLimits;
import io.mailraft.security.account.DomainOwners;
import io.mailraft.security.account.DomainOwners.Ownership;
import io.mailraft.security.account.Reservations;
import io.mailraft.security.account.SendingPolicy;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Senders, zones and signatures that a client gets while other accounts have reservations. */
class SenderRightsTest {
  private static final Map<String, String> OWNERS =
      Map.of("bank.example", "BANK", "loans.bank.example", "LOANS", "express.example", "LIST");

  private static final Reservations RESERVED =
      new Reservations(
          new DomainOwners() {
            @Override
            public Optional<Ownership> find(String name) {
              return Optional.ofNullable(OWNERS.get(name))
                  .map(owner ->
                      new Ownership(name + " 1", name, true, List.of(owner), Optional.empty()))
                  .or(() -> DomainName.parent(name).flatMap(this::find));
            }

            @Override
            public List<String> names(Optional<String> owner) {
              return List.copyOf(OWNERS.keySet());
            }

            @Override
            public boolean isEmpty() {
              return false;
            }

            @Override
            public boolean hasHadDomain(String accountId) {
              return OWNERS.containsValue(accountId);
            }
          },
          Set.of("own", "default"),
          ClusterDocumentSettings.NONE);

  enum Client {
    PLAIN(AccountLimits.NONE),
    ANY(AccountLimits.ANY_DOMAIN),
    BANK(AccountLimits.ofHook(List.of(), List.of("own"))),
    LOANS(AccountLimits.NONE),
    HOOK(AccountLimits.ofHook(List.of("bank.example"), List.of("own"))),
    LIST(
        new AccountLimits(
            List.of(),
            false,
            List.of(),
            Set.of(),
            List.of(),
            List.of(),
            0,
            new SendingPolicy(
                1, Priority.NORMAL, Optional.empty(), true, Optional.empty(), false)));

    @SuppressWarnings("ImmutableEnumChecker") // The record copies its collections.
    private final AccountLimits limits;

    Client(AccountLimits limits) {
      this.limits = limits;
    }

    SenderRights rights() {
      return SenderRights.of(
          new Account(name(), false, Set.of(AccessRight.SEND), limits, "password"),
          () -> true,
          () -> Optional.of(RESERVED));
    }
  }

  /** Returns a header section, without a From field for an empty value. */
  private static ParsedHeaders from(String value) {
    byte[] section =
        ((value.isEmpty() ? "" : "From: " + value + "\r\n") + "\r\n")
            .getBytes(StandardCharsets.UTF_8);
    HeaderSectionFilter filter = new HeaderSectionFilter(1 << 20);
    assertThat(filter.accept(section, 0, section.length)).isEqualTo(section.length);
    return filter.seal("example.com", Instant.EPOCH);
  }

  private static String refusal(SenderRights rights, String sender, String from) {
    try {
      SenderCheck.check(rights, sender, from(from));
      return "";
    } catch (QueueException e) {
      return String.valueOf(e.getMessage());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PLAIN | a@free.example      | a@free.example                 | ''
          BANK  | a@news.bank.example | a@bank.example                 | ''
          PLAIN | a@bank.example      | a@free.example                 | The domain bank.example is reserved for its owners (MAIL FROM)
          PLAIN | ''                  | a@a.b.bank.example             | The domain a.b.bank.example is reserved for its owners (From field)
          PLAIN | a@free.example      | a@free.example, b@bank.example | The domain bank.example is reserved for its owners (From field)
          PLAIN | a@bank..example     | a@free.example                 | Cannot send mail from an invalid domain (MAIL FROM)
          BANK  | ''                  | a@bank.example                 | ''
          BANK  | a@free.example      | a@bank.example                 | The account cannot send mail from free.example (MAIL FROM)
          BANK  | a@bank.example      | a@loans.bank.example           | The account cannot send mail from loans.bank.example (From field)
          ANY   | a@bank.example      | a@news.shop.example            | ''
          """)
  void i12_each_sender_domain_must_be_allowed(
      Client client, String sender, String from, String refusal) {
    assertThat(refusal(client.rights(), sender, from)).isEqualTo(refusal);
  }

  @ParameterizedTest
  @CsvSource({
    "true, false, true, ''",
    "true, false, false, The domain bank.example is reserved for its owners (MAIL FROM)",
    "true, true, true, The account does not have the right to send mail",
    "false, false, true, The account does not have the right to send mail"
  })
  void i12_the_listener_decides_about_clients_without_an_account(
      boolean maySend, boolean required, boolean anyDomain, String refusal) {
    SenderRights rights =
        SenderRights.withoutAccount(
            maySend,
            new ListenerAuth(required, false, true, Optional.of(anyDomain)),
            () -> Optional.of(RESERVED));
    assertThat(refusal(rights, "a@bank.example", "a@bank.example")).isEqualTo(refusal);
  }

  @ParameterizedTest
  @CsvSource({
    "Bank <a@bank.example>, The domain bank.example is reserved for its owners (Sender field)",
    "a@other.example, ''",
    "root, ''"
  })
  void i12_the_sender_field_cannot_name_a_reserved_domain(String field, String refusal) {
    assertThat(
            refusal(Client.PLAIN.rights(), "a@free.example", "a@free.example\r\nSender: " + field))
        .isEqualTo(refusal);
  }

  @Test
  void i12_no_domain_is_free_before_the_accounts_are_read() {
    SenderRights starting =
        SenderRights.of(new Account("shop", false), () -> true, Optional::empty);
    assertThatThrownBy(() -> starting.problem("free.example")).isInstanceOf(QueueException.class);
  }

  @Test
  void i12_a_reserved_zone_is_only_for_accounts_that_name_it() throws QueueException {
    List<String> zones = List.of("default", "bulk", "own");
    assertThat(zones.stream().filter(Client.ANY.rights().usableZones()))
        .containsExactly("default", "bulk");
    assertThat(zones.stream().filter(Client.BANK.rights().usableZones())).containsExactly("own");
    assertThat(zones).allMatch(Client.BANK.rights().openZones());
  }

  @Test
  void i12_the_limits_of_a_hook_replace_only_those_that_it_returns() {
    AccountLimits bank = Client.HOOK.limits;
    assertThat(AccountLimits.ANY_DOMAIN.with(bank)).isEqualTo(bank);
    assertThat(bank.with(AccountLimits.NONE).zones()).isEqualTo(bank.zones());
    assertThat(AccountLimits.ANY_DOMAIN.with(AccountLimits.NONE).anyDomain()).isTrue();
  }

  /** The From field is the one after rules and hooks, so the client may have no right to it. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          BANK  | a@news.bank.example                  | false | SIGN_OWNER      | news.bank.example | false
          BANK  | a@bank.example                       | true  | SIGN_OWNER      | bank.example      | false
          BANK  | a@bank.example, b@loans.bank.example | false | SIGN_NONE       | bank.example      | true
          LOANS | a@bank.example                       | false | SIGN_NONE       | bank.example      | false
          HOOK  | a@bank.example                       | false | SIGN_GRANTED    | bank.example      | false
          HOOK  | a@news.bank.example                  | false | SIGN_NONE       | news.bank.example | false
          PLAIN | a@free.example                       | false | SIGN_NONE       | free.example      | false
          PLAIN | a@free.example                       | true  | SIGN_NEVER      | ''                | false
          ANY   | a@news.bank.example                  | false | SIGN_ANY_DOMAIN | news.bank.example | false
          LIST  | a@bank.example                       | false | SIGN_OWNER      | express.example   | false
          """)
  void i12_only_domains_that_the_client_may_use_are_signed(
      Client client,
      String from,
      boolean returning,
      SigningRight right,
      String domain,
      boolean ambiguous)
      throws QueueException {
    Signing signing =
        SigningDecision.of(client.rights(), "list@express.example", from(from), returning);
    assertThat(signing.toBuilder().clearReason().clearDomainId().build())
        .isEqualTo(
            Signing.newBuilder()
                .setRight(right)
                .setDomain(domain)
                .setAmbiguous(ambiguous)
                .setForeignFrom(client == Client.LIST)
                .build());
  }

  private static Signing signing(String sender, String from) throws QueueException {
    return SigningDecision.of(Client.PLAIN.rights(), sender, from(from), false);
  }

  @Test
  void i12_the_envelope_sender_counts_if_there_is_no_from_field() throws QueueException {
    assertThat(signing("a@bank.example", "").getRight()).isEqualTo(SigningRight.SIGN_NONE);
    assertThat(signing("a@free.example", "").getDomain()).isEqualTo("free.example");
    assertThat(signing("a@[192.0.2.1]", "").getDomain()).isEmpty();
    assertThat(signing("", "").getRight()).isEqualTo(SigningRight.SIGN_NONE);
  }

  @ParameterizedTest
  @CsvSource({"10, SIGN_NONE", "11, SIGN_NEVER"})
  void a_from_field_with_many_domains_is_not_signed(int domains, SigningRight scope)
      throws QueueException {
    String from =
        IntStream.range(0, domains)
            .mapToObj(n -> "a@d" + n + ".example")
            .collect(Collectors.joining(", "));
    assertThat(signing("", from).getRight()).isEqualTo(scope);
  }

  @Test
  void i12_mail_is_returning_if_an_srs_recipient_was_replaced() {
    List<RecipientAddress> srs =
        List.of(new RecipientAddress("SRS0=hash=tt=example.org=a@example.com", "example.com"));
    List<RecipientAddress> plain = List.of(new RecipientAddress("a@example.org", "example.org"));
    assertThat(SigningDecision.isReturning(srs, plain)).isTrue();
    assertThat(SigningDecision.isReturning(srs, srs)).isFalse();
    assertThat(SigningDecision.isReturning(plain, srs)).isFalse();
  }

  @Test
  void i12_only_a_stored_decision_allows_signatures() throws QueueException {
    assertThat(SigningDecision.stored(Envelope.getDefaultInstance()))
        .isEqualTo(SigningPermission.NONE);
    Envelope decided = Envelope.newBuilder().setSigning(signing("", "a@news.bank.example")).build();
    assertThat(SigningDecision.stored(decided))
        .isEqualTo(
            new SigningPermission(
                SigningPermission.Right.NONE,
                "news.bank.example",
                "",
                false,
                false,
                false,
                "",
                ""));
  }
}
