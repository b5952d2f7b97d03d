#!/usr/bin/env python3
"""Measures the response time of SEND while retention deletes a million old messages.

Exits with 1 if its 99th percentile is more than twice the usual one, which is measured before and
after the deletion. Takes about 25 minutes and 2 GB, and needs a quiet machine.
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

FIRST_ID = 2000
PAIRS = 200
MONTH_MS = 30 * 86_400_000
WAIT_SECONDS = "900"


def add_old_messages(backup, count):
    """Adds direct messages from a month ago, whose conversations take turns."""
    words = re.findall(r"[A-Za-z]+", (ROOT / "docs" / "GUIDE.md").read_text(encoding="utf-8"))
    draw = random.Random(1)
    with closing(sqlite3.connect(backup)) as database, database:
        sent = database.execute("SELECT time FROM state").fetchone()[0] - MONTH_MS
        database.executemany(
            "INSERT INTO account(id, username, password_hash, generation, created, last_seen)"
            " VALUES (?, ?, 'none', 1, ?, ?)",
            ((1000 + n, f"user{n}", sent, sent) for n in range(2 * PAIRS)),
        )
        database.executemany(
            "INSERT INTO message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq,"
            " request_id, payload_high, payload_low) VALUES (?, ?, ?, ?, ?, ?, ?, 0, 0,"
            " lower(hex(randomblob(12))), random(), random())",
            (
                (
                    FIRST_ID + n,
                    1000 + n % PAIRS,
                    1000 + PAIRS + n % PAIRS,
                    1 + n // PAIRS,
                    1000 + n % (2 * PAIRS),
                    sent,
                    " ".join(draw.choices(words, k=16)),
                )
                for n in range(count)
            ),
        )
        last = FIRST_ID + count
        database.execute("UPDATE state SET applied_index = ?, applied_id = ?", (last, last))
    Path(f"{backup}.sha256").unlink()


def benchmark(cluster, messages, seconds):
    backup = cluster.directory / "seed.backup"
    cluster.run("up", "--wait", WAIT_SECONDS)
    cluster.run("backup", str(backup))
    cluster.run("down")
    add_old_messages(backup, messages)
    cluster.run("restore", "--yes", str(backup))
    backup.unlink()
    cluster.run("up", "--wait", WAIT_SECONDS)
    cluster.await_search_index()
    writer = Writer(cluster.port)
    writer.measure(seconds)  # Warms up the JIT compilers.
    before = writer.measure(seconds)
    report("before", before)

    used = used_mib(cluster)
    print(cluster.run("retention", "7", "--yes"), end="")
    start = time.monotonic()
    during = []
    expired = "SELECT total(seq) FROM expired_prefix"
    while not during or min(cluster.numbers("holdfast.db", expired)) < messages:
        during += writer.measure(2)
    elapsed = time.monotonic() - start
    p99 = report("while deleting", during)
    print(f"deleted in {elapsed:.0f} s; pages in use: {used:.0f} MiB, now {used_mib(cluster):.0f}")

    cluster.await_search_index()
    after = writer.measure(seconds)
    report("after", after)
    ratio = p99 / report("before and after", before + after)
    print(f"the 99th percentile was {ratio:.2f} times its usual value; the limit is 2")
    cluster.run("check")
    return ratio <= 2


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("messages", type=int, nargs="?", default=1_000_000)
    parser.add_argument("--servers", type=int, default=3, choices=range(1, 6))
    parser.add_argument("--seconds", type=int, default=60, help="of each usual measurement")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="holdfast-retention-") as directory:
        cluster = Cluster(Path(directory), options.servers, 28391, ["web.address=off"])
        try:
            return 0 if benchmark(cluster, options.messages, options.seconds) else 1
        finally:
            cluster.run("down")


if __name__ == "__main__":
    sys.exit(main())
