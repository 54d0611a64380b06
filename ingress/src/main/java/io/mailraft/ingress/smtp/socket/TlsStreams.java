package io.mailraft.ingress.smtp.socket;

import io.mailraft.runtime.tls.NativeCryptography;
import io.mailraft.security.auth.TlsIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;

/**
 * Streams of a connection after its TLS handshake. Used only by the session's thread.
 *
 * @param outputEnd sends the alert close_notify
 */
record TlsStreams(SSLSession session, InputStream in, OutputStream out, Closeable outputEnd) {
  static {
    NativeCryptography.preferAesGcm();
  }

  /** Performs the handshake with the JDK, for the current versions of TLS. */
  static TlsStreams accept(SSLContext context, Socket socket) throws IOException {
    SSLSocket secured =
        (SSLSocket)
            context.getSocketFactory().createSocket(socket, InputStream.nullInputStream(), false);
    SSLParameters parameters = secured.getSSLParameters();
    parameters.setProtocols(TlsIdentity.PROTOCOLS.toArray(String[]::new));
    parameters.setUseCipherSuitesOrder(true);
    secured.setSSLParameters(parameters);
    secured.startHandshake();
    return new TlsStreams(
        secured.getSession(),
        secured.getInputStream(),
        secured.getOutputStream(),
        secured::shutdownOutput);
  }
}
