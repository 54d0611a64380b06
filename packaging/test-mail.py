#!/usr/bin/env python3
"""Sends numbered messages for packaging/test, and counts them at the receiver.

Usage: test-mail.py send LOG HOST...        sends to port 2525 of the hosts until SIGTERM, and writes the result of each attempt to LOG
       test-mail.py post LOG KEY HOST...    the same with the HTTP API at port 8080, and this API key
       test-mail.py count LOG DUMP          compares LOG with the dump file of smtp-sink
       test-mail.py receive ADDRESS DIR     accepts webhooks at port 8000, and appends the requests for /NAME to DIR/NAME
"""
import collections
import functools
import http.client
import http.server
import itertools
import json
import pathlib
import signal
import smtplib
import sys
import time

PREFIX = "attempt-"


def submit_by_smtp(host, name):
    try:
        client = smtplib.SMTP(host, 2525, local_hostname="client.example.com", timeout=60)
    except OSError:
        return "failed"
    try:
        client.sendmail("a@example.com", "b@example.net", f"Subject: test\r\n\r\n{name}\r\n")
        return "accepted"
    except OSError:
        return "failed"
    finally:
        client.close()


def submit_by_http(key, host, name):
    client = http.client.HTTPConnection(host, 8080, timeout=60)
    message = {"from": "a@example.com", "to": "b@example.net", "subject": "test", "text": f"{name}\n"}
    try:
        client.request("POST", "/v1/messages", json.dumps(message), {"Authorization": f"Bearer {key}", "Content-Type": "application/json"})
        return "accepted" if client.getresponse().status == 202 else "failed"
    except (OSError, http.client.HTTPException):
        return "failed"
    finally:
        client.close()


def send(log_path, *hosts):
    return submit_until_signal("smtp", submit_by_smtp, log_path, hosts)


def post(log_path, key, *hosts):
    return submit_until_signal("http", functools.partial(submit_by_http, key), log_path, hosts)


def submit_until_signal(protocol, submit, log_path, hosts):
    signals = []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    attempts = itertools.count()
    with open(log_path, "w", encoding="ascii", buffering=1) as log:
        for message in itertools.count():
            # Like a mail client, try the next node after a failure. Each attempt has its own name, because a failed one may arrive.
            for offset in range(len(hosts)):
                name = f"{PREFIX}{protocol}-{next(attempts)}"
                result = submit(hosts[(message + offset) % len(hosts)], name)
                print(result, name, file=log)
                if result == "accepted":
                    break
            else:
                print("refused", message, file=log)
            if signals:
                return 0
            time.sleep(0.1)


def count(log_path, dump_path):
    results = collections.defaultdict(list)
    with open(log_path, encoding="ascii") as log:
        for result, name in map(str.split, log):
            results[result].append(name)
    with open(dump_path, encoding="latin-1") as dump:
        arrivals = collections.Counter(line.strip() for line in dump if line.startswith(PREFIX))
    lost = [name for name in results["accepted"] if name not in arrivals]
    repeated = [name for name, times in arrivals.items() if times > 1]
    print(f"{len(results['accepted'])} messages accepted, {len(lost)} lost, {len(repeated)} repeated, "
          f"{len(results['refused'])} refused by all nodes; {len(results['failed'])} attempts failed")
    return 0 if results["accepted"] and not (lost or repeated or results["refused"]) else 1


def receive(address, directory):
    class Endpoint(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            with open(pathlib.Path(directory, pathlib.PurePath(self.path).name), "ab") as requests:
                requests.write(body + b"\n")
            self.send_response_only(204)
            self.end_headers()

    http.server.HTTPServer((address, 8000), Endpoint).serve_forever()


sys.exit({"send": send, "post": post, "count": count, "receive": receive}[sys.argv[1]](*sys.argv[2:]))
