package io.mailraft.demo;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.MXRecord;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.ReverseMap;
import org.xbill.DNS.Section;
import org.xbill.DNS.TLSARecord;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * DNS server for tests on 127.0.0.1, with UDP and TCP on the same port. Tests add its records.
 *
 * <p>Queries for names without records get NXDOMAIN. If a name only has records of other types, the
 * answer is empty.
 */
public final class FakeDnsServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FakeDnsServer.class);
  private static final int UDP_BYTES_MAX = 512;
  private static final int QUERY_BYTES_MAX = 65_535;
  private static final int CNAME_DEPTH_MAX = 8;
  private static final int STRING_CHARS_MAX = 255;
  private static final int PORT_TRIES = 20;

  /** The default buffer drops queries when a test looks up hundreds of names at once. */
  private static final int RECEIVE_BUFFER_BYTES = 1 << 20;

  private enum Failure {
    SERVFAIL,
    NO_ANSWER
  }

  private final DatagramSocket udp;
  private final ServerSocket tcp;
  private final Map<Name, List<Record>> records = new ConcurrentHashMap<>();
  private final Map<Name, Failure> failures = new ConcurrentHashMap<>();
  private final Map<Name, AtomicInteger> queries = new ConcurrentHashMap<>();
  private final Set<Name> signed = ConcurrentHashMap.newKeySet();
  private final List<Record> authorities = new CopyOnWriteArrayList<>();
  private volatile long ttlSeconds = 300;

  private FakeDnsServer(DatagramSocket udp, ServerSocket tcp) {
    this.udp = udp;
    this.tcp = tcp;
  }

  /**
   * Starts a server on a free port.
   *
   * @throws IOException if no port is free for both UDP and TCP
   */
  public static FakeDnsServer start() throws IOException {
    return on("127.0.0.1");
  }

  /** Starts a server like {@link #start}, on another address of this machine. */
  public static FakeDnsServer on(String literal) throws IOException {
    return on(literal, 0);
  }

  /** Starts a server on a port of an address; 0 selects a free one. */
  public static FakeDnsServer on(String literal, int port) throws IOException {
    InetAddress address = InetAddress.ofLiteral(literal);
    for (int i = 0; i < PORT_TRIES; i++) {
      ServerSocket tcp = new ServerSocket(port, 50, address);
      try {
        DatagramSocket udp = new DatagramSocket(new InetSocketAddress(address, tcp.getLocalPort()));
        udp.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
        FakeDnsServer server = new FakeDnsServer(udp, tcp);
        // A virtual thread would wait behind those of the code under test.
        Thread.ofPlatform().daemon().name("dns-udp").start(server::serveUdp);
        Thread.ofVirtual().name("dns-tcp").start(server::serveTcp);
        return server;
      } catch (BindException e) {
        LOG.debug("UDP port in use port={}", tcp.getLocalPort(), e);
        tcp.close();
      }
    }
    throw new IOException("no port is free for both UDP and TCP");
  }

  /** Returns the port for UDP and TCP. */
  public int port() {
    return tcp.getLocalPort();
  }

  /** Sets the time to live of records that are added later. */
  public FakeDnsServer ttlSeconds(long seconds) {
    ttlSeconds = seconds;
    return this;
  }

  /** Adds an MX record. */
  public FakeDnsServer mx(String name, int preference, String host) {
    return add(new MXRecord(name(name), DClass.IN, ttlSeconds, preference, name(host)));
  }

  /** Adds the null MX record of RFC 7505. */
  public FakeDnsServer nullMx(String name) {
    return add(new MXRecord(name(name), DClass.IN, ttlSeconds, 0, Name.root));
  }

  /** Adds an A or AAAA record, depending on the address. */
  public FakeDnsServer address(String name, String literal) {
    InetAddress address = InetAddress.ofLiteral(literal);
    return add(
        address.getAddress().length == 4
            ? new ARecord(name(name), DClass.IN, ttlSeconds, address)
            : new AAAARecord(name(name), DClass.IN, ttlSeconds, address));
  }

  /** Adds a TXT record. Long texts become several strings. */
  public FakeDnsServer txt(String name, String text) {
    List<String> strings = new ArrayList<>();
    for (int from = 0; from < text.length(); from += STRING_CHARS_MAX) {
      strings.add(text.substring(from, Math.min(text.length(), from + STRING_CHARS_MAX)));
    }
    return txt(name, strings);
  }

  /** Adds a TXT record with these strings. */
  public FakeDnsServer txt(String name, List<String> strings) {
    return add(new TXTRecord(name(name), DClass.IN, ttlSeconds, strings));
  }

  /** Adds a CNAME record. */
  public FakeDnsServer cname(String name, String target) {
    return add(new CNAMERecord(name(name), DClass.IN, ttlSeconds, name(target)));
  }

  /** Adds the PTR record of an address. */
  public FakeDnsServer ptr(String literal, String host) {
    return add(
        new PTRRecord(
            ReverseMap.fromAddress(InetAddress.ofLiteral(literal)),
            DClass.IN,
            ttlSeconds,
            name(host)));
  }

  /** Adds a TLSA record. */
  public FakeDnsServer tlsa(String name, int usage, int selector, int matching, byte[] data) {
    return add(new TLSARecord(name(name), DClass.IN, ttlSeconds, usage, selector, matching, data));
  }

  /**
   * Sets the AD bit in answers about these names and the names below them, like a validating name
   * server for signed zones.
   */
  public FakeDnsServer signed(String... names) {
    for (String name : names) {
      signed.add(name(name));
    }
    return this;
  }

  /** Adds a record to the authority section of all answers. */
  public FakeDnsServer authority(Record record) {
    authorities.add(record);
    return this;
  }

  private boolean isSigned(Name name) {
    return signed.stream().anyMatch(name::subdomain);
  }

  /** Answers queries for this name with SERVFAIL. */
  public FakeDnsServer servfail(String name) {
    failures.put(name(name), Failure.SERVFAIL);
    return this;
  }

  /** Ignores queries for this name. */
  public FakeDnsServer silent(String name) {
    failures.put(name(name), Failure.NO_ANSWER);
    return this;
  }

  /** Removes all records and failures of this name. Queries for it get NXDOMAIN. */
  public FakeDnsServer forget(String name) {
    records.remove(name(name));
    failures.remove(name(name));
    return this;
  }

  /** Returns the number of queries for this name so far. */
  public int queries(String name) {
    AtomicInteger count = queries.get(name(name));
    return count == null ? 0 : count.get();
  }

  @Override
  public void close() throws IOException {
    udp.close();
    tcp.close();
  }

  private FakeDnsServer add(Record record) {
    records.computeIfAbsent(record.getName(), n -> new CopyOnWriteArrayList<>()).add(record);
    return this;
  }

  private static Name name(String text) {
    try {
      return Name.fromString(text, Name.root).canonicalize();
    } catch (TextParseException e) {
      throw new IllegalArgumentException("not a domain name: '" + text + "'", e);
    }
  }

  private void serveUdp() {
    byte[] block = new byte[QUERY_BYTES_MAX];
    while (!udp.isClosed()) {
      try {
        DatagramPacket packet = new DatagramPacket(block, block.length);
        udp.receive(packet);
        Message query = new Message(Arrays.copyOf(block, packet.getLength()));
        Optional<Message> answer = answer(query);
        if (answer.isPresent()) {
          byte[] bytes = answer.get().toWire(UDP_BYTES_MAX);
          udp.send(new DatagramPacket(bytes, bytes.length, packet.getSocketAddress()));
        }
      } catch (IOException e) {
        LOG.debug("DNS query failed", e);
      }
    }
  }

  private void serveTcp() {
    while (!tcp.isClosed()) {
      try {
        Socket socket = tcp.accept();
        Thread.ofVirtual().name("dns-tcp-session").start(() -> serveTcp(socket));
      } catch (IOException e) {
        LOG.debug("DNS connection not accepted", e);
      }
    }
  }

  private void serveTcp(Socket socket) {
    try (socket) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      while (!tcp.isClosed()) {
        byte[] query = new byte[in.readUnsignedShort()];
        in.readFully(query);
        Optional<Message> answer = answer(new Message(query));
        if (answer.isPresent()) {
          byte[] bytes = answer.get().toWire();
          out.writeShort(bytes.length);
          out.write(bytes);
          out.flush();
        }
      }
    } catch (IOException e) {
      LOG.debug("DNS connection failed", e);
    }
  }

  private Optional<Message> answer(Message query) {
    Record question = query.getQuestion();
    Message answer = new Message(query.getHeader().getID());
    answer.getHeader().setFlag(Flags.QR);
    answer.getHeader().setFlag(Flags.AA);
    if (query.getHeader().getFlag(Flags.RD)) {
      answer.getHeader().setFlag(Flags.RD);
      answer.getHeader().setFlag(Flags.RA);
    }
    if (question == null) {
      answer.getHeader().setRcode(Rcode.FORMERR);
      return Optional.of(answer);
    }
    answer.addRecord(question, Section.QUESTION);
    authorities.forEach(record -> answer.addRecord(record, Section.AUTHORITY));
    Name name = question.getName().canonicalize();
    queries.computeIfAbsent(name, n -> new AtomicInteger()).incrementAndGet();
    if (query.getHeader().getFlag(Flags.AD) && isSigned(name)) {
      answer.getHeader().setFlag(Flags.AD);
    }
    for (int depth = 0; depth < CNAME_DEPTH_MAX; depth++) {
      Failure failure = failures.get(name);
      if (failure == Failure.NO_ANSWER) {
        return Optional.empty();
      }
      if (failure == Failure.SERVFAIL) {
        answer.getHeader().setRcode(Rcode.SERVFAIL);
        return Optional.of(answer);
      }
      List<Record> found = records.get(name);
      if (found == null) {
        answer.getHeader().setRcode(Rcode.NXDOMAIN);
        return Optional.of(answer);
      }
      Optional<Name> alias = Optional.empty();
      for (Record record : found) {
        if (record.getType() == question.getType()) {
          answer.addRecord(record, Section.ANSWER);
        } else if (record instanceof CNAMERecord cname && question.getType() != Type.CNAME) {
          answer.addRecord(record, Section.ANSWER);
          alias = Optional.of(cname.getTarget().canonicalize());
        }
      }
      if (alias.isEmpty()) {
        return Optional.of(answer);
      }
      name = alias.get();
      if (!isSigned(name)) {
        answer.getHeader().unsetFlag(Flags.AD);
      }
    }
    answer.getHeader().setRcode(Rcode.SERVFAIL);
    return Optional.of(answer);
  }
}
