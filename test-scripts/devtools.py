"""Drives Chromium through its DevTools protocol, for benchmarks that need its CPU time."""

import json
import os
import subprocess
import sys

FLAGS = [
    "--headless=new",
    "--remote-debugging-pipe",
    "--window-size=1200,1000",
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
    # Headless Chromium would otherwise report a device without a mouse.
    "--blink-settings=primaryHoverType=2,availableHoverTypes=2",
]


class Chromium:
    def __init__(self, profile):
        flags = [*FLAGS, f"--user-data-dir={profile}"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")
        # The protocol uses the file descriptors 3 and 4.
        self.process = subprocess.Popen(
            ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "sh", *flags],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.received = b""

    def ask(self, method, parameters, **envelope):
        request = {"id": 1, "method": method, "params": parameters, **envelope}
        self.process.stdin.write(json.dumps(request).encode() + b"\0")
        self.process.stdin.flush()
        while "id" not in (frame := self.next_frame()):
            pass
        if "error" in frame:
            sys.exit(f"{method} failed: {frame['error']}")
        return frame["result"]

    def next_frame(self):
        while b"\0" not in self.received:
            self.received += self.process.stdout.read1() or sys.exit("Chromium has exited")
        frame, self.received = self.received.split(b"\0", 1)
        return json.loads(frame)

    def close(self):
        self.ask("Browser.close", {})
        self.process.communicate()


class Tab:
    """A tab with its own storage and process, which always has the focus."""

    def __init__(self, chromium):
        self.chromium = chromium
        context = chromium.ask("Target.createBrowserContext", {})
        target = chromium.ask("Target.createTarget", {"url": "about:blank", **context})
        self.session = chromium.ask("Target.attachToTarget", {**target, "flatten": True})
        self.ask("Page.enable")
        self.ask("Performance.enable", timeDomain="threadTicks")
        self.ask("Emulation.setFocusEmulationEnabled", enabled=True)

    def ask(self, method, **parameters):
        return self.chromium.ask(method, parameters, **self.session)

    def value(self, script):
        result = self.ask("Runtime.evaluate", expression=script, returnByValue=True)
        if "exceptionDetails" in result:
            sys.exit(f"{script} failed: {result['result']}")
        return result["result"].get("value")

    def cpu_ms(self):
        """Returns the CPU time of the page's main thread: scripts, styles, layout and painting."""
        metrics = self.ask("Performance.getMetrics")["metrics"]
        return 1000 * next(one["value"] for one in metrics if one["name"] == "ThreadTime")

    def click(self, selector):
        x, y = self.value(
            f"(box => [box.x + box.width / 2, box.y + box.height / 2])"
            f"(document.querySelector({json.dumps(selector)}).getBoundingClientRect())"
        )
        for kind in ("mousePressed", "mouseReleased"):
            self.ask("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)

    def press(self, key):
        self.ask("Input.dispatchKeyEvent", type="keyDown", key=key, text=key)
        self.ask("Input.dispatchKeyEvent", type="keyUp", key=key)

    def press_escape(self):
        for kind in ("rawKeyDown", "keyUp"):
            self.ask("Input.dispatchKeyEvent", type=kind, key="Escape", windowsVirtualKeyCode=27)
