"""Servers on this machine and connections to them, for the benchmarks in this directory."""

import json
import os
import select
import socket
import sqlite3
import statistics
import subprocess
import sys
import termios
import time
import uuid
from contextlib import closing
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PROGRAM = os.environ.get("HOLDFAST", str(ROOT / "setup_distributed.sh"))
TIMEOUT_SECONDS = 120
SENDS_PER_SECOND = 100


class Cluster:
    """Servers with their data in a directory. `port` is the client port of the first."""

    def __init__(self, directory, servers, port, settings, program=PROGRAM):
        self.program = program
        self.directory = directory
        self.port = port
        self.ids = range(1, servers + 1)
        self.config = directory / "servers.properties"
        lines = [f"server.{n}=127.0.0.1:{port + n - 1}:{port + n - 11}" for n in self.ids]
        self.config.write_text("\n".join([*lines, "http.address=off", *settings, ""]))

    def command(self, *words):
        return [self.program, *words, "--config", str(self.config)]

    def run(self, *words):
        done = subprocess.run(
            self.command(*words),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        if done.returncode != 0:
            sys.exit(f"{words[0]} failed: {done.stdout}{done.stderr}")
        return done.stdout

    def numbers(self, file, query):
        """Returns the result of a query on each server."""
        found = []
        for n in self.ids:
            uri = (self.directory / "data" / f"server-{n}" / file).as_uri()
            with closing(sqlite3.connect(f"{uri}?mode=ro", uri=True)) as database:
                found.append(database.execute(query).fetchone()[0])
        return found

    def await_search_index(self):
        applied = min(self.numbers("holdfast.db", "SELECT applied_id FROM state"))
        while min(self.numbers("search.db", "SELECT id FROM searched")) < applied:
            time.sleep(1)


def open_lines(port):
    """Connects to a port of this machine, and returns the connection as a binary file."""
    with socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT_SECONDS) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection.makefile("rwb")


class Connection:
    """A client that sends one request at a time, and drops the events that precede the response."""

    def __init__(self, port):
        self.lines = open_lines(port)

    def ask(self, kind, payload, request_id=None):
        request = {"type": kind, "id": "1", "request_id": request_id or uuid.uuid4().hex}
        self.lines.write(json.dumps({**request, "payload": payload}).encode() + b"\n")
        self.lines.flush()
        frame = self.next_frame(lambda frame: "id" in frame)
        if frame["type"] != "OK":
            sys.exit(f"{kind} failed: {frame}")
        return frame["payload"]

    def next_frame(self, fits):
        return next(filter(fits, map(json.loads, self.lines)))

    def close(self):
        self.lines.close()


class Console:
    """Ann's `chat` at a terminal. It is ready once it has welcomed her."""

    def __init__(self, cluster, *options):
        self.screen, self.terminal = os.openpty()
        termios.tcsetwinsize(self.terminal, (40, 120))
        state = str(cluster.directory / "state")
        self.process = subprocess.Popen(
            cluster.command("chat", "--user", "ann", *options),
            stdin=self.terminal,
            stdout=self.terminal,
            stderr=self.terminal,
            env={**os.environ, "TERM": "xterm-256color", "XDG_STATE_HOME": state},
            start_new_session=True,
        )
        self.await_text("Welcome, ann")

    def type(self, keys):
        os.write(self.screen, keys.encode())

    def await_text(self, text):
        output = b""
        while text.encode() not in output:
            if not select.select([self.screen], [], [], TIMEOUT_SECONDS)[0]:
                self.process.kill()
                sys.exit(f"the console did not show {text}: {output}")
            output += os.read(self.screen, 65_536)

    def close(self):
        self.type("/quit\r")
        while self.process.poll() is None:
            if select.select([self.screen], [], [], 0.05)[0]:
                os.read(self.screen, 65_536)
        os.close(self.screen)
        os.close(self.terminal)


class Writer(Connection):
    """A user who sends notes at a fixed rate, one at a time."""

    def __init__(self, port):
        super().__init__(port)
        for kind in ("REGISTER", "LOGIN"):
            self.ask(kind, {"username": "writer", "password": "measure twice, cut once"})

    def measure(self, seconds):
        """Returns the response times in ms. A send that starts late counts from when it was due."""
        times = []
        start = time.monotonic()
        for n in range(seconds * SENDS_PER_SECOND):
            due = start + n / SENDS_PER_SECOND
            time.sleep(max(0, due - time.monotonic()))
            self.ask("SEND", {"to": "@writer", "text": f"note {n}"})
            times.append((time.monotonic() - due) * 1000)
        return times


def report(name, times):
    """Prints a row, and returns the 99th percentile."""
    p99 = statistics.quantiles(times, n=100)[-1]
    print(
        f"{name:<18} {len(times):>6} sends   median {statistics.median(times):6.1f} ms"
        f"   99th percentile {p99:6.1f} ms   longest {max(times):6.1f} ms",
        flush=True,
    )
    return p99


def used_mib(cluster):
    pages = "SELECT page_count - freelist_count FROM pragma_page_count, pragma_freelist_count"
    return cluster.numbers("holdfast.db", pages)[0] / 256
