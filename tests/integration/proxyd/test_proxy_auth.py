# SPDX-License-Identifier: Apache-2.0
"""Passwords before a site: hashing them is slow on purpose, and nobody else waits for it."""
import base64
import re
import select
import signal
import socket
import struct
import subprocess
import time

import pytest

from lab_proxy import GET, LIMIT, PROXYD, Peer, lab  # noqa: F401
from test_proxy_daemon import node, put_replica, route  # noqa: F401 - the fixture

ROUNDS = 800000  # of SHA-512: a fifth of a second and more


def hashed(password, rounds=ROUNDS):
    return subprocess.run(["openssl", "passwd", "-6", "-salt", "rounds=%d$saltsalt" % rounds, password],
                          check=True, capture_output=True, text=True).stdout.strip()


@pytest.fixture(scope="module")
def right():
    return hashed("right")


def login(password, host="secret.test", user="ops", more=""):
    text = base64.b64encode(("%s:%s" % (user, password)).encode()).decode()
    return ("GET / HTTP/1.1\r\nHost: %s\r\nAuthorization: Basic %s\r\n%s\r\n" % (host, text, more)).encode()


def routes_of(password_hash):
    return [{"domain": "a.test", "service": "a/web"},
            {"domain": "secret.test", "service": "a/web",
             "basic_auth": [{"user": "ops", "password_hash": password_hash}]}]


def connect_from(address, port):
    return Peer(socket.create_connection(("127.0.0.1", port), LIMIT, (address, 0)))


def has_answer(peer):
    return bool(peer.buf) or bool(select.select([peer.sock], [], [], 0)[0])


def crowd(p, n, address="127.0.0.1"):
    """As many visitors of one address, each with a wrong password of its own."""
    peers = [connect_from(address, p.port) for _ in range(n)]
    for i, peer in enumerate(peers):
        peer.send(login("wrong-%s-%d" % (address, i)))
    return peers


def first_refusal(peers):
    """The first answer of 429, and who has none yet."""
    waiting = {peer.sock: peer for peer in peers}
    while True:
        ready = select.select(list(waiting), [], [], LIMIT)[0]
        assert ready
        for sock in ready:
            answer = waiting.pop(sock).response()
            if answer[0] == 429:
                return answer, list(waiting.values())


def reset(peer):
    peer.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    peer.close()


def test_wrong_passwords_hold_up_no_other_site(lab, right):
    p = lab.proxy(lab.replica(), workers=1, routes=routes_of(right))
    guesser, other = p.connect(), p.connect()
    guesser.send(b"".join(login("wrong-%d" % i) for i in range(60)))
    for i in range(60):
        other.send(GET)
        assert other.response()[0] == 200
    guesser.sock.setblocking(False)
    try:
        guesser.buf += guesser.sock.recv(1 << 20)
    except BlockingIOError:
        pass
    assert guesser.buf.count(b"HTTP/1.1 401") < 60  # its hashes were under way all the time


def test_a_visitor_waits_for_few_of_another_address(lab, right):
    p = lab.proxy(lab.replica(), routes=routes_of(right))
    (_, head, _), peers = first_refusal(crowd(p, 40))
    assert "Retry-After: " in head
    visitor = connect_from("127.0.0.2", p.port)
    visitor.send(login("right"))
    assert visitor.response()[0] == 200
    assert any(not has_answer(peer) for peer in peers)


def test_whom_a_trusted_proxy_names_has_a_place_of_his_own(lab, right):
    p = lab.proxy(lab.replica(), routes=routes_of(right), trusted_proxies=["127.0.0.1"])
    peers = [p.connect() for _ in range(40)]
    for i, peer in enumerate(peers):
        peer.send(login("wrong-%d" % i, more="X-Forwarded-For: 6.6.6.%d, 192.0.2.1\r\n" % i))
    _, peers = first_refusal(peers)
    status, _, _ = p.ask(login("right", more="X-Forwarded-For: 192.0.2.1, 192.0.2.2\r\n"))
    assert status == 200
    assert any(not has_answer(peer) for peer in peers)


def test_answers_before_a_password_do_not_wait_for_it(lab, right):
    p = lab.proxy(lab.replica(), routes=routes_of(right))
    peers = crowd(p, 6)
    peer = p.connect()
    peer.send(b"GET / HTTP/1.1\r\nHost: nowhere\r\n\r\n" + login("right") + GET)
    assert peer.response()[0] == 404
    assert any(not has_answer(other) for other in peers)
    assert [peer.response()[0] for _ in range(2)] == [200, 200]


def test_the_table_in_force_when_the_hash_is_there_decides(lab, right):
    """Passwords wait behind others while the hash of their site changes, and then goes."""
    p = lab.proxy(lab.replica(), routes=routes_of(right))
    p.doc["routes"] = routes_of(hashed("new", 1000))
    crowd(p, 5)
    late = p.connect()
    late.send(login("new"))
    p.reload()
    assert late.response()[0] == 200
    assert p.ask(login("right"))[0] == 401
    p.doc["routes"] = routes_of(right)
    p.reload()
    crowd(p, 5)
    late.send(login("new"))
    p.doc["routes"] = [{"domain": "secret.test", "service": "a/web"}]
    p.reload()
    assert late.response()[0] == 200


def test_stop_answers_who_waits_for_a_hash(lab, right):
    p = lab.proxy(lab.replica(), routes=routes_of(right))
    peers = crowd(p, 4)
    visitor = p.connect()
    visitor.send(GET)
    assert visitor.response()[0] == 200
    visitor.send(login("right"))
    p.process.terminate()
    status, head, _ = visitor.response()
    assert status == 200 and "Connection: close" in head
    for peer in peers:
        assert peer.response()[0] == 401
    assert p.process.wait(LIMIT) == 0


def test_a_second_signal_ends_it_with_hashes_under_way(lab, right):
    p = lab.proxy(lab.replica(), routes=routes_of(right))
    peers = crowd(p, 8)
    assert select.select([peer.sock for peer in peers], [], [], LIMIT)[0]  # one is done, so the others have been read
    end = time.monotonic() + LIMIT
    while p.process.poll() is None and time.monotonic() < end:
        p.process.send_signal(signal.SIGTERM)
        time.sleep(0.02)
    code = p.process.wait(LIMIT)  # a signal that comes when all is done finds no handler any more
    assert code == 0 or (code == -signal.SIGTERM and "proxyd: stopped" in p.text()), p.text()
    p.process.returncode = 0
    assert any(peer.is_closed() for peer in peers)  # without an answer


EXPENSIVE = ["$2y$31$" + "a" * 53, "$6$rounds=999999999$salt$" + "a" * 86, "$5$rounds=5000000$salt$" + "a" * 43,
             "$y$jFT$salt$" + "a" * 43, "$y$j9T5$salt$" + "a" * 43, "$none$x", "plain"]


@pytest.mark.parametrize("bad", EXPENSIVE, ids=range(len(EXPENSIVE)))
def test_a_hash_that_costs_too_much_is_refused_with_its_place(tmp_path, bad):
    path = tmp_path / "x.json"
    path.write_text('{"routes": [{"domain": "a", "redirect": {"to": "b"}, "basic_auth": '
                    '[{"user": "ops", "password_hash": "%s"}]}]}' % bad)
    out = subprocess.run([PROXYD, "--standalone", str(path), "--check"], capture_output=True, text=True)
    assert out.returncode == 65 and "routes[0]: basic_auth" in out.stderr
    assert bad not in out.stderr


# --- as a daemon of a node ---

def metric(node, name):
    return int(re.search(r"^jaco_proxyd_%s (\d+)" % name, node.daemon.call("metrics")["text"], re.M).group(1))


def wait_answer(node, raw, status):
    def there():
        try:
            return node.ask(raw)[0] == status
        except OSError:
            return False  # it does not listen yet
    node.daemon.wait(there, LIMIT, "the site answers %d" % status)


def protect(node, replica, users):
    put_replica(node.store, 0, "127.0.0.1")
    route(node.store, "secret.test", replica, basic_auth=[
        {"user": user, "password_hash": text} for user, text in users.items()])
    wait_answer(node, b"GET / HTTP/1.1\r\nHost: secret.test\r\n\r\n", 401)


def test_who_is_logged_in_costs_one_hash(node, lab, right):
    replica = lab.replica()
    protect(node, replica, {"ops": right})
    peers = [Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT)) for _ in range(20)]
    for peer in peers:
        peer.send(login("right") * 2)
    assert [peer.response()[0] for peer in peers * 2] == [200] * 40
    assert metric(node, "password_hashes_total") == 1
    protect(node, replica, {"ops": hashed("new", 1000)})
    wait_answer(node, login("new"), 200)
    assert node.ask(login("right"))[0] == 401
    protect(node, replica, {"dev": hashed("new", 1000)})
    wait_answer(node, login("new", user="dev"), 200)
    assert node.ask(login("new"))[0] == 401


def test_an_unknown_user_costs_a_hash_too(node, lab):
    protect(node, lab.replica(), {"ops": hashed("right", 1000), "dear": EXPENSIVE[0]})
    for n, user in enumerate(("ops", "nobody", "", "dear"), 1):
        assert node.ask(login("wrong", user=user))[0] == 401
        assert metric(node, "password_hashes_total") == n
    assert node.ask(login("right", user="nobody"))[0] == 401


def test_who_goes_away_takes_his_hash_along(node, lab, right):
    protect(node, lab.replica(), {"ops": right})
    peers = [Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT)) for _ in range(8)]
    for i, peer in enumerate(peers):
        peer.send(login("wrong-%d" % i))
    node.daemon.wait(lambda: metric(node, "password_hashes_total"), LIMIT, "a hash is worked out")
    for peer in peers:
        reset(peer)
    assert node.ask(login("right"))[0] == 200
    assert metric(node, "password_hashes_total") < 9


def test_one_user_with_a_hash_that_costs_too_much_cannot_log_in(node, lab):
    replica = lab.replica()
    protect(node, replica, {"dear": EXPENSIVE[0], "long": EXPENSIVE[1], "ops": hashed("right", 1000)})
    assert node.ask(login("right"))[0] == 200
    for user in ("dear", "long"):
        assert node.ask(login("x", user=user))[0] == 401
    assert "basic_auth" in node.daemon.log() and EXPENSIVE[1] not in node.daemon.log()
    protect(node, replica, {"dear": EXPENSIVE[0]})
    wait_answer(node, login("right"), 401)
