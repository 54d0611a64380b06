"""Each check accepts a good record, and finds each seeded error in it."""
import dataclasses
import unittest

import checks

NO_DNS = {'severity': 'critical', 'kind': 'node-sick', 'text': 'no-dns'}
WEBHOOK = {'severity': 'warning', 'kind': 'webhook', 'text': 'late'}
STANDSTILL = {'severity': 'warning', 'kind': 'standstill', 'text': 'stands still'}
DEAD = {'severity': 'warning', 'kind': 'receiver-refuses', 'text': 'silent', 'receiver': 'mx.d1.dead.example'}
FAULT = checks.Fault('no name server', lambda problem: problem == NO_DNS, lambda problem: problem == WEBHOOK, False, 100, 200)
MESSAGE = checks.Message('a@example.net', 'shop.example', 'large', 'delivered', arrivals=[True], ends={'1': 'delivered'})


def status(moment, problems, standstill=0, exit_status=0, kinds=(), fault=FAULT, **later):
    return list(checks.of_status(checks.Status(moment, 0, 'n1', exit_status, problems, standstill, set(kinds), **later), [fault]))


def message(**changes):
    return list(checks.of_messages([dataclasses.replace(MESSAGE, **changes)]))


class ChecksTest(unittest.TestCase):
    def test_a_standstill_needs_its_cause(self):
        self.assertFalse(status(170, [NO_DNS, WEBHOOK], standstill=70, exit_status=1))
        self.assertFalse(status(150, [], standstill=50))
        self.assertTrue(status(170, [WEBHOOK], standstill=70))
        self.assertTrue(status(300, [], standstill=200))
        self.assertTrue(status(900, [DEAD], standstill=70, kinds=['dead']))

    def test_one_missing_node_explains_no_standstill(self):
        down = {'severity': 'critical', 'kind': 'node-down', 'text': 'down', 'node': 'n1'}
        starting = {'severity': 'warning', 'kind': 'node-not-ready', 'text': 'not ready', 'node': 'n3', 'cause': 'it has not compared its replicas'}
        fault = dataclasses.replace(FAULT, names_cause=checks.is_of_missing_node)
        self.assertFalse(status(170, [down, starting], standstill=70, fault=fault))
        self.assertTrue(status(170, [down], standstill=70, fault=fault))
        self.assertTrue(status(170, [starting], standstill=70, fault=fault))

    def test_two_nodes_that_start_explain_a_standstill(self):
        def not_ready(cause, *nodes):
            problems = [{'severity': 'warning', 'kind': 'node-not-ready', 'text': 'not ready', 'node': each, 'cause': cause} for each in nodes]
            fault = dataclasses.replace(FAULT, names_cause=checks.is_of_missing_node)
            return status(170, [*problems, STANDSTILL], standstill=70, fault=fault)
        self.assertFalse(not_ready('this node has not joined the cluster', 'n1', 'n3'))
        self.assertFalse(not_ready('the replica of shard-0 is at least 4 s behind its leader', 'n1', 'n3'))
        self.assertTrue(not_ready('this node has not joined the cluster', 'n1'))
        self.assertTrue(not_ready('draining', 'n1', 'n3'))

    def test_only_the_last_seconds_of_a_judged_standstill_need_no_cause(self):
        self.assertFalse(status(210, [STANDSTILL], standstill=110, was_judged=True, resumed=220))
        self.assertTrue(status(210, [STANDSTILL], standstill=110, was_judged=True, resumed=230))
        self.assertTrue(status(210, [STANDSTILL], standstill=110, was_judged=True))
        self.assertTrue(status(210, [STANDSTILL], standstill=110, resumed=220))
        self.assertTrue(status(210, [], standstill=110, was_judged=True, resumed=220))
        self.assertIn('false problem', status(210, [STANDSTILL, DEAD], standstill=110, was_judged=True, resumed=220)[0])

    def test_a_node_that_does_not_run_needs_a_fault_that_stops_nodes(self):
        down = {'severity': 'critical', 'kind': 'node-down', 'text': 'cannot reach a node', 'node': 'n1'}
        fault = dataclasses.replace(FAULT, names_cause=checks.is_of_missing_node)
        self.assertFalse(status(170, [down], standstill=70, exit_status=checks.EXIT_UNREACHABLE, fault=fault))
        self.assertIn('mail stands still', status(170, [down], standstill=70, exit_status=checks.EXIT_UNREACHABLE)[0])

    def test_a_timeout_of_status_does_not_explain_a_standstill(self):
        silent = {'severity': 'critical', 'kind': 'node-down', 'text': 'no answer from 127.0.0.1:12081 within 30 s', 'node': 'n1'}
        fault = dataclasses.replace(FAULT, names_cause=checks.is_of_missing_node)
        self.assertIn('mail stands still', status(170, [silent], standstill=70, exit_status=checks.EXIT_UNREACHABLE, fault=fault)[0])

    def test_a_problem_needs_a_reason(self):
        self.assertFalse(status(250, [NO_DNS]))
        self.assertFalse(status(50, [DEAD], kinds=['dead']))
        self.assertFalse(status(50, [STANDSTILL], standstill=50))
        self.assertTrue(status(50, [STANDSTILL], standstill=10))
        self.assertTrue(status(50, [NO_DNS]))
        self.assertTrue(status(270, [NO_DNS]))
        self.assertTrue(status(150, [DEAD], kinds=['rate']))
        self.assertTrue(status(50, [], exit_status=1))

    def test_clients_get_errors_only_while_a_node_is_missing(self):
        self.assertTrue(list(checks.of_refusals([checks.Refusal(150, '503')], [FAULT])))
        self.assertFalse(list(checks.of_refusals([checks.Refusal(150, '503')], [dataclasses.replace(FAULT, refuses_clients=True)])))

    def test_each_message_ends_once_and_arrives_intact(self):
        self.assertFalse(message())
        self.assertFalse(message(arrivals=[True, True], interruptions=1))
        self.assertFalse(message(arrivals=[True, True], ends={'1': 'delivered', '2': 'delivered'}, doubtful_submissions=1))
        for changes in ({'arrivals': []}, {'arrivals': [False]}, {'arrivals': [True, True]}, {'ends': {}}, {'ends': {'1': 'bounced'}, 'arrivals': []},
                        {'ends': {'1': 'delivered', '2': 'delivered'}, 'arrivals': [True, True]}, {'expected': 'expired', 'ends': {'1': 'expired'}}):
            self.assertTrue(message(**changes), changes)

    def test_steady_growth_of_the_disk_is_found(self):
        self.assertFalse(list(checks.of_disk('n1', [1 << 20] * 4 + [20 << 20, 22 << 20] * 6)))
        self.assertTrue(list(checks.of_disk('n1', [(20 + 2 * step) << 20 for step in range(16)])))
