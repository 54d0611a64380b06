package io.mailraft.ingress.compose;

import io.mailraft.ingress.compose.content.PartContent;
import io.mailraft.mail.header.HeaderField;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Fields of a part as the client specified them: an attachment, an alternative or a text. Values
 * that are used in headers are validated. An empty value means that the client did not set the
 * field.
 */
final class PartSpec {
  final String path;
  PartContent content = PartContent.empty();

  /** The complete part with its own header, which replaces all other fields. */
  Optional<PartContent> raw = Optional.empty();

  String filename = "";

  /** Whether the part has no file name, so that none is generated either. */
  boolean nameless;

  String contentType = "";
  String disposition = "";
  String cid = "";
  String transferEncoding = "";

  /** Method of a calendar event (RFC 5546): REQUEST, CANCEL, ... */
  String method = "";

  List<HeaderField> headers = new ArrayList<>();

  PartSpec(String path) {
    this.path = path;
  }
}
