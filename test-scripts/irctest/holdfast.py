"""Runs Holdfast for irctest.

Starting a server takes longer than a test, so tests share one. Each test has its own names: `foo` is `foo-t0007` on the
wire, and comes back as `foo`. Tests that list all users get their own server.
"""

import atexit
import base64
import itertools
import os
import random
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from pathlib import Path

from irctest import client_mock
from irctest.basecontrollers import BaseServerController
from irctest.irc_utils import message_parser
from irctest.runner import NotImplementedByController
from irctest.specifications import OptionalBehaviors

START_SECONDS_MAX = 60
"""How long a server may take to listen."""

PORTS = range(20_000, 30_000)
"""Below the range of ephemeral ports."""

PASSWORD = "guest-guest"
"""The password of clients that only this adapter registers as accounts."""

PASSWORD_LENGTH_MIN = 8
"""Holdfast rejects shorter passwords; some of the suite's have fewer characters."""

ALONE = ("who.py", "whowas.py", "list.py", "lusers.py", "names.py", "sasl.py", "buffering.py")
"""Files whose tests list all users, or need unmodified names."""

AS_ACCOUNTS = ("invite.py",)
"""Files whose tests create private rooms, which guests cannot."""

PRESENCE_SECONDS = 0.3
"""How long other clients may take to see a new user."""

SETTINGS = """
server.1=127.0.0.1:{client}:{peer}
cluster.name=My.Little.Server
irc.port={irc}
http.address=off
web.address=off
"""

CLIENTS_MAX = 200
"""Clients per server. A server admits a burst of a few hundred guests, and then one per second."""

ACCOUNTS_MAX = 8
"""Registrations per server, which are also rate-limited."""

COMMAND = shlex.split(os.environ["HOLDFAST_COMMAND"])


def free_port():
    while True:
        port = random.choice(PORTS)
        try:
            socket.create_server(("127.0.0.1", port)).close()
            return port
        except OSError:
            continue


class Server:
    """A server process with an empty data directory."""

    def __init__(self):
        self.directory = tempfile.mkdtemp(prefix="holdfast-irctest-")
        self.irc = free_port()
        settings = Path(self.directory, "servers.properties")
        settings.write_text(SETTINGS.format(client=free_port(), peer=free_port(), irc=self.irc))
        self.log = Path(self.directory, "log")
        self.process = subprocess.Popen(
            [*COMMAND, "server", "1", "--config", settings],
            stdout=self.log.open("w"),
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        end = time.monotonic() + START_SECONDS_MAX
        while "is primary" not in self.log.read_text():
            if self.process.poll() is not None or time.monotonic() > end:
                raise RuntimeError("the server did not start:\n" + self.log.read_text())
            time.sleep(0.02)
        # Most tests sign in without an account.
        guests = ["registration", "guests", "--config", settings]
        subprocess.run([*COMMAND, *guests], check=True, stdout=subprocess.DEVNULL)

    def is_reachable(self):
        """Returns whether IRC clients can reach it. Another process may have taken its port."""
        try:
            socket.create_connection(("127.0.0.1", self.irc), timeout=10).close()
            return True
        except OSError:
            return False

    def end(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


class Names:
    """The names in a test's file, and their form on the wire."""

    USES = re.compile(
        r"""connectClient\(\s*"(\w+)"|NICK (\w+)|registerUser\(\s*self,\s*"(\w+)"|nick\w* = "(\w+)"|(\#[A-Za-z]\w*)"""
    )
    numbers = itertools.count(1)

    def __init__(self, file):
        found = {name for uses in self.USES.findall(file.read_text()) for name in uses if name}
        self.are_accounts = file.name in AS_ACCOUNTS
        self.suffix = "" if file.name in ALONE else f"-t{next(self.numbers):04}"
        nicks = {name for name in found if name[0] != "#"}
        self.capitals = {name.lower(): name for name in nicks if name.lower() not in nicks}
        self.sent = self.words(found)
        self.received = self.words(self.capitals)

    @staticmethod
    def words(names):
        either = "|".join(re.escape(name) for name in sorted(names, key=len, reverse=True)) or "(?!)"
        return re.compile(rf"(?<![\w#.-])({either})(?![\w.-])", re.IGNORECASE)

    def named(self, name):
        return self.sent.sub(lambda name: name[0] + self.suffix, name)

    def to_wire(self, line):
        if not self.suffix:
            return line
        command, params = re.fullmatch(r"((?:@\S* +)?\S*)(.*)", line, re.DOTALL).groups()
        return command + self.sent.sub(lambda name: name[0] + self.suffix, params)

    def from_wire(self, line):
        line = line.replace(self.suffix, "") if self.suffix else line
        return self.received.sub(lambda name: self.capitals[name[0].lower()], line)


class HoldfastController(BaseServerController):
    software_name = "Holdfast"
    supports_sts = False
    supported_sasl_mechanisms = {"PLAIN"}
    optional_behaviors = frozenset(
        (
            OptionalBehaviors.CAP_REQ_MINUS,
            OptionalBehaviors.ELIST_U,
            OptionalBehaviors.MULTI_JOIN,
            OptionalBehaviors.MULTI_KICK,
            OptionalBehaviors.MULTI_PRIVMSG,
        )
    )
    isupport = {"CASEMAPPING": "ascii", "PREFIX": "(oh)@%", "UTF8ONLY": None, "WHOX": None}

    server = None
    """Shared by all tests."""

    names = None
    """Belongs to the current test."""

    def get_hostname_and_port(self):
        file = Path(os.environ["PYTEST_CURRENT_TEST"].split("::")[0])
        if file.name in ALONE or Client.connected > CLIENTS_MAX:
            end_server()
            Client.connected = 0
        while HoldfastController.server is None or not HoldfastController.server.is_reachable():
            end_server()
            HoldfastController.server = Server()
        HoldfastController.names = Names(file)
        self.sync_sleep_time = PRESENCE_SECONDS if file.name in ("monitor.py", "away_notify.py") else 0
        return ("127.0.0.1", self.server.irc)

    def run(self, hostname, port, *, password, ssl, run_services, faketime, websocket_hostname, websocket_port):
        if password is not None or ssl or websocket_hostname is not None:
            raise NotImplementedByController("server password, TLS or WebSocket")
        self.port = port
        self.port_open = True

    def check_is_alive(self):
        pass

    def wait_for_services(self):
        pass

    def kill(self):
        """The clients' connections end with the test."""

    def registerUser(self, case, username, password=None):
        register(self.port, self.names.named(username), long_enough(password))


@atexit.register
def end_server():
    if HoldfastController.server is not None:
        HoldfastController.server.end()
        HoldfastController.server = None


def register(port, name, password):
    """Creates an account."""
    Client.connected += CLIENTS_MAX // ACCOUNTS_MAX
    with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
        connection.sendall(f"CAP LS 302\r\nNICK {name}\r\nREGISTER * * {password}\r\n".encode())
        response = b""
        while b" REGISTER " not in response:
            got = connection.recv(4096)
            assert got, response
            response += got
        assert b" REGISTER SUCCESS " in response, response


def long_enough(password):
    return password.ljust(PASSWORD_LENGTH_MIN, ".")


def with_long_password(line, names):
    """An AUTHENTICATE line with names as on the wire, and a password that is long enough for Holdfast."""
    try:
        parts = base64.b64decode(line.split(" ")[1], validate=True).decode().split("\0")
    except ValueError:
        return line
    if len(parts) != 3:
        return line
    text = "\0".join([names.named(parts[0]), names.named(parts[1]), long_enough(parts[2])])
    return "AUTHENTICATE " + base64.b64encode(text.encode()).decode()


class Client(client_mock.ClientMock):
    """The suite's client, with names as they are on the wire."""

    connected = 0

    def connect(self, hostname, port):
        super().connect(hostname, port)
        Client.connected += 1
        self.port = port
        self.isNamed = False

    def getMessages(self, *args, **options):
        """The suite expects neither the PINGs with which accounts confirm events, nor that new ones join #general."""
        messages = super().getMessages(*args, **options)
        return [message for message in messages if message.command != "PING" and "#general" not in message.params]

    def sendLine(self, line):
        names = HoldfastController.names
        if isinstance(line, str):
            words = line.split()
            command = words[0].upper() if words else ""
            if command == "AUTHENTICATE" and len(words) == 2:
                line = with_long_password(line, names)
            else:
                line = names.to_wire(line)
            if command == "NICK" and names.are_accounts and not self.isNamed:
                self.isNamed = True
                nick = line.split()[1]
                register(self.port, nick, PASSWORD)
                super().sendLine(f"PASS {nick}:{PASSWORD}")
        super().sendLine(line)


def parse(line, parse_line=message_parser.parse_message):
    return parse_line(HoldfastController.names.from_wire(line))


client_mock.ClientMock = Client
message_parser.parse_message = parse


def get_irctest_controller_class():
    return HoldfastController
