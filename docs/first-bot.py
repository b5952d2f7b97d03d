#!/usr/bin/env python3
"""Replies to each "ping" with exactly one "pong", even if a server or the bot crashes.
Run it on one of the servers: python3 first-bot.py NAME PASSWORD HOST:PORT [HOST:PORT ...]"""
import collections, itertools, json, os, socket, sys, time

name, password, *servers = sys.argv[1:]
cursor_file = name + ".cursor"  # stores the cursor of the last processed event


class Connection:
    def __init__(self, server):
        host, port = server.rsplit(":", 1)
        self.server = server
        self.socket = socket.create_connection((host, int(port)), timeout=300)
        self.lines = self.socket.makefile("rb")
        self.events = collections.deque()  # received while waiting for a response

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


def serve(server):
    connection = Connection(server)
    cursor = open(cursor_file).read() if os.path.exists(cursor_file) else None
    event = connection.request("LOGIN", {"username": name, "password": password, "cursor": cursor})
    if "code" in event:
        sys.exit(1)
    while True:
        if event.get("text") == "ping" and event.get("sender") not in (None, name):
            conversation, seq = event["conversation"], event["seq"]
            pong = {"to": conversation, "text": "pong", "reply_to": seq}
            # The request_id makes retries safe. It includes the time, because a recreated room restarts at seq 1.
            connection.request("SEND", pong, request_id=f"pong {conversation} {seq} {event['time']}")
        if "cursor" in event:
            with open(cursor_file + ".new", "w") as file:
                file.write(event["cursor"])
            os.replace(cursor_file + ".new", cursor_file)
        event = (connection.events.popleft() if connection.events else connection.read())["payload"]


for server in itertools.cycle(servers):
    try:
        serve(server)
    except OSError as error:
        print(f"{server}: {error}", file=sys.stderr)
        time.sleep(0.2)
