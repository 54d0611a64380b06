#!/usr/bin/env python3
"""Verifies the DKIM signature of a message with dkimpy, for packaging/test.

Usage: test-signature.py DUMP NAME <KEY
DUMP is the file in which smtp-sink has stored one message. NAME is the name of the DNS record, and KEY the public RSA key as DER.
"""
import base64
import pathlib
import sys

import dkim

if len(sys.argv) != 3:
    sys.exit(__doc__)
message = pathlib.Path(sys.argv[1]).read_bytes()
records = {f"{sys.argv[2]}.".encode(): b"v=DKIM1; k=rsa; p=" + base64.b64encode(sys.stdin.buffer.read())}
if not dkim.verify(message, dnsfunc=lambda name, timeout=None: records.get(name)):
    sys.exit(f"the signature is missing or wrong:\n{message.decode(errors='replace')}")
