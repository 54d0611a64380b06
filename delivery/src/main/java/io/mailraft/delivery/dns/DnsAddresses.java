package io.mailraft.delivery.dns;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.Record;

/** IP addresses from bytes and DNS records. An IPv4-mapped address becomes its IPv4 address. */
public final class DnsAddresses {
  private DnsAddresses() {}

  /** Returns the address of 4 or 16 bytes. */
  public static InetAddress of(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(bytes.length + " bytes are not an address", e);
    }
  }

  /** Returns the addresses in the answer to a lookup of A or AAAA records. */
  public static List<InetAddress> in(DnsResolver.Answer answer) {
    List<InetAddress> addresses = new ArrayList<>();
    if (answer instanceof DnsResolver.Answer.Found(List<Record> records, _)) {
      for (Record record : records) {
        if (record instanceof ARecord a) {
          addresses.add(a.getAddress());
        } else if (record instanceof AAAARecord aaaa) {
          addresses.add(of(aaaa.getAddress().getAddress()));
        }
      }
    }
    return addresses;
  }
}
