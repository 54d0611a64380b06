"""What the test has seen, and the judgements about it. Each check returns its findings as sentences."""
import dataclasses
import math
from collections.abc import Callable

STANDSTILL_SECONDS = 60
# Mailraft reports a standstill after 45 seconds. The test measures before the call of status, so its time is shorter.
REPORTED_STANDSTILL_SECONDS = 40
# Time after the end of a fault in which status can still name it.
RECOVERY_SECONDS = 60
# At the end of a standstill, its cause is gone, but the first attempts still run. Nodes that have just started are slow.
RESUMPTION_SECONDS = 15
# Bytes by which a data directory can differ without growth, because RocksDB and the Raft log reserve space in large steps.
DISK_NOISE_BYTES = 4 << 20
EXIT_UNREACHABLE = 3
# Reasons of a node that is not ready while it starts and catches up, as in docs/operate/alerts/not-ready.md.
STARTING = ('has not joined the cluster', 'has not compared its replicas', 'behind its leader')


@dataclasses.dataclass
class Message:
    recipient: str
    domain: str  # of the sender
    kind: str  # of the receiver in the model
    expected: str  # type of its last event
    ended: float = math.inf  # Unix seconds
    is_deferred: bool = False
    doubtful_submissions: int = 0
    interruptions: int = 0  # power failures while it was open
    arrivals: list = dataclasses.field(default_factory=list)  # for each, whether text and signature were right
    ends: dict = dataclasses.field(default_factory=dict)  # types of its last events, by their ids


@dataclasses.dataclass
class Fault:
    """Something that the test has broken. Times are monotonic seconds."""
    name: str
    names_cause: Callable[[dict], bool]  # whether a problem of status tells an operator what is wrong
    is_effect: Callable[[dict], bool]  # whether a problem is true because of the fault
    refuses_clients: bool
    start: float
    end: float = math.inf

    def covers(self, moment):
        return self.start <= moment <= self.end + RECOVERY_SECONDS


@dataclasses.dataclass
class Status:
    """One call of "mailraft status"."""
    moment: float  # monotonic seconds
    day: int
    node: str
    exit_status: int
    problems: list
    standstill_seconds: float
    refusing_kinds: set  # kinds of receivers that refuse mail by their nature, and have had mail lately
    was_judged: bool = False  # whether an earlier call had to name the cause of the same standstill
    resumed: float = math.inf  # monotonic seconds of the next arrival, if the test has waited for it

    def is_at_end_of_standstill(self):
        """Returns whether the cause can be gone. The call must still report the standstill itself."""
        is_reported = any(each['kind'] == 'standstill' for each in self.problems)
        return is_reported and self.was_judged and self.resumed <= self.moment + RESUMPTION_SECONDS


@dataclasses.dataclass
class Refusal:
    """An error that a client has got."""
    moment: float
    text: str


def is_prompt(kind):
    """Returns whether receivers of this kind accept any amount of mail at the first attempt, and within seconds."""
    return not refuses(kind) and not kind.fault and kind.needed_seconds < 3


def refuses(kind):
    return kind.fault in ('greylisting', 'dead') or kind.per_second_max > 0 or kind.connections_max < 50


def expected_end(kind):
    return {'dead': 'expired', 'no domain': 'bounced'}.get(kind.fault, 'delivered')


def describe(problem):
    return f'{problem["severity"]} {problem["kind"]}: {problem["text"]} ({problem.get("cause", "")})'


def is_of_missing_node(problem):
    """Returns whether a problem says that a node is down, or still starts."""
    return problem['kind'] == 'node-down' or problem['kind'] == 'node-not-ready' and any(each in problem.get('cause', '') for each in STARTING)


def explain_standstill(problems, status):
    """Returns whether these problems explain a standstill. One missing node does not, because the other two are a majority."""
    if status.exit_status == EXIT_UNREACHABLE:
        # Without its own node, the command knows nothing about the others. The next call asks another machine.
        # A node that runs and does not answer has the same exit status, and explains nothing.
        return any('cannot reach a node' in each['text'] for each in problems)
    return not all(map(is_of_missing_node, problems)) or len({each['node'] for each in problems}) >= 2


def of_status(status, faults):
    """A standstill of more than a minute needs its cause, and each problem needs a reason."""
    present = [each for each in faults if each.covers(status.moment)]
    if status.standstill_seconds > STANDSTILL_SECONDS:
        # Mail can still stand when its fault is long over.
        causes = [each for each in faults if each.start <= status.moment and each.end + RECOVERY_SECONDS >= status.moment - status.standstill_seconds]
        named = [problem for fault in causes for problem in status.problems if fault.names_cause(problem)]
        if not explain_standstill(named, status) and not status.is_at_end_of_standstill():
            yield f'mail stands still, and status does not name the cause ({", ".join(each.name for each in causes) or "no fault"})'
        present = causes + present
    for problem in status.problems:
        is_about_refusals = problem['kind'] in ('receiver-refuses', 'automatic-action') and any(
            problem.get('receiver', '').endswith(f'.{kind}.example') or problem.get('receiver') == f'{kind}.example' for kind in status.refusing_kinds)
        is_real_standstill = problem['kind'] == 'standstill' and status.standstill_seconds > REPORTED_STANDSTILL_SECONDS
        if not is_about_refusals and not is_real_standstill and not any(each.names_cause(problem) or each.is_effect(problem) for each in present):
            yield f'status names a false problem: {describe(problem)}'
    if status.exit_status != 0 and not present:
        yield f'status exits with {status.exit_status}, although nothing is broken'


def of_refusals(refusals, faults):
    for each in refusals:
        if not any(fault.refuses_clients and fault.covers(each.moment) for fault in faults):
            yield f'a client got an error, although all nodes ran: {each.text}'


def of_messages(messages):
    """Each message has ended once, as its receiver deserves, and has arrived intact if it is reported as delivered."""
    for each in messages:
        ends, copies = list(each.ends.values()), 1 + each.doubtful_submissions
        if not 1 <= len(ends) <= copies or set(ends) != {each.expected}:
            yield f'the mail to {each.recipient} should end as {each.expected}, but its events are {ends}'
        if not all(each.arrivals):
            yield f'the mail to {each.recipient} has arrived changed, or without a valid signature'
        delivered = ends.count('delivered')
        if not delivered <= len(each.arrivals) <= delivered * (1 + each.interruptions):
            yield f'the mail to {each.recipient} has arrived {len(each.arrivals)} times, but its events are {ends}'


def of_disk(node, sizes):
    """The last quarter of the sizes, which were measured at quiet times, is hardly above the second quarter."""
    quarter = len(sizes) // 4
    earlier, later = max(sizes[quarter:2 * quarter]), max(sizes[-quarter:])
    if later > earlier * 1.1 + DISK_NOISE_BYTES:
        yield f'the data directory of {node} has grown from {earlier >> 20} to {later >> 20} MiB'
