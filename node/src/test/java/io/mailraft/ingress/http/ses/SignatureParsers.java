package io.mailraft.ingress.http.ses;

import com.google.common.hash.HashCode;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.common.RequestHeaders;
import java.util.List;

/** Calls the parser of signatures for the list in {@code ForeignParsers}. */
public final class SignatureParsers {
  private SignatureParsers() {}

  public static Object authorization(String header) {
    RequestHeaders headers =
        RequestHeaders.of(
            HttpMethod.POST, "/", "authorization", header, "x-amz-date", "20260131T080000Z");
    RequestSignature signature = RequestSignature.parse(headers);
    return List.of(
        signature,
        signature.matches("secret", headers, "/", QueryParams.of(), HashCode.fromInt(0)));
  }
}
