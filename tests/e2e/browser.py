# SPDX-License-Identifier: Apache-2.0
"""Headless Chromium and Firefox over the WebDriver protocol (W3C), without a library."""
import base64
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

from ports import free_port
from waiting import wait_for

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--window-size=1100,1000"]
OPEN = urllib.request.build_opener(urllib.request.ProxyHandler({}))
TAB, ENTER, ESCAPE, SHIFT, CONTROL, LEFT = "\ue004", "\ue007", "\ue00c", "\ue008", "\ue009", "\ue012"


class Browser:
    def __init__(self, *flags, launcher=()):
        """@launcher: the command that the driver runs under."""
        self.dir = tempfile.mkdtemp(prefix="jaco-browser-")
        self.base = "http://127.0.0.1:%d" % free_port()
        self.process = subprocess.Popen([*launcher, "chromedriver", "--port=" + self.base.split(":")[2]],
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        root = ["--no-sandbox"] if os.geteuid() == 0 else []    # it starts for root in no other way
        options = {"args": FLAGS + root + [*flags, "--user-data-dir=" + self.dir],
                   "binary": shutil.which("chromium")}
        self.session = self.ask("POST", "/session", capabilities={"alwaysMatch": {
            "goog:chromeOptions": options}})["sessionId"]

    def ask(self, method, path, **body):
        data = json.dumps(body).encode() if method == "POST" else None
        end = time.monotonic() + 30
        while True:
            try:
                with OPEN.open(urllib.request.Request(self.base + path, data, {"Content-Type": "application/json"},
                                                      method=method), timeout=120) as answer:
                    return json.load(answer)["value"]
            except urllib.error.HTTPError as e:
                raise AssertionError(e.read().decode()[:500]) from None
            except OSError:     # the driver has yet to listen
                if time.monotonic() > end:
                    raise
                time.sleep(0.05)

    def do(self, method, path, **body):
        return self.ask(method, "/session/%s%s" % (self.session, path), **body)

    def open(self, url):
        self.do("POST", "/url", url=url)

    def run(self, script, *args):
        return self.do("POST", "/execute/sync", script=script, args=list(args))

    def text(self):
        return self.run("return document.body.innerText")

    def press(self, *keys):
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.do("POST", "/actions", actions=[{"type": "key", "id": "keys", "actions": actions}])

    def hold(self, key):
        actions = [{"type": kind, "value": key} for kind in ("keyDown", "keyDown", "keyDown", "keyUp")]
        self.do("POST", "/actions", actions=[{"type": "key", "id": "keys", "actions": actions}])

    def press_with(self, held, key):
        actions = [("keyDown", held), ("keyDown", key), ("keyUp", key), ("keyUp", held)]
        self.do("POST", "/actions", actions=[{"type": "key", "id": "keys", "actions": [
            {"type": kind, "value": value} for kind, value in actions]}])

    def resize(self, width, height):
        self.do("POST", "/window/rect", width=width, height=height)

    def script_errors(self):
        """Those since the last call; Chromium only."""
        return [entry["message"] for entry in self.do("POST", "/se/log", type="browser")
                if entry["level"] == "SEVERE" and entry["source"] != "network"]

    def screenshot(self, path):
        with open(path, "wb") as f:
            f.write(base64.b64decode(self.do("GET", "/screenshot")))

    def close(self):
        try:
            self.do("DELETE", "")
        finally:
            self.process.terminate()
            self.process.wait(30)
            shutil.rmtree(self.dir, ignore_errors=True)


# Only loopback is reachable: Firefox would contact Mozilla.
PREFERENCES = {"network.proxy.type": 1, "network.proxy.http": "127.0.0.1", "network.proxy.http_port": 1,
               "network.proxy.ssl": "127.0.0.1", "network.proxy.ssl_port": 1}
COMMANDS = {"/url": "Navigate", "/execute/sync": "ExecuteScript", "/actions": "PerformActions",
            "/window/rect": "SetWindowRect", "/screenshot": "TakeScreenshot"}


class Firefox(Browser):
    """Without geckodriver, which Debian lacks and which only translates: Firefox itself accepts commands as
    "LENGTH:[0, number, command, parameters]" and answers "LENGTH:[1, number, error, result]"."""

    def __init__(self):
        self.dir = tempfile.mkdtemp(prefix="jaco-browser-")
        port = free_port()
        with open(self.dir + "/user.js", "w") as f:
            for name, value in {**PREFERENCES, "marionette.port": port}.items():
                f.write("user_pref(%s, %s);\n" % (json.dumps(name), json.dumps(value)))
        self.process = subprocess.Popen(
            ["firefox-esr", "--headless", "--marionette", "--no-remote", "--profile", self.dir],
            env={**os.environ, "HOME": self.dir}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.link = wait_for("its port", lambda: socket.create_connection(("127.0.0.1", port), 120), pause=0.05,
                             not_yet=OSError).makefile("rwb")
        self.read()
        self.command("NewSession")
        self.resize(1100, 1000)

    def read(self):
        length = b""
        while not length.endswith(b":"):
            length += self.link.read(1) or b":"
        return json.loads(self.link.read(int(length[:-1])))

    def command(self, name, **parameters):
        text = json.dumps([0, 1, "WebDriver:" + name, parameters]).encode()
        self.link.write(b"%d:%s" % (len(text), text))
        self.link.flush()
        _, _, error, result = self.read()
        assert error is None, error["message"]
        return result.get("value", result) if isinstance(result, dict) else result

    def do(self, method, path, **body):
        return self.command(COMMANDS[path], **body)

    def close(self):
        self.process.terminate()
        self.process.wait(30)
        shutil.rmtree(self.dir, ignore_errors=True)
