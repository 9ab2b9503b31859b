# SPDX-License-Identifier: Apache-2.0
"""proxyd beside another build of it, on an open domain and on one whose routes differ in protection.

JACO_BENCH_PROXYD names the other program.  Without it, proxyd runs beside itself, which shows the noise."""
import contextlib
import functools
import json
import os

from compare_proxy import REPLICA, load
from measure import BUILD, ONE_CORE, per_cpu_second, row, server

PROXYD = BUILD + "/daemons/proxyd/jaco-proxyd"
NGINX = """daemon off; master_process off; pid %s/nginx.pid; error_log stderr; events {}
http { access_log off; keepalive_requests 100000000; server { listen 127.0.0.1:%d; return 200 %s; } }
"""
PATH = "/api/v1/projects/42/issues"
ROUTES = [{"domain": "open.test"}, {"domain": "open.test", "path": "/admin"},
          {"domain": "protected.test"}, {"domain": "protected.test", "path": "/admin", "allow": ["127.0.0.0/8"]}]
LOADS = [("an open domain", "open.test", PATH), ("a protected domain, open route", "protected.test", PATH),
         ("a protected domain, route with allow", "protected.test", "/admin" + PATH)]


def rows(work, rounds):
    replica = work / "replica.conf"
    replica.write_text(NGINX % (work, REPLICA, "x" * 1000))
    with contextlib.ExitStack() as stack:
        stack.enter_context(server(*ONE_CORE, "nginx", "-c", replica, port=REPLICA))
        proxies = {}
        for port, program in ((9010, os.environ.get("JACO_BENCH_PROXYD", PROXYD)), (9020, PROXYD)):
            config = work / ("%d.json" % port)
            config.write_text(json.dumps({
                "workers": 1, "listeners": [{"kind": "http", "address": "127.0.0.1:%d" % port}],
                "services": {"bench/web": {"replicas": [{"address": "127.0.0.1", "port": REPLICA}]}},
                "routes": [{**route, "service": "bench/web", "tls": "off"} for route in ROUTES]}))
            proxies[port] = stack.enter_context(server(*ONE_CORE, program, "--standalone", config, port=port))
        for title, host, path in LOADS:
            send = load("http", path, "--h1", "-c64", "-H:authority: " + host)
            yield row("HTTP/1.1 requests per CPU second on " + title, "other proxyd", rounds, *[
                functools.partial(per_cpu_second, process, functools.partial(send, port))
                for port, process in proxies.items()])
