package io.mailraft.delivery.schedule;

import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneSecurity;

/** Configured protection of a connection. The connection closes after these settings change. */
record ConnectionProtection(TlsLevel tls, ZoneSecurity security) {}
