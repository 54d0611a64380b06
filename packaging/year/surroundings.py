"""What surrounds the nodes: the clock, a router with a firewall, the Internet, a certificate authority, and the machines.

This process is the router and the Internet. It has a network namespace of its own, so no packet leaves the test."""
import asyncio
import collections
import contextlib
import fcntl
import ipaddress
import json
import mmap
import os
import select
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import threading
import time
import types
import urllib.request
from pathlib import Path

import internet_model

ROUTER = '192.0.2.1'
MACHINES = '192.0.2.8/29'
NAME_SERVERS = ('192.0.2.53', '198.51.100.53')
ACME_DIRECTORY = f'https://{ROUTER}:14000/dir'
DELAY_SECONDS = 0.005
FIREWALL_IDLE_SECONDS = 120
# Longer than any pause between two requests of a running order.
ORDER_SILENCE_SECONDS = 15
DAY = 86_400
PTR, TXT = 12, 16
TUNSETIFF, IFF_TUN_NO_PI = 0x400454ca, 0x1001
FS_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587d, 2

# The ports are those of docs/operate/ports.md. A packet that returns from the delay has passed the firewall already.
FIREWALL = '''table ip router {
  chain raw { type filter hook prerouting priority raw; iifname delay notrack; }
  chain known { ct state invalid drop; ct state new tcp flags != syn drop; }
  chain outage { }
  chain input { type filter hook input priority 0; iifname "port*" jump known; iifname "port*" jump outage; }
  chain forward { type filter hook forward priority 0; jump known; ct state new oifname delay tcp dport != 7100 drop; }
  chain output { type filter hook output priority 0; oifname "port*" jump known; oifname "port*" ct state new tcp dport != { 80, 443, 465, 587 } drop; }
}'''


def run(*command, stdin=''):
    """Returns the output of a command. Raises RuntimeError, with its messages, if it fails."""
    done = subprocess.run([str(each) for each in command], input=stdin, text=True, capture_output=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f'"{" ".join(map(str, command))}" has ended with {done.returncode}:\n{done.stdout}{done.stderr}')
    return done.stdout


def wait_until(condition, what, seconds=300):
    end = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > end:
            raise TimeoutError(f'not within {seconds} s: {what}')
        time.sleep(0.2)
    return result


class Clock:
    """Time of day of the machines, of pebble and of this process; see clock.c."""

    def __init__(self):
        # Other programs that this process starts keep the real time.
        self.environment = {name: os.environ.pop(name) for name in ('LD_PRELOAD', 'CLOCK_OFFSET_FILE')}
        self.directory = Path(self.environment['CLOCK_OFFSET_FILE']).parent
        with open(self.environment['CLOCK_OFFSET_FILE'], 'r+b') as file:
            self._offset = memoryview(mmap.mmap(file.fileno(), 8)).cast('q')
        self.jumped = 0  # monotonic seconds

    @property
    def day(self):
        return self._offset[0] // DAY

    def jump(self, seconds):
        self._offset[0] += seconds
        self.jumped = time.monotonic()


def start_router():
    """Creates the network. Must be called before any thread starts, because it forks."""
    tunnel = os.open('/dev/net/tun', os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack('16sH', b'delay', IFF_TUN_NO_PI))
    run('ip', '-batch', '-', stdin='\n'.join([
        'link set lo up', 'link set delay up txqueuelen 10000', *(f'address add {each}/32 dev lo' for each in (ROUTER, *NAME_SERVERS)),
        f'route add local {internet_model.LIVE} dev lo', f'route add blackhole {internet_model.DEAD}', f'route add blackhole {MACHINES}',
        f'route add {MACHINES} dev delay table 100', 'rule add priority 1 iif delay lookup main', 'rule add priority 2 iif lo lookup main',
        'rule add priority 3 lookup 100']))
    run('nft', '-f', '-', stdin=FIREWALL)
    for name, value in (('ipv4/ip_forward', 1), ('ipv4/conf/all/rp_filter', 0), ('ipv4/conf/default/rp_filter', 0), ('ipv4/conf/delay/rp_filter', 0),
                        ('netfilter/nf_conntrack_tcp_loose', 0), ('netfilter/nf_conntrack_tcp_timeout_established', FIREWALL_IDLE_SECONDS)):
        Path('/proc/sys/net', name).write_text(str(value), encoding='ascii')
    if os.fork() == 0:
        delay_packets(tunnel)


def delay_packets(tunnel):
    """Returns each packet between two machines to the router after the delay. Many kernels lack netem."""
    waiting = collections.deque()
    while True:
        select.select([tunnel], [], [], max(0, waiting[0][0] - time.monotonic()) if waiting else None)
        with contextlib.suppress(BlockingIOError):
            while True:
                waiting.append((time.monotonic() + DELAY_SECONDS, os.read(tunnel, 2048)))
        while waiting and waiting[0][0] <= time.monotonic():
            os.write(tunnel, waiting.popleft()[1])


@contextlib.contextmanager
def dropped(packets):
    """Drops the packets of the machines that match an expression of nftables."""
    run('nft', f'add rule ip router outage {packets} drop')
    yield
    run('nft', 'flush chain ip router outage')


class Internet(internet_model.Internet):
    """The model of bench/internet with two name servers, the records of the operator, and pebble."""

    def __init__(self, seed, work, on_arrival):
        self.certificate = types.SimpleNamespace(file=work / 'router.crt', key=work / 'router.key')
        run('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', 3650, '-subj', '/CN=router',
            '-addext', f'subjectAltName=IP:{ROUTER}', '-keyout', self.certificate.key, '-out', self.certificate.file)
        super().__init__(seed, self.certificate)
        self._on_arrival = on_arrival
        self._authority_log, self._authority_log_bytes = None, 0
        self._authority_active = 0  # monotonic seconds
        sockets = [socket.create_server(('', 25)), *(socket.socket(type=socket.SOCK_DGRAM) for _ in NAME_SERVERS)]
        for each, address in zip(sockets[1:], NAME_SERVERS):
            each.bind((address, 53))
        loop = asyncio.new_event_loop()
        self._servers = loop.run_until_complete(self.start(*sockets))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    def store(self, recipient, content):
        self._on_arrival(recipient, content[:-len(b'.\r\n')].replace(b'\r\n..', b'\r\n.'))

    def set_record(self, name, kind, value):
        """Replaces the records of a name and type by one, given as Mailraft prints it."""
        if kind == 'A':
            record = {internet_model.A: [ipaddress.ip_address(value).packed]}
        elif kind == 'PTR':
            record = {PTR: [internet_model.wire_name(value)]}
        elif kind == 'TXT':
            parts = [value[at:at + 255].encode() for at in range(0, len(value), 255)]
            record = {TXT: [b''.join(bytes([len(part)]) + part for part in parts)]}
        else:
            raise RuntimeError(f'unexpected type of record: {name} {kind} {value}')
        self.records.setdefault(name, {}).update(record)

    def text(self, name):
        """Returns the TXT record of a name as bytes; empty if there is none."""
        data = self.records.get(name.rstrip('.'), {}).get(TXT, [b''])[0]
        return b''.join(data[at + 1:at + 256] for at in range(0, len(data), 256))

    def add_mailboxes(self, domain):
        """Lets a domain receive mail, such as notifications, at a large provider."""
        provider = self.publish(internet_model.KINDS[0], 0)
        self.records.setdefault(domain, {})[internet_model.MX] = self.records[provider][internet_model.MX]

    def start_authority(self, clock, work, logs):
        """Starts pebble, whose certificates last for 90 days. Returns the TLS context of a client that trusts them."""
        settings = work / 'pebble.json'
        settings.write_text(json.dumps({'pebble': {
            'listenAddress': f'{ROUTER}:14000', 'managementListenAddress': f'{ROUTER}:15000', 'httpPort': 80,
            'certificate': str(self.certificate.file), 'privateKey': str(self.certificate.key), 'certificateValidityPeriod': 90 * DAY}}))
        self._authority_log = logs / 'pebble.log'
        with open(self._authority_log, 'wb') as log:
            subprocess.Popen(['pebble', '-config', settings, '-dnsserver', f'{NAME_SERVERS[1]}:53'], stdout=log, stderr=log,
                             env={'PATH': os.environ['PATH'], 'PEBBLE_VA_NOSLEEP': '1', **clock.environment})
        wait_until(lambda: ':15000' in run('ss', '-Hltn'), 'pebble listens')
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.certificate.file)))
        with opener.open(f'https://{ROUTER}:15000/roots/0', timeout=60) as root:
            return ssl.create_default_context(cadata=root.read().decode())

    def has_running_order(self):
        """An order begins with a request for the directory. It ends with the download of the certificate, or with silence."""
        log = self._authority_log.read_bytes()
        if len(log) != self._authority_log_bytes:
            self._authority_log_bytes, self._authority_active = len(log), time.monotonic()
        return log.rfind(b'GET /dir ') > log.rfind(b'POST /certZ/ ') and time.monotonic() < self._authority_active + ORDER_SILENCE_SECONDS


class Machine:
    """Minimal Debian with systemd, on a disk of its own."""

    def __init__(self, name, number, options, clock):
        """Creates the disk. A machine that replaces another one has its number, and so its address and its host name."""
        self.name, self.number, self.address, self.hostname = name, number, f'192.0.2.1{number}', f'mail{number}.example.com'
        self.root, self.node = options.work / name, f'n{number}'
        self._options, self._clock, self._image = options, clock, options.work / f'{name}.ext4'
        self._container = self._init = None
        self._boots = 0
        self._environment = {'LD_PRELOAD': '/srv/clock/clock.so', 'CLOCK_OFFSET_FILE': '/srv/clock/offset'}
        run('mkfs.ext4', '-q', '-E', 'lazy_journal_init=1', self._image, '20G')
        self.root.mkdir()
        self._mount()
        run('tar', '-C', self.root, '-xf', options.system)
        self.write('/etc/hostname', self.hostname)
        self.write('/etc/hosts', f'127.0.0.1 localhost\n{self.address} {self.hostname}')
        self.write('/etc/resolv.conf', '\n'.join(f'nameserver {each}' for each in NAME_SERVERS))
        self.write('/etc/systemd/system/mailraft.service.d/clock.conf',
                   '[Service]\n' + '\n'.join(f'Environment={name}={value}' for name, value in self._environment.items()))
        # As on other machines, the service starts after the network.
        self.write('/etc/systemd/system/network-online.target.wants/.keep', '')
        self.write('/etc/systemd/system/cable.service', '[Unit]\nBefore=network-online.target\n[Service]\nType=oneshot\n'
                   "ExecStart=/bin/sh -c 'until grep -q ^eth0 /proc/net/route; do sleep 0.1; done'")
        (self.root / 'etc/systemd/system/network-online.target.wants/cable.service').symlink_to('../cable.service')
        shutil.copy(options.package, self.root / 'srv/mailraft.deb')

    @property
    def is_on(self):
        return self._init is not None

    def write(self, path, text):
        file = self.root / path.lstrip('/')
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)
        file.write_text(text + '\n')

    def _mount(self):
        run('mount', '-o', 'loop', self._image, self.root)

    def boot(self):
        """Returns when systemd runs. The monotonic clock of the machine begins again."""
        if not self.root.is_mount():
            self._mount()
        self._boots += 1
        groups = [each / f'{self.name}-{self._boots}' for each in self._options.control_group]
        for each in groups:
            each.mkdir()
        enter = ''.join(f'echo $$ >{each}/cgroup.procs && ' for each in groups)
        with open(self._options.logs / f'{self.name}-console.log', 'ab') as log:
            self._container = subprocess.Popen(
                ['sh', '-c', enter + 'exec "$@"', '-', 'unshare', '--time', f'--monotonic={1 - int(time.monotonic())}', 'systemd-nspawn', '--quiet',
                 '--keep-unit', '--register=no', '--private-network', '--resolv-conf=off', '--link-journal=no', f'--directory={self.root}',
                 f'--bind-ro={self._clock.directory}:/srv/clock', '--boot'], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        find = ['pgrep', '-P', str(self._container.pid), '-x', 'systemd']
        self._init = int(wait_until(lambda: subprocess.run(find, capture_output=True, check=False).stdout, f'{self.name} boots'))
        run('ip', '-batch', '-', stdin=f'link add port{self.number} up type veth peer name eth0 netns {self._init}\n'
            f'address add {ROUTER} peer {self.address} dev port{self.number}')
        run('nsenter', '-t', self._init, '-n', 'ip', '-batch', '-',
            stdin=f'address add {self.address} peer {ROUTER} dev eth0\nlink set eth0 up\nroute add default via {ROUTER}')
        wait_until((Path(f'/proc/{self._init}/root') / 'run/systemd/private').exists, f'systemd of {self.name} answers')

    def shut_down(self):
        os.kill(self._init, signal.SIGRTMIN + 4)
        self._container.wait(300)
        # The kernel removes the network of the machine a moment later.
        wait_until(lambda: f'port{self.number}@' not in run('ip', 'link'), f'the cable of {self.name} is gone')
        self._turn_off()

    def lose_power(self):
        """Only data that was synced stays on the disk."""
        self.save_journal()
        run('ip', 'link', 'delete', f'port{self.number}')
        disk = os.open(self.root, os.O_RDONLY)
        fcntl.ioctl(disk, FS_IOC_SHUTDOWN, struct.pack('I', NO_LOG_FLUSH))
        os.close(disk)
        os.kill(self._init, signal.SIGKILL)
        self._container.wait(300)
        run('umount', self.root)
        self._init = None

    def _turn_off(self):
        self.save_journal()
        run('umount', self.root)
        self._init = None

    def save_journal(self):
        """Keeps the log of the node since the machine has started."""
        with open(self._options.logs / f'{self.name}-boot{self._boots}.log', 'wb') as log:
            subprocess.run(['journalctl', f'--directory={self.root}/var/log/journal', '--boot', '--unit=mailraft', '--output=cat'], stdout=log, check=True)

    def command(self, line):
        """Returns the arguments that run a line of the shell on the machine, as root."""
        return ['nsenter', '-t', str(self._init), '-m', '-n', '-p', '-u', '-i', '-r', '-w', '--', 'env', '-i', 'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
                'HOME=/root', 'LC_ALL=C.UTF-8', *(f'{name}={value}' for name, value in self._environment.items()), 'sh', '-c', line]

    def run(self, line, stdin=''):
        return run(*self.command(line), stdin=stdin)

    def data_bytes(self):
        """Returns the disk space of the data directory. Files that vanish meanwhile are no error."""
        return int(subprocess.run(['du', '-sB1', self.root / 'var/lib/mailraft'], capture_output=True, check=False).stdout.split()[0])
