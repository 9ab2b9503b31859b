# SPDX-License-Identifier: Apache-2.0
"""Takes screenshots of the dashboard: every page, on a desktop and a phone, light and dark."""
import concurrent.futures
import ctypes
import os
import subprocess

from apps_laptop import HOME
from lab import wait_for
from lab_dashboard import CLONE_NEWNET, chromium, devtools, go, set_screen

SCREENS = [(1440, 900), (390, 844)]
PAGES = ["", "-/nodes", "-/data", "-/events"]
TABS = ["", "/logs", "/events", "/volumes"]
IS_DRAWN = """return Boolean(document.querySelector('main h2')) && !window.reading &&
    !document.querySelector('.charts:empty, .log:empty') && !document.body.innerText.includes('Reading …')"""
# Counts the answers that the page waits for.  That of a log never ends.
COUNT_READS = """const real = fetch;
    window.reading = 0;
    window.fetch = (path, options) => {
        const answer = real(path, options);
        if (options?.body?.includes('"logs"')) return answer;
        window.reading++;
        answer.then((one) => one.clone().text()).catch(() => {}).then(() => window.reading--);
        return answer;
    };"""


def save_page(page, prefix):
    for width, height in SCREENS:
        set_screen(page, width, height)
        for scheme in "light", "dark":
            devtools(page, "Emulation.setEmulatedMedia", features=[
                {"name": "prefers-color-scheme", "value": scheme},
                {"name": "prefers-reduced-motion", "value": "reduce"}])
            page.screenshot("%s-%d-%s.png" % (prefix, width, scheme))


def save_pages(address, deployments, directory):
    os.makedirs(directory, exist_ok=True)
    with chromium() as page:
        devtools(page, "Page.addScriptToEvaluateOnNewDocument", source=COUNT_READS)
        devtools(page, "Emulation.setScrollbarsHidden", hidden=True)
        for place in PAGES + [name + tab for name in deployments for tab in TABS]:
            go(page, address, place, "JACO")
            wait_for("the page " + place, lambda: page.run(IS_DRAWN))
            save_page(page, os.path.join(directory, place.lstrip("-/").replace("/", "-") or "overview"))


def take_screenshots(cluster, directory):
    """Of the dashboard that the administrator starts on the laptop."""
    def browse(address):
        with open("/run/netns/" + laptop.ns) as ns:     # only this thread and its browser enter it
            assert ctypes.CDLL(None).setns(ns.fileno(), CLONE_NEWNET) == 0
        save_pages(address, [one.name for one in cluster.applications if not one.failure], directory)

    laptop = cluster.laptop
    script = "mount --bind %s/home /home && exec jaco dashboard" % laptop.dir
    with subprocess.Popen(laptop.enter("HOME=" + HOME, "sh", "-c", script), stdout=subprocess.PIPE, text=True) as jaco:
        try:
            assert jaco.stdout
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                pool.submit(browse, jaco.stdout.readline().strip()).result()
        finally:
            jaco.terminate()
