#!/usr/bin/env python3
"""Measures a server with many TLS connections, and the time until they have all reconnected after it is killed.

    test-scripts/reconnect-times.py [CLIENTS]

Starts three servers, signs CLIENTS (default 10,000) connections of 100 accounts in to server 1, and prints that server's memory.
Then kills it with SIGKILL. Each client reconnects to one of the other two, with a full TLS handshake and its token.
Needs Linux, and a limit on open files above CLIENTS.
"""
import asyncio
import json
import os
import resource
import signal
import ssl
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PROGRAM = Path(__file__).resolve().parent.parent / "setup_distributed.sh"
CLIENT_PORTS = {1: 28291, 2: 28292, 3: 28293}
PEER_PORT_OFFSET = 10
ACCOUNTS = 100
TIMEOUT_SECONDS = 600
RETRY_SECONDS = 1
# One thread plays all clients. With more handshakes at a time, it would answer so late that the server gives up on it.
CONCURRENT_SIGN_INS = 200
SETTLE_SECONDS = 15

# The servers are local, so their certificates are not verified. That saves CPU time, which the clients share with the servers.
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname = False
TLS.verify_mode = ssl.CERT_NONE
TLS.set_alpn_protocols(["holdfast"])
# asyncio would allocate 256 KiB per connection.
asyncio.sslproto.SSLProtocol.max_size = 4096


async def request(server, kind, payload):
    """Connects and sends one request, retrying until it succeeds. Returns the reader, the writer and the response's payload."""
    while True:
        writer = None
        try:
            reader, writer = await asyncio.open_connection("127.0.0.1", CLIENT_PORTS[server], ssl=TLS, ssl_handshake_timeout=TIMEOUT_SECONDS)
            writer.write(json.dumps({"type": kind, "id": 1, "payload": payload}).encode() + b"\n")
            async for line in reader:
                frame = json.loads(line)
                if frame["type"] == "OK":
                    return reader, writer, frame["payload"]
                if frame["type"] == "ERROR":
                    if not frame["payload"]["retry"]:
                        raise RuntimeError(f"{kind}: {frame['payload']['message']}")
                    break
        except OSError:
            pass
        if writer:
            writer.transport.abort()
        await asyncio.sleep(RETRY_SECONDS)


async def new_token(number):
    account = {"username": f"user{number}", "password": "only a measurement"}
    for kind in "REGISTER", "LOGIN":
        _, writer, payload = await request(1, kind, account)
        writer.close()
    return payload["token"]


async def sign_in_all(servers, tokens, clients):
    """Signs all clients in, prints how long that took, and returns their connections."""
    slots = asyncio.Semaphore(CONCURRENT_SIGN_INS)

    async def sign_in(number):
        async with slots:
            return await request(servers[number % len(servers)], "LOGIN", {"token": tokens[number % ACCOUNTS]})

    started = time.monotonic()
    connections = await asyncio.wait_for(asyncio.gather(*map(sign_in, range(clients))), TIMEOUT_SECONDS)
    print(f"{clients} clients signed in to server {' and '.join(map(str, servers))} in {time.monotonic() - started:.1f} s", flush=True)
    return connections


def resident_mib(pid):
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * resource.getpagesize() >> 20


async def measure(pid, clients):
    tokens = [await new_token(number) for number in range(ACCOUNTS)]
    before = resident_mib(pid)
    connections = await sign_in_all([1], tokens, clients)
    await asyncio.sleep(SETTLE_SECONDS)
    still_open = sum(not writer.is_closing() and not reader.at_eof() for reader, writer, _ in connections)
    print(f"server 1 has {still_open} connections, and grew from {before} to {resident_mib(pid)} MiB", flush=True)
    os.kill(pid, signal.SIGKILL)
    for _, writer, _ in connections:
        writer.transport.abort()
    await sign_in_all([2, 3], tokens, clients)
    return still_open == clients


def main():
    if len(sys.argv) > 2 or not all(argument.isdigit() for argument in sys.argv[1:]):
        sys.exit(__doc__)
    clients = int(sys.argv[1]) if sys.argv[1:] else 10_000
    _, open_files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (open_files_max, open_files_max))
    subprocess.run([PROGRAM, "build"], check=True, stdout=subprocess.DEVNULL)
    with tempfile.TemporaryDirectory(prefix="holdfast-reconnect-") as directory:
        config = Path(directory, "servers.properties")
        config.touch(0o600)
        lines = [f"server.{server}=127.0.0.1:{port}:{port + PEER_PORT_OFFSET}" for server, port in CLIENT_PORTS.items()]
        config.write_text("\n".join([*lines, f"cluster.secret={os.urandom(32).hex()}", "http.address=off", "web.address=off", ""]))
        servers = [
            subprocess.Popen([PROGRAM, str(server), "--config", config], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            for server in CLIENT_PORTS
        ]
        try:
            stayed_open = asyncio.run(measure(servers[0].pid, clients))
        finally:
            for server in servers:
                server.kill()
                server.wait()
    sys.exit(0 if stayed_open else 1)


main()
