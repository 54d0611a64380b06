package io.mailraft.http.server;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.runtime.memory.HeapBudget;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Limits of calls, and what the server needs from its application.
 *
 * @param stallTimeout longest time without data from a client
 * @param bodyTimeout longest time for a complete body
 * @param heap memory for the data that requests hold
 * @param accountId returns the id of the authenticated account of a request
 * @param errorMapper returns the response to an exception; gets the method and path for the log
 */
public record CallSettings(
    Duration stallTimeout,
    Duration bodyTimeout,
    HeapBudget heap,
    Function<ServiceRequestContext, Optional<String>> accountId,
    BiFunction<Exception, String, ApiError> errorMapper) {}
