#!/usr/bin/env python3
"""Measures what users notice when the primary of three servers fails.

In each round, the primary is killed or frozen while two users write through the backups, and then
killed while 200 users are connected to it. Takes about four minutes, and needs a quiet machine.
"""

import argparse
import itertools
import os
import signal
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

from local_cluster import TIMEOUT_SECONDS, Cluster, Connection

USERS = 200
PAUSE_SECONDS = 0.01
SECONDS_BEFORE = 1
SECONDS_AFTER = 3


def port_of(cluster, server):
    return cluster.port + server - 1


def new_token(cluster, name):
    with closing(Connection(cluster.port)) as connection:
        credentials = {"username": name, "password": "only a measurement"}
        connection.ask("REGISTER", credentials)
        return connection.ask("LOGIN", credentials)["token"]


def sign_in(cluster, server, **fields):
    """Returns a connection, and the response to its LOGIN."""
    connection = Connection(port_of(cluster, server))
    return connection, connection.ask("LOGIN", fields)


def send(connection, login):
    connection.ask("SEND", {"to": f"@{login['username']}", "text": "still there?"})


def recover(cluster):
    """Starts the server that is down. Returns the primary's pid and number, and the backups."""
    cluster.run("up", "--wait", str(TIMEOUT_SECONDS))
    for server in cluster.ids:
        cluster.run("health", str(server), "--wait", "2m")
    with closing(Connection(cluster.port)) as connection:
        primary = int(connection.ask("HELLO", {})["primary"])
    pid = int((cluster.directory / "data" / f"server-{primary}" / "pid").read_text())
    return pid, primary, [server for server in cluster.ids if server != primary]


def pause(cluster, tokens, fault):
    """Returns the longest time between two acknowledgements for a user of a backup."""
    pid, _, backups = recover(cluster)
    end = time.monotonic() + SECONDS_BEFORE + SECONDS_AFTER

    def write(server, token):
        connection, login = sign_in(cluster, server, token=token)
        times = []
        with closing(connection):
            while time.monotonic() < end:
                send(connection, login)
                times.append(time.monotonic())
                time.sleep(PAUSE_SECONDS)
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    with ThreadPoolExecutor() as executor:
        pauses = executor.map(write, backups, tokens)
        time.sleep(SECONDS_BEFORE)
        os.kill(pid, fault)
        try:
            return max(pauses)
        finally:
            if fault == signal.SIGSTOP:
                os.kill(pid, signal.SIGCONT)


def resumptions(cluster, tokens):
    """Returns the time until each user of the primary has resumed elsewhere, and has posted."""
    pid, primary, backups = recover(cluster)

    def resume(server, login):
        connection, _ = sign_in(cluster, server, token=login["token"], cursor=login["cursor"])
        with closing(connection):
            send(connection, login)
            return time.monotonic() - start

    with ExitStack() as stack, ThreadPoolExecutor(len(tokens)) as executor:
        logins = []
        for token in tokens:
            connection, login = sign_in(cluster, primary, token=token)
            stack.callback(connection.close)
            logins.append(login)
        start = time.monotonic()
        os.kill(pid, signal.SIGKILL)
        return list(executor.map(resume, itertools.cycle(backups), logins))


def measure(cluster, tokens):
    killed = pause(cluster, tokens, signal.SIGKILL)
    frozen = pause(cluster, tokens, signal.SIGSTOP)
    resumed = resumptions(cluster, tokens)
    return {
        "the pause if the primary is killed": killed,
        "the pause if it is frozen": frozen,
        "until half of its users have posted again": statistics.median(resumed),
        "until all have": max(resumed),
    }


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=7)
    count = parser.parse_args().rounds
    with tempfile.TemporaryDirectory(prefix="holdfast-failover-") as directory, ExitStack() as stack:
        cluster = Cluster(Path(directory), 3, 28591, ["web.address=off", "backup.dir=off"])
        stack.callback(cluster.run, "down")
        recover(cluster)
        tokens = [new_token(cluster, f"user{n}") for n in range(USERS)]
        rounds = [measure(cluster, tokens) for _ in range(count)]
    print(f"{'seconds':<44}{'median':>8}{'least':>8}{'most':>8}")
    for name in rounds[0]:
        times = [one[name] for one in rounds]
        print(f"{name:<44}{statistics.median(times):>8.2f}{min(times):>8.2f}{max(times):>8.2f}")


if __name__ == "__main__":
    main()
