#!/usr/bin/env python3
"""Replies to each "ping" with exactly one "pong", even if a server or the bot crashes.
Run it on one of the servers: python3 first-bot.py NAME PASSWORD HOST:PORT [HOST:PORT ...]"""
import collections, contextlib, itertools, json, os, socket, sys, threading, time

name, password, *servers = sys.argv[1:]
cursor_file = name + ".cursor"  # stores the cursor of the last processed event


class Connection:
    def __init__(self, server):
        host, port = server.rsplit(":", 1)
        self.server = server
        self.socket = socket.create_connection((host, int(port)), timeout=30)
        self.lines = self.socket.makefile("rb")
        self.events = collections.deque()  # received while waiting for a response
        threading.Thread(target=self.keep_alive, daemon=True).start()

    def keep_alive(self):
        with contextlib.suppress(OSError):
            while True:
                time.sleep(10)
                self.socket.sendall(b"PING\n")  # a server that does not respond makes `read` time out

    def read(self):
        if not (line := self.lines.readline()):
            raise OSError("connection closed")
        frame = json.loads(line)
        if frame["type"] == "ERROR":
            error = "{code}: {message}".format(**frame["payload"])
            if frame.get("id") is None or frame["payload"]["retry"]:
                raise OSError(error)  # try another server
            print(f"{self.server}: {error}", file=sys.stderr)
        return frame

    def request(self, kind, payload, request_id=None):
        frame = {"type": kind, "id": 1, "request_id": request_id, "payload": payload}
        self.socket.sendall(json.dumps(frame).encode() + b"\n")
        while (frame := self.read()).get("id") != 1:
            self.events.append(frame)
        return frame["payload"]


def serve(connection):
    cursor = open(cursor_file).read() if os.path.exists(cursor_file) else None
    event = connection.request("LOGIN", {"username": name, "password": password, "cursor": cursor})
    if "code" in event:
        sys.exit(1)
    while True:
        if event.get("text") == "ping" and event.get("sender") not in (None, name) and not event.get("notice"):
            pong = {"to": event["conversation"], "text": "pong", "reply_to": event["seq"]}
            # The request_id makes retries safe. Unlike a conversation's name, an event's cursor never changes.
            connection.request("SEND", pong, request_id="pong " + event["cursor"])
        if "cursor" in event:
            with open(cursor_file + ".new", "w") as file:
                file.write(event["cursor"])
            os.replace(cursor_file + ".new", cursor_file)
        event = (connection.events.popleft() if connection.events else connection.read())["payload"]


for server in itertools.cycle(servers):
    try:
        connection = Connection(server)
        with connection.socket, connection.lines:
            serve(connection)
    except OSError as error:
        print(f"{server}: {error}", file=sys.stderr)
        time.sleep(0.2)
