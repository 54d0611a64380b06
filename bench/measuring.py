"""Common functions of the benchmarks: control groups with CPU time and memory, an SMTP sink that counts messages, CPU time of
other processes, free ports, a file system for the queues, and nodes. Linux with cgroup 1 or 2; needs root."""
import contextlib
import functools
import json
import os
import random
import re
import resource
import shutil
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
SINK = '/usr/sbin/smtp-sink'
SENDER_DOMAIN = 'sender.example'
SOURCE = '/usr/sbin/smtp-source'
TICKS_PER_SECOND = os.sysconf('SC_CLK_TCK')
# Time until the kernel has closed the files of processes that have exited.
UNMOUNT_SECONDS_MAX = 20
CGROUP_1 = Path('/sys/fs/cgroup/cpuacct')
CGROUP_2 = Path('/sys/fs/cgroup')
UNUSED_PORTS = random.sample(range(20000, 32000), 12000)


def prepare():
    """Raises the limit of file descriptors to the hard limit. SIGTERM and SIGHUP raise an exception, so that processes are
    stopped and file systems are unmounted. Further signals do not interrupt the cleanup. With nohup, SIGHUP stays ignored."""
    ending = [number for number in (signal.SIGTERM, signal.SIGHUP) if signal.getsignal(number) is not signal.SIG_IGN]

    def end_run(number, _):
        for each in ending:
            # Not SIG_IGN, because the tools for the cleanup would inherit it.
            signal.signal(each, lambda *_: None)
        sys.exit(f'stopped by {signal.Signals(number).name}')
    for number in ending:
        signal.signal(number, end_run)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def free_port():
    """Returns a free port of 127.0.0.1 below the range for outgoing connections, and never the same one twice."""
    while UNUSED_PORTS:
        port = UNUSED_PORTS.pop()
        with socket.socket() as probe:
            try:
                probe.bind(('127.0.0.1', port))
                return port
            except OSError:
                continue
    raise RuntimeError('no free port')


def wait_until(condition, seconds, what, pause=0.05):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f'timeout after {seconds} s; condition not met: {what}')
        time.sleep(pause)


def answers(port):
    """Returns whether an SMTP server sends a greeting on the port."""
    try:
        with socket.create_connection(('127.0.0.1', port), 1) as s:
            s.settimeout(5)
            return s.recv(3) == b'220'
    except OSError:
        return False


def listens(port):
    """Returns whether a server accepts connections on the port."""
    try:
        socket.create_connection(('127.0.0.1', port), 1).close()
        return True
    except OSError:
        return False


def process_seconds(pid):
    """Returns the CPU time of a process, user and system; 0 if it has exited."""
    try:
        fields = Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()
    except OSError:
        return 0.0
    return (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND


def busy_seconds():
    """Returns the CPU time of all processes of the machine."""
    fields = Path('/proc/stat').read_text().split('\n', 1)[0].split()
    return (int(fields[1]) + int(fields[2]) + int(fields[3])) / TICKS_PER_SECOND


class Group:
    """Control group that counts the CPU time of a relay, including processes that have exited."""

    def __init__(self, name):
        self.version_1 = CGROUP_1.is_dir()
        self.path = (CGROUP_1 if self.version_1 else CGROUP_2) / f'mailraft-bench-{os.getpid()}-{name}'
        self.path.mkdir()
        self.peak_kib = 0
        self._stop = threading.Event()
        self._thread = None

    def join(self):
        """Moves the calling process into the group; for preexec_fn."""
        (self.path / 'cgroup.procs').write_text(str(os.getpid()))

    def pids(self):
        return [int(pid) for file in self.path.rglob('cgroup.procs') for pid in file.read_text().split()]

    def seconds(self):
        if self.version_1:
            return int((self.path / 'cpuacct.usage').read_text()) / 1e9
        stat = dict(line.split() for line in (self.path / 'cpu.stat').read_text().splitlines())
        return int(stat['usage_usec']) / 1e6

    def memory_kib(self):
        """Returns the proportional set size, in which shared memory counts once."""
        total = 0
        for pid in self.pids():
            try:
                for line in Path(f'/proc/{pid}/smaps_rollup').read_text().splitlines():
                    if line.startswith('Pss:'):
                        total += int(line.split()[1])
            except OSError:
                pass
        return total

    def watch(self):
        """Starts to measure the memory every half second, for its peak."""
        self.peak_kib = self.memory_kib()
        self._stop.clear()

        def look():
            while not self._stop.wait(0.5):
                self.peak_kib = max(self.peak_kib, self.memory_kib())
        self._thread = threading.Thread(target=look, daemon=True)
        self._thread.start()

    def watched(self):
        self._stop.set()
        self._thread.join()
        return self.peak_kib

    def remove(self):
        """Kills the remaining processes of the group by process id, and removes the group."""
        if self._thread:
            self.watched()
        for pid in self.pids():
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        wait_until(lambda: not self.pids(), 20, f'{self.path.name} is empty')
        self.path.rmdir()


class Limits:
    """Control groups that limit the memory and the CPU time of one process of a Group."""

    def __init__(self, group, name, memory_mib):
        self.version_1 = group.version_1
        if self.version_1:
            # If cpu and cpuacct are one hierarchy, the group is also the parent here.
            self.cpu, self.memory = (CGROUP_2 / controller / group.path.name / name for controller in ('cpu', 'memory'))
        else:
            for parent in (CGROUP_2, group.path):
                (parent / 'cgroup.subtree_control').write_text('+cpu +memory')
            self.cpu = self.memory = group.path / name
        self._group = group
        for path in (self.cpu, self.memory):
            path.mkdir(parents=True, exist_ok=True)
        if memory_mib:
            (self.memory / ('memory.limit_in_bytes' if self.version_1 else 'memory.max')).write_text(str(memory_mib << 20))
            swap = self.memory / ('memory.swappiness' if self.version_1 else 'memory.swap.max')
            if swap.exists():
                swap.write_text('0')

    def join(self):
        """Moves the calling process into the groups; for preexec_fn."""
        if self.version_1:
            self._group.join()
        for path in (self.cpu, self.memory):
            (path / 'cgroup.procs').write_text(str(os.getpid()))

    def set_cores(self, cores):
        """Limits the CPU time in each period of 100 ms, the default of the kernel."""
        (self.cpu / ('cpu.cfs_quota_us' if self.version_1 else 'cpu.max')).write_text(str(int(cores * 100_000)))

    def remove(self):
        for path in {self.cpu, self.memory}:
            path.rmdir()
            if not path.parent.samefile(self._group.path) and not any(each.is_dir() for each in path.parent.iterdir()):
                path.parent.rmdir()


class Sink:
    """smtp-sink of Postfix on a port of 127.0.0.1."""

    def __init__(self, port, counts, defers=False):
        """defers: whether each recipient gets the reply 450."""
        self.port = port
        self.counts = Path(counts) / f'sink.{port}'
        self._out = self.counts.open('wb')
        self.process = subprocess.Popen(
            [SINK, '-c', '-u', 'nobody', '-m', '2000', *(['-r', 'rcpt'] if defers else []), f'127.0.0.1:{port}', '1000'],
            stdout=self._out, stderr=subprocess.DEVNULL)
        try:
            wait_until(lambda: answers(port), 10, 'smtp-sink is ready')
        except BaseException:
            self.stop()
            raise

    def count(self):
        """Returns the number of messages so far, from the counters that smtp-sink prints continuously."""
        with self.counts.open('rb') as f:
            f.seek(max(0, f.seek(0, 2) - 400))
            found = re.findall(rb'mesg=(\d+)\r', f.read())
        return int(found[-1]) if found else 0

    def stop(self):
        self.process.terminate()
        self.process.wait()
        self._out.close()
        self.counts.unlink()


class Arrivals(socketserver.ThreadingTCPServer):
    """SMTP sink that records the time of the first arrival for each recipient."""
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 1000

    class Session(socketserver.StreamRequestHandler):
        def handle(self):
            try:
                self.converse()
            except ConnectionError:
                pass  # A killed node resets its connections.

        def converse(self):
            recipients, content = [], False
            self.wfile.write(b'220 live.example\r\n')
            for line in iter(self.rfile.readline, b''):
                verb, reply = line[:4].upper(), '250 2.0.0 Ok'
                if content:
                    if line != b'.\r\n':
                        continue
                    arrived, content = time.monotonic(), False
                    for recipient in recipients:
                        self.server.at.setdefault(recipient, arrived)
                elif verb == b'MAIL':
                    recipients = []
                elif verb == b'RCPT':
                    recipient = re.search(rb'<(.*?)>', line).group(1).decode()
                    reply = self.server.refusal(recipient) or reply
                    if reply.startswith('250'):
                        recipients.append(recipient)
                elif verb == b'DATA':
                    content = bool(recipients)
                    reply = '354 Go' if content else '554 5.5.1 No valid recipients'
                elif verb == b'QUIT':
                    self.wfile.write(b'221 2.0.0 Bye\r\n')
                    return
                self.wfile.write(f'{reply}\r\n'.encode())

    def __init__(self, refusal=lambda recipient: None):
        """refusal: returns the reply to RCPT, or None to accept the recipient."""
        super().__init__(('127.0.0.1', 0), Arrivals.Session)
        self.at, self.refusal = {}, refusal
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @property
    def port(self):
        return self.server_address[1]


def source(port, sessions, size, messages):
    """Starts smtp-source, which uses each session for many messages."""
    return subprocess.Popen(
        [SOURCE, '-4', '-d', '-N', '-s', str(sessions), '-l', str(size), '-m', str(messages), '-M', 'source.example',
         '-f', f'bench@{SENDER_DOMAIN}', '-t', 'reader@dest.example', f'127.0.0.1:{port}'],
        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)


class Image:
    """Journaled ext4 file system in a fully allocated file."""

    def __init__(self, directory, gib):
        self.file = Path(directory) / 'queue.img'
        self.mount = Path(directory) / 'queue'
        self.mount.mkdir()
        subprocess.run(['dd', 'if=/dev/zero', f'of={self.file}', 'bs=1M', f'count={gib * 1024}', 'conv=fdatasync',
                        'status=none'], check=True)
        self.loop = subprocess.run(['losetup', '-f', '--show', '--direct-io=on', str(self.file)], check=True,
                                   capture_output=True, text=True).stdout.strip()
        try:
            subprocess.run(['mkfs.ext4', '-q', '-F', '-E', 'nodiscard,lazy_itable_init=0,lazy_journal_init=0', self.loop],
                           check=True)
            subprocess.run(['mount', '-o', 'noatime,nodiscard', self.loop, str(self.mount)], check=True)
        except BaseException:
            subprocess.run(['losetup', '-d', self.loop])
            raise
        self.mount.chmod(0o755)

    def written_bytes(self):
        """Writes all dirty pages, and returns the bytes that the device has received so far."""
        subprocess.run(['sync', '-f', self.mount], check=True)
        return int(Path(f'/sys/block/{Path(self.loop).name}/stat').read_text().split()[6]) * 512

    def remove(self):
        """Unmounts and removes the file system. If a process still uses it, this happens when the process exits."""
        def unmounted():
            done = subprocess.run(['umount', str(self.mount)], capture_output=True, text=True)
            return done.returncode == 0 or not os.path.ismount(self.mount)
        try:
            wait_until(unmounted, UNMOUNT_SECONDS_MAX, f'{self.mount} is unmounted')
        except TimeoutError as busy:
            print(f'{busy}: a process still uses the file system; it is unmounted when the process exits', file=sys.stderr)
            subprocess.run(['umount', '--lazy', str(self.mount)], check=True)
        # If the device is in use, the kernel detaches it after its last user.
        subprocess.run(['losetup', '-d', self.loop], check=True)
        self.file.unlink()


def compiled(name, place):
    """Compiles the program NAME.c into the directory, and returns the path of the program."""
    compiler = shutil.which('cc') or shutil.which('gcc')
    if not compiler:
        raise RuntimeError('no C compiler found: install the package gcc')
    program = Path(place) / name
    if subprocess.run([compiler, '-O2', '-o', program, ROOT / 'bench' / f'{name}.c', '-lssl', '-lcrypto']).returncode != 0:
        raise RuntimeError(f'cannot compile {name}.c: install the package libssl-dev')
    return program


def timed(program, out, ports, *options):
    """Starts client.c, which writes one line for each message to the file: microseconds from the final dot to the 250."""
    return subprocess.Popen([program, '-o', out, *map(str, options), *map(str, ports)], stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE)


def end(processes):
    """Kills the processes that are still running, and waits for their exit."""
    for process in processes:
        if process.poll() is None:
            process.kill()
            process.wait()


def percentile(values, part):
    """Returns the value below which this part (0 to 1) of the values lies."""
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(len(ordered) * part))]


def jcmd(process, *arguments):
    """Runs jcmd of the JDK that the process uses, and returns its output."""
    tool = Path(os.readlink(f'/proc/{process.pid}/exe')).parent / 'jcmd'
    done = subprocess.run([tool, str(process.pid), *arguments], capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f'jcmd {" ".join(arguments)}: {done.stdout}{done.stderr}')
    return done.stdout


@functools.cache
def built(checkout):
    """Returns the program of a checkout. The first call builds it, with the ahead-of-time caches that packages have."""
    program = Path(checkout) / 'mailraft'
    subprocess.run([program, '--version'], check=True, stdout=sys.stderr,
                   env=dict(os.environ, MAILRAFT_BUILD=os.environ.get('MAILRAFT_BUILD') or 'aot'))
    return program


class Nodes:
    """One Mailraft node or a cluster, in one control group.

    The items of processes are the node processes themselves, because the script ends in exec. ports, http and admin are the
    ports of SMTP, HTTP and the admin API."""

    def __init__(self, count, directory, sink_port, java_options='', shards=1, settings='', zones='', connections=50, build=ROOT, dkim_key=None, tls=False,
                 smtp='', replicas=None, limited=False, memory_mib=0, pool=()):
        """sink_port: next hop, or None for MX records; settings: additional sections of every mailraft.yaml; zones: additional zones, as YAML; connections: connection limit
        of the zone "default"; build: checkout whose program the nodes run; dkim_key: private key that signs all mail; tls: whether the nodes have certificates, which join() needs;
        smtp: additional settings of the SMTP listener; replicas: nodes that store each shard, if not the default;
        limited: whether each node has Limits; memory_mib: their limit of memory, if any; pool: addresses of the zone "default"."""
        self.directory = Path(directory)
        self.program = built(build)
        self.java_options = java_options
        self.group = Group(f'nodes-{count}')
        self.limits = [Limits(self.group, f'n{n + 1}', memory_mib) for n in range(count) if limited]
        self.processes = []
        self.raft = [free_port() for _ in range(count)]
        self.ports = [free_port() for _ in range(count)]
        self.http = [free_port() for _ in range(count)]
        self.admin = [free_port() for _ in range(count)]
        peers = ', '.join(f'n{n + 1}: "127.0.0.1:{port}"' for n, port in enumerate(self.raft))
        sources = 'pool: [' + ', '.join(f'{{ address: {address} }}' for address in pool) + '], ' if pool else ''
        self.tls = certificate(self.directory).setting if tls else ''
        secrets_key = self.directory / 'secrets.key'
        try:
            self.directory.mkdir(parents=True, exist_ok=True)
            secrets_key.touch(0o600)
            secrets_key.write_text(os.urandom(32).hex())
            for n in range(count):
                home = self.directory / f'n{n + 1}'
                home.mkdir()
                (home / 'mailraft.yaml').write_text(f'''\
node: {{ id: n{n + 1}, dataDir: "{home / 'data'}", {'addresses: [127.0.0.1], ' if sink_port else ''}secretsKeyFile: "{secrets_key}" }}
cluster: {{ name: bench, shards: {shards}, peers: {{ {peers} }}, {f'replicas: {replicas}, ' if replicas else ''}{self.tls} }}
smtp: {{ listen: "127.0.0.1:{self.ports[n]}", hostname: n{n + 1}.example, {smtp} }}
http: {{ listen: "127.0.0.1:{self.http[n]}" }}
admin: {{ listen: "127.0.0.1:{self.admin[n]}" }}
zones:
  default: {{ {sources}{f'connections: {connections}, ' if connections else ''}{f'host: 127.0.0.1, port: {sink_port}' if sink_port else ''} }}
  {zones}
{settings}''')
                self.processes.append(None)
                self.start(n)
            for n in range(count):
                self.wait_ready(n)
            if dkim_key:
                # The command fails until all nodes have reported their secrets key.
                wait_until(lambda: self.tool(0, 'dkim', 'import', SENDER_DOMAIN, 'bench', dkim_key, statuses=(0, 1)), 30,
                           'the DKIM key is imported', 1)
        except BaseException:
            self.stop()
            raise

    def join(self, n):
        """Joins node n, counted from 0, without its former data, and waits until it is a member of all groups."""
        home = self.directory / f'n{n + 1}'
        shutil.rmtree(home / 'data')
        settings = home / 'mailraft.yaml'
        # The cluster provides its other settings.
        settings.write_text(re.sub('(?m)^cluster:.*$', f'cluster: {{ {self.tls} }}', settings.read_text()))
        token = home / 'join.token'
        token.write_text(self.tool(0, 'node', 'token'))
        self.run('node', 'join', '--token-file', token, '--address', f'127.0.0.1:{self.raft[n]}', '-c', settings)
        self.start(n)
        self.wait_ready(n, 600)

        def active():
            return all(node.get('member', 'MEMBER_ACTIVE') == 'MEMBER_ACTIVE' for node in self.status()['nodes'])
        wait_until(active, 600, f'node n{n + 1} is a member of all groups')

    def start(self, n):
        """Starts node n, counted from 0, with its existing data."""
        home = self.directory / f'n{n + 1}'
        # Nodes write secrets and tokens to their home directory.
        environment = dict(os.environ, HOME=str(self.directory), MAILRAFT_JAVA_OPTS=self.java_options, MAILRAFT_BUILD='no')
        with (home / 'out').open('wb') as out, (home / 'err').open('ab') as err:
            self.processes[n] = subprocess.Popen(
                [self.program, 'start', '-c', home / 'mailraft.yaml'], env=environment, stdin=subprocess.DEVNULL,
                stdout=out, stderr=err, preexec_fn=(self.limits[n] if self.limits else self.group).join)

    def wait_ready(self, n, seconds=120):
        out = self.directory / f'n{n + 1}' / 'out'

        def ready():
            if self.processes[n].poll() is not None:
                log = (self.directory / f'n{n + 1}' / 'err').read_text(errors='replace')[-1000:]
                raise RuntimeError(f'node n{n + 1} exited with status {self.processes[n].returncode}: {log}')
            return b' ready: ' in out.read_bytes()
        wait_until(ready, seconds, f'node n{n + 1} is ready')

    def status(self, n=0):
        """Returns the output of "mailraft status" from node n."""
        return json.loads(self.tool(n, 'status', '-o', 'json', statuses=(0, 1)))

    def tool(self, n, *arguments, statuses=(0,)):
        """Runs a command with the admin API of node n, and returns its output. The exit status must be one of these."""
        return self.run(*arguments, '--server', f'127.0.0.1:{self.admin[n]}', statuses=statuses)

    def run(self, *arguments, statuses=(0,)):
        """Runs a command, and returns its output. The exit status must be one of these."""
        # No build, so that a source file that was saved during the measurement has no effect.
        done = subprocess.run([self.program, *arguments],
                              env=dict(os.environ, HOME=str(self.directory), MAILRAFT_BUILD='no'), capture_output=True, text=True)
        if done.returncode not in statuses:
            raise RuntimeError(f'mailraft {" ".join(map(str, arguments))}: {done.stdout}{done.stderr}')
        return done.stdout

    def metrics(self, n=0):
        """Returns the metrics of node n by name with labels."""
        with urllib.request.urlopen(f'http://127.0.0.1:{self.http[n]}/metrics', timeout=20) as answer:
            lines = answer.read().decode().splitlines()
        return {name: float(value) for name, _, value in (line.rpartition(' ') for line in lines if line[:1] != '#')}

    def open_deliveries(self, n=0):
        """Returns the numbers of queued, active and deferred deliveries in the replica of node n."""
        depths = {name: value for name, value in self.metrics(n).items() if name.startswith('mailraft_queue_deliveries{')}
        return {state: int(sum(value for name, value in depths.items() if f'state="{state}"' in name))
                for state in ('queued', 'active', 'deferred')}

    def deferred(self):
        """Returns the number of deferred deliveries, or None while other deliveries are waiting for an attempt."""
        found = self.open_deliveries()
        return found['deferred'] if found['queued'] + found['active'] == 0 else None

    def peer_bytes(self):
        """Returns the bytes that the nodes have sent to each other over the connections that are open now."""
        ports = ' or '.join(f'sport = :{port} or dport = :{port}' for port in self.raft)
        sockets = subprocess.run(['ss', '-tinH', f'( {ports} )'], check=True, capture_output=True, text=True).stdout
        return sum(map(int, re.findall(r'bytes_sent:(\d+)', sockets)))

    def resident_kib(self):
        """Returns the largest resident memory of a node, including the pages that it shares with the others."""
        return max(int(re.search(r'VmRSS:\s*(\d+)', Path(f'/proc/{process.pid}/status').read_text()).group(1))
                   for process in self.processes)

    def seconds_without_compilers(self):
        """Returns the CPU time of each node, without that of its JIT compiler threads."""
        def compilers(pid):
            for task in Path(f'/proc/{pid}/task').iterdir():
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                    if re.match('C[12] Comp', (task / 'comm').read_text()):
                        yield int((task / 'schedstat').read_text().split()[0]) / 1e9
        return [process_seconds(process.pid) - sum(compilers(process.pid)) for process in self.processes]

    def stop(self):
        running = [process for process in self.processes if process is not None]
        try:
            for process in running:
                process.terminate()
            for process in running:
                try:
                    process.wait(30)
                except subprocess.TimeoutExpired:
                    continue
        finally:
            end(running)
            for limits in self.limits:
                limits.remove()
            self.group.remove()
            shutil.rmtree(self.directory, ignore_errors=True)


class Certificate(NamedTuple):
    """PEM files of a certificate for 127.0.0.1."""
    file: str
    key: str
    authority: str

    @property
    def setting(self):
        """Returns the setting for TLS between nodes."""
        return f'tls: {{ certificate: "{self.file}", key: "{self.key}", authority: "{self.authority}" }}'


def certificate(directory):
    """Creates an authority and a certificate in the directory."""
    directory.mkdir(parents=True, exist_ok=True)
    authority, node = directory / 'authority', directory / 'node'

    def openssl(*arguments):
        subprocess.run(['openssl', *map(str, arguments)], check=True, capture_output=True)
    key = ('-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc')
    openssl('req', '-x509', *key, '-subj', '/CN=bench', '-days', 2, '-keyout', f'{authority}.key', '-out', f'{authority}.crt')
    openssl('req', '-x509', *key, '-subj', '/CN=node', '-days', 2, '-CA', f'{authority}.crt', '-CAkey', f'{authority}.key',
            '-addext', 'subjectAltName=IP:127.0.0.1', '-addext', 'basicConstraints=CA:FALSE', '-keyout', f'{node}.key', '-out', f'{node}.crt')
    return Certificate(f'{node}.crt', f'{node}.key', f'{authority}.crt')


def dkim_key(directory):
    """Creates an RSA key of 2048 bits, and returns its file."""
    file = Path(directory) / 'dkim.pem'
    subprocess.run(['openssl', 'genpkey', '-algorithm', 'RSA', '-pkeyopt', 'rsa_keygen_bits:2048', '-out', str(file)], check=True,
                   capture_output=True)
    return file


def signature_millis():
    """Returns the CPU time of an RSA-2048 signature of OpenSSL, in milliseconds."""
    done = subprocess.run(['openssl', 'speed', '-mr', '-seconds', '3', 'rsa2048'], check=True, capture_output=True, text=True)
    # +F2:number:bits:signatures per second:verifications per second
    line = next(line for line in done.stdout.splitlines() if line.startswith('+F2:'))
    return 1000 / float(line.split(':')[3])
