package io.mailraft.node.extract;

import java.util.Locale;

/**
 * Reason for which another relay must not send a delivery now.
 *
 * @param directory subdirectory of the delivery
 * @param text details for the operator
 */
record Obstacle(Kind kind, String directory, String text) {
  /** If several kinds apply, the first one selects the directory. */
  enum Kind {
    SUPPRESSED("the recipient is on the suppression list"),
    REFUSED("the cluster would have returned it to its sender"),
    HELD("held by an operator or a hook, or as a poison message"),
    EXPIRED("its deadline has passed"),
    SUSPENDED("its account, zone, sources, domain or receiver are suspended"),
    REMOVED("its account or zone was removed"),
    NEXT_HOP("its zone sends only to a fixed host; send it with a relay that uses the same host"),
    TLS_REQUIRED("it may be sent only with TLS"),
    UNCHECKED("only a hook or a name server could have decided"),
    INCOMPLETE("its link to unsubscribe, SRS sender or signature cannot be made"),
    SCHEDULED("it is to be sent later");

    private final String summary;

    Kind(String summary) {
      this.summary = summary;
    }

    /** Returns the reason for all messages of a directory. */
    String summary() {
      return summary;
    }

    String directory() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  Obstacle(Kind kind, String text) {
    this(kind, kind.directory(), text);
  }
}
