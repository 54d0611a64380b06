package io.mailraft.admin.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.ActionSelection;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.ChangeMessageResponse;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.DismissAlertsRequest;
import io.mailraft.api.admin.DismissAlertsResponse;
import io.mailraft.api.admin.EndActionsRequest;
import io.mailraft.api.admin.EndActionsResponse;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.RemoveSuppressionsRequest;
import io.mailraft.api.admin.RemoveSuppressionsResponse;
import io.mailraft.api.admin.ResumeRequest;
import io.mailraft.api.admin.ResumeResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.RunOperationRequest;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.SuspendResponse;
import io.mailraft.api.admin.Target;
import io.mailraft.queue.replica.CommittedChanges;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AuditedChangeTest {
  private static final CreateOperationRequest MOVE =
      CreateOperationRequest.newBuilder()
          .setOperation("move")
          .setSelection(
              Selection.newBuilder().addZones("bulk").addSources("192.0.2.10").setOlderThan("2h"))
          .setZone("backup")
          .setReason("blocklisted")
          .build();

  private static Optional<AuditedChange> audited(String method, Message request, Message response) {
    return AuditedChange.of(
        new AuditLog.Entry(
            Caller.onAdminPort("ann", InetAddress.getLoopbackAddress()),
            method,
            request,
            Optional.of(response),
            new CommittedChanges(),
            Optional.empty()));
  }

  private static String settings(String method, Message request, Message response) {
    return audited(method, request, response).map(AuditedChange::settings).orElse("none");
  }

  private static String change(String method, Message request, Message response) {
    return audited(method, request, response)
        .map(found -> found.action() + " | " + found.target() + " | " + found.reason())
        .orElse("none");
  }

  private static QueueOperation operation(boolean run) {
    return QueueOperation.newBuilder().setId("7").setRequest(MOVE.toBuilder().setRun(run)).build();
  }

  @Test
  void a_suspension_names_its_target() {
    Target target = Target.newBuilder().setSource("192.0.2.10").build();
    SuspendRequest suspend =
        SuspendRequest.newBuilder().setTarget(target).setReason("listed").build();
    ResumeRequest resume = ResumeRequest.newBuilder().setTarget(target).setReason("listed").build();
    assertThat(change("Suspend", suspend, SuspendResponse.getDefaultInstance()))
        .isEqualTo("suspend | source 192.0.2.10 | listed");
    assertThat(change("Resume", resume, ResumeResponse.getDefaultInstance()))
        .isEqualTo("resume | source 192.0.2.10 | listed");
  }

  @Test
  void dismissed_alerts_and_ended_actions_have_entries_of_their_own() {
    ActionSelection shop = ActionSelection.newBuilder().setAccount("shop").build();
    DismissAlertsRequest dismiss =
        DismissAlertsRequest.newBuilder().setSelection(shop).setReason("seen").build();
    EndActionsRequest end =
        EndActionsRequest.newBuilder().setSelection(shop).setReason("cleaned").build();
    assertThat(change("DismissAlerts", dismiss, DismissAlertsResponse.getDefaultInstance()))
        .isEqualTo("dismiss alerts | account shop | seen");
    assertThat(change("EndActions", end, EndActionsResponse.getDefaultInstance()))
        .isEqualTo("end actions | account shop | cleaned");
  }

  @Test
  void an_operation_on_a_message_has_the_word_of_its_command() {
    ChangeMessageRequest request =
        ChangeMessageRequest.newBuilder()
            .setOperation("release")
            .setId("7")
            .setSeq(2)
            .setReason("checked")
            .build();
    assertThat(change("ChangeMessage", request, ChangeMessageResponse.getDefaultInstance()))
        .isEqualTo("release | message 7 2 | checked");
  }

  @Test
  void a_change_of_the_suppression_list_names_addresses() {
    RemoveSuppressionsRequest.Builder request =
        RemoveSuppressionsRequest.newBuilder().setReason("asked by phone");
    for (int i = 1; i <= 7; i++) {
      request.addEntries(Suppression.newBuilder().setAddress("u" + i + "@example.com"));
    }
    assertThat(change("Remove", request.build(), RemoveSuppressionsResponse.getDefaultInstance()))
        .isEqualTo(
            "remove suppressions | u1@example.com, u2@example.com, u3@example.com, u4@example.com,"
                + " u5@example.com and 2 more | asked by phone");
  }

  @Test
  void an_operation_on_a_selection_is_a_change_once_it_runs() {
    String filters = "to zone backup: zones bulk, sources 192.0.2.10, older than 2h | blocklisted";
    RunOperationRequest run = RunOperationRequest.newBuilder().setId("7").build();
    StopOperationRequest stop = StopOperationRequest.newBuilder().setId("7").build();
    assertThat(change("CreateOperation", MOVE, operation(false))).isEqualTo("none");
    assertThat(change("StopOperation", stop, operation(false))).isEqualTo("none");
    assertThat(change("RunOperation", run, operation(true))).isEqualTo("move | " + filters);
    assertThat(change("StopOperation", stop, operation(true))).isEqualTo("stop move | " + filters);
  }

  @Test
  void a_changed_account_or_key_has_its_new_settings() {
    SetAccountRequest set =
        SetAccountRequest.newBuilder()
            .setAccount(
                AccountInfo.newBuilder()
                    .setName("shop")
                    .addAllRoles(List.of(Role.SEND, Role.READ))
                    .addDomains("shop.example")
                    .setUntilMillis(1_000))
            .build();
    assertThat(settings("SetAccount", set, AccountInfo.getDefaultInstance()))
        .isEqualTo("roles send,read, domains shop.example, until 1970-01-01T00:00:01Z");
    AddKeyResponse added =
        AddKeyResponse.newBuilder()
            .setKey(KeyInfo.newBuilder().setId("mr_7").setName("web").addRoles(Role.SEND))
            .build();
    assertThat(settings("AddKey", AddKeyRequest.newBuilder().setAccount("shop").build(), added))
        .isEqualTo("key id mr_7, name web, roles send");
  }

  @Test
  void a_document_is_named_by_its_version() {
    ApplyDocumentRequest request =
        ApplyDocumentRequest.newBuilder().setYaml("zones: {}").setComment("more zones").build();
    ApplyDocumentResponse response =
        ApplyDocumentResponse.newBuilder().setVersion(12).setChanged(true).build();
    assertThat(change("ApplyDocument", request, response))
        .isEqualTo("apply document | version 12 | more zones");
    assertThat(change("ApplyDocument", request.toBuilder().setDryRun(true).build(), response))
        .isEqualTo("none");
  }
}
