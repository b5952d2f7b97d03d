#!/usr/bin/env python3
"""Measures what clearing saves after a year in which a team of 200 has read its messages.

Each message has ten readers. Prints the database's size and the times of a start and a backup,
before and after their read marks are cleared. Exits with 1 if the 99th percentile of SEND during
the clearing is more than twice the usual one. Needs 1 GB per server, and a quiet machine.
"""

import argparse
import random
import re
import sqlite3
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from local_cluster import ROOT, Cluster, Writer, report, used_mib

DAY_MS = 86_400_000
WAIT_SECONDS = "900"
STALL_SECONDS = 60
SHAPE = {"accounts": 200, "rooms": 100, "readers": 10, "account": 1000, "room": 1500, "first": 2000}

# Message n goes to room n % rooms. The members of a room take turns, and all the others read it.
NUMBERS = "WITH RECURSIVE n(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM n WHERE n + 1 < {}) "
MEMBER = ":account + (2 * (n % :rooms) + ({}) % (:readers + 1)) % :accounts"
YEAR = [
    "DELETE FROM request",
    NUMBERS.format(":accounts")
    + "INSERT INTO account(id, username, password_hash, generation, created, last_seen)"
    " SELECT :account + n, 'user' || n, 'none', 1, :start, :start FROM n",
    NUMBERS.format(":rooms") + "INSERT INTO room(id, name, topic, private, closed, members)"
    " SELECT :room + n, '#room' || n, '', 0, 0, :readers + 1 FROM n",
    NUMBERS.format(":rooms * (:readers + 1)")
    + "INSERT INTO room_member(room, account, role, joined)"
    f" SELECT :room + n % :rooms, {MEMBER.format('n / :rooms')}, 0, :room + n % :rooms FROM n",
    NUMBERS.format(":messages")
    + "INSERT INTO message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq,"
    " request_id, payload_high, payload_low)"
    " SELECT :first + n * (:readers + 1), 0, :room + n % :rooms, 1 + n / :rooms,"
    f" {MEMBER.format('n / :rooms')}, :start + n * :span / :messages, sentence(), 0, 0,"
    " lower(hex(randomblob(12))), random(), random() FROM n",
    (
        "WITH RECURSIVE reader(k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM reader WHERE k < :readers)"
        " INSERT INTO mark(id, account, low, high, seq)"
        f" SELECT id + k, {MEMBER.format('n / :rooms + k')}, 0, high, seq"
        " FROM (SELECT id, high, seq, (id - :first) / (:readers + 1) AS n FROM message)"
        " CROSS JOIN reader"
    ),
    (
        "INSERT INTO request(id, time, principal, key_high, key_low, payload_high, payload_low, code,"
        " message) SELECT id, :start + (id - :first) / (:readers + 1) * :span / :messages, account,"
        " random(), random(), random(), random(), '', '' FROM mark"
    ),
    "UPDATE state SET (applied_index, applied_id) = (SELECT max(id), max(id) FROM mark)",
]


def add_year(backup, messages):
    """Adds a year of messages with their read marks, as release 1.5 kept them."""
    words = re.findall(r"[A-Za-z]+", (ROOT / "docs" / "GUIDE.md").read_text(encoding="utf-8"))
    draw = random.Random(1)
    with closing(sqlite3.connect(backup)) as database, database:
        database.create_function("sentence", 0, lambda: " ".join(draw.choices(words, k=16)))
        now = database.execute("SELECT time FROM state").fetchone()[0]
        values = {**SHAPE, "messages": messages, "start": now - 367 * DAY_MS, "span": 365 * DAY_MS}
        for statement in YEAR:
            database.execute(statement, values)
    Path(f"{backup}.sha256").unlink()


def marks_left(cluster):
    """Returns the size of the longest range of ids that a server has yet to clear."""
    span = "SELECT coalesce((SELECT max(id) FROM mark) - (SELECT min(id) FROM mark) + 1, 0)"
    return max(cluster.numbers("holdfast.db", span))


def seconds_of(cluster, *words):
    start = time.monotonic()
    cluster.run(*words)
    return time.monotonic() - start


def report_copies(name, cluster):
    """Prints the size, and the times of a start and a backup. Leaves the cluster running."""
    cluster.run("down")
    start = seconds_of(cluster, "up", "--wait", WAIT_SECONDS)
    backup = cluster.directory / f"{name}.backup"
    copy = seconds_of(cluster, "backup", str(backup))
    marks = cluster.numbers("holdfast.db", "SELECT count(*) FROM mark")[0]
    print(
        f"{name:<7} {marks:>9} marks   pages in use {used_mib(cluster):6.1f} MiB"
        f"   start {start:5.1f} s   backup {copy:5.1f} s, {backup.stat().st_size / 2**20:6.1f} MiB",
        flush=True,
    )
    backup.unlink()


def await_cleared(cluster):
    left, progressed = marks_left(cluster), time.monotonic()
    while left > 0:
        time.sleep(0.5)
        if (now := marks_left(cluster)) < left:
            left, progressed = now, time.monotonic()
        elif time.monotonic() - progressed > STALL_SECONDS:
            sys.exit(f"the clearing has stopped with {left} ids left")


def benchmark(cluster, messages, seconds):
    backup = cluster.directory / "seed.backup"
    cluster.run("up", "--wait", WAIT_SECONDS)
    cluster.run("backup", str(backup))
    cluster.run("down")
    add_year(backup, messages)
    marks = messages * SHAPE["readers"]
    print(f"{messages} messages and {marks} marks take {backup.stat().st_size / 2**20:.1f} MiB")
    cluster.run("restore", "--yes", str(backup))
    cluster.run("up", "--wait", WAIT_SECONDS)
    # Nothing more is cleared while all writes are stopped. The report counts the marks left.
    cluster.run("backup", "--last", str(cluster.directory / "last.backup"))
    cluster.await_search_index()
    report_copies("before", cluster)

    cluster.run("backup", "--resume")
    # A new primary looks for work at once, rather than within a minute.
    cluster.run("down")
    cluster.run("up", "--wait", WAIT_SECONDS)
    writer = Writer(cluster.port)
    writer.measure(seconds)  # Warms up the JIT compilers.
    left = marks_left(cluster)
    during = writer.measure(seconds)
    if not left > marks_left(cluster) > 0:
        sys.exit("the clearing did not last for the whole measurement: use more messages")
    p99 = report("while clearing", during)
    left, start = marks_left(cluster), time.monotonic()
    await_cleared(cluster)
    print(f"without sends, the other {left} ids took {time.monotonic() - start:.0f} s")
    writer.measure(1)
    ratio = p99 / report("usual", writer.measure(seconds))
    print(f"the 99th percentile was {ratio:.2f} times its usual value; the limit is 2")
    writer.close()

    report_copies("after", cluster)
    cluster.run("check")
    return ratio <= 2


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("messages", type=int, nargs="?", default=200_000)
    parser.add_argument("--servers", type=int, default=1, choices=range(1, 6))
    parser.add_argument("--seconds", type=int, default=20, help="of each measurement of SEND")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="holdfast-marks-") as directory:
        settings = ["web.address=off", "backup.dir=off"]
        cluster = Cluster(Path(directory), options.servers, 28591, settings)
        try:
            return 0 if benchmark(cluster, options.messages, options.seconds) else 1
        finally:
            cluster.run("down")


if __name__ == "__main__":
    sys.exit(main())
