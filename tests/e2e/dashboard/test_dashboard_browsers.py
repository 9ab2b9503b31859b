# SPDX-License-Identifier: Apache-2.0
"""Every action of the dashboard with the keyboard only, in Chromium and Firefox."""
import re
import shutil

import pytest

import browser
from lab import one_node, wait_for, write_manifest
from lab_dashboard import chromium, show, text_of
from test_dashboard import address  # noqa: F401 - the fixture

COMPOSE = """services:
  web:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
    environment: {NAME: %s}
"""
OVERLAY = """deployment: hello
acme: off
jobs: [{name: tidy, schedule: "0 0 29 2 *", service: web, command: "echo tidied $NAME"}]
"""
FOCUSED = """const e = document.activeElement;
return e.getAttribute('aria-label') || (e.labels && e.labels.length ? e.labels[0].innerText.trim() : e.innerText);"""


@pytest.fixture(scope="module")
def host():
    with one_node("test") as h:
        yield h


@pytest.fixture
def page(address):  # noqa: F811
    with chromium() as b:
        b.open(address)
        yield b


def reach(page, name):
    """Press Tab until the element is focused."""
    seen = []
    while len(seen) < 100:
        page.press(browser.TAB)
        seen.append(page.run(FOCUSED))
        if seen[-1] == name:
            return
    raise AssertionError("no Tab leads to %s, but to %s" % (name, seen))


def enter(page, name, *expected):
    script = "return %s" % (expected[0] if expected else "document.body.innerText.includes(arguments[0])")
    page.press(browser.ENTER)
    wait_for(name, lambda: page.run(script, name))


def follow(page, name, expected):
    wait_for(name, lambda: name in page.text())
    reach(page, name)
    enter(page, expected)


def act(page, name, *keys):
    """Type @keys into the dialog and confirm it with Enter.  Returns what the command printed."""
    wait_for(name, lambda: page.run("return [...document.querySelectorAll('button')].some("
                                    "e => (e.getAttribute('aria-label') || e.innerText) === arguments[0])", name))
    reach(page, name)
    enter(page, "the dialog", "document.querySelector('dialog .command') !== null")
    page.press(*keys)
    enter(page, "the command", "document.querySelector('dialog [aria-label=Output]') !== null")
    wait_for("the end of " + name, lambda: re.search(r"\n(Done|This failed)\.", page.text()))
    said = page.run("return document.querySelector('dialog').textContent")
    assert "Done." in said, said
    enter(page, "its end", "document.querySelector('dialog') === null")
    assert page.run("return document.activeElement.closest('main') !== null"), "Tab continues in the page"
    return said


def test_every_action_works_without_a_mouse(page, host):
    host.apply(write_manifest(host, "hello", COMPOSE % "one", OVERLAY))
    host.apply(write_manifest(host, "hello", COMPOSE % "two", OVERLAY))
    first = max(one["number"] for one in host.get("history", "hello")) - 1
    assert "jaco node drain n1 --no-wait" in act(page, "Drain n1")
    show(page, "draining")
    act(page, "Uncordon n1")
    wait_for("its end", lambda: "ready" in text_of(page, "table[aria-label=Nodes]"))
    follow(page, "hello", "hello-web-0")
    wait_for("the graphs", lambda: "Requests per second" in page.text())
    reach(page, "Memory. The arrow keys choose a time, and Enter zooms in.")
    page.press(browser.LEFT)
    enter(page, "Logs of this time")
    act(page, "Restart web")
    act(page, "Stop")
    act(page, "Start")
    wait_for("its start", lambda: host.running("hello/web", 1))
    follow(page, "Revisions", "(current)")
    assert "revision %d applied" % (first + 2) in act(page, "Roll back to revision %d" % first)
    follow(page, "Jobs", "tidy")
    assert "tidied one" in act(page, "Run now: hello/tidy")
    edit(page, host)
    type_in_shell(page, host)
    act(page, "Scale web", "2")     # last, since each action above would start twice as many containers
    wait_for("the second replica", lambda: host.running("hello/web", 2))


def test_firefox_draws_every_page_and_a_held_enter_key_does_not_confirm_a_dialog(address):  # noqa: F811
    """chromedriver sends no repeated keys."""
    if not shutil.which("firefox-esr"):
        pytest.skip("needs firefox-esr")
    page = browser.Firefox()
    try:
        for place, expected in (("hello", "Response time"), ("hello/logs", "listening"), ("-/new", "Compose file"),
                                ("hello/events", "released revision"), ("-/nodes", "CPU, of all processors")):
            page.open(address + "#/" + place)
            show(page, expected)
        wait_for("the page", lambda: "Cordon" in page.text())
        reach(page, "Cordon n1")
        page.hold(browser.ENTER)
        assert "jaco node cordon n1" in page.run("return document.querySelector('dialog').innerText")
    finally:
        page.close()


def edit(page, host):
    follow(page, "Manifest", "compose.yaml")
    reach(page, "Edit")
    enter(page, "the editor", "document.activeElement.id === 'compose'")
    page.press_with(browser.CONTROL, "a")
    page.press(*(COMPOSE % "three").replace("\n", browser.ENTER))
    reach(page, "Show plan")
    enter(page, "service web")
    reach(page, "Apply this plan")
    enter(page, "Restarts")
    assert "three" in host.get("get", "deployment", "hello")["literal"]["compose"]


def type_in_shell(page, host):
    revision = host.get("get", "deployment", "hello")["revision"]
    wait_for("the new replica", lambda: re.findall(r"\t(\w+)\tn1\t(\d+)", text_of(page, ".replicas"))
             == [("running", str(revision))] and "Rollout" not in page.text())
    replica = wait_for("its health", lambda: host.running("hello/web", 1))[0]["id"]
    reach(page, "Shell in " + replica)
    enter(page, "the terminal", "document.querySelector('.screen') !== null")
    wait_for("the prompt", lambda: "#" in page.run("return document.querySelector('.screen')?.innerText || ''"))
    page.press(*"echo $NAME-$((6*7))", browser.ENTER)
    wait_for("an answer", lambda: "three-42" in page.text())
    page.press_with(browser.SHIFT, browser.TAB)
    assert page.run(FOCUSED) == "Close"
    enter(page, "its end", "document.querySelector('dialog') === null")
