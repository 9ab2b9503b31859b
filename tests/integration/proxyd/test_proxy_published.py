# SPDX-License-Identifier: Apache-2.0
"""Published ports of services: at which addresses jaco-proxyd serves them, beside whom, and what a replica learns of
the client."""
import socket

from lab_proxy import GET, LIMIT, Peer, lab, ok  # noqa: F401 - the fixture
from ports import free_port, free_range
from test_proxy_daemon import ingress, node, publish, put_replica, route  # noqa: F401 - the fixture
from test_proxy_ports import LAN, host  # noqa: F401 - the fixture


def test_proxy_protocol_port_sends_the_client_address(node, lab):
    r = lab.replica(lambda peer, n: peer.send(peer.take(28 + 2)))
    store, port = node.store, free_port()
    put_replica(store, 0, "127.0.0.1")
    store.put("/tcproute/%d/tcp" % port, {"port": port, "protocol": "tcp", "deployment": "shop", "service": "web",
                                          "target_port": r.port, "proxy_protocol": True})
    node.daemon.wait(lambda: is_open(port), LIMIT, "port open")
    with socket.create_connection(("127.0.0.1", port), LIMIT) as sock:
        sock.sendall(b"hi")
        got = Peer(sock).take(30)
        assert got[:16] == b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" and got[28:] == b"hi"
        assert got[16:24] == bytes([127, 0, 0, 1] * 2) and int.from_bytes(got[24:26], "big") == sock.getsockname()[1]


def announced(peer, n):
    """A program that expects a PROXY header: answers with who is in it, "" for nobody."""
    head = peer.take(16)
    assert head[:12] == b"\r\n\r\n\0\r\nQUIT\n"
    rest = peer.take(int.from_bytes(head[14:], "big"))
    who = "%s:%d" % (socket.inet_ntoa(rest[:4]), int.from_bytes(rest[8:10], "big")) if rest else ""
    while True:
        peer.body(peer.head())
        peer.send(ok(who.encode()))


def test_proxy_protocol_header_is_sent_for_ports_routes_and_health_checks(node, lab):
    """By the published port 80, which proxyd serves itself, by a route, and by the route's check."""
    store, r = node.store, lab.replica(announced)
    put_replica(store, 0, "127.0.0.1")
    store.put("/tcproute/%d/tcp" % node.port, {"port": node.port, "protocol": "tcp", "deployment": "shop",
                                               "service": "web", "target_port": r.port, "proxy_protocol": True})
    route(store, "a.test", r, health_path="/up", health_interval_ms=50)
    node.wait_status(200)
    for name in (b"a.test", b"other.test"):
        for i in range(3):
            sock = socket.create_connection(("127.0.0.1", node.port), LIMIT, source_address=("127.0.1.%d" % i, 0))
            for _ in range(2):
                peer = Peer(sock)
                peer.send(GET.replace(b"a.test", name))
                assert peer.response()[2].decode() == "%s:%d" % sock.getsockname()
            peer.close()
    lb = socket.create_connection(("127.0.0.1", node.port), LIMIT, source_address=("127.0.9.9", 0))
    lb.sendall(GET.replace(b"\r\n\r\n", b"\r\nX-Forwarded-For: 203.0.113.7\r\n\r\n"))
    assert Peer(lb).response()[2] == b"203.0.113.7:0"
    node.daemon.wait(lambda: any("GET /up " in head for head in r.heads), LIMIT, "the check is asked")
    assert node.ask()[0] == 200 and "fails the check" not in node.daemon.log()


def is_open(port):
    with socket.socket() as sock:
        return sock.connect_ex(("127.0.0.1", port)) == 0


def test_daemon_opens_published_ports_and_says_when_it_cannot(node, lab):
    def serve(peer, n):
        peer.send(peer.rest()[::-1])

    r = lab.replica(serve)
    store = node.store
    port = free_port()
    blocker = socket.socket()
    blocker.bind(("0.0.0.0", port))
    blocker.listen(1)
    store.put("/tcproute/%d/tcp" % port, {"port": port, "protocol": "tcp", "deployment": "shop", "service": "web",
                                          "target_port": r.port})
    put_replica(store, 0, "127.0.0.1")
    store.wait(lambda: any(x["port"] == port and x["code"] == "port_in_use"
                           for x in ingress(store).get("problems", [])), why="problem published")
    blocker.close()
    store.wait(lambda: not ingress(store).get("problems"), why="port taken later")
    peer = Peer(socket.create_connection(("127.0.0.1", port), LIMIT))
    peer.send("abc")
    peer.sock.shutdown(socket.SHUT_WR)
    assert peer.rest() == b"cba"
    store.delete("/tcproute/%d/tcp" % port)

    def closed():
        try:
            socket.create_connection(("127.0.0.1", port), 1).close()
            return False
        except OSError:
            return True
    node.daemon.wait(closed, LIMIT, "port closed")


def hold(address, port):
    """Another program that has a port at one address, for both transports."""
    tcp, udp = socket.socket(), socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    tcp.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    for sock in (tcp, udp):
        sock.settimeout(LIMIT)
        sock.bind((address, port))
    tcp.listen()
    return tcp, udp


def publish_both(store, port, **more):
    """Port 7 of the replica, that sends back what it gets; once TCP answers UDP does, or is refused."""
    put_replica(store, 0, "127.0.0.1")
    for protocol in ("udp", "tcp"):
        store.put("/tcproute/%d/%s" % (port, protocol), {
            "port": port, "protocol": protocol, "deployment": "shop", "service": "web", "target_port": 7, **more})


def connect(kind, address, port):
    sock = socket.socket(socket.AF_INET, kind)
    sock.settimeout(LIMIT)
    sock.connect((address, port))
    return sock


def says_back(sock, data=b"x"):
    sock.send(data)
    return sock.recv(100) == data


def is_served(address, port):
    try:
        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            with connect(kind, address, port) as sock:
                assert says_back(sock)
        return True
    except ConnectionError:
        return False


def test_port_range_maps_to_matching_container_ports(node, lab):
    """But where another program has one, or somebody else's record."""
    n = 300
    first, target = free_range(n), free_range(n)
    store = node.store
    servers = {}
    for i in (0, 1, 150, n - 1):
        servers[i] = hold("127.0.0.1", target + i)
    put_replica(store, 0, "127.0.0.1")
    foreign = hold("0.0.0.0", first + 7)
    for protocol in ("tcp", "udp"):
        store.put("/tcproute/%d-%d/%s" % (first, first + n - 1, protocol), {
            "port": 0, "first": first, "last": first + n - 1, "protocol": protocol, "deployment": "shop",
            "service": "web", "target_port": target})

    def answers(i):
        tcp, udp = servers[i]
        with connect(socket.SOCK_STREAM, "127.0.0.1", first + i) as client:
            client.send(b"t")
            inner = tcp.accept()[0]
            assert inner.recv(9) == b"t"
            inner.send(b"T")
            inner.close()
            assert client.recv(9) == b"T"
        with connect(socket.SOCK_DGRAM, "127.0.0.1", first + i) as client:
            client.send(b"u")
            data, flow = udp.recvfrom(9)
            udp.sendto(data.upper(), flow)
            assert client.recv(9) == b"U"

    store.wait(lambda: {(p["port"], p["protocol"], p.get("partial")) for p in ingress(store).get("problems", [])} ==
               {(first + 7, "tcp", True), (first + 7, "udp", True)}, why="the one that is taken is told")
    for i in servers:
        answers(i)
    for sock in foreign:
        sock.close()
    store.wait(lambda: not ingress(store).get("problems"), why="it is served once it is free")
    # nobody listens at most of them: the replica is there for the others all the same
    for i in range(2, 12):
        with connect(socket.SOCK_STREAM, "127.0.0.1", first + i) as client:
            assert client.recv(9) == b""
    answers(150)
    other = hold("127.0.0.1", free_port())
    store.put("/tcproute/%d/tcp" % (first + 150), {
        "port": first + 150, "protocol": "tcp", "deployment": "shop", "service": "web",
        "target_port": other[0].getsockname()[1]})
    store.wait(lambda: ingress(store)["generation"] >= store.desired, why="both parts of the range are open")
    with connect(socket.SOCK_STREAM, "127.0.0.1", first + 150):
        other[0].accept()[0].close()  # a port by itself goes first
    answers(n - 1)
    for protocol in ("tcp", "udp"):
        store.delete("/tcproute/%d-%d/%s" % (first, first + n - 1, protocol))
    node.daemon.wait(lambda: not is_open(first + 1), LIMIT, "the range is closed")


def look_until(node, what, why):
    """What the daemon does every 30 seconds, at once."""
    def there():
        node.store.put("/obs/node/n1/liveness", {"state": "alive"})
        return what()
    node.daemon.wait(there, LIMIT, why)


def put_bridge(host, store, name, gateway):
    store.put("/subnet/shop/%s/n1" % name, {
        "deployment": "shop", "network": name, "host": "n1", "cidr": gateway[:-1] + "0/24", "gateway": gateway,
        "bridge": name, "scope": 1})
    host.ip("link", "add", name, "type", "bridge")
    host.ip("link", "set", name, "up")
    host.ip("address", "add", gateway + "/24", "dev", name)


def test_port_53_is_published_beside_the_dns_of_the_bridges(host, node):
    store = node.store
    put_bridge(host, store, "front", "10.244.1.1")
    dns = hold("10.244.1.1", 53) + hold("127.0.0.53", 53)
    publish_both(store, 53)
    node.daemon.wait(lambda: is_served(LAN[0], 53), LIMIT, "port 53 at %s" % LAN[0])
    assert is_served(LAN[1], 53) and is_served("127.0.0.1", 53)
    assert not ingress(store).get("problems")
    put_bridge(host, store, "back", "10.244.2.1")
    host.ip("address", "add", "192.0.2.7/24", "dev", "lan0")
    look_until(node, lambda: is_served("192.0.2.7", 53), "a new address is served")
    dns += hold("10.244.2.1", 53)  # it was left to jaco-dnsd, which may come later
    for sock in dns:
        sock.close()


def test_a_port_taken_at_one_address_is_served_at_the_others(host, node):
    store = node.store
    port = free_port()
    other = hold(LAN[0], port)
    publish_both(store, port)
    node.daemon.wait(lambda: is_served(LAN[1], port), LIMIT, "the free address is served")
    assert not ingress(store).get("problems")
    kept = [connect(kind, LAN[1], port) for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM)]
    assert all(map(says_back, kept))
    for sock in other:
        sock.close()
    host.ip("address", "add", "192.0.2.7/24", "dev", "lan0")
    for address in (LAN[0], "192.0.2.7"):
        look_until(node, lambda: is_served(address, port), "%s is served" % address)
    host.ip("address", "del", "192.0.2.7/24", "dev", "lan0")
    look_until(node, lambda: "192.0.2.7:%d" % port not in ingress(store)["listeners"], "what is gone is let go")
    assert "%s:%d" % (LAN[1], port) in ingress(store)["listeners"]
    assert all(map(says_back, kept))
    for sock in kept:
        sock.close()


def test_address_published_for_another_service_takes_precedence(host, node, lab):
    """One port: everywhere for one service, at one address for another, at one more not ours."""
    store = node.store
    port = free_port()
    other = hold(LAN[0], port)
    publish_both(store, port)
    node.daemon.wait(lambda: is_served(LAN[1], port), LIMIT, "the free address is served")
    named = lab.replica(lambda peer, n: peer.send("named"))
    store.put("/tcproute/%d/tcp/%s" % (port, LAN[1]), {
        "port": port, "protocol": "tcp", "deployment": "shop", "service": "web", "target_port": named.port,
        "host_ip": LAN[1]})

    def answer():
        with connect(socket.SOCK_STREAM, LAN[1], port) as sock:
            sock.send(b"x")
            return sock.recv(5)
    node.daemon.wait(lambda: answer() == b"named", LIMIT, "the address has its own service")
    assert {answer() for _ in range(30)} == {b"named"}
    assert is_served("127.0.0.1", port)
    for sock in other:
        sock.close()


def test_port_bound_by_another_program_on_all_addresses_is_reported(host, node):
    store = node.store
    other = hold("0.0.0.0", 53)
    publish_both(store, 53)
    store.wait(lambda: {(x["port"], x["protocol"], x["code"]) for x in ingress(store).get("problems", [])} ==
               {(53, "tcp", "port_in_use"), (53, "udp", "port_in_use")}, why="both problems published")
    for sock in other:
        sock.close()
    store.wait(lambda: not ingress(store).get("problems"), why="port taken later")
    assert is_served(LAN[0], 53)


def test_published_ingress_port_receives_unrouted_requests(node, lab):
    named, rest = lab.replica(), lab.replica()
    store = node.store
    route(store, "a.test", named)
    put_replica(store, 0, "127.0.0.1")
    node.wait_status(200)
    other = b"GET /x?y HTTP/1.1\r\nHost: 10.0.0.1\r\n\r\n"
    assert node.ask(other)[0] == 404
    publish(store, node.port, rest)
    node.daemon.wait(lambda: node.ask(other)[0] == 200, LIMIT, "the rest is served")
    assert node.ask()[0] == 200
    assert len(rest.heads) == 1 and rest.heads[0].startswith("GET /x?y HTTP/1.1")
    assert not ingress(store).get("problems")
    store.delete("/tcproute/%d/tcp" % node.port)
    node.daemon.wait(lambda: node.ask(other)[0] == 404, LIMIT, "nobody gets the rest")
