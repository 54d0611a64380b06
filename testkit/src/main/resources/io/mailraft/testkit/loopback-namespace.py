"""Holds the network namespace of LoopbackNamespace, and relays its ports, until the standard input ends.

Arguments: outside:PORT for a server outside of the namespace, inside:PORT for a server in it.
"""
import ctypes
import os
import socket
import subprocess
import sys
import threading

CLONE_NEWNET = 0x40000000
libc = ctypes.CDLL(None, use_errno=True)


def check(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def enter(namespace):
    """Moves only the calling thread. A socket stays in the namespace in which it was created."""
    check(libc.setns(namespace, CLONE_NEWNET))


def spawn(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def copy(source, target):
    try:
        while data := source.recv(65536):
            target.sendall(data)
    except OSError:
        pass  # One side has failed. The other side sees the end of its connection.
    try:
        target.shutdown(socket.SHUT_WR)
    except OSError:
        pass  # The target has failed.


def relay(client, port):
    with client, socket.socket() as server:
        if server.connect_ex(('127.0.0.1', port)) == 0:
            for each in client, server:
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            requests = spawn(copy, client, server)
            copy(server, client)
            requests.join()


def serve(listener, namespace, port):
    enter(namespace)
    while True:
        spawn(relay, listener.accept()[0], port)


outside = os.open('/proc/self/ns/net', os.O_RDONLY)
check(libc.unshare(CLONE_NEWNET))
inside = os.open('/proc/self/ns/net', os.O_RDONLY)
subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
for argument in sys.argv[1:]:
    side, number = argument.split(':')
    of_clients, of_server = {'outside': (inside, outside), 'inside': (outside, inside)}[side]
    enter(of_clients)
    spawn(serve, socket.create_server(('127.0.0.1', int(number))), of_server, int(number))
enter(inside)
print('ready', flush=True)
sys.stdin.read()
