package io.mailraft.policy.scan;

import io.mailraft.config.hook.CheckResult;
import io.mailraft.plugin.Decision;
import java.util.Optional;

/**
 * Opinion of a scanner about a message.
 *
 * @param action name of the scanner's action, in the form of {@link CheckResult#action}
 * @param usual what the action means unless the cluster document says something else
 * @param refusal reply that the scanner has chosen
 * @param reason explanation for operators; empty if the scanner gave none
 */
record ScanResult(
    String action, CheckResult usual, Optional<Decision.Refuse> refusal, String reason) {}
