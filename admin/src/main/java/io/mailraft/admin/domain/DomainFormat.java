package io.mailraft.admin.domain;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.InternetDomainName;
import io.mailraft.admin.domain.check.DomainRecords;
import io.mailraft.api.admin.DnsRecordInfo;
import io.mailraft.api.admin.DomainInfoOrBuilder;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.resend.ResendErrors;
import io.mailraft.ingress.http.resend.ResendIds;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.runtime.json.Json;
import java.time.Instant;

/** JSON form of the calls with which an account manages its domains. */
enum DomainFormat {
  V1 {
    @Override
    ObjectNode json(HttpCall exchange, DomainInfoOrBuilder domain) {
      ObjectNode json =
          Json.object()
              .put("name", domain.getName())
              .put("state", domain.getState())
              .put("created", created(domain));
      if (!domain.getReturnPathDomain().isEmpty()) {
        json.put("returnPathDomain", domain.getReturnPathDomain())
            .put("returnPathInUse", domain.getReturnPathInUse());
      }
      ArrayNode keys = json.putArray("keys");
      domain
          .getKeysList()
          .forEach(key ->
              keys.addObject()
                  .put("selector", key.getSelector())
                  .put("algorithm", key.getAlgorithm())
                  .put("state", key.getState()));
      for (DnsRecordInfo record : domain.getRecordsList()) {
        add(json, record)
            .put("purpose", record.getPurpose())
            .put("name", record.getName())
            .put("status", record.getStatus());
      }
      domain.getNoticesList().forEach(json.putArray("notices")::add);
      return domain.getZoneFile().isEmpty() ? json : json.put("zoneFile", domain.getZoneFile());
    }
  },

  /**
   * The form of Resend. Its names of records are relative to the registered domain, and it has no
   * DMARC record.
   */
  RESEND {
    @Override
    ObjectNode json(HttpCall exchange, DomainInfoOrBuilder domain) {
      ObjectNode json =
          Json.object()
              .put("object", "domain")
              .put("id", ResendIds.ofDomain(exchange, domain.getName()))
              .put("name", domain.getName())
              .put("status", status(domain.getState().equals("active")))
              // The library for Rust requires a region. This is the default of Resend.
              .put("region", "us-east-1")
              .put("created_at", created(domain));
      json.putObject("capabilities").put("sending", "enabled").put("receiving", "disabled");
      String zone = "." + registered(domain.getName());
      for (DnsRecordInfo record : domain.getRecordsList()) {
        if (!record.getPurpose().equals("DMARC")) {
          String name = record.getName();
          add(json, record)
              .put("record", record.getPurpose().equals("DKIM") ? "DKIM" : "SPF")
              .put(
                  "name",
                  name.endsWith(zone) ? name.substring(0, name.length() - zone.length()) : "@")
              .put("ttl", "Auto")
              .put("status", status(record.getStatus().equals(DomainRecords.PUBLISHED)));
        }
      }
      return json;
    }
  };

  abstract ObjectNode json(HttpCall exchange, DomainInfoOrBuilder domain);

  ErrorFormat errors() {
    return this == V1 ? ProblemDetails.FORMAT : ResendErrors.FORMAT;
  }

  private static String status(boolean verified) {
    return verified ? "verified" : "pending";
  }

  private static String registered(String name) {
    return InternetDomainName.isValid(name) && InternetDomainName.from(name).isUnderPublicSuffix()
        ? InternetDomainName.from(name).topPrivateDomain().toString()
        : name.substring(name.lastIndexOf('.', name.lastIndexOf('.') - 1) + 1);
  }

  private static String created(DomainInfoOrBuilder domain) {
    return Instant.ofEpochMilli(domain.getCreatedMillis()).toString();
  }

  private static ObjectNode add(ObjectNode domain, DnsRecordInfo record) {
    ObjectNode json =
        domain
            .withArrayProperty("records")
            .addObject()
            .put("type", record.getType())
            .put("value", record.getValue());
    return record.getPriority() == 0 ? json : json.put("priority", record.getPriority());
  }
}
