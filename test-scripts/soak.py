#!/usr/bin/env python3
"""Runs three servers with writers, readers, backups, checks, shutdowns and kills for an hour.

Exits with 1 if a server stalls, crashes or reports corruption, if a read returns a wrong text, or
if an acknowledged message is not in every database exactly once. A stall is a server that does not
respond, start or stop in time; it then prints its threads to its log. The load is light, so run
something else meanwhile to overload the cores. HOLDFAST selects the program.
"""

import argparse
import json
import os
import random
import re
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from contextlib import closing
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PROGRAM = os.environ.get("HOLDFAST", str(ROOT / "setup_distributed.sh"))
IDS = (1, 2, 3)
CLIENT_PORT = 28470
PEER_PORT = 28480
PASSWORD = "measure twice, cut once"
USERS = ("ann", "bob")
SENDS_PER_SECOND = 4
READS_PER_SECOND = 1
FAULT_INTERVAL_SECONDS = 45
TROUBLE = re.compile(r"corrupt|malformed|no page checksums|I/O error|fatal error", re.IGNORECASE)


def text_of(number):
    """Returns the text of a message. Every fourth is longer than a database page."""
    draw = random.Random(number)
    length = 3900 if number % 4 == 0 else draw.randrange(10, 200)
    return f"{number} {draw.randbytes(length).hex()}"


class Rejected(Exception):
    """The server responded with an error."""


class Connection:
    """A client's connection to one server."""

    def __init__(self, number, timeout):
        self.socket = socket.create_connection(("127.0.0.1", CLIENT_PORT + number), timeout)
        self.lines = self.socket.makefile("r", encoding="utf-8")
        self.requests = 0

    def ask(self, kind, payload, **fields):
        self.requests += 1
        name = str(self.requests)
        request = {"type": kind, "id": name, "payload": payload, **fields}
        self.socket.sendall(json.dumps(request).encode() + b"\n")
        for line in self.lines:
            if not line.endswith("\n"):
                break
            frame = json.loads(line)
            if frame.get("id") == name:
                if frame["type"] != "OK":
                    raise Rejected(frame["payload"])
                return frame["payload"]
        raise ConnectionError("closed")

    def close(self):
        self.lines.close()
        self.socket.close()


class Soak:
    """The servers, their clients and the results."""

    def __init__(self, directory, stall_seconds):
        self.directory = directory
        self.stall_seconds = stall_seconds
        self.config = directory / "servers.properties"
        lines = [f"server.{n}=127.0.0.1:{CLIENT_PORT + n}:{PEER_PORT + n}" for n in IDS]
        lines += ["http.address=off", "web.address=off", "election.timeout=3s-5s", ""]
        self.config.write_text("\n".join(lines))
        self.processes = {}
        self.tokens = {}
        self.acknowledged = {user: {} for user in USERS}
        # When each server last responded to a read, or was started or stopped.
        self.alive = {}
        self.last_write = time.monotonic()
        self.counts = Counter()
        self.problems = []
        self.ending = threading.Event()

    def say(self, text):
        print(f"{time.strftime('%T')} load {os.getloadavg()[0]:5.1f}  {text}", flush=True)

    def problem(self, text):
        self.problems.append(text)
        self.say(f"PROBLEM: {text}")

    def log(self, number):
        return self.directory / f"server-{number}.out"

    def database(self, number):
        return self.directory / "data" / f"server-{number}" / "holdfast.db"

    def start(self, number):
        self.alive[number] = time.monotonic()
        with self.log(number).open("a") as out:
            self.processes[number] = subprocess.Popen(
                [PROGRAM, "server", str(number), "--config", str(self.config)],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
            )

    def stop(self, number, how):
        process = self.processes.pop(number)
        process.send_signal(how)
        self.await_exit(process, f"server {number}")
        if process.returncode not in (0, -how, 128 + how):
            self.problem(f"server {number} stopped with status {process.returncode}")

    def await_exit(self, process, name):
        try:
            process.wait(self.stall_seconds)
        except subprocess.TimeoutExpired:
            self.stall(f"{name} does not exit", [process, *self.processes.values()])
            process.kill()
            process.wait()

    def stall(self, text, processes):
        """Makes each JVM print its threads twice, which shows whether they move."""
        self.problem(f"{text} for {self.stall_seconds} s; see the thread dumps in the logs")
        for _ in range(2):
            for process in processes:
                process.send_signal(signal.SIGQUIT)
            time.sleep(10)

    def command(self, *words):
        with (self.directory / "commands.out").open("a") as out:
            process = subprocess.Popen(
                [PROGRAM, *words, "--config", str(self.config)],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
            )
        self.await_exit(process, words[0])
        self.counts[f"{words[0]}, exit status {process.returncode}"] += 1

    def sign_up(self, user):
        account = {"username": user, "password": PASSWORD}
        deadline = time.monotonic() + 2 * self.stall_seconds
        while user not in self.tokens:
            try:
                with closing(Connection(1, 60)) as connection:
                    connection.ask("REGISTER", account, request_id=user)
                    self.tokens[user] = connection.ask("LOGIN", account)["token"]
            except (OSError, Rejected):
                if time.monotonic() > deadline:
                    raise
                time.sleep(1)

    def as_client(self, user, choose_server, step, pause):
        """Calls `step` until the end, and reconnects after every failure."""
        while not self.ending.is_set():
            try:
                with closing(Connection(choose_server(), 30)) as connection:
                    connection.ask("LOGIN", {"token": self.tokens[user]})
                    while not self.ending.wait(pause):
                        step(connection)
            except (OSError, Rejected):
                self.ending.wait(1)

    def write(self, user):
        sent = self.acknowledged[user]

        def step(connection):
            number = len(sent)
            message = {"to": f"@{user}", "text": text_of(number)}
            sent[number] = connection.ask("SEND", message, request_id=f"m{number}")["seq"]
            self.last_write = time.monotonic()

        self.as_client(user, lambda: random.choice(IDS), step, 1 / SENDS_PER_SECOND)

    def read(self, number):
        user = USERS[number % len(USERS)]

        def step(connection):
            after = random.randint(0, len(self.acknowledged[user]))
            page = {"conversation": f"@{user}", "after": after, "limit": 12}
            for message in connection.ask("HISTORY", page)["messages"]:
                if message["text"] != text_of(message["seq"] - 1):
                    self.problem(f"server {number} shows a wrong message {message['seq']}")
            self.counts["reads"] += 1
            self.alive[number] = time.monotonic()

        self.as_client(user, lambda: number, step, 1 / READS_PER_SECOND)

    def watch(self):
        """Reports stalls and crashes."""
        while not self.ending.wait(1):
            now = time.monotonic()
            for number, process in list(self.processes.items()):
                if process.poll() is not None and self.processes.get(number) is process:
                    self.problem(f"server {number} exited with status {process.returncode}")
                    self.ending.set()
                elif now - self.alive[number] > self.stall_seconds:
                    self.stall(f"server {number} serves no read", [process])
                    self.alive[number] = time.monotonic()
            if now - self.last_write > self.stall_seconds:
                self.stall("no write is acknowledged", list(self.processes.values()))
                self.last_write = time.monotonic()

    def await_reads(self):
        """Waits until every server has served another read."""
        since = time.monotonic()
        while min(self.alive.values()) <= since and not self.ending.wait(1):
            pass

    def disturb(self, draw):
        number = draw.choice(IDS)
        fault = draw.choice(["shutdown", "kill", "kill and checkpoint", "backup", "check"])
        self.say(f"{fault}, server {number}; {sum(map(len, self.acknowledged.values()))} writes")
        if fault == "backup":
            with tempfile.TemporaryDirectory(dir=self.directory) as target:
                self.command("backup", "--server", str(number), f"{target}/soak.backup")
        elif fault == "check":
            self.command("check")
        else:
            self.stop(number, signal.SIGTERM if fault == "shutdown" else signal.SIGKILL)
            if fault == "kill and checkpoint":
                with closing(sqlite3.connect(self.database(number))) as database:
                    database.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
            self.start(number)
            self.counts[fault] += 1
        self.await_reads()

    def await_applied(self, number):
        deadline = time.monotonic() + self.stall_seconds
        while time.monotonic() < deadline:
            try:
                with closing(Connection(number, 30)) as connection:
                    connection.ask("LOGIN", {"token": self.tokens[USERS[0]]})
                    connection.ask("CONVERSATIONS", {}, read="linearizable")
                    return
            except (OSError, Rejected):
                time.sleep(1)
        self.problem(f"server {number} does not catch up")

    def verify(self, number):
        query = "SELECT seq, text FROM message JOIN account a ON a.id = sender WHERE username = ?"
        with closing(sqlite3.connect(self.database(number))) as database:
            if database.execute("PRAGMA integrity_check").fetchall() != [("ok",)]:
                self.problem(f"the database of server {number} fails the integrity check")
            for user, sent in self.acknowledged.items():
                stored = Counter(database.execute(query, (user,)))
                wrong = [n for n, seq in sent.items() if stored[seq, text_of(n)] != 1]
                # The last message may be stored without having been acknowledged.
                if wrong or stored.total() > len(sent) + 1:
                    self.problem(f"server {number} lacks or repeats messages of {user}: {wrong}")
        for line in self.log(number).read_text(errors="replace").splitlines():
            if TROUBLE.search(line):
                self.problem(f"server {number} logged: {line}")

    def run(self, minutes, seed):
        for number in IDS:
            self.start(number)
        for user in USERS:
            self.sign_up(user)
        self.last_write = time.monotonic()
        self.alive = dict.fromkeys(IDS, self.last_write)
        threads = [threading.Thread(target=self.write, args=(user,)) for user in USERS]
        threads += [threading.Thread(target=self.read, args=(number,)) for number in IDS]
        threads.append(threading.Thread(target=self.watch))
        for thread in threads:
            thread.start()
        end = threading.Timer(60 * minutes, self.ending.set)
        end.daemon = True
        end.start()
        draw = random.Random(seed)
        while not self.ending.wait(FAULT_INTERVAL_SECONDS):
            self.disturb(draw)
        for thread in threads:
            thread.join()
        for number in IDS:
            self.await_applied(number)
        for number in IDS:
            self.stop(number, signal.SIGTERM)
            self.verify(number)
        self.counts["writes"] = sum(map(len, self.acknowledged.values()))
        self.say(", ".join(f"{name}: {count}" for name, count in sorted(self.counts.items())))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, help="a new directory for the data and the logs")
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--stall-seconds", type=int, default=180)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    options.directory.mkdir(parents=True)
    soak = Soak(options.directory.resolve(), options.stall_seconds)
    try:
        soak.run(options.minutes, options.seed)
    finally:
        soak.ending.set()
        for process in soak.processes.values():
            process.kill()
    soak.say(f"{len(soak.problems)} problems")
    return 1 if soak.problems else 0


if __name__ == "__main__":
    sys.exit(main())
