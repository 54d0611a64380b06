package io.mailraft.admin.audit;

import static java.util.Objects.requireNonNull;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.common.base.CaseFormat;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.AddSuppressionsRequest;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.ChangeDomainRequest;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.ConfirmDocumentResponse;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.DismissAlertsRequest;
import io.mailraft.api.admin.EndActionsRequest;
import io.mailraft.api.admin.EndSessionsRequest;
import io.mailraft.api.admin.HoldWarmUpRequest;
import io.mailraft.api.admin.IncreaseShardsRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.RecoverShardRequest;
import io.mailraft.api.admin.ReleaseWarmUpRequest;
import io.mailraft.api.admin.RemoveSuppressionsRequest;
import io.mailraft.api.admin.ResumeRequest;
import io.mailraft.api.admin.RotateKeysRequest;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.SetReplicasRequest;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.admin.SetWarmUpRequest;
import io.mailraft.api.admin.SkipRecordRequest;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.UpdateAccountRequest;
import io.mailraft.ingress.http.submission.Audit;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Change by a call of the admin API, in the words of the commands.
 *
 * @param action what was done, like {@code suspend} or {@code apply document}
 * @param target what was changed, like {@code zone bulk}
 * @param settings new settings of an account or key, like {@code roles send, domains shop.example};
 *     empty for other changes
 * @param reason reason of the author; can be empty
 * @param detail the request that describes the change
 */
record AuditedChange(String action, String target, String settings, String reason, Message detail) {
  static final String APPLY_DOCUMENT = words("ApplyDocument");

  /** Maximum number of addresses that an entry names. */
  private static final int ADDRESSES_MAX = 5;

  private static final int TARGET_CHARS_MAX = 200;
  private static final String MILLIS = "_millis";
  private static final Pattern VARIABLE = Pattern.compile("\\{([a-z_.]+)}");

  /**
   * Methods that do nothing but write what {@link ChangeDescription} describes. The entry of such a
   * call says so if nothing has changed.
   */
  private static final Set<String> DESCRIBED =
      Set.of(
          "SetAccount",
          "UpdateAccount",
          "RemoveAccount",
          "ImportAccounts",
          "AddKey",
          "RemoveKey",
          "AddDomain",
          "SetDomain",
          "RemoveDomain",
          "AddDkimKey",
          "RotateDkimKeys",
          "RemoveDkimKey",
          "SetSecret",
          "RemoveSecret",
          "RemoveWebhook",
          "Add",
          "Remove",
          "UndoImport",
          "ApplyDocument",
          "Suspend",
          "Resume",
          "DismissAlerts",
          "EndActions",
          "Drain",
          "Undrain",
          "RemoveMember",
          "IncreaseShards",
          "SetReplicas",
          "HoldWarmUp",
          "ReleaseWarmUp",
          "SetWarmUp");

  /** Returns whether a method changes settings, or does something else, like a probe. */
  static Audit.Purpose purpose(String method) {
    return DESCRIBED.contains(method) ? Audit.Purpose.CHANGE : Audit.Purpose.ACTION;
  }

  /** Returns the change by a call; empty if the call only shows what a change would do. */
  static Optional<AuditedChange> of(AuditLog.Entry call) {
    Message request = call.request();
    if (isDryRun(request)) {
      return Optional.empty();
    }
    // The response to an operation has the selection. The request to run or stop it has only the
    // id.
    if (call.response().orElse(request) instanceof QueueOperation operation) {
      CreateOperationRequest created = operation.getRequest();
      return !created.getRun()
          ? Optional.empty()
          : Optional.of(
              request instanceof StopOperationRequest
                  ? change("stop " + created.getOperation(), target(created), created)
                  : change(created.getOperation(), target(created), created));
    }
    return switch (request) {
      // The action of a failed call can be any text. Each action has a limit of entries.
      case CreateOperationRequest operation ->
          operation.getRun()
              ? Optional.of(
                  change(
                      words(call.method()),
                      operation.getOperation() + " " + target(operation),
                      operation))
              : Optional.empty();
      case SuspendRequest suspend ->
          Optional.of(change("suspend", fields(suspend.getTarget()), suspend));
      case ResumeRequest resume ->
          Optional.of(change("resume", fields(resume.getTarget()), resume));
      case DismissAlertsRequest dismiss ->
          Optional.of(change(words(call.method()), fields(dismiss.getSelection()), dismiss));
      case EndActionsRequest end ->
          Optional.of(change(words(call.method()), fields(end.getSelection()), end));
      case ChangeMessageRequest message -> {
        String target =
            "message " + message.getId() + (message.getSeq() == 0 ? "" : " " + message.getSeq());
        yield Optional.of(
            call.error().isEmpty()
                ? change(message.getOperation(), target, message)
                : change(words(call.method()), message.getOperation() + " " + target, message));
      }
      case EndSessionsRequest ended when !ended.getId().isEmpty() ->
          Optional.of(change(words(call.method()), "session " + ended.getId(), ended));
      case EndSessionsRequest ended when ended.getAccount().isEmpty() ->
          Optional.of(change(words(call.method()), ended.getAll() ? "all" : "operators", ended));
      case HoldWarmUpRequest hold ->
          Optional.of(change("hold warm-up", fields(hold.toBuilder().clearReason().build()), hold));
      case ReleaseWarmUpRequest release ->
          Optional.of(
              change(
                  "release warm-up", fields(release.toBuilder().clearReason().build()), release));
      case SetWarmUpRequest set ->
          Optional.of(change("set warm-up", fields(set.toBuilder().clearReason().build()), set));
      case RotateKeysRequest rotation ->
          Optional.of(change(words(call.method()), "cluster", rotation));
      case IncreaseShardsRequest increase ->
          Optional.of(change(words(call.method()), "to " + increase.getShards(), increase));
      case RecoverShardRequest shard ->
          Optional.of(
              shard.getGiveUp()
                  ? change("give up shard", shard.getShard(), shard)
                  : change(
                      "recover shard", shard.getShard() + " from " + shard.getSource(), shard));
      case SkipRecordRequest skip ->
          Optional.of(change(words(call.method()), skip.getShard() + " " + skip.getRecord(), skip));
      case SetReplicasRequest set ->
          Optional.of(change(words(call.method()), String.valueOf(set.getReplicas()), set));
      // An invalid name can be the secret itself, with the arguments in the wrong order.
      case SetSecretRequest secret when call.error().isPresent() ->
          Optional.of(change(words(call.method()), "", secret.toBuilder().clearName().build()));
      case AddSuppressionsRequest added ->
          Optional.of(change("add suppressions", addresses(added.getEntriesList()), added));
      case RemoveSuppressionsRequest removed ->
          Optional.of(change("remove suppressions", addresses(removed.getEntriesList()), removed));
      default -> {
        AuditedChange change = change(words(call.method()), target(call), request);
        yield Optional.of(
            new AuditedChange(
                change.action(),
                change.target(),
                settings(call),
                change.reason(),
                change.detail()));
      }
    };
  }

  private static String settings(AuditLog.Entry call) {
    if (call.request() instanceof ChangeDomainRequest domain && domain.hasOwners()) {
      return domain.getOwners().getAccountsCount() == 0
          ? "no accounts"
          : fields(domain.getOwners());
    }
    if (call.request() instanceof SetAccountRequest set) {
      return fields(set.getAccount().toBuilder().clearName().clearKeys().clearNotices().build());
    }
    if (call.request() instanceof UpdateAccountRequest update) {
      AccountInfo.Builder named = AccountInfo.newBuilder();
      update
          .getAccount()
          .getAllFields()
          .forEach((field, value) -> {
            if (update.getFieldsList().contains(field.getName())
                || update.getFieldsList().contains(field.getJsonName())) {
              named.setField(field, value);
            }
          });
      return fields(named.build());
    }
    return call.response().orElse(call.request()) instanceof AddKeyResponse added
        ? "key " + fields(added.getKey())
        : "";
  }

  private static AuditedChange change(String action, String target, Message detail) {
    String reason = text(detail, "reason");
    return new AuditedChange(
        action, target, "", reason.isEmpty() ? text(detail, "comment") : reason, detail);
  }

  private static boolean isDryRun(Message request) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName("dry_run");
    return field != null && request.getField(field).equals(true);
  }

  private static String addresses(List<Suppression> entries) {
    String first =
        entries.stream()
            .limit(ADDRESSES_MAX)
            .map(Suppression::getAddress)
            .collect(Collectors.joining(", "));
    int more = entries.size() - ADDRESSES_MAX;
    return more > 0 ? first + " and " + more + " more" : first;
  }

  /** Returns the filters of an operation, and the new zone. */
  private static String target(CreateOperationRequest operation) {
    String selected =
        operation.getSelection().equals(Selection.getDefaultInstance())
            ? "all deliveries"
            : fields(operation.getSelection());
    return operation.getZone().isEmpty()
        ? selected
        : "to zone " + operation.getZone() + ": " + selected;
  }

  /** Returns the names and values of all fields that are set. */
  private static String fields(Message message) {
    List<String> fields = new ArrayList<>();
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      String name = field.getKey().getName();
      List<?> values = field.getValue() instanceof List<?> list ? list : List.of(field.getValue());
      boolean isTime = name.endsWith(MILLIS);
      fields.add(
          (isTime ? name.substring(0, name.length() - MILLIS.length()) : name).replace('_', ' ')
              + " "
              + values.stream()
                  .map(
                      value -> isTime ? Instant.ofEpochMilli((Long) value).toString() : text(value))
                  .collect(Collectors.joining(",")));
    }
    return String.join(", ", fields);
  }

  private static String text(Object value) {
    return value instanceof EnumValueDescriptor constant
        ? constant.getName().toLowerCase(Locale.ROOT)
        : value.toString();
  }

  /** Returns the words of a method name: {@code apply document} for {@code ApplyDocument}. */
  private static String words(String method) {
    return CaseFormat.UPPER_CAMEL.to(CaseFormat.LOWER_HYPHEN, method).replace('-', ' ');
  }

  private static String target(AuditLog.Entry call) {
    Optional<Message> response = call.response();
    if (response.isPresent() && response.get() instanceof ApplyDocumentResponse applied) {
      return "version " + applied.getVersion() + (applied.getChanged() ? "" : ", unchanged");
    }
    if (response.isPresent() && response.get() instanceof ConfirmDocumentResponse confirmed) {
      return "version " + confirmed.getVersion();
    }
    return call.request() instanceof ApplyDocumentRequest
        ? "cluster document"
        : target(call.method(), call.request());
  }

  /** Returns what a request changes: the variables in the HTTP path of its method. */
  private static String target(String method, Message request) {
    List<String> values = new ArrayList<>();
    for (ServiceDescriptor service : request.getDescriptorForType().getFile().getServices()) {
      MethodDescriptor found = service.findMethodByName(method);
      if (found != null) {
        Matcher names =
            VARIABLE.matcher(path(found.getOptions().getExtension(AnnotationsProto.http)));
        while (names.find()) {
          values.add(text(request, requireNonNull(names.group(1))));
        }
      }
    }
    return values.isEmpty() ? firstText(request) : String.join(" ", values);
  }

  private static String path(HttpRule rule) {
    return rule.getGet() + rule.getPut() + rule.getPost() + rule.getDelete() + rule.getPatch();
  }

  /** Returns the value of a field, whose name can be a path like {@code account.name}. */
  private static String text(Message message, String name) {
    int dot = name.indexOf('.');
    FieldDescriptor field =
        message.getDescriptorForType().findFieldByName(dot < 0 ? name : name.substring(0, dot));
    if (field == null || field.isRepeated()) {
      return "";
    }
    Object value = message.getField(field);
    return dot >= 0 && value instanceof Message inner
        ? text(inner, name.substring(dot + 1))
        : value.toString();
  }

  /** Returns the first short text of a request, which names what it concerns. */
  private static String firstText(Message request) {
    return request.getAllFields().values().stream()
        .filter(String.class::isInstance)
        .map(String.class::cast)
        .filter(text -> text.length() <= TARGET_CHARS_MAX && text.indexOf('\n') < 0)
        .findFirst()
        .orElse("");
  }
}
