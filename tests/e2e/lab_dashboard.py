# SPDX-License-Identifier: Apache-2.0
"""Starts jaco dashboard, and uses its page in a browser.

The page changes at any time, so a control is found and used in one script.  A mouse could hit what has moved there."""
import contextlib
import ctypes
import os
import select
import shutil
import socket
import socketserver
import subprocess
import threading

import pytest

import browser
from lab import JACO, wait_for

CLONE_NEWNET = 0x40000000
NAME = "const name = (e) => e.getAttribute('aria-label') || e.textContent.trim();"
CONTROLS = "button, a, summary, label"
# Otherwise Chromium starts a renderer for each page and for its own toolbar, which doubles its CPU time.
ONE_RENDERER = ("--disable-site-isolation-trials", "--disable-software-rasterizer", "--disable-extensions",
                "--disable-features=BackForwardCache,RenderDocument,ProactivelySwapBrowsingInstance,"
                "SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,"
                "InitialWebUI,WebUIReloadButton")
SSH = """#!/bin/bash
root=$(readlink -e "$HOME/servers/${@: -2:1}") || exit 255
exec %s --root "$root" dial-stdio
"""


@contextlib.contextmanager
def open_dashboard(*options, env=None):
    """Its address.  It is served outside of the host's namespace, like the browser."""
    process = subprocess.Popen([JACO, *options, "dashboard"], stdout=subprocess.PIPE, text=True, env=env)
    try:
        yield process.stdout.readline().strip()
    finally:
        process.terminate()
        process.communicate(timeout=30)


@contextlib.contextmanager
def token_options(host, token):
    """The options of jaco that reach the API of @host with @token, through a relay into its namespace."""
    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with open("/run/netns/" + host.ns) as ns:       # only this thread enters it
                assert ctypes.CDLL(None).setns(ns.fileno(), CLONE_NEWNET) == 0
            with contextlib.suppress(OSError), socket.create_connection((host.address, 7000)) as api:
                other = {api: self.request, self.request: api}
                while True:
                    for end in select.select(list(other), [], [])[0]:
                        data = end.recv(65536)
                        if not data:
                            return
                        other[end].sendall(data)

    path = host.dir + "/token"
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as f:
        f.write(token)
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield ["--server", "%s:%d" % server.server_address, "--ca-cert", host.root + "/lib/raftd/ca.crt",
                   "--token-file", path]
        finally:
            server.shutdown()


def ssh_environment(home, *hosts):
    """With it, the context of jaco names @hosts, and a stand-in for ssh reaches those with a link in servers/."""
    (home / "servers").mkdir()
    for host in hosts:
        (home / "servers" / host.name).symlink_to(host.root)
    (home / "ssh").write_text(SSH % JACO)
    (home / "ssh").chmod(0o755)
    env = {"HOME": str(home), "TMPDIR": str(home), "PATH": "%s:/usr/bin:/bin" % home}
    subprocess.run([JACO, "context", "add", "lab", *["--server=ssh://" + host.name for host in hosts]], env=env,
                   stdout=subprocess.DEVNULL, check=True)
    return env


@contextlib.contextmanager
def chromium():
    if not shutil.which("chromedriver") or not shutil.which("chromium"):
        pytest.skip("needs chromium and chromedriver")
    with contextlib.closing(browser.Browser(*ONE_RENDERER)) as page:
        yield page


def devtools(page, command, **params):
    return page.do("POST", "/goog/cdp/execute", cmd=command, params=params)


def set_screen(page, width, height):
    devtools(page, "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)


def unfold(page, selector="details"):
    page.run("document.querySelectorAll(arguments[0]).forEach((e) => { e.open = true; })", selector)


def show(page, expected):
    wait_for(expected, lambda: expected in page.text())


def go(page, address, place, expected):
    page.open("about:blank")
    page.open(address + "#/" + place)
    show(page, expected)


def text_of(page, selector):
    return page.run("return document.querySelector(arguments[0])?.innerText || ''", selector)


def dialog(page):
    return text_of(page, "dialog")


def labels(page, selector=CONTROLS):
    return set(page.run(NAME + "return [...document.querySelectorAll(arguments[0])].map(name)", selector))


def click(page, label):
    """The first enabled control with this accessible name; while a dialog is open, only in that."""
    wait_for(label, lambda: page.run(NAME + """
        const all = (document.querySelector('dialog[open]') || document).querySelectorAll(arguments[1]);
        const found = [...all].find((e) => name(e) === arguments[0] && !e.disabled && e.checkVisibility());
        found?.focus();
        found?.click();
        return Boolean(found);""", label, CONTROLS))


def fill(page, label, value):
    wait_for(label, lambda: page.run("""
        const all = (document.querySelector('dialog[open]') || document).querySelectorAll('label > span');
        const control = [...all].find((e) => e.textContent === arguments[0])?.parentElement.control;
        if (!control) return false;
        control.value = arguments[1];
        control.dispatchEvent(new Event(control.localName === 'select' ? 'change' : 'input'));
        return true;""", label, value))


def finish(page, button=None):
    """Confirms the dialog with @button, and closes it once its command has succeeded.  Returns what it showed."""
    if button:
        click(page, button)
    wait_for("the command to end", lambda: "Done." in dialog(page) or "This failed." in dialog(page))
    unfold(page, "dialog details")
    said = dialog(page)
    assert "Done." in said, said
    click(page, "Close")
    wait_for("the dialog to close", lambda: page.run("return document.querySelector('dialog') === null"))
    return said
