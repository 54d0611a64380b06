package io.mailraft.node.parsers;

import static io.mailraft.node.parsers.ForeignParser.ofBytes;
import static io.mailraft.node.parsers.ForeignParser.ofText;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.server.HttpStatusException;
import io.grpc.StatusRuntimeException;
import io.mailraft.admin.domain.check.CheckParsers;
import io.mailraft.admin.http.AdminJsonParsers;
import io.mailraft.api.BackupReader;
import io.mailraft.api.Baseline;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.suppression.InvalidFileException;
import io.mailraft.config.address.AddressFilter;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.address.SmtpPath;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.delivery.dkim.DkimSigner;
import io.mailraft.delivery.dkim.PublicKeyRecord;
import io.mailraft.delivery.dns.DnsParsers;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.delivery.smtp.RemoteReplyParsers;
import io.mailraft.delivery.tls.StsPolicy;
import io.mailraft.delivery.tls.TlsParsers;
import io.mailraft.events.webhook.WebhookResponse;
import io.mailraft.feedback.notification.NotificationParsers;
import io.mailraft.feedback.report.ReportParsers;
import io.mailraft.feedback.unsubscribe.UnsubscribeParsers;
import io.mailraft.ingress.http.HttpParsers;
import io.mailraft.ingress.http.mailgun.MailgunParsers;
import io.mailraft.ingress.http.resend.ResendParsers;
import io.mailraft.ingress.http.ses.SesRequestParsers;
import io.mailraft.ingress.http.ses.SignatureParsers;
import io.mailraft.ingress.http.submission.PartialEnvelope;
import io.mailraft.ingress.http.submission.SubmissionParsers;
import io.mailraft.ingress.http.v1.BatchParsers;
import io.mailraft.ingress.smtp.SmtpParsers;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.dkim.BodyScanner;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.MimeParsers;
import io.mailraft.mail.header.UnsubscribePlaceholder;
import io.mailraft.mail.mime.BodyLimits;
import io.mailraft.mail.mime.HeaderEditor;
import io.mailraft.mail.mime.SevenBitConverter;
import io.mailraft.mail.mime.UnsendableContentException;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.node.log.LogParsers;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.HookParsers;
import io.mailraft.policy.milter.MilterParsers;
import io.mailraft.policy.rewriting.RewritingParsers;
import io.mailraft.policy.scan.ScannerParsers;
import io.mailraft.policy.script.ScriptException;
import io.mailraft.policy.script.ScriptParsers;
import io.mailraft.policy.srs.SrsParsers;
import io.mailraft.policy.suppression.SuppressionParsers;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.query.CursorParsers;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.selection.DeliverySelection;
import io.mailraft.security.auth.CredentialParsers;
import io.mailraft.security.domain.DkimParsers;
import io.mailraft.security.join.JoinParsers;
import io.netty.handler.codec.DecoderException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.mozilla.javascript.EvaluatorException;

/**
 * The list of all parsers of foreign input (invariant I13). {@link ParserGrowthTest} and {@link
 * ParserFuzzTest} run each entry, and {@link ParserListTest} looks for parsers that are missing.
 * {@link Shape} explains the notation of inputs. A parser that is not public is called through a
 * class in its package whose name ends with {@code Parsers}.
 */
final class ForeignParsers {
  private static final String SIGNED_HEADERS =
      "AWS4-HMAC-SHA256 Credential=a/20260131/a/ses/aws4_request, SignedHeaders=host;x-amz-date";

  private static final String ADDRESS = "\"\\()<>[@.,;: é";
  private static final String JSON = "[{\"\\ 1";
  private static final String MAIL = "EHLO a\r\nMAIL FROM:<a@example.com>\r\n";
  private static final String DATA = MAIL + "RCPT TO:<b@example.com>\r\nDATA\r\n";
  private static final String MULTIPART = "Content-Type: multipart/mixed; boundary=b\r\n\r\n";
  private static final String DRAFT = json("{'from':'a@example.com','to':'b@example.com',…}");
  private static final String FORM = "from=a@example.com&cc=b@example.com&";
  private static final String FORM_PART = "--b\r\nContent-Disposition: form-data; name=a";
  private static final String BACKUP = "mailraft backup " + Baseline.NUMBER + "\n";
  private static final String TEXT_BOUNCE =
      "From: mailer-daemon@example.com\r\nSubject: failure notice\r\n";
  private static final String SIGNATURE =
      "DKIM-Signature: v=1; a=rsa-sha256; d=example.com; s=a; bh=frcCV1k9oG9oKj3dpUqdJg1PxRT2RSN/XKdLCPjaYaY=; b=AAAA; h=from";
  private static final String REPORT = "Content-Type: message/delivery-status\r\n\r\n";

  private static final ReplyContext ANSWERED =
      new ReplyContext(
          ReplyContext.Stage.RCPT,
          List.of("a@b.c", "aaaa@example.com"),
          List.of("user@example.org"),
          List.of("0123456789abcdef00"),
          List.of("192.0.2.1"));

  /** Combining marks, which Unicode normalization has to sort. */
  private static final String MARKS = "a«\u0301»«\u0316»";

  private static final String[] ADDRESS_LISTS = {
    "«(»«)»",
    "«()»",
    "«\"\"»",
    "«[]»",
    "«a@b.c,»",
    "«a№@b.c, »",
    "«a »a@b.c",
    "«a:;»",
    "«<>»",
    "«a .»",
    "«=?a?q?»",
    "«=?utf-8?q?a?= »<a@b.c>",
    "«é »<a@b.c>",
    "a@«é.»a",
    "<«@a,»:a@b.c>"
  };
  private static final String[] ENCODED_WORDS = {
    "«=?»",
    "«=?utf-8?q?a?=»",
    "«=?utf-8?b?YQ==?= »",
    "«=?a№?q?a?= »",
    "=?utf-8?q?«=»?=",
    "«a\r\n »",
    "«é <»"
  };
  private static final String[] CONTENT_TYPES = {
    "«(»«)»",
    "«()»",
    "«;a=b»",
    "«;a№=b»",
    "«;a*№=b»",
    "«;\r\n a=b»",
    "; a=\"«\\\\»\"",
    "; a*=utf-8''«%41»",
    "; boundary=«a»",
    "«;boundary*№=b»",
    "; a=«b=»"
  };
  private static final String[] FIELDS = {
    "«a:\r\n»",
    "«x-a№:\r\n»",
    "a:«\r\n »",
    "«bcc:\r\n»",
    "«from:a@b.c\r\n»",
    "«x-mailraft-tag:№\r\n»",
    "«a\r\n»",
    "«a»",
    "a« »:"
  };
  private static final String[] JSON_VALUES = {
    "«[»«]»",
    json("«{'a':»1«}»"),
    "[«1,»1]",
    "[«{},»{}]",
    json("{«'№':1,»'a':1}"),
    json("'«\\u0041»'"),
    "1«0»",
    "1e«9»",
    "0.«1»"
  };

  static final List<ForeignParser> ALL =
      Stream.of(smtp(), headers(), http(), admin(), content(), remoteHosts(), dns(), hooks())
          .flatMap(List::stream)
          .toList();

  private ForeignParsers() {}

  static Optional<ForeignParser> named(String name) {
    return ALL.stream().filter(parser -> parser.name().equals(name)).findFirst();
  }

  private static String json(String withApostrophes) {
    return withApostrophes.replace('\'', '"');
  }

  private static String draft(String fields) {
    return DRAFT.replace("…", json(fields));
  }

  private static List<ForeignParser> smtp() {
    return List.of(
        ofBytes("smtp-commands", SmtpParsers::session)
            .covers(
                "CommandReader CommandLine MailParameters RcptParameters XclientAttributes HostNames Xtext")
            .upTo(2_000)
            .example(DATA + "Subject: a\r\n\r\nb\r\n.\r\nQUIT\r\n")
            .special(
                " =+,;\"\\.@",
                "EHLO …\r\n",
                "EHLO a\r\nMAIL FROM:<…>\r\n",
                "EHLO a\r\nMAIL FROM:<> ENVID=…\r\n",
                MAIL + "RCPT TO:<b@example.com> ORCPT=rfc822;…\r\n",
                "XCLIENT NAME=…\r\n")
            .shapes(
                "XCLIENT« PORT=1»\r\n",
                "XCLIENT ADDR=IPV6:«1:» HELO=a LOGIN=b PROTO=ESMTP\r\n",
                MAIL + "RCPT TO:<b@example.com> NOTIFY=«DELAY,»\r\n",
                "EHLO a\r\nMAIL FROM:<> BODY=8BITMIME SMTPUTF8 RET=FULL SIZE=«1»\r\n"),
        ofBytes("smtp-session", SmtpParsers::session)
            .covers("ContentScanner")
            .example(MAIL + "RCPT TO:<b@example.com>\r\nBDAT 3 LAST\r\na\r\n")
            .special("\r\n.\0 ", "…", DATA + "\r\n…\r\n.\r\n")
            .shapes(
                "«NOOP\r\n»",
                "«EHLO a\r\n»",
                MAIL + "«RCPT TO:<№@example.com>\r\n»DATA\r\n.\r\n",
                MAIL + "«RCPT TO:<a@№.example>\r\n»DATA\r\n.\r\n",
                MAIL + "RCPT TO:<b@example.com>\r\n«BDAT 1\r\na»",
                DATA + "«..\r\n».\r\n")
            .within(DATA + "…\r\n\r\n.\r\n", FIELDS),
        ofBytes("smtp-auth", SmtpParsers::login)
            .covers("AuthCommand")
            .upTo(12_000)
            .example("EHLO a\r\nAUTH PLAIN AGEAYg==\r\n")
            .special(" =A", "EHLO a\r\nAUTH PLAIN …\r\n", "EHLO a\r\nAUTH LOGIN\r\n…\r\nYQ==\r\n")
            .shapes("EHLO a\r\n«AUTH LOGIN\r\n*\r\n»"),
        ofBytes("proxy-header", SmtpParsers::proxyHeader)
            .covers("ProxyHeader")
            .example("PROXY TCP4 192.0.2.1 192.0.2.2 1 25\r\n")
            .special(" :1\0", "PROXY TCP6 …\r\n", "\r\n\r\n\0\r\nQUIT\n!\u0011\u000f\0…"),
        ofText("smtp-path", text -> SmtpPath.parse(text, 0))
            .covers("SmtpPath")
            .example("<a@example.com>")
            .special(ADDRESS, "<…@example.com>", "<\"…\"@example.com>", "<a@…>")
            .shapes("<«@a,»@a:a@example.com>", "<a@[IPv6:«1:»]>"),
        ofText("address-filter", text -> AddressFilter.parse(text).spellings())
            .covers("AddressFilter MailAddress")
            .refusesWith(IllegalArgumentException.class)
            .example("Ann <a@xn--bcher-kva.example>")
            .special(ADDRESS, "…@example.com", "… <a@example.com>", "a@xn--…"),
        ofText("domain", MailDomain::of)
            .covers("MailDomain DomainName Idna")
            .upTo(2_000)
            .example("bücher.example")
            .special(".-é\u3002\ufdfa:", "…", "[IPv6:…]")
            .shapes(MARKS),
        ofText("return-path", ReportParsers::returnPath)
            .covers("ReturnPath")
            .example(ReportParsers.signedReturnPath())
            .special("-0", "bounce-…")
            .shapes("«bounce-»"),
        ofBytes("dkim-signatures", ReportParsers::signatures)
            .covers("SignatureVerifier BodyHashes")
            .upTo(128 << 10)
            .example(SIGNATURE + "\r\nFrom: a@example.com\r\n\r\n")
            .special(" \t\r\n:;=", SIGNATURE + "…\r\n\r\n", SIGNATURE + "\r\nFrom: …", "\r\n…")
            .shapes("«" + SIGNATURE + "\r\n»", SIGNATURE + "\r\n«From: a\r\n»", "\r\n«\r\n»a"),
        ofText("unsubscribe-token", UnsubscribeParsers::token)
            .covers("UnsubscribeToken")
            .example(UnsubscribeParsers.sealedToken())
            .special("-_=A", "…")
            .shapes("«AAAA»"),
        ofText("srs-address", SrsParsers::address)
            .covers("SrsAddress")
            .example("SRS0=abcd=AA=example.com=a")
            .special("=+-@", "SRS0=…", "SRS1=…", "SRS1=abcd=example.com==…")
            .shapes("«SRS0=»"));
  }

  private static List<ForeignParser> headers() {
    return List.of(
        ofBytes("header-section", MimeParsers::headerSection)
            .covers(
                "HeaderSectionFilter BrokenSectionCheck FromCompletion ParsedHeaders EditableHeaders FromDomain SubjectText")
            .example("From: a@example.com\r\nSubject: =?utf-8?q?a?=\r\n\r\n")
            .special(ADDRESS, "From: …\r\n")
            .special(" (:\r\n", "…", "From …\r\n", "Date: …\r\n", "Subject: …\r\n")
            .special(" :\r\n", "a\r\n…", "A: b\r\n  Bcc:…", "X-SES-…")
            .within("From: …\r\n", ADDRESS_LISTS)
            .within("Subject: …\r\n", ENCODED_WORDS)
            .shapes(FIELDS),
        ofText("address-list", text -> AddressList.parse("to", text))
            .covers("AddressList FieldTokenizer")
            .refusesWith(InputException.class)
            .example("Ann <a@example.com>, group: b@example.com;")
            .special(ADDRESS + "\n", "…", "<…>")
            .shapes(ADDRESS_LISTS),
        ofText("date", MimeParsers::date)
            .covers("MessageDate Dates")
            .refusesWith(InputException.class)
            .example("Sat, 31 Jan 2026 12:00:00 +0000 (UTC)")
            .special(" ()1-", "…", "Sat, 31 Jan 2026 12:00:00 +0000 …", "2026-01-31T12:00:00.…")
            .shapes("«(»«)»", "«() »"),
        ofBytes("envelope-of-header", MimeParsers::envelopeOfHeader)
            .covers("HeaderEnvelope")
            .refusesWith(InputException.class)
            .example("From: a@example.com\r\nTo: b@example.com\r\n")
            .within("From: a@example.com\r\nTo: …\r\n", ADDRESS_LISTS)
            .shapes(FIELDS),
        ofBytes("header-check", CheckParsers::header)
            .covers("HeaderCheck")
            .example("From: a@example.com\r\n")
            .special("<>@ ", "Message-ID: <…\r\n", "List-Unsubscribe: …\r\n")
            .shapes("List-Unsubscribe: «<https://»\r\n"),
        ofText("address-rules", RewritingParsers::addressRules)
            .covers("AddressRules AddressPattern")
            .upTo(2_000)
            .example("ann@a.example")
            .special("-.\\", "…@a.example", "\"…\"@a.example", "a@….example"),
        ofText("address-rewriting", RewritingParsers::addressField)
            .covers("AddressFieldEditor")
            .example("Ann <a@example.com>")
            .special(ADDRESS + "=?", "…", "<…>")
            .shapes(ADDRESS_LISTS),
        ofBytes("header-rules", RewritingParsers::headerRules)
            .covers("HeaderRules HeaderEncoder AddressFieldEncoder")
            .example("Subject: a\r\nX-A: b\r\n")
            .special(" \t<é", "Subject: …\r\n", "Comments: …\r\n")
            .within("Subject: …\r\n", ENCODED_WORDS)
            .within("Reply-To: é …\r\n", ADDRESS_LISTS)
            .shapes(FIELDS));
  }

  private static List<ForeignParser> http() {
    return List.of(
        ofBytes("http-framing", HttpParsers::framing)
            .covers("FramingCheck")
            .example("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
            .special(
                " :;\t",
                "… HTTP/1.1\r\n",
                "GET / HTTP/1.1\r\na:…\0\r\n",
                "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1…\r\n")
            .shapes(
                "«\r\n»",
                "GET / HTTP/1.1\r\n«a:\r\n»",
                "«GET / HTTP/1.0\r\n\r\n»",
                "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n«1\r\na\r\n»0\r\n«a:\r\n»"),
        ofText("http-host", HttpParsers::hostAndOrigin)
            .covers("OriginCheck HostFieldCheck HostPort")
            .upTo(8 << 10)
            .example("localhost:80")
            .special("[]:.1", "…", "http://[…"),
        ofText("http-query", QueryParams::fromQueryString)
            .example("limit=1&to=a%40example.com")
            .special("&=%+;", "…")
            .shapes("«№=&»", "«%41»"),
        ofText("http-authorization", CredentialParsers::authorization)
            .covers("Credentials ApiKey")
            .example("Basic YTpi")
            .special(" =_2", "Basic …", "Bearer mr_…"),
        ofText("ses-signature", SignatureParsers::authorization)
            .covers("RequestSignature")
            .refusesWith(IllegalArgumentException.class)
            .example(SIGNED_HEADERS + ", Signature=0")
            .special(" ,=/;", "AWS4-HMAC-SHA256 …", SIGNED_HEADERS + ";…, Signature=0")
            .shapes(
                SIGNED_HEADERS + "«;a№», Signature=0",
                SIGNED_HEADERS + "«;authorization», Signature=0"),
        ofBytes("raw-message", SubmissionParsers::lineEnds)
            .covers("LineEndNormalizer")
            .refusesWith(InputException.class)
            .example("a\n")
            .special("\r\n", "…"),
        ofBytes("json-message", MimeParsers::draft)
            .covers("JsonReader MessageDraftReader HeaderEncoder MessageIds DataUrl CalendarMethod")
            .refusesWith(InputException.class)
            .upTo(15_000)
            .example(
                draft("'subject':'a','text':'b','attachments':[{'filename':'c','content':'d'}]"))
            .special(JSON, "…")
            .special(
                " <,é",
                draft("'subject':'…'"),
                draft("'headers':{'X-A':'\\n…'}"),
                draft("'headers':{'List-Id':'é…'}"),
                draft("'references':'…'"),
                draft("'list':{'help':'…'}"),
                draft("'text':'…'"))
            .special(
                " ;(\"/.é",
                draft("'attachments':[{'content':'a','filename':'…'}]"),
                draft("'attachments':[{'content':'a','contentType':'a/b…'}]"))
            .special(
                "%=",
                draft("'attachments':[{'path':'data:,…'}]"),
                draft("'attachments':[{'encoding':'base64','content':'…'}]"))
            .within(draft("'headers':…"), JSON_VALUES)
            .shapes(
                draft("'headers':{«'X-№':'a',»'X':'a'}"),
                draft("'headers':{'X':[«'a',»'a']}"),
                draft("'cc':[«'№@b.c',»'a@b.c']"),
                draft("'cc':'«№@b.c,»'"),
                draft("'references':[«'a',»'a']"),
                draft("'attachments':[«{'content':'a'},»{'content':'a'}]"),
                draft(
                    "'attachments':[«{'cid':'№','content':'a'},»{'content':'a'}],'html':'«cid:№ »'"),
                draft("'alternatives':[«{'content':'a'},»{'content':'a'}]"),
                draft("'html':'«<img src=\\'data:image/png;base64,YQ==\\'>»'"),
                draft("'text':'«\\n»'"),
                draft("'icalEvent':'«METHOD:\\n »'"),
                draft("'raw':'«a:\\n»'"),
                draft(
                    "'dsn':{'id':'a','notify':[«'delay',»'delay']},'date':'2026-01-31','icalEvent':{'method':'request','content':'a'}")),
        ofBytes("json-options", BatchParsers::options)
            .covers("SubmissionOptionsReader SendAt")
            .refusesWith(InputException.class)
            .example(draft("'tags':['a'],'metadata':{'a':'b'},'sendAt':'10m'"))
            .within(draft("'metadata':…"), JSON_VALUES)
            .shapes(draft("'tags':[«'a',»'a']"), draft("'sendAt':'«1»s'")),
        ofBytes("resend-email", ResendParsers::email)
            .covers("ResendFields")
            .refusesWith(InputException.class)
            .example(
                draft("'tags':[{'name':'a','value':'b'}],'scheduled_at':'1970-01-02T08:00:00Z'"))
            .within(draft("'tags':…"), JSON_VALUES)
            .shapes(draft("'tags':[«{'name':'a'},»{'name':'a'}]")),
        ofBytes("multipart-form", MailgunParsers::multipart)
            .covers("FormReader")
            .refusesWith(InputException.class)
            .example(FORM_PART + "\r\n\r\na\r\n--b--")
            .special(
                "-\r\n;\"(", FORM_PART + "\r\n\r\n…\r\n--b--", FORM_PART + "…\r\n\r\n\r\n--b--")
            .shapes(
                "«" + FORM_PART + "\r\n\r\n\r\n»--b--",
                "«" + FORM_PART + "\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n»",
                FORM_PART + "\r\n\r\n«\r\n--bb»\r\n--b--"),
        ofBytes("mailgun-message", MailgunParsers::message)
            .covers(
                "MessageForm MailgunOptions MessageDraftBuilder OptionsBuilder ProviderInstructions")
            .refusesWith(InputException.class)
            .example(FORM + "v:a=%41&o:tag=a")
            .special("%&=+[,", FORM + "text=…", FORM + "…", FORM + "h:List-Unsubscribe=…")
            .shapes(
                FORM + "«v:№=a&»", FORM + "«v:a=a&»", FORM + "«h:To=a@b.c&»", FORM + "«o:tag=a&»"),
        ofText("mailgun-recipients", MailgunParsers::recipients)
            .covers("BatchRecipient")
            .refusesWith(InputException.class)
            .example("a@b.c, invalid")
            .special(ADDRESS, "…", "a@b.c,…")
            .shapes(ADDRESS_LISTS),
        ofText("mailgun-variables", MailgunParsers::variables)
            .covers("RecipientVariables")
            .refusesWith(InputException.class)
            .example(json("{'a@b.c':{'a':1}}"))
            .within(json("{'a@b.c':{'a':…}}"), JSON_VALUES)
            .shapes(json("{«'№':{},»'a':{}}"), json("{'a@b.c':{«'№':1,»'a':1}}")),
        ofText("mailgun-placeholders", MailgunParsers::substitution)
            .covers("SubstitutingInputStream")
            .example("%recipient.a%")
            .special("%.é", "…", "%recipient.…")
            .shapes("«%recipient.a%»", "«%recipient.№»"),
        ofBytes("ses-form", SesRequestParsers::form)
            .refusesWith(InputException.class)
            .example("a.member.1=b")
            .special(".[]&=", "a…=b", "a.member.…=b")
            .shapes("«a.member.№=b&»", "«a[№=b&»"),
        ofBytes("ses-json", SesRequestParsers::json)
            .covers("SesRequest")
            .refusesWith(InputException.class)
            .example(json("{'a':['b']}"))
            .within(json("{'a':…}"), JSON_VALUES)
            .shapes(json("{'a':[«'b',»'b']}")),
        ofBytes("json-batch", BatchParsers::batch)
            .covers("BatchReader")
            .refusesWith(InputException.class)
            .example(json("{'template':{},'messages':[{'data':{}}]}"))
            .special(JSON, "…")
            .within(json("[{'a':…}]"), JSON_VALUES)
            .shapes("[«{},»{}]"),
        ofBytes("refused-json", PartialEnvelope::ofJson)
            .covers("PartialEnvelope")
            .example(json("{'from':'a@example.com','to':[{'address':'b@example.net'}]}"))
            .special(JSON, "…")
            .within(json("{'to':…}"), JSON_VALUES)
            .shapes("[«{},»{}]"),
        ofBytes("template-data", BatchParsers::merge)
            .covers("TemplateMerger MergeData")
            .refusesWith(InputException.class)
            .example(json("{'text':'{{a}}','data':{'a':1}}"))
            .within(json("{'text':'{{a}}{{#a}}{{.}}{{/a}}','data':{'a':…}}"), JSON_VALUES),
        ofText("template", BatchParsers::template)
            .covers("MergeTemplate")
            .refusesWith(InputException.class)
            .example("{{#list}}{{.}}{{/list}}{{a.a}}")
            .special("{}. \n#!", "…", "{{…}}")
            .shapes(
                "«{{a}}»",
                "«{{№}}\n»",
                "«{{{a}}}»",
                "«{{#a}}»«{{/a}}»",
                "«{{^b}}\n»«{{/b}}\n»",
                "«{{#a}}{{/a}}\n»",
                "«{{!a}}\n»",
                "«{{ »"),
        ofText("csv", SuppressionParsers::csv)
            .covers("SuppressionFileReader CsvRows JsonRows SuppressedAddress")
            .refusesWith(InvalidFileException.class)
            .example("address,since\na@example.com,2026-01-31T12:00:00Z\n")
            .special("\",\n\r@ +", "…", "address,until\na@example.com,…")
            .shapes(
                "«a@b.c\n»",
                "«address,»\n«,»",
                "address,tags\na@b.c,\"«t,»\"",
                "a@b.c;\"«x\n»",
                "[«{\"address\":\"a@b.c\",\"tags\":[\"t\"]},»{}]",
                "address,since\n«a,b\n»",
                "address,until\n«a@b.c,-999999999-01-01T00:00:00Z\n»"),
        ofText("list-cursor", CursorParsers::listCursor)
            .covers("ListCursor")
            .refusesWith(IllegalArgumentException.class)
            .example("s0qYQ~1")
            .special("1~-", "…", "s0q…"),
        ofText("event-cursor", EventCursor::parse)
            .covers("EventCursor")
            .refusesWith(IllegalArgumentException.class)
            .example("120.3-98.0")
            .special("1.-", "…")
            .shapes("«1.1-»1"),
        ofText("message-id", MessageId::parse)
            .covers("MessageId")
            .refusesWith(IllegalArgumentException.class)
            .example("0123456789abcdef00")
            .special("0", "…"));
  }

  private static List<ForeignParser> admin() {
    String pem = "-----BEGIN PRIVATE KEY-----\n…\n-----END PRIVATE KEY-----\n";
    return List.of(
        ofBytes("admin-json", AdminJsonParsers::request)
            .covers("JsonBodyLimit JsonMessages")
            .refusesWith(HttpStatusException.class)
            .refusesWith(StatusRuntimeException.class)
            .example(json("{'zones':['default']}"))
            .special(JSON, "…")
            .within(json("{'zones':…}"), JSON_VALUES),
        ofText("selection", ForeignParsers::selection)
            .covers("DeliverySelection SubjectWords Durations")
            .refusesWith(IllegalArgumentException.class)
            .example("subject a b\ndomains example.com\nolder_than 1h")
            .special(" .@*:[\u4e00", "subject …", "receivers …", "recipients …", "sources …")
            .shapes(
                "subject " + MARKS,
                "subject «№ »",
                "«tags №\n»",
                "«domains a№.example\n»",
                "older_than «1»d"),
        ofText("cluster-document", text -> ClusterDocumentYaml.read(text, "test"))
            .covers("ClusterDocumentYaml DomainPattern HeaderTemplate Cidr Rate ByteSizes")
            .refusesWith(ConfigException.class)
            .example("version: 1\nzones:\n  default: {}\n")
            .covers("CheckResult EnumNames EventTypes HttpUrls MilterAddress PublicAddress")
            .special("*.:/", "webhooks: {endpoints: {a: {url: \"http://…\", events: [\"…\"]}}}")
            .special("[{ \n#\"'-:?", "…")
            .special("*.@{", "rewriting: {headers: [{set: {A: \"…\"}}]}", "receivers: {\"…\": {}}")
            .shapes(
                "«- »",
                "«[»«]»",
                "a: [«a,»]",
                "«a№: 1\n»",
                "version: 1\nzones:\n«  z№: {}\n»",
                "receivers:\n«  a№.example: {}\n»",
                "a: |\n«  a\n»",
                "«#\n»"),
        ofText("large-cluster-document", text -> ClusterDocumentYaml.read(text, "test"))
            .refusesWith(ConfigException.class)
            .upTo(1 << 20)
            .example("zones: {}")
            .shapes("#«a»", "a: «a»", "« »a"),
        ofText("script", ScriptParsers::source)
            .covers("ScriptSyntax")
            .refusesWith(ScriptException.class)
            .refusesWith(EvaluatorException.class)
            .upTo(4_096)
            .example("var a = 'b' + 1;")
            .special("([{+`/!.;", "…")
            .shapes("«(»a«)»", "«[»«]»", "«a+»a", "«a=>»a", "«`${»a«}`»"),
        ofText("private-key", DkimParsers::privateKey)
            .covers("DkimKeyPair")
            .refusesWith(IllegalArgumentException.class)
            .example(pem.replace("…", Base64.getEncoder().encodeToString(DkimParsers.newKey())))
            .special("- A=", "…", "-----BEGIN …", pem)
            .within(pem, "«MIAwgDCA»")
            .shapes("«-----BEGIN PRIVATE KEY-----»", "-----BEGIN «PRIVATE KEY»"),
        ofBytes("backup", ForeignParsers::backup)
            .covers("BackupReader")
            .refusesWith(IOException.class)
            .example(BACKUP + "\2\n\0")
            .within(BACKUP + "…", "«\2\n\0»", "«\4\22\2\n\0»", "«\0»", "«\177{»"),
        ofText("join-token", JoinParsers::token)
            .covers("JoinToken")
            .refusesWith(IllegalArgumentException.class)
            .example(JoinParsers.newToken())
            .special("A-=", "mailraft-join-…"),
        ofBytes("join-request", JoinRequest::parseFrom)
            .covers("ProtobufMarshaller")
            .refusesWith(InvalidProtocolBufferException.class)
            .example("\n\1a")
            .shapes("«\n\0»", "«{»«|»", "«x\1»", "«{|»"));
  }

  /** Takes each line as the name of a field of a selection, a space and a value. */
  private static Object selection(String lines) {
    Selection.Builder selection = Selection.newBuilder();
    for (String line : lines.split("\n", -1)) {
      String[] words = line.split(" ", 2);
      FieldDescriptor field = Selection.getDescriptor().findFieldByName(words[0]);
      if (field == null || words.length < 2 || field.getType() != FieldDescriptor.Type.STRING) {
        return false;
      }
      if (field.isRepeated()) {
        selection.addRepeatedField(field, words[1]);
      } else {
        selection.setField(field, words[1]);
      }
    }
    return DeliverySelection.of(selection.build(), 0);
  }

  /** Reads records as far as the input goes. The checksum at the end of a file is hard to guess. */
  private static boolean backup(byte[] content) throws IOException {
    try (BackupReader reader =
        new BackupReader(Path.of("backup"), new ByteArrayInputStream(content))) {
      int left = content.length - BACKUP.length();
      while (left > 0) {
        int size = reader.next().getSerializedSize();
        left -= CodedOutputStream.computeUInt32SizeNoTag(size) + size;
      }
      return true;
    }
  }

  private static List<ForeignParser> content() {
    String part = "--b\r\nContent-Type: text/plain…\r\n\r\na\r\n--b--\r\n";
    String nested = "«--b\r\n" + MULTIPART + "»";
    return List.of(
        ofBytes("unsubscribe-placeholders", message -> convert(message, Optional.of(_ -> "link")))
            .covers("PlaceholderReplacer")
            .refusesWith(UnsendableContentException.class)
            .example("Subject: a\r\n\r\n%unsubscribe_url%\r\n")
            .special(
                "%=2A",
                "Content-Transfer-Encoding: quoted-printable\r\n\r\n…",
                "Content-Transfer-Encoding: base64\r\n\r\n…")
            .shapes("Subject: a\r\n\r\n«%unsubscribe_url%»", "Subject: a\r\n\r\n«%unsubscribe_»"),
        ofBytes("seven-bit-conversion", message -> convert(message, Optional.empty()))
            .covers("SevenBitConverter ContentType HeaderFields HeaderEditor")
            .refusesWith(UnsendableContentException.class)
            .example(MULTIPART + part.replace("…", ""))
            .special(
                "(;=\"\\ ",
                "Content-Type: a/b…\r\n\r\n",
                "Content-Type: a/b;…=\r\n\r\n",
                "Content-Transfer-Encoding: …\r\n\r\n")
            .special(
                "= \r\n-é",
                "a:\r\n\r\n…",
                "Content-Transfer-Encoding: quoted-printable\r\n\r\n…",
                "Content-Transfer-Encoding: base64\r\n\r\n…")
            .within(MULTIPART + part, CONTENT_TYPES)
            .within("…\r\n\r\n", FIELDS)
            .shapes(
                "a: «a »« »\r\n\r\n",
                "a:« »«a »\r\n\r\n",
                MULTIPART + nested,
                MULTIPART + "«--b\r\n»",
                MULTIPART + "«--b\r\n\r\n»",
                "«Content-Type: message/rfc822\r\n\r\n»"),
        ofBytes("long-header-lines", section -> HeaderEditor.fold(HeaderFields.parse(section)))
            .upTo(512 << 10)
            .example("a: b\r\n")
            .shapes("a: «a »\r\n", "a: «a »« »\r\n", "a: «a»\r\n"),
        ofBytes(
                "dkim-header",
                section ->
                    DkimSigner.sign(
                        HeaderFields.parse(section),
                        "",
                        List.of(),
                        Instant.EPOCH,
                        DkimSigner.VALIDITY))
            .covers("DkimSigner")
            .example("From: a@example.com\r\n")
            .special(" \t\r\n:", "…", "Subject: …\r\n")
            .shapes(FIELDS),
        ofBytes("dkim-body", ForeignParsers::scanBody)
            .covers("BodyScanner BodyHash")
            .example("a\r\n")
            .special(" \t\r\né", "…")
            .shapes("«\r\n»a", "« \r\n»"),
        ofBytes("dot-stuffing", RemoteReplyParsers::dotStuffing)
            .covers("DotStuffer")
            .example("a\r\n")
            .special(".\r\n", "…")
            .shapes("«.\r\n»"),
        ofBytes("footer", RewritingParsers::footer)
            .covers("FooterWriter TextPart")
            .example(part.replace("…", "; charset=utf-16"))
            .special("(;=\"\\ ", part)
            .special(
                "= \n<é",
                "--b\r\nContent-Type: text/html\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n…",
                "--b\r\nContent-Transfer-Encoding: base64\r\n\r\n…")
            .within(part, CONTENT_TYPES)
            .within("--b\r\n…\r\n\r\na\r\n", FIELDS)
            .shapes(
                nested,
                "«--b\r\n»",
                "«--b\r\n\r\n»",
                "--b\r\n«Content-MD5:\r\n»\r\n",
                "--b\r\nContent-Type: text/html; charset=utf-16\r\n\r\n«\u00010»\0<\0/\0b\0o\0d\0y"),
        ofBytes("report", ReportParsers::report)
            .covers("ReportParser HeaderSectionEnd TextBounce")
            .example(REPORT + "Reporting-MTA: dns; a\r\n\r\nAction: failed\r\nStatus: 5.1.1\r\n")
            .special(
                "(;\" \r\n-",
                "Content-Type: multipart/report; boundary=b…\r\n\r\n--b\r\n",
                MULTIPART + "…",
                REPORT + "Action: failed\r\nDiagnostic-Code: …")
            .within("Content-Type: multipart/report; boundary=b…\r\n\r\n--b\r\n", CONTENT_TYPES)
            .within("Subject: …\r\n", ENCODED_WORDS)
            .within(REPORT + "…", FIELDS)
            .shapes(FIELDS)
            .shapes(
                MULTIPART + nested,
                MULTIPART + "«--b\r\n\r\n»",
                REPORT + "«a:\r\n\r\n»",
                REPORT + "Action: failed\r\nStatus: 5.0.0 «(a»\r\n«X-№: ; 55 a\r\n»",
                REPORT + "Action: failed\r\nStatus: «a»b\r\nDiagnostic-Code: «aa»",
                "Content-Type: multipart/mixed; boundary=«a»\r\n\r\n--«a»\r\n\r\n«aa»",
                "Content-Type: message/feedback-report\r\n\r\nFeedback-Type: «a »",
                "Content-Transfer-Encoding: quoted-printable\r\n" + REPORT + "« »a")
            .special(
                " \n5.@<-(#:",
                TEXT_BOUNCE + "\r\n…",
                TEXT_BOUNCE + "Content-Type: text/html\r\n\r\n…")
            .shapes(TEXT_BOUNCE + "\r\n«a№@b.c: 550 5.1.1\r\n»", TEXT_BOUNCE + "\r\n«delivery »"));
  }

  private static Object convert(
      byte[] message, Optional<Function<UnsubscribePlaceholder, String>> links)
      throws UnsendableContentException {
    int end = new String(message, ISO_8859_1).indexOf("\r\n\r\n");
    if (end < 0) {
      return false; // Stored messages have an empty line.
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    HeaderFields header = HeaderEditor.fold(HeaderFields.parse(Arrays.copyOf(message, end + 2)));
    SevenBitConverter converter =
        SevenBitConverter.begin(header, new BodyLimits(false, false), links, out);
    converter.write(message, end + 4, message.length - end - 4, out);
    converter.end(out);
    return out;
  }

  private static Object scanBody(byte[] body) {
    BodyScanner scanner = new BodyScanner();
    scanner.update(body, 0, body.length);
    return scanner.finish();
  }

  private static List<ForeignParser> remoteHosts() {
    return List.of(
        ofBytes("remote-reply", RemoteReplyParsers::replies)
            .covers("ReplyDecoder EhloCapabilities")
            .refusesWith(DecoderException.class)
            .upTo(16_000)
            .example("250-mx.example\r\n250-SIZE 1000\r\n250 AUTH PLAIN LOGIN\r\n")
            .special(" -\r\n1", "250-a\r\n250 AUTH …\r\n", "250-a\r\n250 SIZE …\r\n")
            .shapes("«250-\r\n»250 \r\n", "«250 \r\n»"),
        ofText(
                "reply-classifier",
                text ->
                    SmtpReply.find(text)
                        .map(reply ->
                            new RuleClassifier().classify("mx.example", reply.in(ANSWERED))))
            .covers("SmtpReply RuleClassifier EnvelopeMarker FormMarker")
            .upTo(8_000)
            .example("550 5.1.1 <a@example.com>: User unknown")
            .special(" .@<\"':-1[\n", "550 …")
            .shapes(
                "550 «user »", "550 «not »", "«550-5.1.1 a\n»", "550 «a@b.c »", "550 «http://»"),
        ofText("reply-in-notification", NotificationParsers::status)
            .covers("NotificationStatus Explanation")
            .upTo(2_000)
            .example("550 5.1.1 User unknown")
            .special(" .+a", "550 …", "rfc822;…")
            .shapes("utf-8;«\\x{E9}»"),
        ofText("log-value", LogParsers::escape)
            .covers("LogEscaper")
            .example("a")
            .special("\"\\\n\u202e", "…"),
        ofText(
                "webhook-response",
                text ->
                    new WebhookResponse(500, text, "", Optional.empty(), Duration.ZERO).failure())
            .covers("WebhookResponse")
            .example("failed")
            .special(" \n", "…"));
  }

  private static List<ForeignParser> dns() {
    return List.of(
        ofBytes("dns-message", org.xbill.DNS.Message::new)
            .refusesWith(IOException.class)
            .example("\0".repeat(12))
            .shapes(
                "\0\0\0\0\u007f\0\0\0\0\0\0\0«\0\0\1\0\1»",
                "\0\0\0\0\0\1\0\0\0\0\0\0«\1a»",
                "\0\0\0\0\0\0\u007f\0\0\0\0\0«\0\0\20\0\1\0\0\0\0\0\2\1a»"),
        ofBytes("dns-screen", DnsParsers::screen)
            .covers("AnswerScreen")
            .refusesWith(CompletionException.class)
            .example("\0".repeat(12))
            .shapes(
                "\0\0\0\0\0\1\0\0\0\0\0\0«\1a»",
                "\0\0\0\0\0\0\177\0\0\0\0\0«\0\0\57\0\1\0\0\0\0\0\1\0»"),
        ofText("spf", CheckParsers::spf)
            .covers("SpfRecord SpfMacros SpfEvaluation")
            .example("v=spf1 ip6:2001:db8::/32 exists:%{ir}.%{d2}.example mx/24 -all")
            .special(" .%/:-1", "v=spf1 …", "v=spf1 a:…", "v=spf1 a:….com", "v=spf1 x=…")
            .within("v=spf1 exists:….com", "«%{d}»", "«%{p}»", "«%%»", "%{d«1»}", "%{d«.»}")
            .shapes(
                "v=spf1« ip4:192.0.2.2»",
                "v=spf1« a»",
                "v=spf1 include:a.com« x=»",
                "v=spf1 redirect=a.com« ip4:192.0.2.2»"),
        ofText("dmarc", CheckParsers::dmarc)
            .covers("DmarcCheck")
            .example("v=DMARC1; p=none")
            .special(" ;=", "v=DMARC1;…")
            .shapes("v=DMARC1«;№=»"),
        ofText("dkim-record", PublicKeyRecord::publicKey)
            .covers("PublicKeyRecord")
            .example("v=DKIM1; p=YQ==")
            .special(" ;=", "…", "p=…"),
        ofText("dkim-verifier", CheckParsers::dkim)
            .covers("DkimSample")
            .example("v=DKIM1; h=sha256")
            .shapes("g=«a»@", "h=«a:»", "v=DKIM1«;t№=»"),
        ofText("mta-sts-record", TlsParsers::stsRecord)
            .example("v=STSv1; id=1")
            .special(" ;=", "v=STSv1;…", "v=STSv1; id=…"),
        ofText("mta-sts-policy", text -> StsPolicy.parse(text).allows("mx.example"))
            .covers("StsPolicy")
            .refusesWith(IllegalArgumentException.class)
            .example("version: STSv1\nmode: enforce\nmax_age: 1\nmx: mx.example\n")
            .special(" :\r\n.*", "version: STSv1\nmode: enforce\nmax_age: 1\nmx: …")
            .shapes("version: STSv1\nmode: enforce\nmax_age: 1\n«mx:a\n»", "«№:\n»"),
        ofBytes("mta-sts-response", TlsParsers::stsResponse)
            .covers("StsResponseReader")
            .refusesWith(IOException.class)
            .example("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\na")
            .special(" :\r1", "HTTP/1.1 200 OK\r\nContent-Length: …\r\n\r\n")
            .shapes(
                "«HTTP/1.1 100\r\n\r\n»",
                "HTTP/1.1 200\r\n«a:\r\n»\r\n",
                "HTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n«1\r\na\r\n»0\r\n"),
        ofText("tlsa", TlsParsers::tlsa)
            .covers("TlsaData")
            .upTo(64 << 10)
            .example("311" + "a".repeat(32))
            .shapes(
                "«311№" + "a".repeat(28) + "\n»",
                "«310№\n»«311№" + "a".repeat(28) + "\n»",
                "310«a»"));
  }

  private static List<ForeignParser> hooks() {
    String accept = "\0\0\0\1a";
    return List.of(
        ofBytes("milter", ScannerParsers::milter)
            .covers("MilterScanner MilterSession MessageEdits")
            .refusesWith(IOException.class)
            .refusesWith(IllegalArgumentException.class)
            .example("\0\0\0\5ha\0b\0" + accept)
            .within(
                "…" + accept,
                "«\0\0\0\1p»",
                "«\0\0\0\5ha\0b\0»",
                "«\0\0\0\2ba»",
                "«\0\0\0\11i\0\0\0\0a\0b\0»",
                "«\0\0\0\14m\0\0\0\1№\0b\0»",
                "«\0\0\0\12+№@b.c\0»",
                "«\0\0\0\12-№@b.c\0»",
                "«\0\0\0\5ha\0b\0»«\0\0\0\10m\0\0\0\1a\0\0»"),
        ofText("milter-reply", MilterParsers::reply)
            .covers("MilterReply")
            .example("550 5.7.1 No")
            .special(" %.\né", "550 …")
            .shapes("«550-5.7.1 a\r\n»"),
        ofBytes("rspamd", ScannerParsers::rspamd)
            .covers("RspamdReply")
            .refusesWith(IOException.class)
            .refusesWith(IllegalArgumentException.class)
            .example(
                json(
                    "{'action':'add header','milter':{'add_headers':{'A':{'value':'b','order':1}}}}"))
            .special(JSON, "…")
            .within(json("{'action':'reject','score':…}"), JSON_VALUES)
            .within(
                json("{'action':'no action','milter':{…}}"),
                json("'add_headers':{'A':[«'b',»'b']}"),
                json("'add_headers':{'A':'«b »'}"),
                json("'remove_headers':{«'№':0,»'a':0}"),
                json("'add_rcpt':[«'№@b.c',»'a@b.c']")),
        ofBytes("hook-answer", HookParsers::policyAnswer)
            .covers("PolicyAnswer Json")
            .refusesWith(IOException.class)
            .example(json("{'action':'refuse','code':550,'text':'No'}"))
            .special(JSON, "…")
            .within(json("{'action':'defer','seconds':…}"), JSON_VALUES)
            .shapes(
                json("{'addHeaders':{«'№':'b',»'a':'b'}}"),
                json("{'setHeaders':{«'№':'b',»'a':'b'}}"),
                json("{'addRecipients':[«'№@b.c',»'a@b.c']}"),
                json("{'removeHeaders':[«'a',»'a']}"),
                json("{'signWith':{«'№.example':'b',»'a':'b'}}"),
                json("{'setHeaders':{'To':'«é <a@b.c>,»'}}")),
        ofBytes("zonemta-hook-answer", HookParsers::zoneMtaAnswer)
            .covers("HookDecisionReader")
            .refusesWith(IOException.class)
            .refusesWith(HookException.class)
            .example(json("{'rewriteFrom':'a@example.com','deferDelivery':1,'dkim':{'keys':[]}}"))
            .special(JSON, "…")
            .within(json("{'error':…}"), JSON_VALUES)
            .within(json("{'code':…}"), JSON_VALUES));
  }
}
