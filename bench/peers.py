"""Other relays for comparison. Each has its own directory and control group, and sends all mail to the sink."""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import measuring

NODE = 'node'
NPM = 'npm'
# Selects Haraka 3.1.1 and its dependencies of this date, so that all measurements use the same versions.
NPM_BEFORE = '2026-01-01'


def npm_install(directory, *packages, path=None):
    """Installs packages of npm in the directory. path: directory with another node and npm."""
    environment = dict(os.environ, PATH=f'{path}:{os.environ["PATH"]}') if path else None
    done = subprocess.run([NPM, 'install', '--prefix', directory, '--no-audit', '--no-fund', '--no-package-lock', '--ignore-scripts',
                           '--omit=dev', '--omit=optional', *packages], env=environment, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f'npm cannot install {" ".join(packages)}: {done.stderr[-500:]}')


class Postfix:
    """Postfix with its own configuration directory. It sends all mail to the sink. Without a sink, it uses MX records and its
    default limits."""

    def __init__(self, directory, sink_port, more='', dkim_key=None, transports=(), certificate=None):
        """more: additional lines of main.cf; dkim_key: private key with which opendkim signs all mail; transports: names
        of additional SMTP clients in master.cf; certificate: enables STARTTLS on both sides."""
        self.directory = Path(directory)
        self.ports = [measuring.free_port()]
        self.etc = self.directory / 'etc'
        self.group = measuring.Group('postfix')
        self.opendkim = None
        try:
            if dkim_key:
                more += self._begin_opendkim(dkim_key)
            if certificate:
                more += (f'smtpd_tls_security_level=may\nsmtpd_tls_chain_files={certificate.key},{certificate.file}\n'
                         'smtp_tls_security_level=may\nsmtp_tls_session_cache_database=btree:${data_directory}/smtp_scache\n'
                         # Postfix loses about one of 1,000 deliveries over reused TLS connections, and has to repeat it.
                         'smtp_tls_connection_reuse=yes\nminimal_backoff_time=1s\nqueue_run_delay=1s\n')
            self._begin(sink_port, more, transports)
        except BaseException:
            self.stop()
            raise

    def _begin_opendkim(self, key):
        """Starts opendkim, and returns the settings of Postfix for it."""
        port = measuring.free_port()
        self.directory.mkdir(parents=True, exist_ok=True)
        settings = self.directory / 'opendkim.conf'
        settings.write_text(f'''\
Domain {measuring.SENDER_DOMAIN}
Selector bench
KeyFile {key}
Mode s
Canonicalization relaxed/relaxed
InternalHosts 127.0.0.1
Socket inet:{port}@127.0.0.1
RequireSafeKeys no
Syslog no
''')
        self.opendkim = subprocess.Popen(['/usr/sbin/opendkim', '-f', '-x', settings], stdin=subprocess.DEVNULL,
                                         preexec_fn=self.group.join)
        measuring.wait_until(lambda: self.opendkim.poll() is None and measuring.listens(port), 30, 'opendkim is ready')
        return f'smtpd_milters=inet:127.0.0.1:{port}\nmilter_default_action=tempfail\n'

    def _begin(self, sink_port, more, transports):
        self.etc.mkdir(parents=True)
        queue = self.directory / 'queue'
        queue.mkdir()
        data = self.directory / 'data'
        data.mkdir()
        shutil.chown(data, 'postfix')
        for parent in (self.directory, self.etc, queue):
            parent.chmod(0o755)
        to_sink = f'''\
inet_protocols=ipv4
relayhost=[127.0.0.1]:{sink_port}
smtp_connection_cache_on_demand=yes
default_destination_concurrency_limit=50
initial_destination_concurrency=20
default_process_limit=200
default_destination_concurrency_failed_cohort_limit=10
in_flow_delay=0s
max_use=1000
'''
        settings = f'''\
compatibility_level=3.6
config_directory={self.etc}
queue_directory={queue}
data_directory={data}
maillog_file=/var/log/mailraft-bench-postfix.log
myhostname=postfix.example
mydestination=
alias_maps=
local_recipient_maps=
inet_interfaces=127.0.0.1
mynetworks=127.0.0.0/8
smtpd_relay_restrictions=permit_mynetworks,reject
smtpd_client_connection_count_limit=0
message_size_limit=104857600
mailbox_size_limit=0
queue_minfree=0
{to_sink if sink_port else ''}{more}'''
        (self.etc / 'main.cf').write_text(settings)
        for candidate in ('/usr/share/postfix/master.cf.dist', '/etc/postfix/master.cf'):
            if os.path.exists(candidate):
                shutil.copy(candidate, self.etc / 'master.cf')
                break
        for name in ('postfix-files', 'dynamicmaps.cf', 'post-install', 'postfix-script'):
            if os.path.exists(f'/etc/postfix/{name}'):
                shutil.copy(f'/etc/postfix/{name}', self.etc / name)
        self._tool('postconf', '-F', '*/*/chroot=n')
        self._tool('postconf', '-MX', 'smtp/inet')
        service = f'127.0.0.1:{self.ports[0]}/inet'
        self._tool('postconf', '-M', f'{service}=127.0.0.1:{self.ports[0]} inet n - n - - smtpd')
        self._tool('postconf', '-M', 'tlsproxy/unix=tlsproxy unix - - n - 0 tlsproxy')
        for name in transports:
            self._tool('postconf', '-M', f'{name}/unix={name} unix - - n - - smtp')
        self._tool('postfix', 'start', in_group=True)
        measuring.wait_until(lambda: measuring.answers(self.ports[0]), 30, 'Postfix is ready')

    def _tool(self, name, *arguments, in_group=False):
        done = subprocess.run([f'/usr/sbin/{name}', '-c', str(self.etc), *arguments], capture_output=True, text=True,
                              preexec_fn=self.group.join if in_group else None)
        if done.returncode != 0:
            raise RuntimeError(f'{name} {" ".join(arguments)}: {done.stdout}{done.stderr}')

    def deferred(self):
        """Returns the number of deferred messages, or None while other messages are waiting for an attempt."""
        queue = self.directory / 'queue'
        # In the order of processing, so that a message that moves during the check is found in the next directory.
        for name in ('maildrop', 'incoming', 'active'):
            if any(files for _, _, files in os.walk(queue / name)):
                return None
        return sum(len(files) for _, _, files in os.walk(queue / 'deferred'))

    def stop(self):
        try:
            subprocess.run(['/usr/sbin/postfix', '-c', str(self.etc), 'stop'], capture_output=True, timeout=60)
        except subprocess.TimeoutExpired as slow:
            print(f'{slow}; killing its processes', file=sys.stderr)
        finally:
            measuring.end([self.opendkim] if self.opendkim else [])
            self.group.remove()
            shutil.rmtree(self.directory, ignore_errors=True)
            Path('/var/log/mailraft-bench-postfix.log').unlink(missing_ok=True)


class Haraka:
    """Haraka from npm with two workers, and a plugin that accepts all mail. The queue is in the directory."""

    PLUGIN = '''\
exports.hook_connect = (next, connection) => { connection.relaying = true; next() }
exports.hook_rcpt = (next, connection) => { connection.relaying = true; next(OK) }
exports.hook_get_mx = (next, mail, domain) => next(OK, { priority: 0, exchange: '127.0.0.1', port: SINK })
'''

    @staticmethod
    def install(directory):
        """Installs Haraka, unless it is installed."""
        if not (directory / 'node_modules' / 'haraka-plugin-dkim').exists():
            if not shutil.which(NODE) or not shutil.which(NPM):
                raise RuntimeError('Haraka needs node and npm')
            npm_install(directory, f'--before={NPM_BEFORE}', 'Haraka', 'haraka-plugin-dkim')

    def __init__(self, installed, directory, sink_port, dkim_key=None, certificate=None):
        """dkim_key: private key that signs all mail; certificate: enables STARTTLS on both sides."""
        self.directory = Path(directory)
        package = Path(installed) / 'node_modules' / 'Haraka'
        config = self.directory / 'config'
        config.mkdir(parents=True)
        (self.directory / 'plugins').mkdir()
        queue = self.directory / 'queue'
        queue.mkdir()
        self.ports = [measuring.free_port()]
        shutil.copy(package / 'config' / 'outbound.bounce_message', config)
        (self.directory / 'plugins' / 'bench.js').write_text(self.PLUGIN.replace('SINK', str(sink_port)))
        for name, text in {
                'plugins': '\n'.join(['bench', *(['tls'] if certificate else []), *(['dkim'] if dkim_key else [])]),
                'dkim.ini': f'[sign]\nenabled=true\nselector=bench\ndomain={measuring.SENDER_DOMAIN}\n[verify]\nenabled=false',
                'smtp.ini': f'listen=127.0.0.1:{self.ports[0]}\nnodes=2\ninactivity_timeout=300',
                'outbound.ini': f'concurrency_max=100\nenable_tls={"true" if certificate else "false"}\nlocal_mx_ok=true\n'
                                # Haraka, too, sometimes has to repeat a delivery over TLS.
                                f'temp_fail_intervals={"1s" if certificate else "5m"},10m*3,1h*10',
                'connection.ini': re.sub(r'(?m)^bytes=.*', 'bytes=2147483647', (package / 'config' / 'connection.ini').read_text()),
                'log.ini': 'level=notice', 'queue_dir': str(queue), 'me': 'haraka.example'}.items():
            (config / name).write_text(text + '\n')
        (self.directory / 'node_modules').symlink_to(package.parent)
        if dkim_key:
            shutil.copy(dkim_key, config / 'dkim.private.key')
        if certificate:
            shutil.copy(certificate.file, config / 'tls_cert.pem')
            shutil.copy(certificate.key, config / 'tls_key.pem')
        (self.directory / 'package.json').write_text('{"name":"bench","version":"1.0.0"}')
        self.process = None
        self.group = measuring.Group('haraka')
        try:
            with (self.directory / 'log').open('wb') as log:
                self.process = subprocess.Popen([NODE, package / 'bin' / 'haraka', '-c', self.directory], stdin=subprocess.DEVNULL,
                                                stdout=log, stderr=log, preexec_fn=self.group.join)
            measuring.wait_until(lambda: measuring.answers(self.ports[0]), 30, 'Haraka is ready')
        except BaseException:
            self.stop()
            raise

    def stop(self):
        try:
            if self.process:
                self.process.terminate()
                self.process.wait(20)
        except subprocess.TimeoutExpired:
            print('Haraka did not exit, killing it', file=sys.stderr)
        finally:
            measuring.end([self.process] if self.process else [])
            self.group.remove()
            shutil.rmtree(self.directory, ignore_errors=True)


class ZoneMta:
    """ZoneMTA from npm with its defaults for durability, and MongoDB and Redis from conda-forge, whose data is in the directory.
    It signs all mail, and uses STARTTLS on both sides."""

    PACKAGE = '@zone-eu/zone-mta'
    VERSION = '3.12.0'
    # Gives the sink a name. Node.js refuses an IP address as the server name of TLS, and ZoneMTA then sends in clear text.
    # The zone still needs its "host": without it, ZoneMTA reuses a connection only for the same recipient domain.
    PLUGIN = '''\
exports.init = (app, done) => {
  app.addHook('sender:fetch', (delivery, next) => {
    delivery.mx = { priority: 0, exchange: 'sink.example', A: ['127.0.0.1'], AAAA: [] }
    next()
  })
  done()
}
'''

    @staticmethod
    def install(directory):
        """Installs ZoneMTA, its databases and a Node.js that is new enough, unless they are installed."""
        if (directory / 'node_modules' / ZoneMta.PACKAGE).exists():
            return
        if not shutil.which('micromamba'):
            raise RuntimeError('ZoneMTA needs micromamba, which installs MongoDB and Redis')
        subprocess.run(['micromamba', 'create', '-q', '-y', '-p', directory / 'conda', '-c', 'conda-forge', 'mongodb', 'redis-server',
                        'nodejs=26'], check=True)
        npm_install(directory, f'{ZoneMta.PACKAGE}@{ZoneMta.VERSION}', path=directory / 'conda' / 'bin')

    def __init__(self, installed, directory, sink_port, dkim_key, certificate):
        self.directory = Path(directory)
        self._programs = installed / 'conda' / 'bin'
        (self.directory / 'mongodb').mkdir(parents=True)
        self.ports = [measuring.free_port()]
        mongodb, redis = measuring.free_port(), measuring.free_port()
        (self.directory / 'bench.js').write_text(self.PLUGIN)
        settings = self.directory / 'zonemta.json'
        settings.write_text(json.dumps({
            'dbs': {'mongo': f'mongodb://127.0.0.1:{mongodb}/zone-mta', 'redis': {'port': redis}},
            'smtpInterfaces': {'feeder': {'port': self.ports[0], 'starttls': True, 'key': certificate.key, 'cert': certificate.file}},
            'api': {'port': measuring.free_port()}, 'queueServer': {'port': measuring.free_port()},
            'dns': {'nameservers': ['127.0.0.1']}, 'mtaSts': {'enabled': False},
            'pluginsPath': str(self.directory),
            'plugins': {'bench': {'enabled': 'sender'},
                        'core/dkim': {'enabled': 'sender', 'domain': measuring.SENDER_DOMAIN, 'selector': 'bench', 'path': str(dkim_key),
                                      'signTransportDomain': False}},
            'zones': {'default': {'host': '127.0.0.1', 'port': sink_port, 'processes': 2, 'connections': 25,
                                  'connectionCache': {'ttl': 30, 'reuseCount': 1000}}}}))
        self._processes = []
        self.group = measuring.Group('zonemta')
        try:
            self._start(mongodb, self.directory, 'mongod', '--port', mongodb, '--dbpath', 'mongodb', '--nounixsocket')
            self._start(redis, self.directory, 'redis-server', '--port', redis, '--bind', '127.0.0.1')
            self._start(self.ports[0], installed / 'node_modules' / self.PACKAGE, 'node', 'app.js', f'--config={settings}')
            measuring.wait_until(lambda: measuring.answers(self.ports[0]), 60, 'ZoneMTA accepts mail', 1)
        except BaseException:
            self.stop()
            raise

    def _start(self, port, directory, program, *arguments):
        with (self.directory / f'{program}.log').open('wb') as log:
            self._processes.append(subprocess.Popen([self._programs / program, *map(str, arguments)], cwd=directory,
                                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=self.group.join))
        measuring.wait_until(lambda: measuring.listens(port), 60, f'{program} is ready')

    def stop(self):
        measuring.end(self._processes)
        self.group.remove()
        shutil.rmtree(self.directory, ignore_errors=True)
