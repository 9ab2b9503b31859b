# SPDX-License-Identifier: Apache-2.0
"""jaco-runtimed with an engine whose /info names no data directory."""
import collections
import os
import sys
import threading

from fake_raftd import FakeRaftd, Store
from lab_daemon import Daemon
from lab_runtimed import CLUSTER, CONFIG

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "..", "soak"))
import rude_engine  # noqa: E402


def test_info_without_a_data_directory_is_requested_once_per_listing(tmp_path):
    asked = collections.Counter()

    class Handler(rude_engine.Handler):
        state = rude_engine.State("info", 0)

        def act(self):
            what = self.path.split("?")[0].rsplit("/", 1)[-1]
            asked[what] += 1
            if what == "info":
                self.answer(200, {})
            else:
                super().act()

    engine = rude_engine.Server(str(tmp_path / "engine.sock"), Handler)
    threading.Thread(target=engine.serve_forever, daemon=True).start()
    store = Store()
    store.put("/cluster/meta", {"id": CLUSTER, "name": "t", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    raftd = FakeRaftd(str(tmp_path / "run"), "n1", store, roles=("runtimed",))
    runtimed = Daemon("runtimed", tmp_path, CONFIG % (tmp_path / "engine.sock")).start()
    try:
        runtimed.wait(lambda: asked["info"] and "engine ready" in runtimed.log(), why="the engine is ready")
        for _ in range(200):  # each takes a pass of its event loop
            runtimed.call("status")
        assert asked["info"] <= asked["_ping"] + asked["version"] + asked["networks"] + 1, asked
    finally:
        runtimed.stop()
        raftd.close()
        engine.shutdown()
