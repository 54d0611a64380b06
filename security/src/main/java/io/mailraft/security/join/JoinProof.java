package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.replication.raft.auth.Signatures;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;

/**
 * Proof that the sender of a join request has the private key. The public key identifies no
 * machine, because a node shows it to everybody who connects.
 */
final class JoinProof {
  /** Keeps the signature from being valid for another purpose, such as TLS. */
  private static final ByteString PURPOSE = ByteString.copyFromUtf8("mailraft join request\n");

  private JoinProof() {}

  /** Returns the request with the public key and a signature. */
  static JoinRequest sign(JoinRequest request, KeyPair key) throws GeneralSecurityException {
    JoinRequest complete =
        request.toBuilder().setPublicKey(ByteString.copyFrom(key.getPublic().getEncoded())).build();
    return complete.toBuilder()
        .setSignature(ByteString.copyFrom(Signatures.sign(key.getPrivate(), signed(complete))))
        .build();
  }

  /** Returns whether the owner of a key has signed the request. */
  static boolean isValid(JoinRequest request, PublicKey key) throws GeneralSecurityException {
    return Signatures.isValid(key, signed(request), request.getSignature().toByteArray());
  }

  private static byte[] signed(JoinRequest request) {
    return PURPOSE
        .concat(request.toBuilder().clearSignature().build().toByteString())
        .toByteArray();
  }
}
