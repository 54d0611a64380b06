"""Seeded model of the mail hosts of the Internet, with its name server. The shares and times are assumptions."""
import asyncio
import asyncio.sslproto
import collections
import ctypes
import dataclasses
import ipaddress
import itertools
import os
import random
import socket
import ssl
import struct
import subprocess
import time

ROUND_TRIP_SECONDS = 0.08
DNS_SECONDS = 0.02
NAME_SERVER = '192.0.2.53'
# The range for benchmarks (RFC 2544). Packets to its second half are dropped.
LIVE, DEAD = ipaddress.ip_network('198.18.0.0/16'), ipaddress.ip_network('198.19.0.0/16')
# Addresses of the relay for pools (RFC 6598).
POOL = ipaddress.ip_network('100.64.0.0/16')
DEAD_IPV6 = ipaddress.ip_network('2001:db8:dead::/48')
GREYLIST_SECONDS = 300
BURST_SECONDS = 3
A, MX, AAAA = 1, 15, 28
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
# Python would otherwise allocate 256 KiB for each connection.
asyncio.sslproto.SSLProtocol.max_size = 16384


@dataclasses.dataclass(frozen=True)
class Kind:
    """Kind of receivers. The limits apply to each address, for all clients together."""
    name: str
    percent: float
    domains: int = 0  # 0: a long tail, in which most domains have one recipient
    addresses: int = 0  # 0: one for each domain
    one_name: bool = False
    greeting_seconds: float = 0.3
    dot_seconds: float = 0.5
    connections_max: int = 50
    per_second_max: int = 0
    fault: str = ''

    @property
    def is_counted(self):
        return self.fault not in ('greylisting', 'dead', 'no domain')

    @property
    def needed_seconds(self):
        """Time for one message: two lookups, TCP, EHLO, STARTTLS, the handshake, EHLO, the envelope, and the content."""
        return 2 * DNS_SECONDS + 7 * ROUND_TRIP_SECONDS + self.greeting_seconds + self.dot_seconds


KINDS = (
    Kind('large', 45, domains=3, greeting_seconds=0.1, dot_seconds=0.4),
    Kind('one-mx', 10, addresses=1, one_name=True, greeting_seconds=0.1, dot_seconds=0.4),
    Kind('hosted', 10, addresses=8, greeting_seconds=0.1, dot_seconds=0.8),
    Kind('small', 17.5),
    Kind('few-connections', 2, domains=5, connections_max=5),
    Kind('small-hoster', 2, addresses=2, connections_max=10),
    Kind('rate', 2, domains=4, per_second_max=10),
    Kind('pause-6', 3.5, greeting_seconds=6),
    Kind('pause-20', 1, greeting_seconds=20),
    Kind('slow-dot', 1, dot_seconds=8),
    Kind('dead-ipv6', 1, fault='dead IPv6'),
    Kind('dead-mx', 0.5, fault='dead first MX'),
    Kind('greylisting', 2, fault='greylisting'),
    Kind('dead', 1.5, fault='dead'),
    Kind('no-domain', 1, fault='no domain'))


def pool(size):
    return [str(POOL[1 + index]) for index in range(size)]


def enter_network(place, pool_size=0):
    """Moves this process into a network that has only the model. Returns the sockets of its hosts and its name server."""
    def unshare(flags):
        if ctypes.CDLL(None, use_errno=True).unshare(flags) != 0:
            raise RuntimeError(f'cannot create a namespace: {os.strerror(ctypes.get_errno())}; run as root')

    def ip(commands, *prefix):
        subprocess.run([*prefix, 'ip', '-batch', '-'], input='\n'.join(['link set lo up', *commands]), text=True, check=True)
    unshare(CLONE_NEWNET | CLONE_NEWNS)
    hosts = f'/proc/{os.getpid()}/fd/{os.open("/proc/self/ns/net", os.O_RDONLY)}'
    smtp, dns = socket.socket(proto=socket.IPPROTO_TCP), socket.socket(type=socket.SOCK_DGRAM)
    unshare(CLONE_NEWNET)
    ip([f'link add relay type veth peer name hosts netns {hosts}', 'link set relay up', 'address add 192.0.2.1/24 dev relay',
        'address add 2001:db8::1/64 dev relay nodad', f'route add default via {NAME_SERVER}', 'route add ::/0 via 2001:db8::53',
        *(f'address add {address}/32 dev lo' for address in pool(pool_size))])
    ip(['link set hosts up', f'address add {NAME_SERVER}/24 dev hosts', 'address add 2001:db8::53/64 dev hosts nodad',
        f'route add {POOL} via 192.0.2.1', f'route add local {LIVE} dev lo', f'route add blackhole {DEAD}', f'route add blackhole {DEAD_IPV6}'], 'nsenter', f'--net={hosts}')
    smtp.bind(('', 25))
    dns.setsockopt(socket.SOL_SOCKET, 33, 8 << 20)  # SO_RCVBUFFORCE, because this process also has other work.
    dns.bind((NAME_SERVER, 53))
    resolver = place / 'resolv.conf'
    resolver.write_text(f'nameserver {NAME_SERVER}\n')
    resolver.chmod(0o644)
    subprocess.run(['mount', '--make-rprivate', '/'], check=True)
    subprocess.run(['mount', '--bind', resolver, '/etc/resolv.conf'], check=True)
    return smtp, dns


class Host:
    """State of one address."""

    def __init__(self, kind):
        self.kind, self.open, self.peak, self.paid_until = kind, 0, 0, 0.0

    def admits_message(self):
        if not self.kind.per_second_max:
            return True
        paid_until = max(self.paid_until, time.monotonic()) + 1 / self.kind.per_second_max
        if paid_until > time.monotonic() + BURST_SECONDS:
            return False
        self.paid_until = paid_until
        return True


class NameServer(asyncio.DatagramProtocol):
    """Answers over UDP from a dictionary of names. Each has a dictionary of types, with a list of the data of their records."""

    def __init__(self, records):
        self.records, self.transport = records, None

    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, data, addr):
        labels, at = [], 12
        while data[at]:
            labels.append(data[at + 1:at + 1 + data[at]].decode().lower())
            at += 1 + data[at]
        asked, = struct.unpack_from('!H', data, at + 1)
        known = self.records.get('.'.join(labels))
        records = (known or {}).get(asked, [])
        answer = data[:2] + struct.pack('!5H', 0x8180 if known else 0x8183, 1, len(records), 0, 0) + data[12:at + 5]
        answer += b''.join(struct.pack('!3HIH', 0xc00c, asked, 1, 3600, len(record)) + record for record in records)
        asyncio.get_running_loop().call_later(DNS_SECONDS, lambda: self.transport.is_closing() or self.transport.sendto(answer, addr))


class Internet:
    """Domains and hosts, and what they have seen. The counters are by kind of receiver. Greylisting follows the time of day."""

    def __init__(self, seed, certificate):
        self.random = random.Random(seed)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate.file, certificate.key)
        self.records, self.hosts, self.kinds, self.arrivals, self.greylist = {}, {}, {}, {}, {}
        self.connections, self.unused, self.refusals, self.messages = (collections.Counter() for _ in range(4))
        self.open = self.peak = 0
        self.domains = collections.defaultdict(list)
        self.numbers = collections.defaultdict(itertools.count(1).__next__)

    def recipients(self, count, kinds=KINDS):
        """Returns new recipients. In a long tail, a quarter of them shares the domain of an earlier one."""
        found = []
        for kind in self.random.choices(kinds, [kind.percent for kind in kinds], k=count):
            earlier = self.domains[kind]
            if kind.domains:
                number = self.random.randrange(kind.domains)
            else:
                number = self.random.choice(earlier) if earlier and self.random.random() < 0.25 else len(earlier)
            earlier.append(number)
            found.append(f'r{len(self.kinds)}@{self.publish(kind, number)}')
            self.kinds[found[-1]] = kind
        return found

    def spread(self, count, receivers):
        """Returns new recipients that are spread evenly over small receivers, in random order."""
        kind = next(kind for kind in KINDS if kind.name == 'small')
        found = [f'r{index}@{self.publish(kind, index % receivers)}' for index in range(count)]
        self.kinds.update(dict.fromkeys(found, kind))
        self.random.shuffle(found)
        return found

    def publish(self, kind, number):
        domain = f'd{number}.{kind.name}.example'
        if kind.fault == 'no domain':
            return domain
        index = self.numbers[kind, number % kind.addresses if kind.addresses else number]
        name = f'mx.{kind.name}.example' if kind.one_name else f'mx.{domain}'
        self.hosts.setdefault(str(LIVE[index]), Host(kind))
        self.records[domain] = {MX: [exchange(20, name)]}
        self.records[name] = {A: [(DEAD if kind.fault == 'dead' else LIVE)[index].packed]}
        if kind.fault == 'dead IPv6':
            self.records[name][AAAA] = [DEAD_IPV6[index << 64 | 1].packed]
        elif kind.fault == 'dead first MX':
            self.records[domain][MX].append(exchange(10, f'old.{domain}'))
            self.records[f'old.{domain}'] = {A: [DEAD[index].packed]}
        return domain

    async def start(self, smtp, *name_servers):
        """Serves on copies of the sockets. Returns the objects that the caller must close."""
        servers = [await asyncio.start_server(self.serve, sock=smtp.dup(), backlog=4096)]
        for each in name_servers:
            transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(lambda: NameServer(self.records), sock=each.dup())
            servers.append(transport)
        return servers

    async def serve(self, reader, writer):
        host = self.hosts[writer.get_extra_info('sockname')[0]]
        self.connections[host.kind.name] += 1
        if host.open >= host.kind.connections_max:
            self.refusals[host.kind.name] += 1
            await asyncio.sleep(ROUND_TRIP_SECONDS)
            writer.write(b'421 4.7.0 Error: too many connections from your address\r\n')
            writer.close()
            return
        host.open += 1
        self.open += 1
        host.peak, self.peak = max(host.peak, host.open), max(self.peak, self.open)
        self.unused[host.kind.name] += 1
        try:
            await self.converse(host, reader, writer)
        except (OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            pass  # The relay has closed the connection, or the run is over.
        finally:
            host.open -= 1
            self.open -= 1
            writer.close()

    async def converse(self, host, reader, writer):
        async def reply(text, seconds=0.0):
            await asyncio.sleep(ROUND_TRIP_SECONDS + seconds)
            writer.write(f'{text}\r\n'.encode())

        def flush():
            writer.write(''.join(f'{each}\r\n' for each in pending).encode())
            pending.clear()
        await reply('220 mx.example ESMTP', host.kind.greeting_seconds)
        # All relays use PIPELINING, so the replies to an envelope take one round trip. A probe sends no DATA, and gets them later.
        pending, recipients, offers, is_used, timer = [], [], '250-STARTTLS\r\n', False, None
        while True:
            if pending:
                timer = asyncio.get_running_loop().call_later(ROUND_TRIP_SECONDS, flush)
            try:
                line = (await reader.readline()).decode()
            finally:
                if timer:
                    timer.cancel()
            if not line:
                return
            verb = line[:4].upper()
            if verb == 'EHLO':
                await reply(f'250-mx.example\r\n{offers}250-8BITMIME\r\n250 PIPELINING')
            elif verb == 'STAR':
                await reply('220 2.0.0 Ready', ROUND_TRIP_SECONDS)
                await writer.start_tls(self.tls)
                offers = ''
            elif verb == 'MAIL':
                self.unused[host.kind.name] -= not is_used
                pending, recipients, is_used = ['250 2.1.0 Ok'], [], True
            elif verb == 'RCPT':
                recipient = line[line.index('<') + 1:line.index('>')]
                refusal = self.refusal(host, recipient)
                pending.append(refusal or '250 2.1.5 Ok')
                recipients += [] if refusal else [recipient]
            elif verb == 'DATA':
                await reply('\r\n'.join([*pending, '354 Go' if recipients else '554 5.5.1 No valid recipients']))
                pending.clear()
                if recipients:
                    content = await reader.readuntil(b'\r\n.\r\n')
                    await reply('250 2.0.0 Ok', host.kind.dot_seconds)
                    self.messages[host.kind.name] += 1
                    for recipient in recipients:
                        self.store(recipient, content)
            elif verb == 'QUIT':
                writer.write(b'221 2.0.0 Bye\r\n')
                return
            else:
                await reply('250 2.0.0 Ok')

    def store(self, recipient, _content):
        """Called for each recipient of an accepted message, with the bytes after DATA."""
        self.arrivals.setdefault(recipient, time.monotonic())

    def refusal(self, host, recipient):
        now = time.time()
        if host.kind.fault == 'greylisting' and now - self.greylist.setdefault(recipient, now) < GREYLIST_SECONDS:
            return f'450 4.2.0 Greylisted for {GREYLIST_SECONDS} seconds'
        if not host.admits_message():
            self.refusals[host.kind.name] += 1
            return '450 4.7.1 Rate limit exceeded, too many messages from your address'
        return None


def exchange(preference, name):
    """Returns the data of an MX record."""
    return struct.pack('!H', preference) + wire_name(name)


def wire_name(name):
    return b''.join(bytes([len(label)]) + label.encode() for label in name.split('.')) + b'\0'
