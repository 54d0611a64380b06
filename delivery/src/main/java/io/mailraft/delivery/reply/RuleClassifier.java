package io.mailraft.delivery.reply;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.receiver.ReplyRule;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Classifier that tries the operator's own rules, and then the shipped ones.
 *
 * <p>One refusal is classified several times: by the transaction, and for each recipient. A cache
 * makes the repetitions cheap.
 */
public final class RuleClassifier implements ReplyClassifier {
  private static final int CACHED_MAX = 1_000;

  /** Categories that concern one mailbox. */
  private static final Set<ReplyCategory> OF_MAILBOX =
      Set.of(ReplyCategory.RECIPIENT_UNKNOWN, ReplyCategory.MAILBOX_FULL, ReplyCategory.INACTIVE);

  private record Result(String mxHost, Classification classification) {}

  /** Rules in use, with the results that they gave, by the identity of the reply. */
  private record Rules(List<ReplyRule> own, ReplyRules shipped, Cache<SmtpReply, Result> results) {
    private Rules(List<ReplyRule> own, ReplyRules shipped) {
      this(own, shipped, Caffeine.newBuilder().weakKeys().maximumSize(CACHED_MAX).build());
    }
  }

  private volatile Rules rules = new Rules(List.of(), ShippedRules.of(ShippedRules.OLDEST));

  /**
   * Replaces the rules.
   *
   * @param own the operator's own rules
   * @param version version of the shipped rules, from {@link ShippedRules#OLDEST} to {@link
   *     ShippedRules#NEWEST}
   */
  public void use(List<ReplyRule> own, int version) {
    Rules current = rules;
    if (!current.own().equals(own) || current.shipped().version() != version) {
      rules = new Rules(List.copyOf(own), ShippedRules.of(version));
    }
  }

  /** Returns a classifier with other rules of the operator, and the same shipped rules. */
  public RuleClassifier with(List<ReplyRule> own) {
    RuleClassifier other = new RuleClassifier();
    other.use(own, rules.shipped().version());
    return other;
  }

  @Override
  public Classification classify(String mxHost, SmtpReply reply) {
    Rules current = rules;
    Result known = current.results().getIfPresent(reply);
    if (known == null || !known.mxHost().equals(mxHost)) {
      known = new Result(mxHost, classify(current, AsciiCase.lower(mxHost), reply));
      current.results().put(reply, known);
    }
    return known.classification();
  }

  private static Classification classify(Rules rules, String mxHost, SmtpReply reply) {
    boolean permanent = reply.permanent();
    ReplyText replyText = new ReplyText(reply, rules.shipped().lists());
    String text = replyText.text();
    RuleMatch match = match(rules, mxHost, text, permanent);

    // No search finds each form in which a host repeats a local part. So a refusal has effects on
    // other mail only if it means the same without any word of the local part.
    String ownText = replyText.withoutForeignWords();
    RuleMatch certain = ownText.equals(text) ? match : match(rules, mxHost, ownText, permanent);
    if (isAboutMailboxInstead(match, certain, permanent)) {
      match = certain;
    }
    ReplyCategory category = match.meaning().category();
    ReplyAction action = match.meaning().action(permanent);
    boolean doubtful =
        category != certain.meaning().category()
            || action != certain.meaning().action(permanent)
            || match.meaning().limit() != certain.meaning().limit();

    RefusalSubject subject = new RefusalSubject(replyText, reply.context());
    Classification.Scope scope =
        doubtful ? Classification.Scope.DELIVERY : subject.scope(category, ownText);
    if (action == ReplyAction.PAUSE_SOURCE
        && reply.context().stage() == ReplyContext.Stage.CONTENT
        && match.basis() != Classification.Basis.OWN_RULE
        && !subject.namesSource(text)) {
      // A link or domain in the content can be listed, too.
      action = permanent ? ReplyAction.BOUNCE : ReplyAction.DEFER;
    } else if (action == ReplyAction.SLOW_DOWN
        && (scope == Classification.Scope.DELIVERY || scope == Classification.Scope.SENDER)) {
      action = ReplyAction.DEFER;
    }
    // Words of the content must not make its recipient unknown.
    boolean unknown =
        category == ReplyCategory.RECIPIENT_UNKNOWN
            && (reply.context().stage() != ReplyContext.Stage.CONTENT
                || match(rules, mxHost, replyText.withoutContent(), permanent).meaning().category()
                    == category);
    Set<String> refused = subject.refusedAddresses();
    return new Classification(
        category,
        action,
        match.meaning().limit(),
        match.basis(),
        match.rule(),
        text,
        scope,
        unknown ? refused : Set.of(),
        RefusalCause.of(replyText, reply.context(), category, !refused.isEmpty()));
  }

  /**
   * Returns whether only a word of the local part hides that a refusal is about the mailbox, as in
   * "User rbl unknown".
   *
   * @param certain rule for the text without words of local parts
   */
  private static boolean isAboutMailboxInstead(
      RuleMatch match, RuleMatch certain, boolean permanent) {
    if (!OF_MAILBOX.contains(certain.meaning().category())) {
      return false;
    }
    boolean byText = certain.basis() != Classification.Basis.CODES;
    return switch (match.meaning().action(permanent)) {
      case PAUSE_SOURCE -> true;
      case SLOW_DOWN, SWITCH_SOURCE -> byText;
      case BOUNCE, DEFER -> byText && match.meaning().category() == ReplyCategory.TLS_REQUIRED;
    };
  }

  private static RuleMatch match(Rules rules, String mxHost, String text, boolean permanent) {
    RuleMatch shipped = rules.shipped().match(mxHost, text);
    for (ReplyRule rule : rules.own()) {
      if (rule.host().stream().allMatch(host -> host.matches(mxHost))
          && rule.pattern().matcher(text).find()) {
        return of(rule, shipped.meaning(), permanent);
      }
    }
    return shipped;
  }

  private static RuleMatch of(ReplyRule rule, ReplyMeaning shipped, boolean permanent) {
    Optional<ReplyAction> usual =
        rule.category().isPresent() ? Optional.empty() : Optional.of(shipped.action(permanent));
    return new RuleMatch(
        new ReplyMeaning(
            rule.category().orElse(shipped.category()),
            rule.action().or(() -> usual),
            HostLimit.NONE),
        Classification.Basis.OWN_RULE,
        "'" + rule.expression() + "' in replies of the cluster document");
  }
}
