# SPDX-License-Identifier: Apache-2.0
"""Which certificate jaco-proxyd shows for a name, and whose TLS it passes on unopened."""
import os
import random
import re
import socket
import ssl
import time

import pytest

from lab_proxy import GET, LIMIT, Peer, echo, lab, make_cert, tls_connect  # noqa: F401 - the fixture
from test_proxy_daemon import node, publish, put_replica, route  # noqa: F401 - the fixture
from test_proxy_tls import Cut


def common_name(peer):
    return ssl.DER_cert_to_PEM_cert(peer.sock.getpeercert(True))


@pytest.fixture
def secure(tmp_path, lab):
    """A replica that speaks TLS itself, with a certificate of its own."""
    own = make_cert(tmp_path, "own.test")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(own["cert"], own["key"])

    def serve(peer, n):
        peer.sock = context.wrap_socket(peer.sock, server_side=True)
        echo(peer, n)

    replica = lab.replica(serve)
    with open(own["cert"]) as f:
        replica.pem = f.read()
    return replica


def test_tls_for_unrouted_names_is_passed_through_to_the_published_port(node, lab, secure, tmp_path):
    plain = lab.replica()
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    publish(store, node.tls_port, secure)

    def pem_of(name, **more):
        try:
            peer = tls_connect(node.tls_port, name, **more)
        except OSError:
            return None
        pem = common_name(peer)
        peer.send(GET)
        assert peer.response()[0] == 200
        peer.close()
        return pem

    node.daemon.wait(lambda: pem_of("anything.test") == secure.pem, LIMIT, "passed through")
    ours = make_cert(tmp_path, "a.test")
    route(store, "a.test", plain, tls="cert", cert=ours["cert"], key=ours["key"])
    route(store, "b.test", plain, tls="auto")
    with open(ours["cert"]) as f:
        pem = f.read()
    node.daemon.wait(lambda: pem_of("a.test") == pem, LIMIT, "the route has its certificate")
    node.daemon.wait(lambda: (store.get("/obs/node/n1/ingress") or {}).get("files"), LIMIT, "it is listed")
    file, = store.get("/obs/node/n1/ingress")["files"]
    assert file["domain"] == "a.test" and file["since"] <= time.time() * 1000 < file["ends"]
    assert pem_of("anything.test") == pem_of(None) == secure.pem
    assert pem_of("anything.test", version=ssl.TLSVersion.TLSv1_2) == secure.pem
    with pytest.raises(ssl.SSLError, match="UNRECOGNIZED_NAME|unrecognized name"):
        tls_connect(node.tls_port, "b.test")
    rng = random.Random(6)
    for _ in range(20):  # a ClientHello, too, may come in pieces
        peer = Peer(Cut(node.tls_port, rng, name="anything.test"))
        peer.send(GET)
        assert peer.response()[0] == 200
        peer.close()


def served_pem(node, name):
    """The certificate shown to who asks for @name; None: none is."""
    try:
        peer = tls_connect(node.tls_port, name)
    except OSError:
        return None
    pem = common_name(peer)
    peer.close()
    return pem


def text_of(path):
    with open(path) as f:
        return f.read()


def put_cert(store, domain, files, key=None, path="/", deployment="shop"):
    store.put("/route/%s%s" % (domain, path), {
        "deployment": deployment, "domain": domain, "path": path, "service": "web", "port": 80, "tls": "cert",
        "cert": files["cert"], "key": key or files["key"], "revision": 1})


def test_a_certificate_serves_only_the_domains_that_name_it(node, tmp_path):
    store = node.store
    bank = make_cert(tmp_path, "bank.test")
    evil = make_cert(tmp_path, "evil.test,DNS:bank.test,DNS:www.bank.test,DNS:*.evil.test")
    wild = make_cert(tmp_path, "*.x.test,DNS:bank.test,DNS:evil.test")
    put_cert(store, "bank.test", bank)
    node.daemon.wait(lambda: served_pem(node, "bank.test") == text_of(bank["cert"]), LIMIT, "the bank is served")
    put_cert(store, "a.test", bank, key=evil["key"], deployment="evil")  # not its key
    put_cert(store, "bank.test", evil, path="/evil", deployment="evil")
    put_cert(store, "evil.test", evil, deployment="evil")
    put_cert(store, "*.x.test", wild, deployment="evil")
    put_cert(store, "z.test", wild, deployment="evil")
    node.daemon.wait(lambda: served_pem(node, "a.x.test") == text_of(wild["cert"]), LIMIT, "the last one is served")
    assert served_pem(node, "evil.test") == text_of(evil["cert"])
    assert served_pem(node, "bank.test") == text_of(bank["cert"])
    for name in ("www.bank.test", "a.evil.test", "a.test", "z.test"):
        assert served_pem(node, name) is None, name
    store.delete("/route/bank.test/")
    node.daemon.wait(lambda: served_pem(node, "bank.test") == text_of(evil["cert"]), LIMIT, "one route is left")


def test_replica_changes_do_not_reload_certificates(node, lab, tmp_path):
    """A thousand of them would keep it busy for a second each time."""
    store, replica = node.store, lab.replica()
    files = make_cert(tmp_path, "b.test")
    put_cert(store, "b.test", files)
    node.daemon.wait(lambda: served_pem(node, "b.test") == text_of(files["cert"]), LIMIT, "it is served")
    loaded = node.daemon.log().count("certificates loaded")
    route(store, "a.test", replica)
    node.wait_status(503)
    put_replica(store, 0, "127.0.0.1")
    node.wait_status(200)
    assert node.daemon.log().count("certificates loaded") == loaded
    assert served_pem(node, "b.test") == text_of(files["cert"])


def test_only_changed_certificates_are_reloaded(node, tmp_path):
    store = node.store
    files = {name: make_cert(tmp_path, name) for name in ("a.test", "b.test", "c.test")}
    for name in files:
        put_cert(store, name, files[name])
        node.daemon.wait(lambda n=name: served_pem(node, n) == text_of(files[n]["cert"]), LIMIT, name + " is served")
    (tmp_path / "renewed").mkdir()
    renewed = make_cert(tmp_path / "renewed", "b.test")
    put_cert(store, "b.test", renewed)
    node.daemon.wait(lambda: served_pem(node, "b.test") == text_of(renewed["cert"]), LIMIT, "the renewed one is served")
    assert served_pem(node, "a.test") == text_of(files["a.test"]["cert"])
    assert served_pem(node, "c.test") == text_of(files["c.test"]["cert"])
    loaded = re.findall(r"certificates loaded.*count=(\d+)", node.daemon.log())
    assert loaded[-4:] == ["1"] * 4, loaded


def test_replaced_files_are_loaded_while_nothing_else_changes(node, tmp_path):
    """They are older than the files that they replace, as after mv or cp -p."""
    (tmp_path / "renewed").mkdir()
    renewed, files = make_cert(tmp_path / "renewed", "a.test"), make_cert(tmp_path, "a.test")
    put_cert(node.store, "b.test", make_cert(tmp_path, "b.test"))
    put_cert(node.store, "a.test", files)
    node.daemon.wait(lambda: served_pem(node, "a.test") == text_of(files["cert"]), LIMIT, "it is served")
    expected = text_of(renewed["cert"])
    os.rename(renewed["key"], files["key"])
    node.daemon.wait(lambda: [r["state"] for r in node.store.get("/obs/node/n1/ingress").get("refused", [])]
                     == ["outdated"], 60, "a key that does not match")
    assert served_pem(node, "a.test") == text_of(files["cert"])
    os.rename(renewed["cert"], files["cert"])
    node.daemon.wait(lambda: served_pem(node, "a.test") == expected, 60, "the renewed one is served")


def test_exact_certificate_takes_precedence_over_a_wildcard(node, tmp_path):
    """The wildcard's certificate carries the name too, but the name's own routes have another."""
    store = node.store
    own = make_cert(tmp_path, "a.x.test")
    wild = make_cert(tmp_path, "*.x.test,DNS:a.x.test")
    put_cert(store, "a.x.test", own)
    put_cert(store, "*.a.test", own)  # makes it the first one that is read
    put_cert(store, "*.x.test", wild)
    node.daemon.wait(lambda: served_pem(node, "b.x.test") == text_of(wild["cert"]), LIMIT, "the wildcard is served")
    assert served_pem(node, "a.x.test") == text_of(own["cert"])


def test_special_or_oversized_certificate_files_do_not_block_loading(node, tmp_path):
    """A FIFO would be waited for, a device read for ever."""
    store = node.store
    fifo, large, empty = (str(tmp_path / name) for name in ("fifo", "large", "empty"))
    os.mkfifo(fifo)
    for path, size in ((large, 1 << 30), (empty, 0)):
        with open(path, "w") as f:
            f.truncate(size)
    good = make_cert(tmp_path, "good.test")
    for i, path in enumerate((fifo, "/dev/zero", large, empty, str(tmp_path), str(tmp_path / "none"))):
        put_cert(store, "a%d.test" % i, {"cert": path, "key": good["key"]})
        put_cert(store, "b%d.test" % i, {"cert": good["cert"], "key": path})
    put_cert(store, "good.test", good)
    node.daemon.wait(lambda: served_pem(node, "good.test") == text_of(good["cert"]), LIMIT, "the others are served")
    for text in ("%s is not a regular file" % fifo, "/dev/zero is not a regular file", "%s is larger than" % large,
                 "%s is not a regular file" % tmp_path, "open %s/none: " % tmp_path):
        assert text in node.daemon.log(), text


def test_certificate_without_a_matching_name_is_never_served(node, tmp_path):
    put_cert(node.store, "a.test", make_cert(tmp_path, "b.test"))
    node.daemon.wait(lambda: "carries no DNS name of a.test" in node.daemon.log(), LIMIT, "it is said")
    assert served_pem(node, None) is None and served_pem(node, "b.test") is None
    assert node.daemon.process.poll() is None


def test_fragmented_client_hello_is_passed_through_intact(node, lab, secure):
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    publish(store, node.tls_port, secure)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(["x%d" % i * 20 for i in range(100)])  # several segments long
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = context.wrap_bio(incoming, outgoing, server_hostname="pieces.test")
    with pytest.raises(ssl.SSLWantReadError):
        client.do_handshake()
    hello = outgoing.read()
    assert len(hello) > 2000

    def answers():
        try:
            with socket.create_connection(("127.0.0.1", node.tls_port), LIMIT) as sock:
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for at in range(0, len(hello), 700):
                    sock.sendall(hello[at:at + 700])
                return sock.recv(3)[:1] == b"\x16"  # the replica's ServerHello
        except ConnectionError:
            return False  # the port is not published yet
    node.daemon.wait(answers, LIMIT, "the replica answers the hello")
