package io.mailraft.ops.cluster;

import io.mailraft.api.admin.GetKeyRotationRequest;
import io.mailraft.api.admin.KeyRotation;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.RotateKeysRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.ReasonOption;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Replaces the keys of the cluster, and waits until all nodes use the new ones. */
@Command(
    name = "rotate-keys",
    description = {
      "Replaces the key for secrets, the authority of the cluster and the keys of the nodes, while mail"
          + " flows. Afterwards, the disk of a removed node gives no access to the cluster, or to secrets"
          + " that are stored later. Remove a lost node first: each member gets the new keys.",
      "All members must run. If one fails meanwhile, the rotation waits until it is back or removed."
          + " If the command is interrupted, the rotation continues.",
      "Exit status: 0 if the rotation is complete; 1 if it cannot begin, or is not complete after"
          + " --wait; 2 if the command line is wrong; 3 if the node selected by --server cannot be reached."
    })
final class NodeRotateKeysCommand extends AdminCommand implements Callable<Integer> {
  private static final long INTERVAL_MILLIS = 500;

  private static final String STILL_KNOWN =
      """
      A disk with the old keys still has the following. Replace it if the disk is in other hands:
        DKIM keys          remove waiting keys; mailraft dkim rotate DOMAIN; then remove the old DNS record
        stored secrets     passwords of relay hosts, secrets of webhooks and hooks, keys of SRS and of
                           return paths: mailraft secret list; mailraft secret set NAME
        password hashes    mailraft account set NAME --password; API keys cannot be guessed from hashes
        other data         queued mail, the cluster document, the private keys of the listeners, the
                           passphrase of backups\
      """;

  @Option(
      names = "--status",
      description = "Begins no rotation, but follows the last one and prints its result.")
  private boolean status;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      defaultValue = "5m",
      description =
          "Time after which the command ends while the rotation continues (default:"
              + " ${DEFAULT-VALUE}); 0s: do not wait.")
  private String wait = "5m";

  @Mixin private ReasonOption reason = new ReasonOption();

  @Override
  public Integer call() throws AdminException, InterruptedException {
    Duration waitMax = duration("--wait", wait);
    RotateKeysRequest request =
        RotateKeysRequest.newBuilder()
            .setAuthor(CurrentUser.name())
            .setReason(reason.text())
            .build();
    KeyRotation first = status ? progress() : rpc(NodesGrpc.getRotateKeysMethod(), request);
    return await(first, waitMax);
  }

  private KeyRotation progress() throws AdminException {
    return rpc(NodesGrpc.getGetKeyRotationMethod(), GetKeyRotationRequest.getDefaultInstance());
  }

  private int await(KeyRotation first, Duration waitMax)
      throws AdminException, InterruptedException {
    long end = System.nanoTime() + waitMax.toNanos();
    KeyRotation last = first;
    print(last);
    while (!last.getComplete()) {
      if (System.nanoTime() - end >= 0) {
        err().println("The rotation continues. To follow it: mailraft node rotate-keys --status");
        return waitMax.isZero() ? 0 : ExitStatus.FAILED;
      }
      TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS); // The API has no notification for this.
      try {
        KeyRotation next = progress();
        // A node that has just started can show the previous rotation.
        if (next.getId().equals(first.getId()) && !next.equals(last)) {
          last = next;
          print(last);
        }
      } catch (UnreachableException e) {
        if (System.nanoTime() - end >= 0) {
          throw e;
        }
      }
    }
    return 0;
  }

  private void print(KeyRotation rotation) {
    output(
        rotation,
        out -> {
          if (rotation.getComplete()) {
            printResult(rotation, out);
          } else {
            out.println(
                ConsoleText.printable(
                    rotation.getStep()
                        + (rotation.getWaitsForCount() == 0
                            ? ""
                            : "; waiting for " + String.join("; ", rotation.getWaitsForList()))));
          }
        });
  }

  private static void printResult(KeyRotation rotation, PrintWriter out) {
    out.println(
        "The keys were replaced on %s. All secrets are encrypted with the key %s."
            .formatted(String.join(", ", rotation.getNodesList()), rotation.getSecretsKey()));
    out.println(
        "Save a new copy of %s: later backups need it. The file keeps the old keys for older backups."
            .formatted(ConsoleText.printable(rotation.getSecretsKeyFile())));
    out.println(
        switch (rotation.getAuthentication()) {
          case NODE_AUTHENTICATION_ISSUED_CERTIFICATES ->
              "The nodes have certificates of a new authority. Earlier certificates and join tokens are refused.";
          case NODE_AUTHENTICATION_OWN_CERTIFICATES ->
              """
              NOT replaced: the certificates in cluster.tls. If the old disk has the key of your authority, or a
              certificate for the host of a member, replace the authority and all certificates. Then repeat this command.\
              """;
          case NODE_AUTHENTICATION_SHARED_SECRET ->
              """
              NOT replaced: cluster.secretFile, because the nodes have no certificates. To replace it, stop all
              nodes, delete the file, and start them.\
              """;
          case NODE_AUTHENTICATION_NONE, NODE_AUTHENTICATION_UNSPECIFIED, UNRECOGNIZED ->
              "This node has no certificate, and accepts no other node.";
        });
    if (rotation.getDepartedCount() > 0) {
      out.println(
          "These nodes have left the cluster since, and can have the new keys: %s. Repeat this command to exclude them."
              .formatted(String.join(", ", rotation.getDepartedList())));
    }
    out.println(STILL_KNOWN);
  }
}
