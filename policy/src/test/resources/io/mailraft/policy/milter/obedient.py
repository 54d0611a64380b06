"""Milter for tests, with Sendmail's library. Message headers say what it does.

Usage: obedient.py SOCKET, for example inet:8891@127.0.0.1
"""

import sys

import Milter

FINAL = {
    "accept": Milter.ACCEPT,
    "reject": Milter.REJECT,
    "tempfail": Milter.TEMPFAIL,
    "discard": Milter.DISCARD,
}


@Milter.header_leading_space
class TestMilter(Milter.Base):
    def negotiate(self, options):
        # Milter.symlist fails in this version of the library.
        for stage in Milter.M_CONNECT, Milter.M_HELO, Milter.M_ENVFROM:
            self._ctx.setsymlist(stage, "i {auth_authen}")
        return super().negotiate(options)

    @Milter.noreply
    def connect(self, host, family, address):
        self.events = [f"connect {host} {address[0]}"]
        return Milter.CONTINUE

    def hello(self, name):
        self.events.append(f"helo {name}")
        return Milter.CONTINUE

    def envfrom(self, sender, *options):
        self.events.append(f"mail {sender} macros={self.getsymval('{auth_authen}')},{self.getsymval('{mail_addr}')}")
        return FINAL.get(sender.split("@")[0].strip("<"), Milter.CONTINUE)

    def envrcpt(self, recipient, *options):
        self.events.append(f"rcpt {recipient} {self.getsymval('{rcpt_addr}')}")
        if recipient == "<unknown@example.net>":
            self.setreply("550", "5.1.1", "No such user")
            return Milter.REJECT
        return FINAL.get(recipient.split("@")[0].strip("<"), Milter.CONTINUE)

    def data(self):
        self.events.append("data")
        self.orders = []
        self.size = 0
        self.chunks = 0
        self.skip = False
        return Milter.CONTINUE

    @Milter.noreply
    def header(self, name, value):
        self.events.append(f"header {name}:{value}")
        if name == "X-Do":
            self.orders.append(value.strip())
        return Milter.CONTINUE

    def eoh(self):
        self.events.append("eoh")
        return Milter.CONTINUE

    def body(self, chunk):
        self.size += len(chunk)
        self.chunks += 1
        return Milter.SKIP if "skip" in self.orders else Milter.CONTINUE

    def eom(self):
        self.events.append(f"eom {self.size} bytes in {self.chunks} chunks")
        result = Milter.ACCEPT
        for order in self.orders:
            verb, _, argument = order.partition(" ")
            if verb == "reply":
                code, enhanced, text = argument.split(" ", 2)
                self.setreply(code, enhanced, *text.replace("%", "%%").split("|"))
                result = Milter.TEMPFAIL if code[0] == "4" else Milter.REJECT
            elif verb == "quarantine":
                self.quarantine(argument)
            elif verb == "add":
                self.addheader(*argument.split("=", 1))
            elif verb == "insert":
                index, name, value = argument.split("=", 2)
                self.addheader(name, value, int(index))
            elif verb == "change":
                index, name, value = argument.split("=", 2)
                self.chgheader(name, int(index), value)
            elif verb == "sender":
                self.chgfrom(argument)
            elif verb == "recipient":
                self.addrcpt(argument)
            elif verb == "remove":
                self.delrcpt(argument)
            elif verb == "body":
                for _ in range(int(argument)):
                    self.progress()
                    self.replacebody(b"0123456789abcde\n" * 4096)
            elif verb == "events":
                for event in self.events:
                    self.addheader("X-Event", event.replace("\n", "/"))
            elif verb in FINAL:
                result = FINAL[verb]
        return result

    def close(self):
        return Milter.CONTINUE


Milter.factory = TestMilter
Milter.set_flags(
    Milter.ADDHDRS
    + Milter.CHGBODY
    + Milter.CHGHDRS
    + Milter.ADDRCPT
    + Milter.DELRCPT
    + Milter.QUARANTINE
    + Milter.CHGFROM
    + Milter.SETSYMLIST
)
Milter.runmilter("test", sys.argv[1], 60)
