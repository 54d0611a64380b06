package io.mailraft.config.hook;

import io.mailraft.config.value.Cidr;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Endpoint of an application that receives events.
 *
 * @param url http or https
 * @param secrets names of the stored secrets that sign the requests, each with its own signature
 * @param events events that the endpoint receives
 * @param maxEventsPerRequest maximum number of events in one request
 * @param requestBytesMax maximum size of a request with several events
 * @param timeout timeout of a whole request
 * @param allowedNetworks private networks in which the endpoint can be
 * @param headerFields header fields of the message that its events contain, in lower case
 * @param owner empty for an endpoint of the cluster document
 */
public record WebhookConfig(
    String name,
    URI url,
    List<String> secrets,
    Format format,
    EventFilter events,
    int maxEventsPerRequest,
    long requestBytesMax,
    Duration timeout,
    List<Cidr> allowedNetworks,
    SecretHeaders secretHeaders,
    List<String> headerFields,
    Optional<Owner> owner) {
  /** Header field in which listmonk names the campaign of a message. */
  public static final String LISTMONK_CAMPAIGN = "x-listmonk-campaign";

  /**
   * Account that has created an endpoint. The endpoint receives only events of this account.
   *
   * @param eventAgeMax age at which the endpoint loses an event that it has not accepted
   * @param createdMillis time of the first event, Unix milliseconds
   * @param revision changes with each change of the endpoint, also of its secrets
   */
  public record Owner(String accountId, Duration eventAgeMax, long createdMillis, long revision) {}

  /** Format of the requests. */
  public enum Format {
    /** JSON with the headers and signatures of Standard Webhooks. */
    STANDARD,
    /** One form for each failed delivery, as ZoneMTA sends it. */
    ZONEMTA,
    /** One JSON event for each request, with the headers and signatures of Resend. */
    RESEND,
    /** One JSON object for each bounce or complaint, as the bounce API of listmonk expects it. */
    LISTMONK,
    /** One JSON event for each request, with the signature of Mailgun. */
    MAILGUN,
    /** One event of Amazon SES for each request, in an unsigned notification of Amazon SNS. */
    SES;

    /** Returns the header fields that the events of an endpoint with this format need. */
    public List<String> headerFields(List<String> requested) {
      return this == LISTMONK ? List.of(LISTMONK_CAMPAIGN) : requested;
    }
  }

  public WebhookConfig {
    secrets = List.copyOf(secrets);
    allowedNetworks = List.copyOf(allowedNetworks);
    headerFields = List.copyOf(headerFields);
  }
}
