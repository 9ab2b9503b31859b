# SPDX-License-Identifier: Apache-2.0
"""jaco dashboard in a real browser, and what it answers to those who may not use it."""
import http.client
import json
import os
import re
import shutil
import subprocess
import urllib.parse

import pytest

import browser
from lab import JACO, Host, wait_for, write_manifest

WEB = """services:
  web:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
    deploy: {replicas: 2}
    environment: {NAME: %s}
"""
LOST = "services:\n  web:\n    image: 127.0.0.1:1/none:1\n    restart: always\n"
OVERLAY = """deployment: hello
acme: off
routes: [{domain: hello.localhost, service: web, port: 8080, tls: off}]
jobs: [{name: tidy, schedule: "@yearly", service: web, command: "echo tidied $NAME"}]
"""


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    h = Host()
    try:
        h.start()
        h.init()
        h.apply(write_manifest(h, "hello", WEB % "one", OVERLAY))
        yield h
    finally:
        h.close()


@pytest.fixture(scope="module")
def address(host):
    """The page is served outside of the host's namespace: only the control socket is shared."""
    process = subprocess.Popen([JACO, "--root", host.root, "dashboard"], stdout=subprocess.PIPE, text=True)
    yield process.stdout.readline().strip()
    process.terminate()
    process.wait(30)


@pytest.fixture(autouse=True)
def shown(page):
    """Print the page at the end of each test; pytest shows it if the test fails."""
    yield
    print(page.text())


def status(address, path=None, method="GET", body=None, **headers):
    url = urllib.parse.urlsplit(address)
    link = http.client.HTTPConnection(url.hostname, url.port, timeout=30)
    link.request(method, url.path if path is None else path, body,
                 headers={name.replace("_", "-"): value for name, value in headers.items()})
    answer = link.getresponse()
    link.close()
    return answer.status


def test_dashboard_requires_secret_url_and_rejects_cross_origin_requests(address):
    assert re.fullmatch(r"http://127\.0\.0\.1:\d+/[\w-]{32}/", address)
    port = urllib.parse.urlsplit(address).port
    mine = "http://127.0.0.1:%d" % port
    assert status(address) == 200 and status(address, Host="localhost:%d" % port) == 200
    assert status(address, Origin=mine, Sec_Fetch_Site="same-origin") == 200
    for path in ("/", "/news", "/" + "A" * 32 + "/", urllib.parse.urlsplit(address).path[:-2] + "/"):
        assert status(address, path) == 404, path
    assert status(address, Host="rebound.example:%d" % port) == 403
    assert status(address, Origin="http://evil.example") == 403
    assert status(address, Origin="null") == 403
    assert status(address, Origin="http://%s.example" % ".".join(["a" * 60] * 4)) == 403
    assert status(address, Sec_Fetch_Site="cross-site") == 403
    assert status(address, urllib.parse.urlsplit(address).path + "revision?../x") == 404
    assert status(address, urllib.parse.urlsplit(address).path + "revision?%00") == 400


def test_commands_require_the_page_token_and_are_limited_to_an_allowlist(address, host):
    path = urllib.parse.urlsplit(address).path
    token = path.strip("/")

    def run(*words, **headers):
        return status(address, path + "run", "POST", json.dumps({"words": words}), **headers)
    assert run("restart", "hello") == 403
    assert run("restart", "hello", Jaco_Token="A" * 32) == 403
    assert run("restart", "hello", Jaco_Token=token, Origin="http://evil.example") == 403
    assert run("restart", "hello", Jaco_Token=token, Sec_Fetch_Site="same-site") == 403
    assert status(address, path + "run") == 404
    for words in (["delete", "hello", "--yes"], ["restart", "--help"], ["restart"], ["restart", "hello", "--wait"],
                  ["exec", "-i", "hello/web", "--", "rm"], [], [1]):
        assert run(*words, Jaco_Token=token) == 400, words
    assert status(address, path + "run", "POST", "{", Jaco_Token=token) == 400
    assert not [e for e in host.do("audit", "--type", "restart", "-o", "json").splitlines() if e]


@pytest.fixture(scope="module")
def page(address):
    if not shutil.which("chromedriver") or not shutil.which("chromium"):
        pytest.skip("needs chromium and chromedriver")
    b = browser.Browser()
    yield b
    b.close()


def go(page, address, place, expected):
    page.open("about:blank")
    page.open(address + "#/" + place)
    wait_for(expected, lambda: expected in page.text())


def finish(page):
    """What the command of a dialog printed; closes it."""
    wait_for("the command to end", lambda: "Done." in page.text() or "This failed." in page.text())
    said = page.run("return document.querySelector('dialog').innerText")
    assert "Done." in said, said
    page.press(browser.ENTER)
    wait_for("the dialog to close", lambda: page.run("return document.querySelector('dialog') === null"))
    return said


def audited(host, kind):
    return [json.loads(line)["event"] for line in host.do("audit", "--type", kind, "-o", "json").splitlines()]


def test_overview_shows_faults_and_supports_keyboard_navigation(page, address, host):
    go(page, address, "", "hello.localhost")
    assert page.run("return document.title") == "JACO: all is well: 1 deployment, 2 replicas"
    assert "problem" not in page.text() and "Live" in page.text()
    page.click("Show backups")
    wait_for("the list", lambda: "There are no backups" in page.text())
    page.open(address)
    wait_for("the page", lambda: "hello.localhost" in page.text())
    page.press(browser.TAB, browser.ENTER)      # past the head of the page
    page.press(browser.TAB, "h", "e", "l", browser.TAB, browser.ENTER)
    wait_for("its page", lambda: "hello-web-1" in page.text())
    host.do("apply", "--no-wait", write_manifest(host, "lost", LOST, "deployment: lost\nacme: off\n"))
    go(page, address, "", "1 problem")
    fault = page.run("return document.querySelector('.problems').innerText")
    assert "lost/web is down: 0 of 1 replicas running" in fault and "To fix it: " in fault
    assert page.run("return document.querySelector('tbody tr').innerText").startswith("lost")
    host.delete("lost")
    wait_for("its end, without a reload", lambda: "problem" not in page.text())


def test_log_keeps_colours_without_control_characters_and_domain_links_are_spaced(page, address, host):
    compose = r"""services:
  web:
    image: jaco/test:1
    entrypoint: [/bin/sh, -c]
    command: ['printf "\033[32mINFO\033[0m \342\200\256ready\007\n\033[31mopen\nplain\n"; exec /bin/kit http']
"""
    routes = ", ".join("{domain: %s.localhost, service: web, port: 8080, tls: off}" % name for name in ("api", "app"))
    host.apply(write_manifest(host, "loud", compose, "deployment: loud\nacme: off\nroutes: [%s]\n" % routes))
    try:
        go(page, address, "loud/logs", "plain")
        wait_for("the domains", lambda: "app.localhost" in page.text())
        assert "INFO \ufffdready\ufffd" in page.text() and "[32m" not in page.text()
        colours = page.run("return Object.fromEntries([...document.querySelectorAll('.log span')]"
                           ".map((part) => [part.textContent, part.style.color]))")
        assert colours["INFO"] == "rgb(127, 214, 154)" and colours["open"] and not colours["plain"]
        assert page.run("const [a, b] = [...document.querySelectorAll('p.links a')]"
                        ".map((link) => link.getBoundingClientRect());"
                        "return a.top != b.top || b.left - a.right > 4")
    finally:
        host.delete("loud")


def test_a_suggested_command_runs_from_the_page(page, address, host):
    go(page, address, "", "hello.localhost")
    page.click("Cordon n1")
    page.press(browser.ENTER)
    finish(page)
    wait_for("the note", lambda: "1 note" in page.text())
    page.click("1 note", "summary")
    page.click("Run jaco node uncordon n1")
    page.press(browser.ENTER)
    finish(page)
    wait_for("its end", lambda: "1 note" not in page.text())
    page.click("Drain n1")
    assert "jaco node drain n1 --no-wait" in page.text()
    page.press(browser.ENTER)
    finish(page)
    wait_for("the drain", lambda: "draining" in page.text())
    page.click("Uncordon n1")
    page.press(browser.ENTER)
    finish(page)
    wait_for("its end", lambda: "ready" in page.run("return document.querySelector('[aria-label=Nodes]').innerText"))


def test_every_control_and_table_has_an_accessible_name(page, address):
    for place in ("", "hello", "hello/logs", "hello/revisions", "hello/jobs", "hello/manifest"):
        go(page, address, place, "hello")
        wait_for("what it reads", lambda: "Reading" not in page.text())
        nameless = page.run("""return [...document.querySelectorAll(
            'button, table, input, textarea, [role]:not([role=status]), section')].filter(
            e => !(e.getAttribute('aria-label') || e.getAttribute('aria-labelledby') || e.textContent.trim() ||
                   (e.labels && e.labels.length))).map(e => e.outerHTML)""")
        assert nameless == [], place


def test_rollout_progress_is_shown_and_can_be_rolled_back(page, address, host):
    go(page, address, "hello", "hello-web-1")
    page.run("""window.seen = new Set();
        new MutationObserver(() => document.querySelectorAll('.rollout').forEach(
            one => window.seen.add(one.innerText.replace(/\\s+/g, ' ')))).observe(
            document.body, {subtree: true, childList: true, characterData: true})""")
    host.apply(write_manifest(host, "hello", WEB % "two", OVERLAY))
    seen = wait_for("its steps", lambda: page.run("return [...window.seen]"))
    assert any(re.match(r"Rollout of web in progress \d of 2 replaced hello-web-\d: ", line) for line in seen), seen
    wait_for("its end", lambda: "Rollout" not in page.text())
    go(page, address, "hello/revisions", "2 (current)")
    page.click("Changes in revision 2")
    wait_for("the difference", lambda: "NAME: two" in page.text())
    assert "-       NAME: one" in page.text() or "-       NAME: \"one\"" in page.text(), page.text()
    page.press(browser.ESCAPE)
    page.click("Roll back to revision 1")
    assert "jaco rollback hello --to 1" in page.text()
    page.press(browser.ENTER)
    assert "revision 3 applied" in finish(page)
    assert audited(host, "rollback")[-1]["identity"] == "local:root"
    wait_for("the new revision", lambda: "3 (current)" in page.text())


def test_services_are_restarted_scaled_stopped_and_started(page, address, host):
    host.do("apply", "--wait", write_manifest(host, "hello", WEB % "three", OVERLAY))
    go(page, address, "hello", "hello-web-1")
    page.click("Scale web")
    page.press("3", browser.ENTER)
    assert "jaco scale hello/web 3" in finish(page)
    wait_for("the third", lambda: "hello-web-2" in page.text())
    page.click("Restart web")
    page.press(browser.ENTER)
    assert "jaco restart hello/web" in finish(page)
    page.click("Stop")
    page.press(browser.TAB, browser.ENTER)      # Cancel
    wait_for("the focus to return", lambda: page.run("return document.activeElement.textContent") == "Stop")
    page.press(browser.ENTER, browser.ENTER)
    finish(page)
    wait_for("the stop", lambda: "stopped" in page.text() and "hello-web-0" not in page.text())
    go(page, address, "", "stopped")
    page.click("Start hello")   # the window is too narrow for the column that has it otherwise
    page.press(browser.ENTER)
    finish(page)
    wait_for("its start", lambda: host.running("hello/web", 3))
    assert [len(audited(host, kind)) > 0 for kind in ("scale", "restart")] == [True, True]


def test_a_job_runs_now_and_its_log_can_be_searched(page, address):
    go(page, address, "hello/jobs", "tidy")
    page.click("Run now: hello/tidy")
    page.press(browser.ENTER)
    assert "tidied three" in finish(page)
    wait_for("its result", lambda: "succeeded" in page.text())
    go(page, address, "hello/logs", "tidied three")
    assert "listening" in page.text()
    page.click("Search", "label")
    page.press(*"TIDIED")
    assert "listening" not in page.text() and "tidied three" in page.text()


def open_shell(page, address, replica):
    go(page, address, "hello", replica)
    page.click("Shell in " + replica)
    wait_for("the prompt", lambda: "#" in screen(page))


def screen(page):
    text = page.run("return document.querySelector('.screen')?.innerText || ''")
    return "\n".join(line.rstrip() for line in text.split("\n"))


def test_shell_has_a_terminal_and_ends_when_its_dialog_closes(page, address, host):
    replica = wait_for("one that runs", lambda: host.running("hello/web", 3))[0]["id"]
    programs = lambda: host.do("exec", replica, "--", "ps", "-o", "args")   # noqa: E731
    open_shell(page, address, replica)
    page.press(*"echo $NAME-$((6*7)) $TERM", browser.ENTER)
    wait_for("an answer", lambda: "three-42 xterm" in page.text())
    page.press(*"setsid sleep 4001 & sleep 4002 & vi /tmp/new", browser.ENTER)
    wait_for("the editor", lambda: "~\n~\n" in screen(page))
    page.press("i", *"written")
    wait_for("its insert mode", lambda: "\nI /tmp/new" in screen(page))
    page.press(browser.ESCAPE)      # by itself: vi ignores it if more keys come at once
    wait_for("its command mode", lambda: "\n- /tmp/new" in screen(page))
    page.press(*":w", browser.ENTER)
    wait_for("the file", lambda: host.do("exec", replica, "--", "cat", "/tmp/new") == "written\n")
    assert "vi /tmp/new" in programs() and "sleep 4002" in programs()
    page.click("Close")
    wait_for("the end of the editor", lambda: "vi /tmp/new" not in programs() and "sleep 4002" not in programs())
    assert "sleep 4001" in programs(), "a daemon is no part of the terminal"


def test_terminal_renders_colours_unicode_and_full_screen_programs(page, address, host):
    replica = wait_for("one that runs", lambda: host.running("hello/web", 3))[0]["id"]
    open_shell(page, address, replica)
    page.press(*r"clear; printf '\033[31mred\033[0m\033[5Cfar\033[7Dnear\n'; echo grün 日本 é", browser.ENTER)
    wait_for("the text", lambda: "red nearfar\ngrün 日本 é\n" in screen(page))
    assert page.run("""return [...document.querySelectorAll('.screen span')].find(
        e => e.textContent === 'red').style.color""") == "rgb(255, 123, 114)"
    page.press(*r"printf '\033[12'; clear; echo $((6*7))", browser.ENTER)
    wait_for("what follows an unfinished sequence", lambda: "42\n" in screen(page))
    page.press(*"top", browser.ENTER)
    wait_for("top", lambda: "PID  PPID USER" in screen(page))
    page.resize(700, 700)
    page.press("q", *"clear; stty size", browser.ENTER)
    try:
        size = wait_for("its size", lambda: re.search(r"^(\d+) (\d+)\n", screen(page), re.M))
        assert 10 < int(size[1]) < 25 and 60 < int(size[2]) < 80
    finally:
        page.resize(1100, 1000)
    page.click("Close")


def test_a_long_text_is_pasted_whole(page, address, host):
    replica = wait_for("one that runs", lambda: host.running("hello/web", 3))[0]["id"]
    text = "".join("line %d 😀ü\n" % i for i in range(500))
    open_shell(page, address, replica)
    page.run("""const source = document.createElement('textarea');
                document.querySelector('dialog').append(source);
                source.value = arguments[0];
                source.select()""", text)
    page.press_with(browser.CONTROL, "c")
    page.run("document.querySelector('.terminal textarea').focus()")
    page.press(*"cat > /tmp/pasted", browser.ENTER)
    page.press_with(browser.CONTROL, "v")
    wait_for("all of it", lambda: host.do("exec", replica, "--", "cat", "/tmp/pasted") == text)
    page.click("Close")


def test_files_are_edited_planned_and_applied(page, address, host):
    go(page, address, "hello/manifest", "compose.yaml")
    change = """const area = document.getElementById('compose');
                area.value = area.value.replace(arguments[0], () => arguments[1]);
                area.dispatchEvent(new Event('input', {bubbles: true}));"""
    page.run(change, "image:", "imagine:")
    page.click("Show plan")
    wait_for("the error", lambda: "services.web.imagine" in page.text())
    page.run(change, "imagine:", "image:")
    page.run(change, "three", "a$$b")
    page.click("Show plan")
    wait_for("the plan", lambda: "service web" in page.text())
    page.click("Apply this plan")
    wait_for("its end", lambda: "applied" in page.text())
    record = host.get("get", "deployment", "hello")["literal"]
    assert "a$b" in record["compose"]
    go(page, address, "hello/manifest", "compose.yaml")
    assert "a$$b" in page.run("return document.getElementById('compose').value")


def test_page_reconnects_automatically(page, address, host):
    go(page, address, "", "hello.localhost")
    pid = host.pause("raftd")
    try:
        wait_for("the age of what it shows", lambda: re.search(
            r"The cluster is not responding. This page shows the state from \d+ s ago", page.text()))
    finally:
        os.kill(pid, 18)
    host.kill("raftd")
    wait_for("the connection", lambda: "Live" in page.text())
    host.do("scale", "hello/web", "1")
    wait_for("a change", lambda: "1 of 1" in page.text())
