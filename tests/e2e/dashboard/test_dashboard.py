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
from lab_dashboard import (chromium, click, devtools, dialog, fill, finish, go, labels, open_dashboard, set_screen,
                           show, text_of, token_options, unfold)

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
PASTED = """services:
  cache: {image: "jaco/test:1", volumes: ["./data:/data"]}
  app:
    image: jaco/test:1
    expose: [8080]
    environment: ["DB_PASSWORD=${PASSWORD}"]
    volumes: [{type: bind, source: ./data, target: /shared, read_only: true}]
    secrets: [key]
secrets: {key: {content: first}}
"""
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


def test_every_control_and_table_has_an_accessible_name(page, address):
    go(page, address, "", "local:root")
    for place in ("", "hello", "hello/logs", "hello/events", "hello/volumes", "hello/revisions", "hello/jobs",
                  "hello/secrets", "hello/manifest", "-/nodes", "-/tokens", "-/new", "-/none", "%/%"):
        page.open(address + "#/" + place)
        wait_for("what it reads", lambda: "Reading" not in page.text())
        nameless = page.run("""return [...document.querySelectorAll(
            'button, table, input, select, textarea, [role]:not([role=status]), section')].filter(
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
    click(page, "Changes in revision 2")
    wait_for("the difference", lambda: "NAME: two" in page.text())
    assert "-       NAME: one" in page.text() or "-       NAME: \"one\"" in page.text(), page.text()
    page.press(browser.ESCAPE)
    wait_for("the dialog to close", lambda: not dialog(page))
    click(page, "Roll back to revision 1")
    assert "jaco rollback hello --to 1" in page.text()
    assert "revision 3 applied" in finish(page, "Roll back")
    assert audited(host, "rollback")[-1]["identity"] == "local:root"
    wait_for("the new revision", lambda: "3 (current)" in page.text())


def test_services_are_restarted_scaled_stopped_and_started(page, address, host):
    host.do("apply", "--wait", write_manifest(host, "hello", WEB % "three", OVERLAY))
    go(page, address, "hello", "hello-web-1")
    click(page, "Scale web")
    page.press("3", browser.ENTER)
    assert "jaco scale hello/web 3" in finish(page)
    wait_for("the third", lambda: "hello-web-2" in page.text())
    click(page, "Restart web")
    page.press(browser.ENTER)
    assert "jaco restart hello/web" in finish(page)
    click(page, "Stop")
    page.press(browser.TAB, browser.ENTER)      # Cancel
    wait_for("the focus to return", lambda: page.run("return document.activeElement.textContent") == "Stop")
    page.press(browser.ENTER, browser.ENTER)
    finish(page)
    wait_for("the stop", lambda: "stopped" in page.text() and "hello-web-0" not in text_of(page, ".replicas"))
    go(page, address, "", "stopped")
    click(page, "Start hello")
    page.press(browser.ENTER)
    finish(page)
    wait_for("its start", lambda: host.running("hello/web", 3))
    assert [len(audited(host, kind)) > 0 for kind in ("scale", "restart")] == [True, True]


def test_a_job_runs_now_and_its_log_can_be_searched(page, address):
    go(page, address, "hello/jobs", "tidy")
    click(page, "Run now: hello/tidy")
    page.press(browser.ENTER)
    show(page, "hello/tidy has succeeded")
    assert "tidied" not in dialog(page) and "tidied three" in finish(page)
    wait_for("its result", lambda: "succeeded" in page.text())
    go(page, address, "hello/logs", "tidied three")
    show(page, "listening")
    fill(page, "Search", "TIDIED")
    wait_for("only that line", lambda: "listening" not in page.text() and "tidied three" in page.text())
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
        return {"time": minute * 60000, "object": "deployment shop fault", "deployment": "shop", "what": what}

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
    click(page, "Close")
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
    click(page, "Close")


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
    click(page, "Close")


def test_files_are_edited_planned_and_applied(page, address, host):
    go(page, address, "hello/manifest", "compose.yaml")
    click(page, "Edit")
    compose = page.run("return document.getElementById('compose').value")
    fill(page, "compose.yaml", compose.replace("image:", "imagine:"))
    click(page, "Show plan")
    show(page, "services.web.imagine")
    fill(page, "compose.yaml", compose.replace("three", "a$$b"))
    click(page, "Revisions")
    show(page, "(current)")
    click(page, "Manifest (unsaved)")
    click(page, "Show plan")
    show(page, "service web")
    click(page, "Apply this plan")
    show(page, "Requests per second")
    assert "a$b" in host.get("get", "deployment", "hello")["literal"]["compose"]
    click(page, "Manifest")
    show(page, "a$$b")


def test_pasted_file_is_deployed_with_masked_passwords_and_deleted(page, address, host):
    go(page, address, "", "hello.localhost")
    click(page, "New deployment")
    fill(page, "Compose file", PASTED.replace("./data:/data", "./app.conf:/app.conf"))
    fill(page, "Name", "notes")
    click(page, "Show plan")
    show(page, "./app.conf needs files that were not pasted")
    fill(page, "Compose file", PASTED)
    fill(page, "Name", "hello")
    show(page, "There is already a deployment hello")
    for label, value in (("Name", "notes"), ("Variables", "PASSWORD=two words"), ("Domain", "notes.localhost")):
        fill(page, label, value)
    click(page, "HTTPS, with an automatic certificate")
    click(page, "Show plan")
    show(page, "route notes.localhost/")
    click(page, "Apply this plan")
    show(page, "2 of 2 replicas ready")
    wait_for("the route", lambda: host.http("notes.localhost")[0] == 200)
    assert host.get("get", "routes", "notes")[0]["service"] == "app"
    host.do("exec", "notes/cache", "--", "touch", "/data/note")
    assert "note" in host.do("exec", "notes/app", "--", "ls", "/shared")
    wait_for("the volume", lambda: "jaco_notes_data" in host.do("volume", "list"))

    click(page, "Add domain")
    fill(page, "Domain", "http://more.localhost/")
    click(page, "HTTPS, with an automatic certificate")
    click(page, "Show plan")
    show(page, "route more.localhost/")
    assert "from Git" not in dialog(page)
    finish(page, "Apply this plan")
    wait_for("both routes", lambda: host.http("more.localhost")[0] == host.http("notes.localhost")[0] == 200)
    click(page, "Set variable of app")
    fill(page, "Name", "GREETING")
    fill(page, "Value", 'a: "$b" #ü')
    click(page, "Show plan")
    finish(page, "Apply this plan")
    wait_for("both variables", lambda: {'GREETING=a: "$b" #ü', "DB_PASSWORD=two words"} <= set(
        host.do("exec", "notes/app", "--", "env").splitlines()))
    wait_for("the same secret", lambda: host.do("exec", "notes/app", "--", "cat", "/run/secrets/key") == "first")
    go(page, address, "notes/volumes", "not backed up")
    click(page, "Set up backups for notes/data")
    show(page, "jaco backup setup")
    go(page, address, "notes", "notes-cache-0")

    click(page, "Scale cache")
    fill(page, "Replicas", "2")
    assert "scaling does not replicate it" in dialog(page) and "Scale" not in labels(page, "dialog :enabled")
    click(page, "Cancel")
    click(page, "Manifest")
    show(page, 'DB_PASSWORD: "••••••"')
    click(page, "Show the hidden value")
    show(page, "two words")
    click(page, "Edit")
    compose = wait_for("the editor", lambda: page.run("return document.getElementById('compose')?.value"))
    assert 'DB_PASSWORD: "•••1•••"' in compose and "two words" not in compose
    fill(page, "compose.yaml", compose.replace("•••1•••", "•••1••"))
    show(page, "A hidden password was only partly replaced")
    assert "Show plan" not in labels(page, "button:enabled")
    fill(page, "compose.yaml", compose)
    click(page, "Show plan")
    show(page, "Nothing would change")
    click(page, "Show passwords")
    wait_for("the password", lambda: "two words" in page.run("return document.getElementById('compose').value"))
    click(page, "Discard changes")
    click(page, "Secrets")
    click(page, "Set key")
    fill(page, "New value", "second")
    finish(page, "Set")
    wait_for("the new value", lambda: host.do("exec", "notes/app", "--", "cat", "/run/secrets/key") == "second")

    go(page, address, "notes", "notes-cache-0")
    click(page, "Delete")
    assert "Delete" not in labels(page, "dialog :enabled")
    fill(page, "To confirm, type notes", "notes")
    click(page, "Also delete the data in its volumes")
    finish(page, "Delete")
    wait_for("its end", lambda: "notes" not in host.do("get", "deployments") + host.do("volume", "list"))


def test_issued_tokens_show_only_what_they_may_use_until_revoked(page, address, host):
    host.apply(write_manifest(host, "other", "services: {web: {image: 'jaco/test:1', deploy: {replicas: 0}}}",
                              "deployment: other\n"))
    tokens = {}
    go(page, address, "-/tokens", "bootstrap")
    for name, fields in ("ann", {"Only these deployments": "hello", "Rights": ""}), ("bob", {}):
        click(page, "Issue a token")
        fill(page, "Name", name)
        for label, value in fields.items():
            fill(page, label, value)
        click(page, "Issue")
        click(page, "Show the hidden value")
        tokens[name] = re.search("[0-9a-f]{64}", finish(page))[0]
    with token_options(host, tokens["ann"]) as options, open_dashboard(*options) as url:
        go(page, url, "", "ann (only hello)")
        assert "other" not in page.text()
        assert not {"Nodes", "Tokens", "New deployment", "Drain n1"} & labels(page)
        click(page, "hello")
        wait_for("its memory", lambda: re.search(r"web [\d.]+ [KM]B", text_of(page, "[aria-label=Memory]")))
        assert {"Stop", "Scale web", "Secrets"} <= labels(page)
    with token_options(host, tokens["bob"]) as options, open_dashboard(*options) as url:
        for place, expected in (("", "other"), ("hello", "hello-web-0"), ("hello/revisions", "(current)"),
                                ("hello/jobs", "tidy"), ("hello/manifest", "compose.yaml"), ("-/tokens", "ann")):
            page.open(url + "#/" + place)
            show(page, expected)
            assert text_of(page, "#user") == "bob (read-only)"
            assert not [label for label in labels(page, "button, a.button") if not re.match(
                r"Open|Logs|Changes|Last runs|Show the hidden|Sign out|\d+ [hd]$|Other|Auto", label)], place
    go(page, address, "-/tokens", "bootstrap")
    click(page, "Revoke bob")
    finish(page, "Revoke")
    show(page, "revoked")
    assert [token["identity"] for token in host.get("token", "list") if token.get("revoked")] == ["bob"]
    host.delete("other")


def test_page_loads_less_than_250_kb_and_fits_a_phone(page, address):
    set_screen(page, 390, 800)
    try:
        go(page, address, "", "hello.localhost")
        for place, expected in (("", "hello.localhost"), ("hello", "CPU, of one processor"),
                                ("hello/events", "released revision"), ("hello/logs", "listening")):
            page.open(address + "#/" + place)
            show(page, expected)
            assert page.run("return document.documentElement.scrollWidth") <= 390, place
        assert page.run("return document.querySelector('.log').getBoundingClientRect().top") < 200
        click(page, "Options")
        click(page, "1 h")
    finally:
        devtools(page, "Emulation.clearDeviceMetricsOverride")
    assert 50000 < page.run("return performance.getEntries().filter(e => /\\.(js|css)$/.test(e.name))"
                            ".reduce((sum, e) => sum + e.decodedBodySize, 0)") < 250000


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
