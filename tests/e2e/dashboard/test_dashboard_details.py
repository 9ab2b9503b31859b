# SPDX-License-Identifier: Apache-2.0
"""The dashboard's editors, terminal, tokens and layout, in a real browser."""
import re

import browser
from lab import wait_for, write_manifest
from lab_dashboard import (click, devtools, dialog, fill, finish, go, labels, open_dashboard, set_screen, show, text_of,
                           token_options)
from test_dashboard import address, host, open_shell, page, screen, shown  # noqa: F401 - four are fixtures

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


def test_log_keeps_colours_without_control_characters_and_domain_links_are_spaced(page, address, host):  # noqa: F811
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


def test_every_control_and_table_has_an_accessible_name(page, address):  # noqa: F811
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


def test_terminal_renders_colours_unicode_and_full_screen_programs(page, address, host):  # noqa: F811
    replica = wait_for("one that runs", lambda: host.running("hello/web", 2))[0]["id"]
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


def test_a_long_text_is_pasted_whole(page, address, host):  # noqa: F811
    replica = wait_for("one that runs", lambda: host.running("hello/web", 2))[0]["id"]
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


def test_files_are_edited_planned_and_applied(page, address, host):  # noqa: F811
    go(page, address, "hello/manifest", "compose.yaml")
    click(page, "Edit")
    compose = page.run("return document.getElementById('compose').value")
    fill(page, "compose.yaml", compose.replace("image:", "imagine:"))
    click(page, "Show plan")
    show(page, "services.web.imagine")
    fill(page, "compose.yaml", re.sub(r"\bone\b", "a$$b", compose))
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


def test_plan_that_leaves_data_behind_is_applied_only_anyway(page, address, host):  # noqa: F811
    compose = "{services: {app: {image: 'jaco/test:1', volumes: ['old:/data']}}, volumes: {old: {}}}"
    host.apply(write_manifest(host, "left", compose,
                              "{deployment: left, services: [{name: app, rollout: {monitor: 0s}}]}"))
    go(page, address, "left/manifest", "compose.yaml")
    click(page, "Edit")
    fill(page, "compose.yaml", compose.replace("old", "new"))
    click(page, "Show plan")
    show(page, "leave its data in volume jaco_left_old")
    click(page, "Apply anyway")
    wait_for("the revision", lambda: host.get("get", "deployment", "left")["revision"] == 2)
    host.do("delete", "left", "--volumes", "--yes")


def test_pasted_file_is_deployed_with_masked_passwords_and_deleted(page, address, host):  # noqa: F811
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

    go(page, address, "notes", "notes-cache-0")
    click(page, "Delete")
    assert "Delete" not in labels(page, "dialog :enabled")
    fill(page, "To confirm, type notes", "notes")
    click(page, "Also delete the data in its volumes")
    finish(page, "Delete")
    wait_for("its end", lambda: "notes" not in host.do("get", "deployments") + host.do("volume", "list"))


def test_issued_tokens_show_only_what_they_may_use_until_revoked(page, address, host):  # noqa: F811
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


def test_page_loads_less_than_250_kb_and_fits_a_phone(page, address):  # noqa: F811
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
