package io.mailraft.events.webhook;

import com.linecorp.armeria.common.MediaType;

/**
 * Request to an endpoint.
 *
 * @param id id for the receiver, which repetitions keep
 */
@SuppressWarnings("ArrayRecordComponent") // Requests are never compared.
record WebhookRequest(String id, MediaType type, byte[] body) {}
