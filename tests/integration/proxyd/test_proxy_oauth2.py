# SPDX-License-Identifier: Apache-2.0
"""A real browser logs in to two applications through a real oauth2-proxy."""
import json
import os
import shutil
import socket
import subprocess
import sys
import urllib.parse

import pytest
from lab_proxy import lab, make_cert, ok  # noqa: F401
from lab_raftds import wait
from ports import free_port

TESTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
sys.path.append(TESTS + "/e2e")
from browser import Browser  # noqa: E402

POST = """
return fetch('/x', {method: 'POST', body: 'note', headers: {'X-Auth-Request-Email': 'root'}}).then(r => r.text())
"""


def provide_identity(peer, n):
    """The smallest OAuth provider: a page with a link, a token, and a profile."""
    while True:
        head = peer.head()
        peer.body(head)
        url = urllib.parse.urlsplit(head.split()[1])
        query = dict(urllib.parse.parse_qsl(url.query))
        if url.path == "/authorize":
            back = query["redirect_uri"] + "?" + urllib.parse.urlencode({"code": "c", "state": query["state"]})
            peer.send(ok(b"<a href='%s'>Allow</a>" % back.encode(), "Content-Type: text/html\r\n"))
        else:
            peer.send(ok(json.dumps({"access_token": "t", "email": "ada@example.test"}).encode()))


def is_listening(port):
    with socket.socket() as sock:
        return sock.connect_ex(("127.0.0.1", port)) == 0


@pytest.fixture
def oauth2_proxy(lab):  # noqa: F811
    """Its port.  It is set up as its manual says for Traefik."""
    done = subprocess.run([TESTS + "/tools/conda-servers", "oauth2-proxy"], capture_output=True, text=True)
    if "micromamba is missing" in done.stderr:
        pytest.skip(done.stderr)
    assert done.returncode == 0, done.stderr
    port, provider = free_port(), "http://127.0.0.1:%d/" % lab.replica(provide_identity).port
    with subprocess.Popen([
            done.stdout.strip() + "/oauth2-proxy/bin/oauth2-proxy", "--http-address=127.0.0.1:%d" % port,
            "--provider=keycloak", "--client-id=a", "--client-secret=b", "--login-url=%sauthorize" % provider,
            "--redeem-url=%stoken" % provider, "--validate-url=%sprofile" % provider, "--email-domain=*",
            "--cookie-secret=" + "s" * 32, "--cookie-domain=.example.test", "--whitelist-domain=.example.test:*",
            "--reverse-proxy", "--upstream=static://202", "--set-xauthrequest", "--skip-provider-button"]) as process:
        try:
            wait(lambda: is_listening(port))
            yield port
        finally:
            process.kill()


@pytest.mark.skipif(not shutil.which("chromedriver"), reason="needs chromium-driver")
@pytest.mark.parametrize("recipe", [{"path": "/"}, {"path": "/oauth2/auth", "sign_in": "/oauth2/sign_in?rd={url}"}],
                         ids=["upstream", "sign_in"])
def test_one_login_opens_two_applications_until_the_logout(lab, oauth2_proxy, tmp_path, recipe):  # noqa: F811
    port, app = free_port(), lab.replica()
    here = {"replicas": [{"address": "127.0.0.1"}]}
    auth = {"service": "sso/proxy", "port": oauth2_proxy, "headers": ["X-Auth-Request-Email"], **recipe}
    lab.proxy(more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % port}],
              certificates=[make_cert(tmp_path, "*.example.test")], services={"a/web": here, "sso/proxy": here},
              routes=[{"domain": "*.example.test", "service": "a/web", "port": app.port, "forward_auth": auth},
                      {"domain": "*.example.test", "path": "/oauth2", "service": "sso/proxy", "port": oauth2_proxy}])
    wiki, grafana = ("https://%s.example.test:%d" % (name, port) for name in ("wiki", "grafana"))
    browser = Browser("--ignore-certificate-errors", "--host-resolver-rules=MAP *.test 127.0.0.1")
    try:
        browser.open(wiki + "/page?id=7")
        assert browser.text() == "Allow" and not app.heads
        browser.run("document.querySelector('a').click()")
        wait(lambda: browser.run("return location.href") == wiki + "/page?id=7" and "ada@" in browser.text())
        browser.open(grafana)
        seen = browser.run(POST)
        assert "X-Auth-Request-Email: ada@example.test" in seen and "root" not in seen and "2.0 jaco" in seen
        assert seen.endswith("note")
        browser.open(grafana + "/oauth2/sign_out")
        browser.open(wiki + "/other")
        assert browser.text() == "Allow"
    finally:
        browser.close()
