"""Headless Chromium, driven by its DevTools protocol over a pipe. It can reach only 127.0.0.1."""
import base64
import json
import os
import shutil
import subprocess
import time

from harness import WAIT_S, Wrong, check

FLAGS = """--headless --remote-debugging-pipe --disable-gpu --disable-quic --no-first-run
    --disable-background-networking --disable-component-update --disable-sync --no-proxy-server
    --disable-dev-shm-usage --disable-extensions --hide-scrollbars""".split()
KEY_CODES = {"Tab": 9, "Enter": 13}


class Browser:
    def __init__(self, place):
        chromium = shutil.which("chromium")
        if not chromium:
            raise Wrong("chromium is not installed")
        self.running = place.start(
            "-c", 'exec "$@" 3<&0 4>&1 </dev/null >&2', "sh", chromium, *FLAGS,
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            f"--user-data-dir={place / 'chromium'}", *(["--no-sandbox"] * (os.geteuid() == 0)),
            "about:blank", program="sh", env={"TZ": "UTC", "HOME": str(place.folder)},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.unread, self.calls, self.session = b"", 0, {}
        self.faults = []  # exceptions of the page, and what its security policy blocked
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)
        for domain in ("Runtime", "Log", "Performance"):
            self.call(f"{domain}.enable")
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)
        self.look(1280, 800)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.running.process.stdin.close()  # Chromium ends when its pipe does
        self.running.wait(may_die=True)
        check(kind or not self.faults, "the page failed: {}", self.faults)

    def receive(self):
        while b"\0" not in self.unread:
            piece = self.running.process.stdout.read1()
            check(piece, "Chromium has ended:\n{}", piece or self.running.err()[-2000:])
            self.unread += piece
        text, self.unread = self.unread.split(b"\0", 1)
        message = json.loads(text)
        event = message.get("params", {})
        if "exceptionDetails" in event or event.get("entry", {}).get("source") == "security":
            self.faults.append(event)
        return message

    def call(self, method, may_fail=False, **params):
        self.calls += 1
        request = {"id": self.calls, "method": method, "params": params, **self.session}
        self.running.process.stdin.write(json.dumps(request).encode() + b"\0")
        self.running.process.stdin.flush()
        while (message := self.receive()).get("id") != self.calls:
            pass
        check(may_fail or "result" in message, "{}: {}", method, message)
        return message.get("result", {})

    def look(self, width, height, scheme="light", scale=1):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=scale, mobile=width < 600)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])

    def open(self, url):
        self.call("Page.navigate", url=url)

    def value(self, expression):
        """None if it throws, or while the page loads."""
        answer = self.call("Runtime.evaluate", may_fail=True, expression=expression,
                           returnByValue=True, awaitPromise=True)
        return None if "exceptionDetails" in answer else answer.get("result", {}).get("value")

    def wait(self, expression, is_wanted=bool):
        end = time.monotonic() + WAIT_S
        while (value := self.value(expression)) is None or not is_wanted(value):
            check(time.monotonic() < end and not self.faults, "{} is {!r}; faults: {}", expression,
                  value, self.faults)
            time.sleep(0.05)
        return value

    def reads(self, selector, wanted):
        """Wait until the elements show a list of texts, or until one of them contains a text."""
        self.wait(f"[...document.querySelectorAll({selector!r})]"
                  r".map((e) => (e.innerText ?? e.textContent).trim().replace(/\s+/g, ' '))",
                  lambda texts: texts == wanted if isinstance(wanted, list)
                  else any(wanted in text for text in texts))

    def click(self, selector, text=""):
        x, y = self.wait(f"""{{
            const element = [...document.querySelectorAll({selector!r})]
                .find((e) => e.textContent.includes({text!r}));
            element.scrollIntoView({{ block: "nearest" }});
            const box = element.getBoundingClientRect();
            new Promise((resolve) => requestAnimationFrame(() =>
                resolve([box.x + box.width / 2, box.y + box.height / 2])));
        }}""")
        for kind in ("mousePressed", "mouseReleased"):
            self.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)

    def press(self, *keys):
        for key in keys:
            text = {"Enter": "\r"}.get(key, key if len(key) == 1 else "")
            for kind in ("keyDown", "keyUp"):
                self.call("Input.dispatchKeyEvent", type=kind, key=key, text=text,
                          windowsVirtualKeyCode=KEY_CODES.get(key, 0))

    def picture(self):
        return base64.b64decode(self.call("Page.captureScreenshot")["data"])
