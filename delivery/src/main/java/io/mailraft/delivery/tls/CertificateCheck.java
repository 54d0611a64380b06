package io.mailraft.delivery.tls;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Method by which the certificate of a host is checked. */
public sealed interface CertificateCheck {

  /** Every certificate is accepted. TLS then protects against eavesdropping only. */
  CertificateCheck NONE = new None();

  /**
   * Returns what a successful check has verified, for the timeline; empty if it verifies nothing.
   */
  String verified();

  /** Returns the approximate heap use of the records, whose size the owner of a domain chooses. */
  int recordBytes();

  /** Accepts every certificate. */
  record None() implements CertificateCheck {
    @Override
    public int recordBytes() {
      return 0;
    }

    @Override
    public String verified() {
      return "";
    }
  }

  /**
   * Accepts certificates for a name that a known authority has signed (RFC 5280, RFC 6125).
   *
   * @param name DNS name in the certificate, also sent as SNI
   */
  record ByAuthority(String name) implements CertificateCheck {
    @Override
    public int recordBytes() {
      return 0;
    }

    @Override
    public String verified() {
      return name;
    }
  }

  /**
   * Accepts certificates that match one of the records (RFC 7671).
   *
   * @param host name of the MX host
   * @param name name in the TLSA records, also sent as SNI
   * @param domainNames other names that the certificate may have: those of the recipient domain
   * @param records usable records, at least one
   */
  record ByTlsa(String host, String name, Set<String> domainNames, List<TlsaData> records)
      implements CertificateCheck {
    private static final int RECORD_BYTES = 80;

    public ByTlsa {
      domainNames = Set.copyOf(domainNames);
      records = List.copyOf(records);
    }

    /** Creates a check without other names. */
    public ByTlsa(String name, List<TlsaData> records) {
      this(name, name, Set.of(), records);
    }

    @Override
    public int recordBytes() {
      return records.stream().mapToInt(one -> RECORD_BYTES + one.data().length()).sum();
    }

    @Override
    public String verified() {
      return Stream.concat(Stream.of(name), domainNames.stream().sorted())
          .distinct()
          .collect(Collectors.joining(" or "));
    }
  }
}
