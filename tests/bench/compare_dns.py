# SPDX-License-Identifier: Apache-2.0
"""dnsd beside Knot: eight names with three addresses each, over UDP.  One thread each, on the core of the load."""
import functools
import json

from measure import BUILD, ONE_CORE, number, per_cpu_second, row, run, server

NAMES = {"web%d.bench.test" % i: ["10.1.%d.%d" % (i, j) for j in (1, 2, 3)] for i in range(8)}
KNOT = """server:
  rundir: {dir}
  listen: 127.0.0.1@9053
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
database:
  storage: {dir}
zone:
  - domain: bench.test
    file: {dir}/zone
"""


def write_files(work):
    (work / "knot.conf").write_text(KNOT.format(dir=work))
    (work / "zone").write_text("bench.test. 60 SOA ns host 1 3600 600 86400 60\n" + "".join(
        "%s. 60 A %s\n" % (name, address) for name, addresses in NAMES.items() for address in addresses))
    (work / "queries").write_text("".join(name + " A\n" for name in NAMES))
    (work / "dnsd.json").write_text(json.dumps({
        "listeners": [{"address": "127.0.0.1:9054", "scope": "bench"}],
        "scopes": [{"deployment": "bench", "services": [
            {"name": name, "replicas": [{"index": i, "address": address} for i, address in enumerate(addresses)]}
            for name, addresses in NAMES.items()]}]}))


def answers(work, port, in_flight):
    return number(r"NOERROR (\d+)", run(*ONE_CORE, "dnsperf", "-s127.0.0.1", "-p%d" % port, "-d", work / "queries",
                                        "-l1", "-q%d" % in_flight))


def rows(work, rounds):
    write_files(work)
    with server("knotd", "-c", work / "knot.conf", port=9053) as knot, \
            server(BUILD + "/daemons/dnsd/jaco-dnsd", "--standalone", work / "dnsd.json", port=9054) as dnsd:
        for process in (knot, dnsd):  # only now, since Knot chooses cores for its threads
            run("taskset", "-acp", ONE_CORE[-1], process.pid)
        yield row("DNS answers per CPU second", "Knot", rounds, *[
            functools.partial(per_cpu_second, process, functools.partial(answers, work, port, 100))
            for process, port in ((knot, 9053), (dnsd, 9054))])
