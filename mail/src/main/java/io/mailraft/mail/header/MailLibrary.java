package io.mailraft.mail.header;

import jakarta.mail.util.StreamProvider;
import org.eclipse.angus.mail.util.MailStreamProvider;

/** Settings of Jakarta Mail for the whole process. */
public final class MailLibrary {
  private MailLibrary() {}

  /**
   * Names the implementation of Jakarta Mail. Otherwise, the library searches all jars for it with
   * each encoded word and each header section. Remote hosts and clients choose how many there are.
   */
  public static void configure() {
    System.setProperty(StreamProvider.class.getName(), MailStreamProvider.class.getName());
  }
}
