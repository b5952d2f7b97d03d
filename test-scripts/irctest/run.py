"""Runs irctest against Holdfast and compares the outcome with the list of known failures.

run.py SUITE [ARGUMENT OF PYTEST]...
"""

import os
import signal
import sys
from pathlib import Path

import pluggy
import pytest

HERE = Path(__file__).resolve().parent
LIST = HERE / "not-passed.txt"
TEST_DIR = "irctest/server_tests/"

TEST_SECONDS_MAX = 60
"""The suite has no timeout of its own."""


def allow_old_pytest():
    """The suite's conftest.py uses a hook form that pytest 7 lacks. None of our tests needs the hook."""
    if tuple(map(int, pluggy.__version__.split("+")[0].split(".")[:2])) < (1, 2):
        known = pytest.hookimpl
        pytest.hookimpl = lambda *args, **options: (
            (lambda hook: hook) if "wrapper" in options else known(*args, **options)
        )


def listed():
    """Returns the known failures with their reasons. An entry may name a class, or a file to skip."""
    lines = [line.strip() for line in LIST.read_text().splitlines()]
    return dict(line.split(None, 1) for line in lines if line and not line.startswith("#"))


def is_of(test, name):
    """Returns whether a list entry matches this test by its id, its unparameterized name, or its class."""
    return test == name or test.startswith((name + "[", name + "::"))


def cause(report):
    """Returns the first line of the failure message."""
    text = str(report.longrepr[2]) if isinstance(report.longrepr, tuple) else report.longreprtext
    lines = [line[1:].strip() for line in text.splitlines() if line.startswith("E ")]
    return (lines or text.splitlines() or [""])[0]


class Outcomes:
    """Collects the outcome of each test, and aborts tests that hang."""

    def __init__(self):
        self.passed = set()
        self.others = {}

    def pytest_runtest_setup(self):
        signal.signal(signal.SIGALRM, self.on_timeout)
        signal.alarm(TEST_SECONDS_MAX)

    @staticmethod
    def on_timeout(*_):
        raise TimeoutError(f"no response within {TEST_SECONDS_MAX} s")

    def pytest_runtest_logreport(self, report):
        name = report.nodeid.removeprefix(TEST_DIR)
        if report.when == "call" and report.passed:
            self.passed.add(name)
        elif not report.passed:
            self.passed.discard(name)
            self.others[name] = report.outcome
            print(f"\n{report.outcome}: {name}: {cause(report)}", flush=True)


def main():
    suite, *options = sys.argv[1:]
    sys.dont_write_bytecode = True
    os.chdir(suite)
    sys.path[:0] = [str(Path.cwd()), str(HERE)]
    # Exit through pytest, so that the servers are stopped too.
    signal.signal(signal.SIGTERM, lambda *_: pytest.exit("ended", 1))
    allow_old_pytest()
    outcomes = Outcomes()
    reasons = listed()
    options += [f"--ignore={TEST_DIR}{name}" for name in reasons if "::" not in name]
    if not any(option.startswith(TEST_DIR) for option in options):
        options.append(TEST_DIR)
    markers = "not implementation-specific and not deprecated and not strict"
    arguments = ["-p", "no:cacheprovider", "-q", "--controller", "holdfast", "-m", markers, *options]
    status = pytest.main(arguments, plugins=[outcomes])
    if status not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
        return int(status)
    news = [test for test in outcomes.others if not any(is_of(test, name) for name in reasons)]
    mended = [
        name
        for name in reasons
        if any(is_of(test, name) for test in outcomes.passed) and not any(is_of(test, name) for test in outcomes.others)
    ]
    for test in sorted(news):
        print(f"{outcomes.others[test]}, but not listed: {test}")
    for name in sorted(mended):
        print(f"passed, but listed: {name}")
    print(f"{len(outcomes.passed)} passed, {len(news)} failed, {len(outcomes.others) - len(news)} listed as not passed")
    return 1 if news or mended else 0


if __name__ == "__main__":
    sys.exit(main())
