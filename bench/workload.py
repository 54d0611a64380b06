"""Real mail for the benchmarks: unique messages of 57 KB on average, with subjects and tags, to many domains, signed with DKIM, and
with TLS on all connections."""
import base64
import itertools
import quopri
import random
import struct
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

import measuring

# Kinds of messages: number among 20 messages, bytes of text, bytes of the attachment before base64.
MIX = ((12, 12_000, 0), (7, 80_000, 0), (1, 12_000, 300_000))
CORPUS_MESSAGES = 400
DOMAINS = 1000
WORDS = 5000


class Corpus:
    """File with messages for client.c. The text shrinks to a third with zstd -1, like that of public samples of HTML mail.
    Attachments are random, like images and PDF files, which are already compressed."""

    def __init__(self, directory):
        self.file = Path(directory) / 'corpus'
        self._random = random.Random(1)
        letters = 'eeeeettttaaaooiiinnsshrrddllcumwfgypbvk'
        self._words = [''.join(self._random.choices(letters, k=min(12, 2 + rank.bit_length() // 3 + self._random.randrange(4))))
                       for rank in range(WORDS)]
        self._weights = list(itertools.accumulate(1 / (rank + 1) for rank in range(WORDS)))  # Zipf's law
        kinds = [(text, attachment) for count, text, attachment in MIX for _ in range(count)]
        self._random.shuffle(kinds)
        messages = [self._message(*kinds[n % len(kinds)]) for n in range(CORPUS_MESSAGES)]
        self.file.write_bytes(b''.join(message + b'\0' for message in messages))
        self.mean_bytes = sum(map(len, messages)) / len(messages)

    def _sentence(self, count):
        return ' '.join(self._random.choices(self._words, cum_weights=self._weights, k=count)).capitalize()

    def _row(self):
        r = self._random
        return (f'<tr><td align="left" style="padding:{r.choice((8, 12, 16, 24))}px 24px;font-family:Helvetica,Arial,sans-serif;'
                f'font-size:{r.choice((13, 14, 16))}px;line-height:1.5;color:#{r.choice(("333333", "1a1a1a", "666666"))}">\n'
                f'<p style="margin:0 0 12px">{self._sentence(r.randrange(15, 50))}.</p>\n'
                f'<a href="https://links.{measuring.SENDER_DOMAIN}/c/{base64.urlsafe_b64encode(r.randbytes(36)).decode()}" '
                f'target="_blank" style="color:#0b57d0;text-decoration:none">{self._sentence(3)}</a></td></tr>\n')

    def html(self, size):
        """Returns rows of a table with at least this number of bytes."""
        rows = ''
        while len(rows) < size:
            rows += self._row()
        return rows

    def _message(self, text_bytes, attachment_bytes):
        html = b'<p>Order ##########</p>\n<table role="presentation" width="100%">\n'
        while len(html) < text_bytes:
            html += quopri.encodestring(self._row().encode()).replace(b'\n', b'\r\n')
        body = b'Content-Type: text/html; charset=utf-8\nContent-Transfer-Encoding: quoted-printable\n\n' + html + b'</table>\n'
        if attachment_bytes:
            body = (b'Content-Type: multipart/mixed; boundary="=_part"\n\n--=_part\n' + body
                    + b'--=_part\nContent-Type: application/pdf; name="invoice.pdf"\nContent-Transfer-Encoding: base64\n\n'
                    + base64.encodebytes(self._random.randbytes(attachment_bytes)) + b'--=_part--\n')
        header = (f'From: Shop <bench@{measuring.SENDER_DOMAIN}>\nDate: Thu, 1 Jan 2026 00:00:00 +0000\nSubject: {self._sentence(6)}\n'
                  f'X-Mailraft-Tag: campaign-{self._random.randrange(20)}\nMIME-Version: 1.0\n')
        lines = (header.encode() + body).replace(b'\r\n', b'\n')
        return lines.replace(b'\n.', b'\n..').replace(b'\n', b'\r\n') + b'.\r\n'


class Counters(NamedTuple):
    """struct counters of sink.c."""
    messages: int
    protected: int
    connections: int
    deferrals: int


class TlsSink:
    """sink.c on a free port of 127.0.0.1."""

    def __init__(self, program, directory, certificate, delay_millis=0):
        self.port = measuring.free_port()
        self._file = Path(directory) / f'sink.{self.port}'
        self.process = subprocess.Popen([program, '-w', str(delay_millis), str(self.port), certificate.file, certificate.key, self._file])
        try:
            measuring.wait_until(lambda: measuring.answers(self.port), 10, 'the sink is ready')
        except BaseException:
            self.stop()
            raise

    def counters(self):
        return Counters(*struct.unpack('4Q', self._file.read_bytes()))

    def stop(self):
        measuring.end([self.process])
        self._file.unlink(missing_ok=True)


class Workload:
    """Programs, messages and keys of the workload."""

    def __init__(self, directory):
        self.directory = Path(directory)
        self.client = measuring.compiled('client', directory)
        self._sink = measuring.compiled('sink', directory)
        self.corpus = Corpus(directory)
        self.certificate = measuring.certificate(self.directory / 'tls')
        self.dkim_key = measuring.dkim_key(directory)
        self._submitted = 0

    def sink(self, delay_millis=0):
        """Starts a receiver that answers the final dot after this time."""
        return TlsSink(self._sink, self.directory, self.certificate, delay_millis)

    def nodes(self, count, directory, sink, **options):
        """Starts nodes with three replicas, which sign and use TLS. The options are those of measuring.Nodes."""
        return measuring.Nodes(count, directory, sink.port, dkim_key=self.dkim_key, tls=True, replicas=3,
                               smtp=f'tls: {{ certificate: "{self.certificate.file}", key: "{self.certificate.key}" }}', **options)

    def submit(self, ports, sessions, messages, timeout, recipient=None, rate=0):
        """Submits messages, to all domains in turn or to one recipient, at a rate per second or else as fast as possible. Returns
        the CPU seconds of the client, and the milliseconds from each final dot to its 250."""
        acks = self.directory / 'acks'
        process = measuring.timed(self.client, acks, ports, '-T', '-p', '-c', self.corpus.file, '-s', sessions, '-m', messages,
                                  '-R', rate, '-f', self._submitted, *(('-t', recipient) if recipient else ('-d', DOMAINS)))
        self._submitted += messages
        try:
            out, errors = process.communicate(timeout=timeout)
        except subprocess.TimeoutExpired as slow:
            raise TimeoutError(f'{messages} messages were not accepted within {timeout} s') from slow
        finally:
            measuring.end([process])
        if process.returncode != 0:
            raise RuntimeError(errors.decode(errors='replace'))
        return float(out.split()[2]), [int(line) / 1000 for line in acks.read_text().split()]

    def relay(self, relay, sink, sessions, messages, timeout, image=None):
        """Sends messages through a relay, and returns the figures of bench/relay by the keys of its columns. Fails unless all
        messages arrive with a signature and over TLS."""
        is_mailraft = isinstance(relay, measuring.Nodes)
        written = image.written_bytes() if image else 0
        sent, by_node = (relay.peer_bytes(), relay.seconds_without_compilers()) if is_mailraft else (0, [])
        before, sink_cpu = sink.counters(), measuring.process_seconds(sink.process.pid)
        cpu, busy, own = relay.group.seconds(), measuring.busy_seconds(), time.process_time()
        relay.group.watch()
        start = time.monotonic()
        client_cpu, acks = self.submit(relay.ports, sessions, messages, timeout)
        accepted, meanwhile = time.monotonic() - start, sink.counters().messages - before.messages
        measuring.wait_until(lambda: sink.counters().messages - before.messages >= messages, timeout, 'all messages have arrived', 0.02)
        elapsed, used, after = time.monotonic() - start, relay.group.seconds() - cpu, sink.counters()
        others = (measuring.busy_seconds() - busy - used - client_cpu - (time.process_time() - own)
                  - (measuring.process_seconds(sink.process.pid) - sink_cpu))
        unprotected = (after.messages - before.messages) - (after.protected - before.protected)
        if unprotected:
            raise RuntimeError(f'{unprotected} of {messages} messages arrived without TLS or without a DKIM signature')
        message_bytes = messages * self.corpus.mean_bytes
        result = {'accept': messages / accepted, 'relay': messages / elapsed, 'meanwhile': meanwhile / accepted, 'cpu': used / messages * 1000,
                  'connections': (after.connections - before.connections) / messages * 1000, 'memory': relay.group.watched() / 1024,
                  'p50': measuring.percentile(acks, 0.5), 'p99': measuring.percentile(acks, 0.99), 'others': others / elapsed}
        if is_mailraft:
            spent = [now - then for now, then in zip(relay.seconds_without_compilers(), by_node)]
            result |= {'work': sum(spent) / messages * 1000, 'busiest': max(spent) / sum(spent) * 100,
                       'network': (relay.peer_bytes() - sent) / message_bytes, 'resident': relay.resident_kib() / 1024}
        if after.deferrals:
            result['deferred'] = (after.deferrals - before.deferrals) / messages * 1000
        if image:
            result['disk'] = (image.written_bytes() - written) / message_bytes
        return result
