# SPDX-License-Identifier: Apache-2.0
"""The rate of a route: each client address has its own, whatever worker and protocol it comes by."""
import socket

from lab_http2 import asked
from lab_proxy import GET, LIMIT, Peer, lab  # noqa: F401
from test_proxy_http2 import h2  # noqa: F401


def test_client_above_the_rate_limit_gets_429(lab, h2):  # noqa: F811
    p = h2(lab.replica(), route={"rate": "6/h", "tls": "off"}, workers=2)

    def status(address):
        peer = Peer(socket.create_connection(("127.0.0.1", p.port), LIMIT, source_address=(address, 0)))
        peer.send(GET)
        out = peer.response()
        peer.close()
        return out[0], "Retry-After: 601" in out[1]

    assert [status("127.0.0.1")[0] for _ in range(4)] == [200] * 4
    c = p.join()
    assert [c.get().status for _ in range(3)] == [200, 200, 429]
    assert status("127.0.0.1") == (429, True) and status("127.0.0.2")[0] == 200
    p.reload()
    assert status("127.0.0.1")[0] == 429 and c.get(asked(host="b.test")).status == 404
