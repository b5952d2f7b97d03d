#!/usr/bin/env python3
"""Times the clients and commands with a team of the usual size and one of ten times that.

The usual team has 200 members, who share one room with 10,000 messages. The measured user is also in
50 small rooms and 20 direct conversations. Each team has one server, and the two take turns.

Exits with 1 if a click, a key or an incoming message costs the large team more than 1.5 times as much,
or more than 100 ms. So it does if adding everyone to a room takes over a second, or delays a SEND by
over 100 ms. Needs chromium and a quiet machine, and takes about six minutes.
"""

import argparse
import json
import math
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

from devtools import Chromium, Tab
from local_cluster import TIMEOUT_SECONDS, Cluster, Connection, Console, open_lines

RATIO_MAX = 1.5
COST_MS_MAX = 100
ADDITION_MS_MAX = 1000
SAMPLES = 7
RENAME_MS_MAX = 1000
SLOW_SAMPLES = 3
QUICK_SAMPLES = 100
PASSWORD = "measure twice, cut once"
EMOJI = "👍👀🎉🚀🔥😀🙏💯👏🤔"

# The author of a tenth of the large room's messages, who is exported and deleted.
AUTHOR = "m0000"

# Covers the web client's delays, such as that for saving a draft.
SETTLE_SECONDS = 0.35

# The first rooms are in view, and start without unread messages.
ROOMS_IN_VIEW = 20


def elapsed_ms(action):
    start = time.monotonic()
    action()
    return 1000 * (time.monotonic() - start)


class Team:
    """A server with its data. Ann is the measured user, and Bob writes to her."""

    def __init__(self, directory, factor, port):
        directory.mkdir(exist_ok=True)
        self.members = [f"m{n:04}" for n in range(200 * factor)]
        self.rooms = [f"#room-{n}" for n in range(50 * factor)]
        self.partners = self.members[: 20 * factor]
        self.messages = 10_000 * factor
        self.irc_port = port + 200
        self.url = f"http://127.0.0.1:{port + 100}/"
        self.cluster = Cluster(directory, 1, port, [f"irc.port={self.irc_port}", "backup.dir=off"])
        self.tokens = {}

    def connect(self, name, **fields):
        """Returns a signed-in connection, and the response to its LOGIN."""
        connection = Connection(self.cluster.port)
        return connection, connection.ask("LOGIN", {"token": self.tokens[name], **fields})

    def fill(self):
        for name in ("ann", "bob"):
            with closing(Connection(self.cluster.port)) as connection:
                credentials = {"username": name, "password": PASSWORD}
                connection.ask("REGISTER", credentials)
                self.tokens[name] = connection.ask("LOGIN", credentials)["token"]
        export = self.cluster.directory / "export.jsonl"
        with export.open("w", encoding="utf-8") as out:
            for kind, value in self.exported():
                print(json.dumps({"type": kind, kind: value}), file=out)
        options = ["--owner", "ann", "--yes", "--allow-open-registration"]
        self.cluster.run("import", str(export), "--folder", f"{export}.work", *options)
        with closing(self.connect("ann")[0]) as ann, closing(self.connect("bob")[0]) as bob:
            for n, room in enumerate(self.rooms):
                ann.ask("CREATE_ROOM", {"room": room})
                ann.ask("SET_ROOM", {"room": room, "title": f"Project {n}"})
                bob.ask("JOIN_ROOM", {"room": room})
                is_unread = n >= ROOMS_IN_VIEW and n % 5 == 0
                (bob if is_unread else ann).ask("SEND", {"to": room, "text": "plan of the work"})
            for name in self.partners:
                ann.ask("SEND", {"to": f"@{name}", "text": "hello"})
            for user in (ann, bob):
                user.ask("JOIN_ROOM", {"room": "#big"})

    def exported(self):
        """Yields the lines of a Mattermost export with the large room."""
        yield "version", 1
        yield "team", {"name": "t", "display_name": "T", "type": "O", "allow_open_invite": True}
        yield "channel", {"team": "t", "name": "big", "display_name": "big", "type": "O"}
        teams = [{"name": "t", "channels": [{"name": "big", "roles": "channel_user"}]}]
        for n, name in enumerate(self.members):
            real_name = {"first_name": "Member", "last_name": f"No{n}"}
            yield "user", {"username": name, "teams": teams, **real_name}
        for n in range(self.messages):
            post = {"team": "t", "channel": "big", "create_at": 1_700_000_000_000 + 1000 * n}
            author = self.members[n % len(self.members)] if n % 10 else AUTHOR
            yield "post", {**post, "user": author, "message": f"the build {n} has passed"}


class Table:
    """Measures both teams in turn, and prints a row for each measurement."""

    def __init__(self):
        self.has_missed = False

    def heading(self, text):
        print(f"\n{text:<52}{'usual':>10}{'ten times':>11}{'ratio':>7}", flush=True)

    def measure(self, name, subjects, sample, samples=SAMPLES, has_target=False):
        """Prints the median of `sample(subject, number)`. Sample 0 only warms up."""
        rounds = [[sample(subject, n) for subject in subjects] for n in range(samples + 1)]
        self.row(name, *map(statistics.median, zip(*rounds[1:], strict=True)), has_target)

    def row(self, name, usual, large, has_target=False, limit=math.inf):
        is_missed = large > (min(RATIO_MAX * usual, COST_MS_MAX) if has_target else limit)
        self.has_missed |= is_missed
        verdict = "  over the target" if is_missed else ""
        print(f"  {name:<50}{usual:>10.1f}{large:>11.1f}{large / usual:>7.2f}{verdict}", flush=True)


def has(selector, text=""):
    """Returns a script that checks for an element with this text."""
    return (
        f"document.querySelector({json.dumps(selector)})?.textContent.includes({json.dumps(text)})"
    )


class WebClient:
    """Ann's tab. Each public method does one thing in it, and returns what that has cost."""

    def __init__(self, team, chromium):
        self.team = team
        self.bob, _ = team.connect("bob")
        self.tab = Tab(chromium)
        self.last_seq = 0
        session = json.dumps(json.dumps({"username": "ann", "token": team.tokens["ann"]}))
        sign_in = f"localStorage.setItem('holdfast.session', {session})"
        self.tab.ask("Page.addScriptToEvaluateOnNewDocument", source=sign_in)
        self.tab.ask("Page.navigate", url=f"{team.url}#/big")
        self._await_list()

    def _await(self, script):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not self.tab.value(script):
            if time.monotonic() > deadline:
                sys.exit(f"timed out waiting for {script}")
            time.sleep(0.02)

    def _await_list(self):
        self._await(has(f'nav [href="#/@{self.team.partners[0]}"]'))
        self._await(has(f'nav [href="#/{self.team.rooms[0][1:]}"]'))
        time.sleep(1)

    def _cost(self, action, outcome):
        before = self.tab.cpu_ms()
        action()
        time.sleep(SETTLE_SECONDS / 2)
        self._await(outcome)
        time.sleep(SETTLE_SECONDS / 2)
        return self.tab.cpu_ms() - before

    def _send(self, room, text):
        self.last_seq = self.bob.ask("SEND", {"to": room, "text": text})["seq"]

    def _type(self, selector, start, key, outcome):
        """Replaces the text of a field with `start`, and measures the next key."""
        self.tab.value(f"document.querySelector({json.dumps(selector)}).select()")
        self.tab.ask("Input.insertText", text=start)
        time.sleep(SETTLE_SECONDS)
        return self._cost(lambda: self.tab.press(key), outcome)

    def reload(self, _):
        self.tab.value("window.isOld = true")
        start = time.monotonic()
        self.tab.ask("Page.reload")
        self._await(f"!window.isOld && {has('.message')}")
        milliseconds = 1000 * (time.monotonic() - start)
        self._await_list()
        return milliseconds

    def message_elsewhere(self, n):
        unread = has(f'nav .unread [href="#/room-{n}"]')
        return self._cost(lambda: self._send(f"#room-{n}", "news"), unread)

    def mention_elsewhere(self, n):
        urgent = has(f'nav [data-alerts] [href="#/room-{n}"]')
        return self._cost(lambda: self._send(f"#room-{n}", "look, @ann"), urgent)

    def message_here(self, n):
        return self._cost(lambda: self._send("#big", f"news {n}"), has(".log", f"news {n}"))

    def key(self, n):
        typed = f"document.activeElement.value === 'note {n}'"
        return self._type("#message-box", "note ", str(n), typed)

    def completion_key(self, n):
        return self._type("#message-box", "@m00", str(n), has("#choices", f"m00{n}0"))

    def toggle_panel(self, _):
        opening = self._cost(lambda: self.tab.click(".about-button"), has(".panel .people", "m00"))
        self._cost(lambda: self.tab.click(".about-button"), f"!{has('.panel')}")
        return opening

    def reaction_beside_panel(self, n):
        if n == 0:
            self._cost(lambda: self.tab.click(".about-button"), has(".panel .people", "m00"))
        reaction = {"conversation": "#big", "seq": self.last_seq, "emoji": "🎉"}
        is_removal = n % 2 == 1
        outcome = ("!" if is_removal else "") + has(".reaction")
        return self._cost(
            lambda: self.bob.ask("REACT", {**reaction, "remove": is_removal}), outcome
        )

    def reactions_beside_panel(self, n):
        self.message_here(f"to react to {n}")
        reaction = {"conversation": "#big", "seq": self.last_seq}

        def react():
            for emoji in EMOJI:
                self.bob.ask("REACT", {**reaction, "emoji": emoji})

        shown = f"document.querySelectorAll('.reaction').length >= {len(EMOJI) * (n + 1)}"
        return self._cost(react, shown) / len(EMOJI)

    def join_beside_panel(self, _):
        members = len(self.team.members) + 2

        def change(kind, count):
            shown = f"document.querySelector('.about-button').textContent.trim() === '{count}'"
            return self._cost(lambda: self.bob.ask(kind, {"room": "#big"}), shown)

        change("LEAVE_ROOM", members - 1)
        return change("JOIN_ROOM", members)

    def open_room(self, n):
        number = ROOMS_IN_VIEW // 2 + n
        shown = f"{has('title', f'Project {number}')} && {has('.log', 'plan of')}"
        return self._cost(lambda: self.tab.click(f'nav [href="#/room-{number}"]'), shown)

    def _open_switcher(self):
        return self._cost(lambda: self.tab.click(".sidebar-head > :last-child"), has("#places"))

    def toggle_switcher(self, _):
        opening = self._open_switcher()
        self._cost(self.tab.press_escape, f"!{has('#places')}")
        return opening

    def switcher_key(self, n):
        if n == 0:
            self._open_switcher()
        return self._type("dialog input", "project ", str(n), has("#place-0", f"Project {n}"))

    def become_administrator(self):
        self.team.cluster.run("user", "admin", "ann")
        self.reload(0)
        self.tab.value("location.hash = '#/-/admin/announcement'")
        self._await(has(".tabs"))

    def _click_in_administration(self, selector, outcome):
        self.tab.value(f"document.querySelector({json.dumps(selector)}).scrollIntoView()")
        time.sleep(SETTLE_SECONDS)
        return self._cost(lambda: self.tab.click(selector), outcome)

    def _open_section(self, section, text):
        self._click_in_administration('.tabs [href$="announcement"]', has("#announcement"))
        return self._click_in_administration(f'.tabs [href$="{section}"]', has(".choose", text))

    def open_accounts(self, _):
        return self._open_section("people", "m00")

    def more_accounts(self, n):
        self.open_accounts(n)
        return self._click_in_administration(".choose + button", has(".choose", "m0090"))

    def open_all_rooms(self, _):
        return self._open_section("rooms", "Project")


def measure_web_client(table, teams):
    with closing(Chromium(teams[0].cluster.directory / "chromium")) as chromium:
        clients = [WebClient(team, chromium) for team in teams]
        table.heading("web client, ms")
        table.measure("a reload, until messages are shown", clients, WebClient.reload, SLOW_SAMPLES)
        table.heading("web client, ms of CPU time")
        for name, sample in [
            ("a message in another room", WebClient.message_elsewhere),
            ("a mention in another room", WebClient.mention_elsewhere),
            ("a message in the open room", WebClient.message_here),
            ("a key", WebClient.key),
            ("a key that completes a name", WebClient.completion_key),
            ("a click that opens the members", WebClient.toggle_panel),
            ("a reaction beside the members", WebClient.reaction_beside_panel),
            ("each of ten reactions at once, beside the members", WebClient.reactions_beside_panel),
            ("a join beside the members", WebClient.join_beside_panel),
            ("a click that opens a room", WebClient.open_room),
            ("a click that opens the quick switcher", WebClient.toggle_switcher),
            ("a key in the quick switcher", WebClient.switcher_key),
        ]:
            table.measure(name, clients, sample, has_target=True)
        for client in clients:
            client.become_administrator()
        table.heading("administration, ms of CPU time")
        for name, sample in [
            ("a click that opens the accounts", WebClient.open_accounts),
            ("a click that shows more accounts", WebClient.more_accounts),
            ("a click that opens the rooms", WebClient.open_all_rooms),
        ]:
            table.measure(name, clients, sample, has_target=True)
    for team in teams:
        team.cluster.run("user", "admin", "ann", "--remove")


class IrcClient:
    """Ann's IRC connection. It is ready once it has the members of all her rooms."""

    def __init__(self, team):
        self.lines = open_lines(team.irc_port)
        self.type(f"PASS :{PASSWORD}\r\nNICK ann\r\nUSER ann 0 * :Ann\r\n")
        for _ in team.rooms:
            self.await_text(" 366 ann #room-")

    def type(self, text):
        self.lines.write(text.encode())
        self.lines.flush()

    def await_text(self, text):
        next(line for line in self.lines if text.encode() in line)

    def close(self):
        self.lines.close()


def start_ms(open_client):
    start = time.monotonic()
    with closing(open_client()):
        return 1000 * (time.monotonic() - start)


def console_start(team, n):
    """The first run saves the session, which the others resume."""
    if n > 0:
        return start_ms(lambda: Console(team.cluster))
    secret = team.cluster.directory / "password"
    secret.touch(0o600)
    secret.write_text(PASSWORD)
    return start_ms(lambda: Console(team.cluster, "--password-file", str(secret)))


def measure_messages(table, teams, open_client, opening, line):
    """Times messages between Bob and Ann's client, in which `line` sends one to the large room."""

    def incoming(pair, n):
        ann, bob = pair
        start = time.monotonic()
        bob.ask("SEND", {"to": "#big", "text": f"question{n}?"})
        ann.await_text(f"question{n}?")
        return 1000 * (time.monotonic() - start)

    def outgoing(pair, n):
        ann, bob = pair
        start = time.monotonic()
        ann.type(line.format(f"reply{n}"))
        bob.next_frame(lambda frame: frame["payload"].get("text") == f"reply{n}")
        milliseconds = 1000 * (time.monotonic() - start)
        incoming(pair, f"-{n}")  # Reads what the client has printed meanwhile.
        return milliseconds

    with ExitStack() as stack:
        pairs = []
        for team in teams:
            ann = stack.enter_context(closing(open_client(team)))
            ann.type(opening)
            pairs.append((ann, stack.enter_context(closing(team.connect("bob")[0]))))
        time.sleep(3)  # The client loads its lists in the background.
        table.measure("an incoming message", pairs, incoming, QUICK_SAMPLES, has_target=True)
        table.measure("an outgoing message", pairs, outgoing, QUICK_SAMPLES, has_target=True)


def measure_terminal_clients(table, teams):
    table.heading("console, ms")
    table.measure("the start", teams, console_start, SLOW_SAMPLES)
    measure_messages(table, teams, lambda team: Console(team.cluster), "/room #big\r", "{}\r")
    table.heading("IRC, ms")
    table.measure(
        "a sign-in, until all rooms are joined",
        teams,
        lambda team, _: start_ms(lambda: IrcClient(team)),
        SLOW_SAMPLES,
    )
    measure_messages(table, teams, IrcClient, "", "PRIVMSG #big :{}\r\n")


def withdrawal(bob, n):
    bob.ask("SEND", {"to": "#big", "text": "a mistake"}, f"mistake-{n}")
    return elapsed_ms(lambda: bob.ask("WITHDRAW", {}, f"mistake-{n}"))


def edit(bob, _):
    seq = bob.ask("SEND", {"to": "#big", "text": "a tpyo"})["seq"]
    change = {"conversation": "#big", "seq": seq, "old_text": "a tpyo", "text": "a typo"}
    return elapsed_ms(lambda: bob.ask("EDIT", change))


def list_change(bob, _):
    def add_and_remove():
        bob.ask("SET_PREFERENCE", {"name": "highlight", "add": "build", "value": "build"})
        bob.ask("SET_PREFERENCE", {"name": "highlight", "remove": "build", "value": ""})

    return elapsed_ms(add_and_remove)


def leave_and_return(bob, _):
    def both():
        bob.ask("LEAVE_ROOM", {"room": "#big"})
        bob.ask("JOIN_ROOM", {"room": "#big"})

    return elapsed_ms(both)


def resumption(team, rooms):
    """Times a login that has missed a message in each of the rooms, until CAUGHT_UP."""
    ann, login = team.connect("ann")
    ann.close()
    with closing(team.connect("bob")[0]) as bob:
        for room in rooms:
            bob.ask("SEND", {"to": room, "text": "while you were away"})
    start = time.monotonic()
    with closing(team.connect("ann", cursor=login["cursor"], mark_end=True)[0]) as ann:
        ann.next_frame(lambda frame: frame["type"] == "CAUGHT_UP")
        return 1000 * (time.monotonic() - start)


def measure_requests(table, teams):
    table.heading("requests, ms")
    with ExitStack() as stack:
        bobs = [stack.enter_context(closing(team.connect("bob")[0])) for team in teams]
        for name, sample in [
            ("WITHDRAW", withdrawal),
            ("EDIT with old_text", edit),
            ("adding a word to a list, and removing it", list_change),
            ("leaving the large room, and returning", leave_and_return),
        ]:
            table.measure(name, bobs, sample, QUICK_SAMPLES, has_target=True)
    table.measure("resuming, with nothing missed", teams, lambda team, _: resumption(team, []))
    table.measure(
        "resuming, with a message missed in each room",
        teams,
        lambda team, _: resumption(team, team.rooms),
        SLOW_SAMPLES,
    )


def addition_times(team):
    """Returns the time of adding everyone to a room, and the longest SEND of another user meanwhile."""
    team.cluster.run("user", "admin", "ann")
    with ExitStack() as stack:
        ann = stack.enter_context(closing(Connection(team.cluster.port)))
        ann.ask("LOGIN", {"username": "ann", "password": PASSWORD})
        ann.ask("CREATE_ROOM", {"room": "#everyone"})
        ann.ask("SEND", {"to": "#everyone", "text": "welcome"})
        bob = stack.enter_context(closing(team.connect("bob")[0]))

        def add_everyone():
            while ann.ask("ADD_ACCOUNTS", {"room": "#everyone", "everyone": True})["more"]:
                pass

        def send():
            bob.ask("SEND", {"to": "@bob", "text": "hi"})

        send()
        addition = stack.enter_context(ThreadPoolExecutor()).submit(elapsed_ms, add_everyone)
        longest = elapsed_ms(send)
        while not addition.done():
            longest = max(longest, elapsed_ms(send))
        if (
            ann.ask("ROOMS", {"pattern": "#everyone"})["rooms"][0]["members"]
            != len(team.members) + 2
        ):
            sys.exit("not everyone was added")
        ann.ask("DELETE_ROOM", {"room": "#everyone"})
    team.cluster.run("user", "admin", "ann", "--remove")
    return addition.result(), longest


def measure_addition(table, teams):
    table.heading("adding everyone to a room, ms of one run")
    times, longest = zip(*map(addition_times, teams), strict=True)
    table.row("all requests", *times, limit=ADDITION_MS_MAX)
    table.row("  the longest SEND meanwhile", *longest, limit=COST_MS_MAX)


def command_times(team, words):
    """Returns the time of a command, and the longest response time of a user who writes meanwhile."""
    with closing(team.connect("bob")[0]) as bob, ThreadPoolExecutor() as executor:
        command = executor.submit(elapsed_ms, lambda: team.cluster.run(*words))
        longest = 0
        while not command.done():
            longest = max(
                longest, elapsed_ms(lambda: bob.ask("SEND", {"to": "@bob", "text": "hi"}))
            )
            time.sleep(0.02)
        return command.result(), longest


def measure_commands(table, teams):
    table.heading("commands, ms of one run")
    for words in [
        ["room", "list"],
        ["user", "list"],
        ["user", "export", AUTHOR],
        ["user", "delete", AUTHOR, "--messages", "--yes"],
        ["room", "delete", "#big", "--yes"],
    ]:
        times, longest = zip(*(command_times(team, words) for team in teams), strict=True)
        table.row(" ".join(words), *times)
        table.row("  the longest SEND meanwhile", *longest)


def import_veteran(team):
    """Imports the account `veteran`, with as many messages of its own as the large room has."""
    export = team.cluster.directory / "veteran.jsonl"
    channels = [{"name": "diary", "roles": "channel_user"}]
    post = {"team": "v", "channel": "diary", "user": "veteran", "message": "done"}
    lines = [
        ("version", 1),
        ("team", {"name": "v", "display_name": "V", "type": "O", "allow_open_invite": True}),
        ("channel", {"team": "v", "name": "diary", "display_name": "diary", "type": "O"}),
        ("user", {"username": "veteran", "teams": [{"name": "v", "channels": channels}]}),
        *(
            ("post", {**post, "create_at": 1_700_000_000_000 + 1000 * n})
            for n in range(team.messages)
        ),
    ]
    export.write_text(
        "".join(json.dumps({"type": kind, kind: value}) + "\n" for kind, value in lines)
    )
    options = ["--owner", "ann", "--yes", "--allow-open-registration"]
    team.cluster.run("import", str(export), "--folder", f"{export}.work", *options)
    team.cluster.await_search_index()


def rename_times(team, kind, field, old, new):
    """Returns the time of a rename, and the longest SEND of another user meanwhile. Renames it back."""
    with ExitStack() as stack:
        ann = stack.enter_context(closing(Connection(team.cluster.port)))
        ann.ask("LOGIN", {"username": "ann", "password": PASSWORD})
        bob = stack.enter_context(closing(team.connect("bob")[0]))

        def send():
            bob.ask("SEND", {"to": "@bob", "text": "hi"})

        send()
        pool = stack.enter_context(ThreadPoolExecutor())
        rename = pool.submit(elapsed_ms, lambda: ann.ask(kind, {field: old, "name": new}))
        longest = elapsed_ms(send)
        while not rename.done():
            longest = max(longest, elapsed_ms(send))
        ann.ask(kind, {field: new, "name": old})
    return rename.result(), longest


def measure_renames(table, teams):
    """A rename may take a second, and delay another user's SEND by 100 ms."""
    for team in teams:
        import_veteran(team)
        team.cluster.run("user", "admin", "ann")
        team.cluster.run("user", "owner", "#big", "ann")
    table.heading("renaming, ms of one run")
    for name, *rename in (
        (
            "an account with as many messages as #big",
            "RENAME_ACCOUNT",
            "username",
            "veteran",
            "elder",
        ),
        ("#big", "RENAME_ROOM", "room", "#big", "#huge"),
    ):
        times, longest = zip(*(rename_times(team, *rename) for team in teams), strict=True)
        table.row(name, *times, limit=RENAME_MS_MAX)
        table.row("  the longest SEND meanwhile", *longest, limit=COST_MS_MAX)


# In this order, because the commands delete the data.
PARTS = {
    "web": measure_web_client,
    "terminal": measure_terminal_clients,
    "requests": measure_requests,
    "addition": measure_addition,
    "renaming": measure_renames,
    "commands": measure_commands,
}


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--only", choices=PARTS, help="run one part")
    only = parser.parse_args().only
    with tempfile.TemporaryDirectory(prefix="holdfast-team-") as directory, ExitStack() as stack:
        teams = [
            Team(Path(directory, "usual"), 1, 28491),
            Team(Path(directory, "large"), 10, 28495),
        ]
        for team in teams:
            stack.callback(team.cluster.run, "down")
            team.cluster.run("up", "--wait", str(TIMEOUT_SECONDS))
            team.fill()
        for team in teams:
            team.cluster.await_search_index()
        table = Table()
        for name, measure in PARTS.items():
            if only in (None, name):
                measure(table, teams)
        return 1 if table.has_missed else 0


if __name__ == "__main__":
    sys.exit(main())
