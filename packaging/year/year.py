"""Lets three nodes from the Debian package live through 400 days.

Three machines with their own disks are set up as in docs/start/getting-started.md. A router delays packets between them, and its
firewall forgets idle connections. The Internet is the model of bench/internet, with two name servers and pebble. One customer sends
receipts by HTTPS on weekdays, and another one a campaign by SMTP every month. The operator makes a backup each week, and does only
what the handbook asks for. The events are holidays, mail to dead hosts, failures of the name servers and of port 25, reboots during
a campaign, a power failure of three days, and the replacement of a machine.

The checks find:
  in each call of status   a standstill of more than a minute without its cause; a problem without a reason
  for each message         a loss, a change, a missing signature, a wrong final state; a duplicate without a power failure
  for each client          an error while all nodes run; a certificate that is not valid on that day
  at the end               missing renewals; old mail and audit entries; a growing data directory; unequal replicas

Only the time of day jumps. Caches, rate limits and the daily checks of domains follow the monotonic clock, so they see only the real
time of the run. Statistics are kept for 400 days, so the run does not show their end. Run nothing else on the machine: a long
garbage collection causes an election, which is a finding. Exits with 1 if a check has a finding."""
import argparse
import contextlib
import datetime
import json
import os
import re
import secrets
import shutil
import subprocess
import sys
import time
import traceback
from pathlib import Path

import checks
import customers
import internet_model
import surroundings
from surroundings import DAY

DAYS = 400
# Real time of a day, unless its mail takes longer.
DAY_SECONDS = 3
STATUS_SECONDS = 8
# After a jump, each node needs this long to learn that the other clocks agree with its own.
FOLLOW_SECONDS = 2
# Until then, a node reports a wrong clock. Its next check and the next exchange of reports take another second each.
REPORT_SECONDS = FOLLOW_SECONDS + 2
# Long enough for a standstill that status must explain.
OUTAGE_SECONDS = checks.STANDSTILL_SECONDS + 25
# Longer than the first retry of a deferred message.
ARRIVAL_SECONDS = 420
# Longer than the intervals at which nodes delete old data, and then erase it from their files.
CLEANUP_SECONDS = 15
CAMPAIGN_RECIPIENTS = 600
CAMPAIGN_DAYS = 30
RECEIPTS = 6
# A jump of more than 30 minutes is an outage to the nodes, which does not count for the expiry of mail.
SHORT_JUMP_SECONDS = 25 * 60
# Mail expires at its first attempt after this time.
EXPIRY_SECONDS = 5 * DAY
LIVING_KINDS = [kind for kind in internet_model.KINDS if kind.fault != 'dead']
PROMPT_KINDS = [kind for kind in internet_model.KINDS if checks.is_prompt(kind)]
REFUSING_KINDS = {kind.name for kind in internet_model.KINDS if checks.refuses(kind)}
SLOW_KINDS = {kind.name for kind in internet_model.KINDS if kind.is_counted and not checks.refuses(kind) and not checks.is_prompt(kind)}
RECORD = re.compile(r'(?:missing|differs) +(A|PTR|TXT) +(\S+) +(.*\S)')
WEBHOOK = f'''webhooks:
  endpoints:
    ledger: {{ url: "http://app.example.com:{customers.WEBHOOK_PORT}/", secret: ledger, allowedNetworks: [{surroundings.ROUTER}/32],
              events: [deferred, delivered, bounced, expired, cancelled, suppressed] }}
'''


def of_kind(*kinds):
    return lambda problem: problem['kind'] in kinds


def mentions(*texts):
    """Returns a test for problems about mail that have one of the texts in their cause or remedy."""
    return lambda problem: problem['kind'] != 'webhook' and any(each in problem.get('cause', '') + problem.get('remedy', '') for each in texts)


def of_nodes(*nodes):
    """Returns a test for the problems of nodes that are missing, or are catching up."""
    def is_effect(problem):
        is_behind = problem['kind'] == 'node-sick' and 'replica-behind' in problem['text']
        return of_kind('election')(problem) or (is_behind or of_kind('node-down', 'node-not-ready')(problem)) and problem.get('node') in nodes
    return is_effect


class Year:
    def __init__(self, options):
        self.options, self.began = options, time.monotonic()
        self.clock = surroundings.Clock()
        surroundings.start_router()
        self.ledger = customers.Ledger()
        self.internet = self.ledger.internet = surroundings.Internet(options.seed, options.work, self.ledger.on_arrival)
        self.tls = self.internet.start_authority(self.clock, options.work, options.logs)
        self.machines, self.faults, self.findings, self.sizes = [], [], {}, []
        self.shop = self.newsletter = None
        self.statuses = 0
        self.standstills = []  # moments of the calls of status during a standstill
        self.status_due = self.backup_day = self.campaign_day = 0

    def say(self, text):
        print(f'{time.monotonic() - self.began:5.0f} s  day {self.clock.day:3}  {text}')

    def find(self, findings):
        """Prints each new finding. Those that differ only in their numbers count as one."""
        for each in findings:
            if self.findings.setdefault(re.sub(r'\d+', '', each), each) is each:
                self.say(f'FINDING: {each}')

    # The setup, as in docs/start/getting-started.md and docs/operate/accounts.md.

    def new_machine(self, name, number):
        machine = surroundings.Machine(name, number, self.options, self.clock)
        machine.boot()
        shutil.copy(self.internet.certificate.file, machine.root / 'srv/authority.crt')
        machine.run('dpkg -i /srv/mailraft.deb')
        # The only setting beyond the guide: unlike Let's Encrypt, pebble has no public certificate.
        machine.run('mkdir -p /etc/mailraft/conf.d && cat >/etc/mailraft/conf.d/pebble.yaml', 'node: { authorities: /srv/authority.crt }')
        return machine

    def publish_records(self, machine, line):
        """Runs a command, and publishes the DNS records that it asks for while it waits. Returns its output."""
        self.say(f'{machine.name}: {line}')
        output = ''
        with subprocess.Popen(machine.command(line), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as command:
            for each in command.stdout:
                output += each
                if record := RECORD.search(each):
                    self.internet.set_record(record[2], record[1], record[3])
        if command.returncode != 0:
            raise RuntimeError(f'"{line}" has ended with {command.returncode}:\n{output}')
        return output

    def set_up(self):
        for domain in ('example.com', 'example.net', customers.Shop.domain, customers.Newsletter.domain):
            self.internet.add_mailboxes(domain)
        self.internet.set_record('app.example.com', 'A', surroundings.ROUTER)
        self.ledger.start_webhook()
        for number in (1, 2, 3):
            self.machines.append(self.new_machine(f'machine{number}', number))
        first = self.machines[0]
        first.run('systemctl restart mailraft')
        self.publish_records(first, f'mailraft setup --hostname {first.hostname} --domain example.com --to ada@example.net --accept-terms --wait 5m'
                                    f' --acme-directory {surroundings.ACME_DIRECTORY}')
        tokens = [first.run(f'mailraft node token --address {first.address}:7100'), first.run('mailraft node token')]
        for machine, token in zip(self.machines[1:], tokens):
            machine.run('systemctl stop mailraft && mailraft node join', token)
            self.publish_records(machine, f'mailraft setup --hostname {machine.hostname} --to ada@example.net --wait 5m')
        self.shop, self.newsletter = (self.add_customer(each) for each in (customers.Shop, customers.Newsletter))
        first.run('mailraft secret set ledger', f'whsec_{secrets.token_hex(16)}')
        document = first.run('mailraft config get')
        first.write('/srv/document.yaml', document + WEBHOOK)
        first.run('mailraft config apply --file /srv/document.yaml')
        first.run('umask 077; head -c 32 /dev/urandom | base64 >~/backup.key')
        # The handbook asks for a copy of the settings in another place.
        shutil.copytree(self.machines[2].root / 'etc/mailraft', self.options.work / 'settings')

    def add_customer(self, kind):
        first = self.machines[0]
        key = re.search(r'mr_\w+', first.run(f'mailraft account add --generate {kind.account}'))[0]
        self.publish_records(first, f'mailraft domain add {kind.domain} --account {kind.account}')
        self.internet.set_record(kind.domain, 'TXT', 'v=spf1 include:example.com ~all')
        surroundings.wait_until(lambda: subprocess.run(first.command(f'mailraft domain check {kind.domain}'), capture_output=True, check=False).returncode == 0,
                                f'{kind.domain} passes its check')
        return kind(key, self.ledger, self.tls)

    # Observation.

    def look(self):
        """Calls status on the next running machine if that is due, and judges its answer. Returns the answer."""
        running = [each for each in self.machines if each.is_on]
        if time.monotonic() < self.status_due or not running:
            return None
        time.sleep(max(0, self.clock.jumped + REPORT_SECONDS - time.monotonic()))
        self.statuses += 1
        machine, before = running[self.statuses % len(running)], self.ledger.standstill_seconds()
        done = subprocess.run(machine.command('mailraft status --output json'), capture_output=True, text=True, check=False)
        self.status_due = time.monotonic() + STATUS_SECONDS
        if done.stdout:
            problems = json.loads(done.stdout).get('problems', [])
        else:
            problems = [{'severity': 'critical', 'kind': 'node-down', 'node': machine.node, 'text': done.stderr.strip()}]
        lately = {each.kind for each in list(self.ledger.messages.values()) if each.ended > time.time() - 2 * DAY}
        status = checks.Status(time.monotonic(), self.clock.day, machine.node, done.returncode, problems,
                               min(before, self.ledger.standstill_seconds()), lately & REFUSING_KINDS)
        if status.standstill_seconds > checks.STANDSTILL_SECONDS:
            self.follow_standstill(status)
        with open(self.options.logs / 'status.log', 'a', encoding='utf-8') as log:
            print(f'{status.moment - self.began:5.0f} s  day {status.day:3}  {status.node}: exit {status.exit_status}, {self.ledger.waiting()} wait,'
                  f' standstill {status.standstill_seconds:.0f} s', *map(checks.describe, problems), sep='\n    ', file=log)
        self.find(checks.of_status(status, self.faults))
        return status

    def follow_standstill(self, status):
        """Counts a call during a standstill. If it has a finding, waits to see whether the standstill is at its end."""
        status.was_judged = bool(self.standstills) and self.standstills[-1] > status.moment - status.standstill_seconds
        self.standstills.append(status.moment)
        if any(checks.of_status(status, self.faults)):
            while self.ledger.moved < status.moment and time.monotonic() < status.moment + checks.RESUMPTION_SECONDS:
                time.sleep(0.1)
            if self.ledger.moved >= status.moment:
                status.resumed = self.ledger.moved
                self.say(f'mail moves {status.resumed - status.moment:.0f} s after a call of status')

    def watch(self, condition, what, seconds=ARRIVAL_SECONDS):
        """Watches the cluster until a condition holds."""
        def holds():
            self.look()
            return condition()
        surroundings.wait_until(holds, what, seconds)

    def watch_for(self, seconds):
        end = time.monotonic() + seconds
        self.watch(lambda: time.monotonic() >= end, 'time passes')

    def is_accepted(self):
        return self.shop.is_done() and self.newsletter.is_done()

    def await_mail(self):
        self.watch(lambda: self.is_accepted() and not self.ledger.waiting(), 'the mail for prompt receivers arrives')

    def await_campaign(self):
        """Also waits for slow receivers. After a jump, their first attempts would seem to have lasted for a day."""
        self.await_mail()
        self.watch(lambda: not any(each.kind in SLOW_KINDS for each in self.ledger.open_messages()), 'the mail for slow receivers arrives')

    def await_health(self):
        """Waits until status has exited with 0 on each machine in turn."""
        good = set()

        def is_healthy():
            if status := self.look():
                self.status_due = time.monotonic() + 2
                good.add(status.node) if status.exit_status == 0 else good.clear()
            return len(good) == len(self.machines)
        surroundings.wait_until(is_healthy, 'status exits with 0 on all machines')

    @contextlib.contextmanager
    def fault(self, name, names_cause=of_kind(), is_effect=of_kind(), refuses_clients=False):
        self.say(name)
        self.faults.append(checks.Fault(name, names_cause, is_effect, refuses_clients, time.monotonic()))
        fault = self.faults[-1]
        yield
        fault.end = time.monotonic()

    # Days.

    def jump(self, seconds):
        """Moves the clocks, but not during the order of a certificate: its authorizations would expire."""
        surroundings.wait_until(lambda: not self.internet.has_running_order(), 'the order of a certificate ends')
        self.clock.jump(seconds)

    def next_day(self, days=1):
        self.jump(days * DAY)
        time.sleep(FOLLOW_SECONDS)

    def receipts(self, kinds=None):
        self.shop.send(self.internet.recipients(RECEIPTS, kinds or LIVING_KINDS))

    def campaign(self, kinds=None):
        self.campaign_day = self.clock.day
        self.newsletter.send(self.internet.recipients(CAMPAIGN_RECIPIENTS, kinds or LIVING_KINDS))

    def ordinary_day(self):
        """Lives through the next day from Monday to Friday."""
        end = time.monotonic() + DAY_SECONDS
        self.next_day({5: 3, 6: 2}.get(datetime.date.today().isoweekday(), 1))
        self.receipts()
        if self.clock.day >= self.campaign_day + CAMPAIGN_DAYS:
            self.measure_disks()
            self.campaign()
            self.await_campaign()
        self.back_up()
        self.await_mail()
        self.watch_for(end - time.monotonic())

    def back_up(self):
        if self.clock.day >= self.backup_day + 7:
            self.backup_day = self.clock.day
            self.machines[0].run('mailraft backup /var/backups --passphrase-file ~/backup.key')

    def measure_disks(self):
        self.sizes.append([each.data_bytes() if each.is_on else 0 for each in self.machines])
        self.say(f'{len(self.ledger.messages)} messages so far; data directories: ' + ', '.join(f'{each / (1 << 20):.1f} MiB' for each in self.sizes[-1]))

    # Events of the year.

    def holidays(self):
        """No mail and no command, until the firewall has forgotten each idle connection."""
        self.say('holidays')
        for _ in range(6):
            self.next_day()
            time.sleep(surroundings.FIREWALL_IDLE_SECONDS / 5)
            self.back_up()
        self.receipts(PROMPT_KINDS)
        self.await_mail()

    def dead_receivers(self):
        self.say('a campaign that includes dead receivers; the days pass in short jumps, until their mail has expired')
        self.campaign(internet_model.KINDS)
        self.await_campaign()
        self.watch(lambda: all(each.is_deferred for each in self.ledger.open_messages()), 'the first attempts at dead hosts end')
        end = time.time() + EXPIRY_SECONDS
        while self.ledger.open_messages() and time.time() < end:
            self.jump(SHORT_JUMP_SECONDS)
            time.sleep(1)
            # Each call stops the jumps for several seconds.
            if self.look():
                self.status_due += 3 * STATUS_SECONDS
            self.back_up()

        def has_expired():
            """An attempt can last from before the expiry until now. It is deferred, so the clocks must reach one more retry."""
            if time.monotonic() > self.clock.jumped + REPORT_SECONDS:
                self.jump(SHORT_JUMP_SECONDS)
                self.back_up()
            return not self.ledger.open_messages()
        self.watch(has_expired, 'the mail for dead hosts expires', 2 * ARRIVAL_SECONDS)

    def reboots(self):
        for machine in self.machines:
            with self.fault(f'{machine.name} reboots during a campaign', is_effect=of_nodes(machine.node), refuses_clients=True):
                self.newsletter.send(self.internet.recipients(CAMPAIGN_RECIPIENTS // 3, LIVING_KINDS))
                machine.run(f'mailraft node drain {machine.node} --until-restart --reason reboot')
                machine.shut_down()
                self.receipts()
                machine.boot()
                self.await_health()
            self.await_campaign()

    def cut_power(self, machines):
        interrupted = self.ledger.open_messages()
        for machine in machines:
            machine.lose_power()
        for each in interrupted:
            each.interruptions += 1

    def weekend_without_power(self):
        def names_cause(problem):
            return checks.is_of_missing_node(problem) or of_kind('no-majority', 'election')(problem)

        def is_effect(problem):
            """After the first election, mail waits for the other elections and for new leases."""
            return of_nodes(*(each.node for each in self.machines))(problem) or of_kind('shard-out', 'zone-unserved', 'standstill')(problem)
        self.campaign()
        self.watch(lambda: self.ledger.waiting() < CAMPAIGN_RECIPIENTS // 2, 'the campaign is under way')
        with self.fault('the power fails during a campaign; after three days, one machine returns first', names_cause, is_effect, True):
            self.cut_power(self.machines)
            self.jump(3 * DAY)
            self.machines[1].boot()
            self.receipts()
            self.watch_for(OUTAGE_SECONDS)
            self.machines[0].boot()
            self.machines[2].boot()
            self.await_health()
        self.await_campaign()

    def first_name_server_fails(self):
        with self.fault('the first name server fails for a week'), surroundings.dropped(f'ip daddr {surroundings.NAME_SERVERS[0]}'):
            self.campaign()
            self.await_campaign()
            for _ in range(5):
                self.ordinary_day()

    def outage(self, name, packets, names_cause, is_effect):
        """Stops all mail to new domains for more than a minute."""
        with self.fault(name, names_cause, is_effect), surroundings.dropped(packets):
            self.next_day()
            self.shop.send(self.internet.recipients(3 * RECEIPTS, [kind for kind in PROMPT_KINDS if kind.name == 'small']))
            self.watch_for(OUTAGE_SECONDS)
        # The cause is gone, but deferred mail still waits for its retry. The jump saves most of that time.
        self.watch_for(3 * STATUS_SECONDS)
        self.jump(SHORT_JUMP_SECONDS)
        self.await_mail()

    def both_name_servers_fail(self):
        self.outage('both name servers fail', 'th dport 53', mentions('name server', 'DNS lookup'), of_kind('webhook', 'standstill'))

    def port_25_is_blocked(self):
        self.outage('the hoster blocks port 25', 'tcp dport 25', mentions('port 25'), of_kind('receiver-refuses'))

    def machine_is_replaced(self):
        lost = self.machines[2]
        with self.fault(f'{lost.name} dies during a campaign, and is replaced after three working days', is_effect=of_nodes(lost.node, 'n4'), refuses_clients=True):
            self.campaign()
            self.watch(lambda: self.ledger.waiting() < CAMPAIGN_RECIPIENTS // 2, 'the campaign is under way')
            self.cut_power([lost])
            self.await_campaign()
            for _ in range(3):
                self.ordinary_day()
            machine = self.new_machine('machine4', lost.number)
            shutil.copytree(self.options.work / 'settings', machine.root / 'etc/mailraft', dirs_exist_ok=True, ignore=shutil.ignore_patterns('*.joined'))
            joined = machine.run(f'systemctl stop mailraft && mailraft node join --replace {lost.node} && systemctl start mailraft',
                                 self.machines[0].run('mailraft node token'))
            machine.node = re.search(r'this machine is node (\S+)', joined)[1]
            self.machines[2] = machine
            self.await_health()

    def live(self):
        events = {0.06: self.holidays, 0.12: self.first_name_server_fails, 0.18: self.reboots, 0.26: self.dead_receivers,
                  0.36: self.both_name_servers_fail, 0.44: self.weekend_without_power, 0.56: self.port_25_is_blocked,
                  0.64: self.machine_is_replaced, 0.82: self.holidays}
        self.campaign()
        self.await_campaign()
        for part, event in events.items():
            if not self.options.only or event.__name__ in self.options.only:
                while self.clock.day < part * self.options.days:
                    self.ordinary_day()
                event()
        while self.clock.day < self.options.days:
            self.ordinary_day()

    # The end.

    def judge(self):
        first, messages = self.machines[0], list(self.ledger.messages.values())
        # Greylisted mail needs another day.
        for _ in range(10):
            if self.ledger.open_messages():
                self.next_day()
                self.watch_for(10)
        self.find(checks.of_messages(messages))
        self.find(checks.of_refusals(self.shop.errors + self.newsletter.errors, self.faults))
        first.run('mailraft verify-state')
        # Clients have verified each certificate at the time of day of the test.
        certificates = len(self.shop.certificates | self.newsletter.certificates)
        if not self.clock.day // 60 <= certificates <= self.clock.day // 60 + 2:
            self.find([f'clients have seen {certificates} certificates, but one is due every 60 days'])
        # Several days pass during one interval of the cleanup. The erasure is due only on the next day.
        self.watch_for(CLEANUP_SECONDS)
        self.next_day()
        self.watch_for(CLEANUP_SECONDS)
        self.find(self.old_data(messages))
        self.measure_disks()
        if len(self.sizes) >= 8:
            for index, machine in enumerate(self.machines):
                self.find(checks.of_disk(machine.node, [each[index] for each in self.sizes]))
        elif self.options.days >= DAYS:
            self.find([f'the data directories were measured only {len(self.sizes)} times'])
        if not self.standstills and not self.options.only:
            self.find(['status was never called during a standstill'])
        ends = [end for each in messages for end in each.ends.values()]
        self.say(f'{len(messages)} messages: ' + ', '.join(f'{ends.count(each)} {each}' for each in sorted(set(ends)))
                 + f'; {sum(len(each.arrivals) > 1 for each in messages)} arrived twice')
        self.say(f'{certificates} certificates; {self.statuses} calls of status, {len(self.standstills)} of them during a standstill')

    def old_data(self, messages):
        """Looks for data that docs/operate/data-retention.md says is gone. Recent data shows that each search works."""
        first, now = self.machines[0], time.time()
        listed = first.run('mailraft message list --state all --csv')
        old = [each.recipient for each in messages if each.ended < now - 12 * DAY]
        recent = [each.recipient for each in messages if each.ended > now - 5 * DAY]
        known = set(re.findall(r'r\d+@[\w.-]+', listed))
        if not old or not recent:
            yield 'the search for old data needs both old and recent messages'
        if not known.issuperset(recent):
            yield f'"message list" lacks {len(set(recent) - known)} of {len(recent)} recent messages'
        if kept := known.intersection(old):
            yield f'"message list" still has {len(kept)} messages that ended more than 12 days ago, like {min(kept)}'
        times = [datetime.datetime.fromisoformat(each).timestamp() for each in re.findall(r'(?m)^\d{4}-\d\d-\d\dT[\d:.]+Z', first.run('mailraft audit --limit 1000'))]
        if not times or min(times) < now - 368 * DAY:
            yield 'the audit log is empty, or has entries that are older than a year'
        for machine in self.machines:
            # Tables of RocksDB are compressed, so this finds only a part of their addresses.
            found = subprocess.run(['grep', '-rhoaE', r'r[0-9]+@d[0-9]+[.][a-z0-9-]+[.]example', machine.root / 'var/lib/mailraft'],
                                   capture_output=True, text=True, check=False).stdout.split()
            if kept := set(found).intersection(old):
                yield f'the files of {machine.node} still have {len(kept)} addresses of old mail, like {min(kept)}'


def main():
    parser = argparse.ArgumentParser(prog='packaging/year/run', description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('package', type=Path, help='Debian package of Mailraft')
    parser.add_argument('system', type=Path, help='archive of a minimal Debian, as packaging/test creates it')
    parser.add_argument('logs', type=Path, help='directory for the logs of the nodes, and for all answers of status')
    parser.add_argument('--days', type=int, default=DAYS, help='fewer days have the same events; default: %(default)s')
    parser.add_argument('--only', type=lambda text: text.split(','), help='only these events, like reboots,holidays')
    parser.add_argument('--seed', type=int, default=1, help='selects the recipients; default: %(default)s')
    parser.add_argument('--work', type=Path, help=argparse.SUPPRESS)
    parser.add_argument('--control-group', type=Path, action='append', help=argparse.SUPPRESS)
    options = parser.parse_args()
    options.logs.mkdir(parents=True, exist_ok=True)
    (options.logs / 'status.log').unlink(missing_ok=True)
    year = Year(options)
    try:
        year.set_up()
        year.live()
        year.judge()
    except Exception as error:  # The logs are saved after any error.
        traceback.print_exc()
        year.find([f'the test has ended early: {error}'.partition('\n')[0]])
    for machine in year.machines:
        if machine.is_on:
            machine.save_journal()
    year.say(f'{len(year.findings)} findings; the logs are in {options.logs}')
    sys.stdout.flush()
    # Clients can still be trying.
    os._exit(1 if year.findings else 0)


if __name__ == '__main__':
    main()
