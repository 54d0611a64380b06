package io.mailraft.admin.console;

import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.http.server.SharedBody;
import io.mailraft.http.server.WebJar;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;

/**
 * The page of the web console, and the files that it loads. Their paths contain a hash of all
 * files, so browsers can keep them, and never combine files of different versions.
 */
public final class ConsoleFiles {
  /** Start of the paths of all files except the page. */
  private static final String PREFIX = "/console/";

  private static final String PAGE = "/";
  private static final String FOLDER = "io/mailraft/admin/console/";
  private static final Pattern IMPORT = Pattern.compile("from \"(\\.[^\"]+)\"");
  private static final int HASH_CHARS = 16;

  /** Value of Accept-Encoding that allows gzip (RFC 9110 12.5.3). */
  private static final Pattern GZIP =
      Pattern.compile("(^|,)\\s*gzip\\s*($|,|;\\s*q=(1|0\\.[0-9]*[1-9]))");

  private static final Map<String, MediaType> TYPES =
      Map.of(
          "js", MediaType.JAVASCRIPT_UTF_8,
          "css", MediaType.CSS_UTF_8,
          "svg", MediaType.SVG_UTF_8,
          "txt", MediaType.PLAIN_TEXT_UTF_8);

  /** Libraries that the modules import by their names. */
  private static final String IMPORTS =
      "{\"imports\":{\"preact\":\"ASSETS/preact.js\",\"preact/hooks\":\"ASSETS/hooks.js\","
          + "\"htm\":\"ASSETS/third-party/htm.js\"}}";

  private final Map<String, byte[]> files = new TreeMap<>();

  /** Reads the files. */
  public ConsoleFiles() {
    addModule("app.js");
    for (String name : new String[] {"theme.js", "style.css", "icon.svg", "third-party/htm.js"}) {
      files.put(name, WebJar.resource(FOLDER + name));
    }
    files.put(
        "document-keys.txt",
        String.join("\n", ClusterDocumentYaml.keys()).getBytes(StandardCharsets.UTF_8));
    WebJar preact = new WebJar("org.webjars.npm", "preact");
    files.put("preact.js", preact.file("dist/preact.module.js"));
    files.put("hooks.js", preact.file("hooks/dist/hooks.module.js"));
    WebJar uplot = new WebJar("org.webjars.npm", "uplot");
    files.put("uplot.js", uplot.file("dist/uPlot.iife.min.js"));
    files.put("uplot.css", uplot.file("dist/uPlot.min.css"));
  }

  /** Adds a module and those that it imports. */
  private void addModule(String name) {
    if (files.containsKey(name)) {
      return;
    }
    byte[] content = WebJar.resource(FOLDER + name);
    files.put(name, content);
    Matcher imports = IMPORT.matcher(new String(content, StandardCharsets.UTF_8));
    while (imports.find()) {
      addModule(resolve(name, requireNonNull(imports.group(1))));
    }
  }

  /** Returns the name of a module that another one imports with a relative path. */
  private static String resolve(String importer, String path) {
    return URI.create(importer).resolve(path).getPath();
  }

  /**
   * Returns whether a request is for the console. Its files contain no data of the cluster. A POST
   * to the path of its page is a call of SES.
   */
  public static boolean contains(ServiceRequestContext context) {
    return (context.path().equals(PAGE) && context.method() != HttpMethod.POST)
        || context.path().startsWith(PREFIX);
  }

  /** Registers the page and its files with a server. */
  public void register(ServerBuilder server) {
    String folder = PREFIX + hash();
    files.forEach((name, content) ->
        server
            .route()
            .get(folder + "/" + name)
            .build(
                compressed(
                    headers(type(name))
                        .set(HttpHeaderNames.CACHE_CONTROL, "public, max-age=31536000, immutable")
                        .set(HttpHeaderNames.VARY, "accept-encoding"),
                    content)));
    String imports = IMPORTS.replace("ASSETS", folder);
    String page =
        new String(WebJar.resource(FOLDER + "index.html"), StandardCharsets.UTF_8)
            .replace("IMPORTS", imports)
            .replace("ASSETS", folder);
    server
        .route()
        .get(PAGE)
        .build(
            file(
                headers(MediaType.HTML_UTF_8)
                    .set(HttpHeaderNames.CACHE_CONTROL, "no-cache")
                    .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, policy(imports)),
                page.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * Returns the Content-Security-Policy of the page.
   *
   * @param script text of the only inline script
   */
  private static String policy(String script) {
    String hash =
        Base64.getEncoder()
            .encodeToString(Hashing.sha256().hashString(script, StandardCharsets.UTF_8).asBytes());
    return "default-src 'none'; script-src 'self' 'sha256-"
        + hash
        + "'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action"
        + " 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types"
        + " 'none'";
  }

  private static ResponseHeadersBuilder headers(MediaType type) {
    return ResponseHeaders.builder(HttpStatus.OK)
        .contentType(type)
        .set(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff")
        .set(HttpHeaderNames.REFERRER_POLICY, "no-referrer")
        .set(HttpHeaderNames.CROSS_ORIGIN_OPENER_POLICY, "same-origin")
        .set(HttpHeaderNames.CROSS_ORIGIN_RESOURCE_POLICY, "same-origin");
  }

  private static HttpService file(ResponseHeadersBuilder headers, byte[] content) {
    ResponseHeaders built = headers.build();
    SharedBody shared = new SharedBody(content);
    return (context, request) -> shared.response(built);
  }

  /** Returns a service that compresses the file for clients that accept gzip. */
  private static HttpService compressed(ResponseHeadersBuilder headers, byte[] content) {
    HttpService plain = file(headers, content);
    HttpService compressed =
        file(headers.set(HttpHeaderNames.CONTENT_ENCODING, "gzip"), gzip(content));
    return (context, request) ->
        (GZIP.matcher(request.headers().get(HttpHeaderNames.ACCEPT_ENCODING, "")).find()
                ? compressed
                : plain)
            .serve(context, request);
  }

  private static byte[] gzip(byte[] content) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
      out.write(content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return compressed.toByteArray();
  }

  private static MediaType type(String name) {
    return Objects.requireNonNull(TYPES.get(name.substring(name.lastIndexOf('.') + 1)), name);
  }

  private String hash() {
    Hasher digest = Hashing.sha256().newHasher();
    files.forEach((name, content) -> {
      digest.putBytes(name.getBytes(StandardCharsets.UTF_8));
      digest.putBytes(content);
    });
    return digest.hash().toString().substring(0, HASH_CHARS);
  }
}
