package io.mailraft.delivery;

import io.mailraft.delivery.tls.StsPolicyStore;
import javax.net.ssl.TrustManagerFactory;

/**
 * What a {@code DeliveryEngine} needs for verified and authenticated connections.
 *
 * @param authorities authorities that sign the certificates of hosts
 * @param stsPolicies storage of MTA-STS policies
 * @param stsPort port of the policy hosts of MTA-STS: 443, except in tests
 * @param secrets passwords for hosts that need a login
 */
public record TlsSettings(
    TrustManagerFactory authorities,
    StsPolicyStore stsPolicies,
    int stsPort,
    SecretReader secrets) {}
