#!/usr/bin/env python3
"""Times the short commands of this checkout beside those of another built one, such as a release.

Each checkout runs three servers of its own. The two take turns, and the table has the medians.
Needs a quiet machine, and takes about two minutes.
"""

import argparse
import statistics
import subprocess
import tempfile
import time
from contextlib import ExitStack, closing
from pathlib import Path

from local_cluster import PROGRAM, Cluster, Connection, Console

ROUNDS = 7
PASSWORD = "measure twice, cut once"
COMMANDS = ["health 1", "status", "user list", "room list", "user admin ann", "retention"]


def seconds_of(action):
    start = time.monotonic()
    action()
    return time.monotonic() - start


def console_start(cluster, *options):
    start = time.monotonic()
    with closing(Console(cluster, *options)):
        return time.monotonic() - start


def start(stack, program, port):
    """Starts a cluster with the account ann, whose console has saved its session."""
    directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-commands-")))
    cluster = Cluster(directory, 3, port, ["web.address=off", "backup.dir=off"], program)
    stack.callback(cluster.run, "down")
    cluster.run("up")
    with closing(Connection(port)) as connection:
        connection.ask("REGISTER", {"username": "ann", "password": PASSWORD})
    secret = directory / "password"
    secret.touch(0o600)
    secret.write_text(PASSWORD)
    console_start(cluster, "--password-file", str(secret))
    return cluster


def time_of(name, cluster):
    if name == "chat":
        return console_start(cluster)
    if name.startswith("-"):
        words = [cluster.program, name]
        return seconds_of(lambda: subprocess.run(words, capture_output=True, check=True))
    return seconds_of(lambda: cluster.run(*name.split()))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("other", type=Path, help="the directory of the other checkout")
    other = parser.parse_args().other.resolve() / "setup_distributed.sh"
    with ExitStack() as stack:
        clusters = [start(stack, str(other), 28691), start(stack, PROGRAM, 28791)]
        print(f"{'command':<16} {'other':>8} {'this':>8}  ratio")
        for name in ["--version", *COMMANDS, "chat"]:
            rounds = [[time_of(name, cluster) for cluster in clusters] for _ in range(ROUNDS)]
            before, now = map(statistics.median, zip(*rounds, strict=True))
            print(f"{name:<16} {before:6.2f} s {now:6.2f} s  {now / before:5.2f}", flush=True)


if __name__ == "__main__":
    main()
