# SPDX-License-Identifier: Apache-2.0
"""jaco dashboard in a real browser, and what it answers to those who may not use it."""
import http.client
import json
import os
import re
import shlex
import subprocess
import urllib.parse
import urllib.request

import pytest

import browser
from lab import JACO, Host, wait_for, write_manifest
from lab_dashboard import chromium, click, devtools, dialog, fill, finish, go, open_dashboard, show, text_of, unfold

WEB = """services:
  web:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
    deploy: {replicas: 2}
    environment: {NAME: %s}
"""
LOST = "services:\n  web:\n    image: 127.0.0.1:1/none:1\n    restart: always\n"
CRASHING = """services:
  web:
    image: jaco/test:1
    restart: always
    entrypoint: [/bin/sh, -c, 'echo starting; echo "FATAL: password=hunter2"; exit 1']
"""
SHOP = "deployment: shop\nacme: off\nroutes: [{domain: shop.localhost, service: web, port: 8080, tls: off}]\n"
OVERLAY = """deployment: hello
acme: off
routes: [{domain: hello.localhost, service: web, port: 8080, tls: off}]
jobs: [{name: tidy, schedule: "0 0 29 2 *", service: web, command: "echo tidied $NAME"}]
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
    with open_dashboard("--root", host.root) as url:
        yield url


@pytest.fixture(autouse=True)
def shown(page):
    """Print the page at the end of each test; pytest shows it if the test fails."""
    yield
    print(page.text())
    assert page.script_errors() == []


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
    for query in ("", "1/2/3", "1/0/3/", "1/60000/9999/hello", "x/60000/3/"):
        assert status(address, urllib.parse.urlsplit(address).path + "load?" + query) == 400, query


def test_page_loads_again_after_a_script_failed_to_load(page, address):
    devtools(page, "Network.enable")
    devtools(page, "Network.setBlockedURLs", urls=["*/words.js"])
    try:
        page.open("about:blank")
        page.open(address)
        wait_for("the notice", lambda: "cannot load this page" in page.text(), is_brief=True)
    finally:
        devtools(page, "Network.setBlockedURLs", urls=[])
        devtools(page, "Network.disable")
    wait_for("the page", lambda: "hello" in page.text())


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
    for words in (["node", "remove", "n1"], ["restart", "--help"], ["restart"], ["restart", "hello", "--wait"],
                  ["exec", "-i", "hello/web", "--", "rm"], [], [1]):
        assert run(*words, Jaco_Token=token) == 400, words
    assert status(address, path + "run", "POST", "{", Jaco_Token=token) == 400
    assert not [e for e in host.do("audit", "--type", "restart", "-o", "json").splitlines() if e]


def test_stored_files_can_be_read_again_but_get_no_variable_of_the_shell(address):
    request = {"words": ["config", "--jaco", "/dev/fd/3", "-f", "-"],
               "file": "deployment: x\nenvironment: prod.env\nerror_pages: pages\n",
               "input": "services: {web: {image: 'x:1', command: ['path=${PATH}.']}}\n"
                        "x-jaco-pages: {503.html: sorry}\n"}
    with urllib.request.urlopen(urllib.request.Request(address + "run", json.dumps(request).encode(),
                                                       {"Jaco-Token": address.split("/")[-2]})) as response:
        answer = response.read().decode()
    assert "path=." in answer and "sorry" in answer, answer


@pytest.fixture(scope="module")
def page(address):
    with chromium() as b:
        yield b


def audited(host, kind):
    return [json.loads(line)["event"] for line in host.do("audit", "--type", kind, "-o", "json").splitlines()]


def test_overview_shows_faults_and_supports_keyboard_navigation(page, address, host):
    go(page, address, "", "hello.localhost")
    wait_for("the verdict", lambda: page.run("return document.title") == "JACO: all is well: 1 deployment, 2 replicas")
    assert "problem" not in page.text() and text_of(page, "#user") == "local:root"
    assert text_of(page, "#cluster") == host.get("cluster", "status")["name"]
    page.press(browser.TAB, browser.ENTER)      # past the head of the page
    page.press(browser.TAB, "h", "e", "l", browser.TAB, browser.TAB, browser.ENTER)
    show(page, "hello-web-1")
    host.do("apply", "--no-wait", write_manifest(host, "lost", LOST, "deployment: lost\nacme: off\n"))
    host.do("apply", "--no-wait", write_manifest(host, "shop", CRASHING, SHOP))
    try:
        go(page, address, "", "2 problems")
        wait_for("the one with a route to be first", lambda: re.fullmatch(
            r"shop/web is down: 0 of 1 replicas running\nshop.localhost is down\nLogs\n"
            r"lost/web is down: 0 of 1 replicas running\nOpen",
            re.sub(r"\n\d+ \w+ ago", "", text_of(page, ".problems"))))
        assert text_of(page, "tbody tr").startswith("lost")
        wait_for("the cause, its output once, and the remedy", lambda: re.search(
            r"Cause: .*exited with status 1.*starting\nFATAL: password=••••••To fix it: ", page.run(
                "return document.querySelector('.problems .details').textContent")))
        go(page, address, "shop", "shop-web-0")
        wait_for("a mark of the graphs", lambda: "shop/web is down" in text_of(page, ".marks"))
        go(page, address, "shop/events", "released revision 1 by local:root")
        show(page, "shop-web-0 on n1: exited with status 1")
        assert "replica shop-web-0@n1" not in page.text()
        wait_for("the details", lambda: unfold(page) or "replica shop-web-0@n1" in page.text())
        assert "hunter2" not in page.text() and "lost-web-0" not in page.text()
        go(page, address, "", "2 problems")
    finally:
        host.delete("lost")
        host.delete("shop")
    wait_for("their end, without a reload", lambda: "problem" not in page.text())


def test_a_suggested_command_runs_from_the_page(page, address, host):
    go(page, address, "", "hello.localhost")
    click(page, "Cordon n1")
    finish(page, "Cordon")
    click(page, "1 note")
    click(page, "Uncordon: " + host.condition("cordoned", node="n1")["effect"])
    assert "jaco node uncordon n1" in finish(page, "Uncordon")
    wait_for("its end", lambda: "1 note" not in page.text())
    click(page, "Drain n1")
    assert "jaco node drain n1 --no-wait" in finish(page, "Drain")
    show(page, "draining")
    click(page, "Uncordon n1")
    finish(page, "Uncordon")
    wait_for("its end", lambda: "ready" in text_of(page, "table[aria-label=Nodes]"))


def test_rollout_progress_and_changes_are_shown(page, address, host):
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
    click(page, "Changes in revision 2")
    wait_for("the difference", lambda: "NAME: two" in page.text())
    assert "-       NAME: one" in page.text() or "-       NAME: \"one\"" in page.text(), page.text()
    page.press(browser.ESCAPE)
    wait_for("the dialog to close", lambda: not dialog(page))


def test_service_is_scaled_and_a_cancelled_dialog_returns_the_focus(page, address, host):
    go(page, address, "hello", "hello-web-1")
    click(page, "Scale web")
    page.press("3", browser.ENTER)
    assert "jaco scale hello/web 3" in finish(page)
    assert audited(host, "scale")[-1]["identity"] == "local:root"
    wait_for("the third", lambda: "hello-web-2" in page.text() and host.running("hello/web", 3))
    click(page, "Stop")
    page.press(browser.TAB, browser.ENTER)      # Cancel
    wait_for("the focus to return", lambda: page.run("return document.activeElement.textContent") == "Stop")


def test_a_job_runs_now_and_its_log_can_be_searched(page, address):
    go(page, address, "hello/jobs", "tidy")
    click(page, "Run now: hello/tidy")
    page.press(browser.ENTER)
    show(page, "hello/tidy has succeeded")
    assert "tidied" not in dialog(page) and "tidied two" in finish(page)
    wait_for("its result", lambda: "succeeded" in page.text())
    go(page, address, "hello/logs", "tidied two")
    show(page, "listening")
    fill(page, "Search", "TIDIED")
    wait_for("only that line", lambda: "listening" not in page.text() and "tidied two" in page.text())
    fill(page, "Search", "")
    click(page, "web")
    wait_for("only that service", lambda: "listening" in page.text() and "tidied" not in page.text())


def test_a_run_is_one_event_and_a_mark_and_scripts_get_the_changes_as_before(page, address, host):
    go(page, address, "hello/events", "tidy ran on n1")
    assert "hello-tidy" not in page.text() and "web scaled from 2 to 3" in page.text()
    go(page, address, "hello", "tidy ran on n1")
    wait_for("its mark", lambda: page.run("return Boolean(document.querySelector('.mark.job'))"))
    steps = "return document.querySelector('.plot svg svg').viewBox.baseVal.width"
    assert page.run(steps) < 180
    click(page, "3 h")
    wait_for("the whole range", lambda: page.run(steps) >= 180)
    words = ["events", "hello", "--since", "1h"]
    on_terminal = subprocess.run(["script", "-qec", shlex.join([JACO, "--root", host.root, *words]), "/dev/null"],
                                 stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout
    assert re.search("hello/tidy +ran on n1", on_terminal) and "replica hello-tidy" not in on_terminal
    for output in host.do(*words), host.do(*words, "-o", "json"):
        assert "replica hello-tidy" in output and "ran on n1" not in output


def test_planned_work_explains_only_faults_that_end_with_it_and_close_marks_merge(page, address):
    def fault(minute, what):
        return {"time": minute * 60000, "object": "deployment shop fault", "deployment": "shop", "what": what,
                "ends": what.partition("ended: ")[2]}

    events = [fault(1, "early: why"), fault(11, "brief: why"), fault(11, "lasting: why"), fault(12, "ended: brief"),
              fault(12, "ended: early"),
              {"time": 13 * 60000, "began": 10 * 60000, "kind": "planned", "object": "node n2", "what": "back"},
              fault(50, "ended: lasting")]
    go(page, address, "", "hello")
    assert page.run("""return Promise.all([import('./story.js'), import('./marks.js')]).then(([story, marks]) =>
        marks.grouped(story.condense(story.rowsOf(arguments[0])), 3600000).map(
            (group) => [group.kind, ...group.marks.map((one) => one.what)]))""", events) == [
        ["fault", "early: why"], ["fault", "back", "lasting: why"]]


def test_log_of_a_time_range_has_replaced_containers_and_can_be_downloaded(page, address, host, tmp_path):
    earlier = len(host.do("logs", "hello/web", "--since", "1h").splitlines())
    assert earlier > len(host.do("logs", "hello/web").splitlines())
    page.do("POST", "/goog/cdp/execute", cmd="Browser.setDownloadBehavior",
            params={"behavior": "allow", "downloadPath": str(tmp_path)})
    go(page, address, "hello/logs/web", "listening")
    click(page, "1 h")
    wait_for("all lines", lambda: text_of(page, ".log").count("\n") + 1 >= earlier)
    click(page, "Download")
    wait_for("the file", lambda: (tmp_path / "hello.log").read_text().count(" [hello-web-") >= earlier)


def open_shell(page, address, replica):
    go(page, address, "hello", replica)
    click(page, "Shell in " + replica)
    wait_for("the prompt", lambda: "#" in screen(page))


def screen(page):
    text = page.run("return document.querySelector('.screen')?.innerText || ''")
    return "\n".join(line.rstrip() for line in text.split("\n"))


def test_shell_has_a_terminal_and_ends_when_its_dialog_closes(page, address, host):
    replica = wait_for("one that runs", lambda: host.running("hello/web", 3))[0]["id"]
    programs = lambda: host.do("exec", replica, "--", "ps", "-o", "args")   # noqa: E731
    open_shell(page, address, replica)
    page.press(*"echo $NAME-$((6*7)) $TERM", browser.ENTER)
    wait_for("an answer", lambda: "two-42 xterm" in page.text())
    page.press(*"setsid sleep 4001 & sleep 4002 & vi /tmp/new", browser.ENTER)
    wait_for("the editor", lambda: "~\n~\n" in screen(page))
    page.press("i", *"written")
    wait_for("its insert mode", lambda: "\nI /tmp/new" in screen(page))
    page.press(browser.ESCAPE)      # by itself: vi ignores it if more keys come at once
    wait_for("its command mode", lambda: "\n- /tmp/new" in screen(page))
    page.press(*":w", browser.ENTER)
    wait_for("the file", lambda: host.do("exec", replica, "--", "cat", "/tmp/new") == "written\n")
    assert "vi /tmp/new" in programs() and "sleep 4002" in programs()
    click(page, "Close")
    wait_for("the end of the editor", lambda: "vi /tmp/new" not in programs() and "sleep 4002" not in programs())
    assert "sleep 4001" in programs(), "a daemon is no part of the terminal"


def test_page_reconnects_automatically(page, address, host):
    go(page, address, "", "hello.localhost")
    pid = host.pause("raftd")
    try:
        wait_for("the age of what it shows", lambda: re.search(
            r"The cluster is not responding. This page shows the state from \d+ s ago", page.text()))
        assert text_of(page, "#summary") == "no connection: state unknown"
    finally:
        os.kill(pid, 18)
    host.kill("raftd")
    wait_for("the connection", lambda: "not responding" not in text_of(page, "#age"))
    host.do("scale", "hello/web", "1")
    wait_for("a change", lambda: "1 of 1" in page.text())
