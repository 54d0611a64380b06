package io.mailraft.policy.milter;

import java.util.ArrayList;
import java.util.List;

/** Changes that a milter has requested, as text. */
final class RecordedChanges implements MilterChanges {
  final List<String> changes = new ArrayList<>();
  long bodyBytes;

  @Override
  public void addHeader(String name, String value) {
    changes.add("add " + name + ":" + value);
  }

  @Override
  public void insertHeader(int index, String name, String value) {
    changes.add("insert " + index + " " + name + ":" + value);
  }

  @Override
  public void changeHeader(int index, String name, String value) {
    changes.add("change " + index + " " + name + ":" + value);
  }

  @Override
  public void replaceBody(byte[] part) {
    bodyBytes += part.length;
  }

  @Override
  public void changeSender(String path) {
    changes.add("sender " + path);
  }

  @Override
  public void addRecipient(String path) {
    changes.add("recipient " + path);
  }

  @Override
  public void removeRecipient(String path) {
    changes.add("remove " + path);
  }

  @Override
  public void quarantine(String reason) {
    changes.add("quarantine " + reason);
  }
}
