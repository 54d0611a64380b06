"""The applications of two customers, and the record of what became of their mail."""
import base64
import concurrent.futures
import contextlib
import http.client
import http.server
import json
import random
import smtplib
import socket
import threading
import time

import dkim

import checks
import surroundings

WEBHOOK_PORT = 8000
# Less than a standstill: a client of a dead node gets no answer at all.
TIMEOUT_SECONDS = 30
# A client that no node has served for this time gives up, which ends the test.
PATIENCE_SECONDS = 900
SESSIONS = 6
MESSAGES_PER_SESSION = 50


class Ledger:
    """Each message by its only recipient. Thread-safe, because each field of a message has one writer."""

    def __init__(self):
        self.messages = {}
        self.internet = None
        self.moved = time.monotonic()
        self._waiting = {}

    def add(self, recipient, domain):
        kind = self.internet.kinds[recipient]
        message = self.messages[recipient] = checks.Message(recipient, domain, kind.name, checks.expected_end(kind))
        if checks.is_prompt(kind):
            self._waiting[recipient] = time.monotonic()
        return message

    def on_arrival(self, recipient, content):
        # Other mail is a notification to a sender, or a test of the setup.
        if message := self.messages.get(recipient):
            is_signed = dkim.verify(content, dnsfunc=lambda name, **_: name.endswith(f'._domainkey.{message.domain}.'.encode())
                                    and self.internet.text(name.decode()))
            message.arrivals.append(is_signed and text(recipient).encode() in content.replace(b'\r\n', b'\n'))
            if self._waiting.pop(recipient, None):
                self.moved = time.monotonic()

    def on_event(self, event):
        message = self.messages.get(event.get('recipient'))
        if message and event['type'] == 'deferred':
            message.is_deferred = True
        elif message:
            # A webhook can repeat an event.
            message.ends[event['id']] = event['type']
            message.ended = time.time()

    def waiting(self):
        """Returns the number of messages for prompt receivers that have not arrived, including those that no node has accepted yet."""
        return len(self._waiting)

    def standstill_seconds(self):
        """Returns for how long such messages have waited, while none has arrived."""
        since = list(self._waiting.values())
        return time.monotonic() - max(self.moved, min(since)) if since else 0

    def open_messages(self):
        return [each for each in list(self.messages.values()) if not each.ends]

    def start_webhook(self):
        ledger = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = 'HTTP/1.1'

            def do_POST(self):
                for event in json.loads(self.rfile.read(int(self.headers['Content-Length'])))['data']:
                    ledger.on_event(event)
                self.send_response(204)
                self.end_headers()

            def log_message(self, *_):
                pass
        server = http.server.ThreadingHTTPServer((surroundings.ROUTER, WEBHOOK_PORT), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()


def text(recipient):
    """Returns 4 KB of text that is different for each recipient, and hardly shrinks."""
    return base64.encodebytes(random.Random(recipient).randbytes(3000)).decode()


class Customer:
    """Application that knows the names of all three nodes, verifies their certificates, and tries the next node after an error."""
    account = domain = ''

    def __init__(self, key, ledger, tls):
        self.key, self.ledger, self.tls = key, ledger, tls
        self.certificates, self.errors = set(), []
        self._threads = concurrent.futures.ThreadPoolExecutor(SESSIONS)
        self._tasks = []
        self._turn = 0

    def send(self, recipients):
        """Begins to submit a message for each recipient."""
        messages = [self.ledger.add(each, self.domain) for each in recipients]
        for at in range(0, len(messages), MESSAGES_PER_SESSION):
            self._turn += 1
            self._tasks.append(self._threads.submit(self._submit, messages[at:at + MESSAGES_PER_SESSION], self._turn))

    def is_done(self):
        """Returns whether all messages are accepted. Raises the error of a client that has given up."""
        self._tasks = [each for each in self._tasks if not each.done() or each.result()]
        return not self._tasks

    def _submit(self, messages, turn):
        end = time.monotonic() + PATIENCE_SECONDS
        while messages:
            turn += 1
            try:
                self.converse(f'mail{turn % 3 + 1}.example.com', f'192.0.2.1{turn % 3 + 1}', messages)
            except (OSError, http.client.HTTPException) as error:
                self.errors.append(checks.Refusal(time.monotonic(), f'{self.account} at node {turn % 3 + 1}: {error!r}'))
                if time.monotonic() > end:
                    raise TimeoutError(f'no node accepts the mail of {self.account}: {error!r}') from error
                time.sleep(1)

    def secure(self, connection, hostname):
        protected = self.tls.wrap_socket(connection, server_hostname=hostname)
        self.certificates.add(protected.getpeercert()['serialNumber'])
        return protected

    def converse(self, hostname, address, messages):
        """Submits messages over one connection, and removes each accepted one from the list."""
        raise NotImplementedError


class Shop(Customer):
    """Sends receipts over HTTPS, with idempotency keys."""
    account, domain = 'shop', 'shop.example'

    def converse(self, hostname, address, messages):
        with contextlib.closing(http.client.HTTPConnection(hostname)) as client:
            client.sock = self.secure(socket.create_connection((address, 443), TIMEOUT_SECONDS), hostname)
            while messages:
                to = messages[0].recipient
                client.request('POST', '/v1/messages', json.dumps({'from': f'orders@{self.domain}', 'to': to, 'subject': 'Receipt', 'text': text(to)}),
                               {'Authorization': f'Bearer {self.key}', 'Content-Type': 'application/json', 'Idempotency-Key': to})
                response = client.getresponse()
                body = response.read()
                if response.status != 202:
                    raise http.client.HTTPException(f'{response.status} {body}')
                messages.pop(0)


class Newsletter(Customer):
    """Sends campaigns over SMTP with implicit TLS."""
    account, domain = 'news', 'news.example'

    def converse(self, hostname, address, messages):
        with contextlib.closing(smtplib.SMTP(local_hostname='app.example.com')) as client:
            client.sock = self.secure(socket.create_connection((address, 465), TIMEOUT_SECONDS), hostname)
            code, greeting = client.getreply()
            if code != 220:
                raise smtplib.SMTPConnectError(code, greeting)
            client.login(self.account, self.key)
            while messages:
                to, sender = messages[0].recipient, f'letter@{self.domain}'
                try:
                    client.sendmail(sender, to, f'From: {sender}\nTo: {to}\nSubject: News\n\n{text(to)}')
                except OSError:
                    # Without a reply, or after a timeout of the commit, the message may be stored nevertheless.
                    messages[0].doubtful_submissions += 1
                    raise
                messages.pop(0)
