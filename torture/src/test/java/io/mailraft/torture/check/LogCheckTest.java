package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCheckTest {
  @TempDir private Path directory;

  @Test
  void internal_errors_are_found_and_effects_of_faults_are_ignored() throws Exception {
    Path log = directory.resolve("n1.err");
    Files.write(
        log,
        List.of(
            "2026-01-01T00:00:00.000Z WARN  i.m.q.OutcomeReporter cannot report outcomes, retrying",
            "ERROR i.m.queue.NodeLease cluster rejected this node, retrying reason=\"node n3 is not a"
                + " member of the cluster\" logIndex=7",
            "Caused by: io.x.ApplyException: a record of kind 99",
            "2026-01-01T00:00:01.000Z ERROR i.m.d.s.OutcomeRecorder BUG: duplicate outcome"
                + " claim=Claim[n1] outcome=x"));
    assertThat(LogCheck.internalErrors(log))
        .satisfiesExactly(
            line -> assertThat(line).contains("kind 99"),
            line -> assertThat(line).contains("duplicate outcome"));
  }

  @Test
  void a_failure_is_ignored_only_if_its_own_exception_is_an_error_of_the_disk() throws Exception {
    String failure = "ERROR i.m.q.c.ClaimReceiver passing claims to delivery failed shard=";
    String diskError = "io.x.StoreException: database db cannot be read: Input/output error";
    Path log = directory.resolve("n1.err");
    Files.write(
        log,
        List.of(
            failure + 0,
            diskError,
            failure + 1,
            "io.x.StoreException: invalid row",
            failure + 2,
            "ERROR i.m.node.StartCommand this node stops: " + diskError));
    assertThat(LogCheck.internalErrors(log)).containsExactly(failure + 1, failure + 2);
  }

  @Test
  void bugs_in_the_tasks_of_a_shard_leader_are_found() throws Exception {
    Path log = directory.resolve("n1.err");
    Files.write(
        log,
        List.of(
            "WARN  i.m.r.task.PeriodicTasks periodic task failed, retrying task=shard-0-expiry failures=60"
                + " error=\"io.x.StoreException: closed\"",
            "ERROR i.m.r.task.PeriodicTasks periodic task failed, retrying task=shard-12-requeueing failures=1"
                + " error=\"java.lang.IllegalStateException\"",
            "ERROR ShardLeader claim scheduler failed, retrying group=shard-0"));
    assertThat(LogCheck.internalErrors(log))
        .satisfiesExactly(
            line -> assertThat(line).contains("shard-12-requeueing"),
            line -> assertThat(line).contains("claim scheduler"));
  }
}
