package io.mailraft.ingress.submission;

import com.google.common.base.Splitter;
import io.mailraft.config.value.ListNames;
import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.ProviderField;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.runtime.text.AsciiCase;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;

/**
 * Effect of the {@linkplain ProviderField header fields for Mailgun and Amazon SES} on a message.
 *
 * @param options options of the submission, with those of the fields
 * @param isTest whether the message must not be delivered
 * @param isForMailgun whether the client has written the message for Mailgun
 * @param tagLists lists that the tags for Mailgun stand for
 */
public record ProviderInstructions(
    SubmissionOptions options, boolean isTest, boolean isForMailgun, List<String> tagLists) {
  /** Decision about a message in test mode. It is stored, so that its sender can look it up. */
  static final HookDecision TEST_MODE =
      HookDecision.discarded("test mode: the message has X-Mailgun-Drop-Message");

  private static final Splitter TAGS = Splitter.on(',').trimResults().omitEmptyStrings();
  private static final Splitter NAME_AND_VALUE = Splitter.on('=').limit(2).trimResults();

  /** Returns the instructions of a message without such fields. */
  static ProviderInstructions of(SubmissionOptions given) {
    List<String> tags = given.isOfMailgun() ? given.tags() : List.of();
    return new ProviderInstructions(given, false, given.isOfMailgun(), lists(tags.stream()));
  }

  private static List<String> lists(Stream<String> tags) {
    return tags.map(ListNames::ofTag).distinct().toList();
  }

  /**
   * Reads the fields. Tags and variables are kept as far as they fit, and never stop the mail.
   *
   * @param fields fields for which {@link ProviderField#of} is present
   * @throws InputException if a field would stop or change the mail, and cannot be followed
   */
  public static ProviderInstructions of(
      List<HeaderField> fields, SubmissionOptions given, InstantSource clock)
      throws InputException {
    if (fields.isEmpty()) {
      return of(given);
    }
    OptionsBuilder options = new OptionsBuilder(clock, given);
    boolean hasPassed = fields.stream().anyMatch(field -> meaning(field) == ProviderField.PASSED);
    boolean isTest = false;
    for (HeaderField field : fields) {
      try {
        isTest |= !field.value().isEmpty() && read(field, options);
      } catch (InputException e) {
        // In forwarded mail, the instruction was for the provider, which has followed it.
        if (!hasPassed) {
          throw e;
        }
      }
    }
    SubmissionOptions all = options.build(given.key());
    List<HeaderField> forMailgun =
        fields.stream()
            .filter(field -> !hasPassed && AsciiCase.startsWith(field.name(), "x-mailgun-"))
            .toList();
    Stream<String> tags =
        Stream.concat(
            given.tags().stream().filter(_ -> given.isOfMailgun()),
            forMailgun.stream()
                .filter(field -> meaning(field) == ProviderField.TAG)
                .map(HeaderField::value)
                .filter(all.tags()::contains));
    return new ProviderInstructions(
        all, isTest, given.isOfMailgun() || !forMailgun.isEmpty(), lists(tags));
  }

  private static ProviderField meaning(HeaderField field) {
    return ProviderField.of(field.name()).orElseThrow();
  }

  /** Reads a field, and returns whether it asks for the test mode. */
  private static boolean read(HeaderField field, OptionsBuilder options) throws InputException {
    // The path of a field in a list has only its position.
    String path =
        field.path().contains(field.name())
            ? field.path()
            : field.path() + " (" + field.name() + ")";
    String value = field.value();
    switch (meaning(field)) {
      case TAG -> options.offerTag(value);
      case MESSAGE_TAGS ->
          TAGS.split(value)
              .forEach(tag -> options.offerTag(String.join(":", NAME_AND_VALUE.split(tag))));
      case CONFIGURATION_SET -> options.configurationSet(value);
      case VARIABLES -> options.offerMetadata(value);
      case DELIVERY_TIME -> options.sendAt(path, value);
      case DELIVERY_PERIOD -> options.deliverWithin(path, value);
      case TEST_MODE -> {
        return flag(path, value);
      }
      case DKIM -> dkim(path, value);
      case REQUIRED_TLS -> tls(path, value);
      case RECIPIENT_VARIABLES ->
          throw InputException.field(
              path,
              "is not supported; send one message to each recipient, or use recipient-variables"
                  + " of the Mailgun API");
      case TEMPLATE ->
          throw InputException.field(path, "stored templates are not supported; send the text");
      case LIST_MANAGEMENT ->
          throw InputException.field(path, "is not supported; use X-Mailraft-Unsubscribe-List");
      case UNSUPPORTED -> throw InputException.field(path, "is not supported; remove it");
      case IGNORED, PASSED, OTHER -> {}
    }
    return false;
  }

  /** Checks a switch for DKIM signatures, which cannot be turned off for one message. */
  public static void dkim(String path, String value) throws InputException {
    if (!flag(path, value)) {
      throw InputException.field(
          path, "this value is not supported; the owner of the domain decides about DKIM");
    }
  }

  /** Checks a switch that changes the use of TLS, which cannot be turned on for one message. */
  public static void tls(String path, String value) throws InputException {
    if (flag(path, value)) {
      throw InputException.field(
          path, "this value is not supported; the operator decides about TLS to receivers");
    }
  }

  /** Parses a switch of Mailgun. */
  public static boolean flag(String path, String value) throws InputException {
    return switch (AsciiCase.lower(value)) {
      case "yes", "true", "1" -> true;
      case "no", "false", "0" -> false;
      default -> throw InputException.field(path, "must be yes or no");
    };
  }
}
