package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.SendApiCase;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** HTTP calls for the suppression list, and what they mean for mail. */
@InTier(Tier.CLUSTER)
class SuppressionApiTest extends SendApiCase {
  private static final String LIST = "/v1/suppressions";
  private static final String CSV = "/v1/suppressions.csv";
  private static final String REMOVE = "/v1/suppressions/remove";
  private static final String ZONE_MTA = "/suppressionlist";

  private static HttpResponse<String> call(String method, String path, String type, String body)
      throws Exception {
    HttpRequest.Builder request =
        node.http()
            .request(path)
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    if (!type.isEmpty()) {
      request.header("Content-Type", type);
    }
    return node.http().send(request.build());
  }

  private static String submit(String... recipients) throws Exception {
    String to = String.join("\",\"", recipients);
    return id(post(MESSAGES, "{\"from\":\"s@s.example\",\"to\":[\"" + to + "\"],\"text\":\"x\"}"));
  }

  private static void awaitState(String id, String state) throws Exception {
    Await.until(
        TIMEOUT,
        "message " + id + " with a delivery that is " + state,
        () -> message(id).contains("\"state\":\"" + state + "\""));
  }

  private static String message(String id) {
    return get(MESSAGES + "/" + id).body();
  }

  private static String json(String method, String path, String body) throws Exception {
    HttpResponse<String> answer = call(method, path, "application/json", body);
    String template = path.startsWith(LIST + "/") ? LIST + "/{address}" : path;
    return openApi.checked(method.toLowerCase(Locale.ROOT), template, answer).body();
  }

  @Test
  void an_entry_ends_deliveries_until_it_is_removed() throws Exception {
    assertThat(json("POST", LIST, "{\"address\":\"Stop@One.Example\",\"reason\":\"complaint\"}"))
        .contains("\"address\":\"stop@one.example\"", "\"account\":\"*\"", "API client");
    String id = submit("stop@one.example", "go@one.example");
    awaitState(id, "suppressed");
    awaitState(id, "delivered");
    assertThat(message(id))
        .contains("550 5.7.1 Not sent: stop@one.example", "\"state\":\"suppressed\"");
    assertThat(json("GET", LIST + "?address=stop@one.example", "")).contains("complaint");
    assertThat(json("GET", LIST + "/stop@one.example", "")).contains("complaint");
    assertThat(json("GET", LIST + "/go@one.example", "")).contains("NotFound");
    assertThat(json("GET", LIST + "/one", "")).contains("must be an address or a domain");
    assertThat(json("DELETE", LIST + "/stop@one.example", "")).contains("\"removed\":1");
    assertThat(json("DELETE", LIST + "/stop@one.example", "")).contains("NotFound");
    String later = submit("stop@one.example");
    awaitState(later, "delivered");
  }

  @Test
  void lists_are_imported_and_exported() throws Exception {
    HttpResponse<String> answer =
        call(
            "POST",
            CSV + "?reason=import",
            "text/csv",
            """
            email,created,status
            ann@csv.example,1700000000,5.1.1
            nobody
            "b b@csv.example",,
            csv2.example,2026-01-31,
            """);
    assertThat(openApi.checked("post", CSV, answer).body())
        .contains("\"added\":2", "\"skipped\":2", "\"line\":3");
    assertThat(call("GET", CSV, "", "").body())
        .startsWith("address,account,reason,source,since,until,list\n")
        .contains("ann@csv.example,*,import,", ",2023-11-14T22:13:20Z,,\n");
    assertThat(call("POST", CSV, "text/plain", "cyd@csv.example\r\n\r\n").body())
        .contains("\"added\":1");
    assertThat(json("GET", LIST + "?limit=1", "")).contains("\"next\"");
    String exported = call("GET", CSV, "", "").body();
    assertThat(openApi.checked("post", REMOVE, call("POST", REMOVE, "text/csv", exported)).body())
        .contains("\"removed\":" + (exported.lines().count() - 1), "\"skipped\":0");
    assertThat(call("GET", CSV, "", "").body().lines()).hasSize(1);
    assertThat(call("POST", REMOVE, "text/plain", "cyd@csv.example\nnobody\n").body())
        .contains("\"removed\":0", "\"line\":2");
    assertThat(openApi.checked("post", CSV, call("POST", CSV, "text/csv", "a,b\nc,d\n")).body())
        .contains("the first line must name the columns");
  }

  private static String mailgun(String method, String table, String rest, String type, String body)
      throws Exception {
    HttpResponse<String> answer = call(method, "/v3/example.com/" + table + rest, type, body);
    String template = "/v3/{domain}/" + table + (rest.startsWith("/") ? "/{address}" : "");
    return openApi.checked(method.toLowerCase(Locale.ROOT), template, answer).body();
  }

  @Test
  void the_tables_of_mailgun_are_filled_and_read_page_by_page() throws Exception {
    String form = "application/x-www-form-urlencoded";
    assertThat(mailgun("POST", "complaints", "", form, "address=mg-c@example.net&created_at=soon"))
        .contains("added to the complaints table");
    String bounces =
        """
        [{"address": "mg-a@example.net", "code": 550, "created_at": "Thu, 13 Oct 2011 18:02:00 UTC"},
         {"address": "mg-c@example.net"}, {"address": "mg-d@example.net", "other": true}]\
        """;
    assertThat(mailgun("POST", "bounces", "", "application/json", bounces)).contains("3 addresses");
    String tags = "[{\"address\": \"mg-u@example.net\", \"tags\": [\"Weekly\", \"offers\"]}]";
    mailgun("POST", "unsubscribes", "", "application/json", tags);
    assertThat(mailgun("POST", "bounces", "", form, "address=example.net")).contains("one address");
    assertThat(mailgun("POST", "bounces", "", form, "address=a+b@example.net")).contains("neither");

    List<String> listed = new ArrayList<>();
    String query = "?term=MG-&limit=1";
    for (int items = 1; items > 0; ) {
      JsonNode page = new ObjectMapper().readTree(mailgun("GET", "bounces", query, "", ""));
      listed.addAll(page.get("items").findValuesAsText("address"));
      items = page.get("items").size();
      query = "?" + URI.create(page.at("/paging/next").asText()).getRawQuery();
    }
    assertThat(listed)
        .as("a complaint stays")
        .containsExactly("mg-a@example.net", "mg-d@example.net");
    assertThat(mailgun("GET", "bounces", "/mg-a@example.net", "", ""))
        .contains("Thu, 13 Oct 2011 18:02:00 UTC");
    assertThat(mailgun("GET", "complaints", "/mg-a@example.net", "", "")).contains("is not on");
    assertThat(mailgun("GET", "unsubscribes", "?term=mg-&limit=10000", "", ""))
        .contains("\"tags\":[\"offers\",\"weekly\"]");
    mailgun("DELETE", "unsubscribes", "/mg-u@example.net?tag=Weekly", "", "");
    assertThat(mailgun("GET", "unsubscribes", "/mg-u@example.net", "", ""))
        .contains("\"tags\":[\"offers\"]");
    awaitState(submit("mg-u@example.net"), "delivered");
    awaitState(submit("mg-a@example.net"), "suppressed");
    call("POST", REMOVE, "text/csv", call("GET", CSV, "", "").body());
  }

  @Test
  void invalid_entries_are_refused_with_their_reason() throws Exception {
    assertThat(json("POST", LIST, "{\"address\":\"ada\"}")).contains("neither an address nor");
    assertThat(json("POST", LIST, "{\"address\":\"a@b.example\",\"until\":\"soon\"}"))
        .contains("is not a time");
    assertThat(json("POST", LIST, "{\"adress\":\"a@b.example\"}")).contains("is unknown");
    assertThat(json("GET", LIST + "?adress=x", "")).contains("unknown query parameter");
  }

  @Test
  void the_calls_of_zone_mta_work() throws Exception {
    assertThat(json("POST", ZONE_MTA, "{\"address\":\"Z@Mta.Example\"}"))
        .isEqualTo("{\"suppressed\":{\"id\":\"z@mta.example\",\"address\":\"z@mta.example\"}}\n");
    assertThat(
            call("POST", ZONE_MTA, "application/x-www-form-urlencoded", "domain=mta2.example")
                .body())
        .contains("\"domain\":\"mta2.example\"");
    assertThat(json("GET", ZONE_MTA, "")).contains("z@mta.example", "mta2.example", "created");
    assertThat(json("DELETE", ZONE_MTA, "{\"id\":\"z@mta.example\"}"))
        .isEqualTo("{\"deleted\":\"z@mta.example\"}\n");
    assertThat(json("DELETE", ZONE_MTA + "?id=z@mta.example", "")).contains("NotFound");
    assertThat(json("POST", ZONE_MTA, "{}")).contains("No address or domain defined");
  }

  @Test
  void an_export_has_no_formulas_and_is_imported_unchanged() throws Exception {
    String entry = "{\"address\":\"=1+1@cell.example\",\"reason\":\"@a;-b\",\"source\":\"'+c\"}";
    String stored = json("POST", LIST, entry);
    String exported = call("GET", CSV, "", "").body();
    assertThat(exported).contains("\n'=1+1@cell.example,*,'@a;'-b,''+c,");
    assertThat(call("POST", REMOVE, "text/plain", "'=1+1@cell.example\n").body())
        .contains("\"removed\":1");
    assertThat(call("POST", CSV, "text/csv", exported).body()).contains("\"skipped\":0");
    assertThat(json("GET", LIST + "?address=%3D1%2B1@cell.example", "")).contains(stored.strip());
  }
}
