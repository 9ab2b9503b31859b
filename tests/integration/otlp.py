# SPDX-License-Identifier: Apache-2.0
"""A receiver of traces, metrics and logs over OTLP/HTTP in JSON that accepts only what the protocol allows.

    otlp.py HOST:PORT FILE      appends each body it took as a line, each refusal as a line with "refused"

It responds with the last "STATUS [RETRY-AFTER]" line of its standard input.
"""
import json
import os
import re
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
from receiver import Receiver  # noqa: E402

SPAN = {"traceId", "spanId", "parentSpanId", "name", "kind", "startTimeUnixNano", "endTimeUnixNano", "attributes",
        "links", "status"}


def check_attributes(attributes):
    keys = [a["key"] for a in attributes]
    assert len(keys) == len(set(keys)) and all(keys), keys
    for attribute in attributes:
        (kind, value), = attribute["value"].items()
        assert kind == "stringValue" and isinstance(value, str) or kind == "intValue" and re.fullmatch(r"\d+", value)


def check_id(text, digits):
    assert re.fullmatch(r"[0-9a-f]{%d}" % digits, text) and set(text) != {"0"}, text


def check_span(span):
    assert set(span) <= SPAN, span
    check_id(span["traceId"], 32)
    check_id(span["spanId"], 16)
    if "parentSpanId" in span:
        check_id(span["parentSpanId"], 16)
    assert span["name"] and span["kind"] in range(1, 6)
    begin, end = span["startTimeUnixNano"], span["endTimeUnixNano"]
    assert re.fullmatch(r"\d{19}", begin) and re.fullmatch(r"\d{19}", end) and int(begin) <= int(end), span
    check_attributes(span["attributes"])
    for link in span.get("links", []):
        check_id(link["traceId"], 32)
        check_id(link["spanId"], 16)
    assert span["status"].get("code", 0) in (0, 1, 2)   # always there, as the SDKs do: receivers rely on it


def spans(request):
    """Of one body, each with `node`; AssertionError or KeyError where it breaks the protocol."""
    found = []
    for resource in request["resourceSpans"]:
        check_attributes(resource["resource"]["attributes"])
        of = {a["key"]: a["value"]["stringValue"] for a in resource["resource"]["attributes"]}
        assert of["service.name"]
        for scope in resource["scopeSpans"]:
            assert scope["scope"]["name"]
            for span in scope["spans"]:
                check_span(span)
                found.append(dict(span, node=of["host.name"]))
    ids = {span["spanId"] for span in found}
    assert len(ids) == len(found) and {s["parentSpanId"] for s in found if "parentSpanId" in s} <= ids
    return found


def metrics(request):
    """Of one body: {(node, metric): [(attributes, value)]}."""
    found = {}
    for resource in request["resourceMetrics"]:
        check_attributes(resource["resource"]["attributes"])
        of = {a["key"]: a["value"]["stringValue"] for a in resource["resource"]["attributes"]}
        assert of["service.instance.id"] == of["host.name"]
        for scope in resource["scopeMetrics"]:
            for metric in scope["metrics"]:
                (kind, data), = ((k, v) for k, v in metric.items() if k != "name")
                assert kind == "gauge" or data["aggregationTemporality"] == 2
                assert kind in ("gauge", "histogram") or kind == "sum" and data["isMonotonic"]
                values = found.setdefault((of["host.name"], metric["name"]), [])
                for point in data["dataPoints"]:
                    check_attributes(point["attributes"])
                    value = point["sum" if kind == "histogram" else "asDouble"]
                    assert re.fullmatch(r"\d{19}", point["timeUnixNano"]) and isinstance(value, float)
                    assert kind != "histogram" or (len(point["bucketCounts"]) == len(point["explicitBounds"]) + 1 and
                                                   sum(point["bucketCounts"]) == point["count"])
                    values.append(({a["key"]: a["value"]["stringValue"] for a in point["attributes"]}, value))
    return found


def logs(request):
    """Of one body, each line with the attributes of its container in `of`."""
    found = []
    for resource in request["resourceLogs"]:
        check_attributes(resource["resource"]["attributes"])
        of = {a["key"]: a["value"]["stringValue"] for a in resource["resource"]["attributes"]}
        assert of["service.name"]
        for scope in resource["scopeLogs"]:
            assert scope["scope"]["name"] and scope["logRecords"]
            for record in scope["logRecords"]:
                assert set(record) == {"timeUnixNano", "observedTimeUnixNano", "attributes", "body"}, record
                assert all(re.fullmatch(r"\d{19}", record[time]) for time in ("timeUnixNano", "observedTimeUnixNano"))
                check_attributes(record["attributes"])
                (stream,) = record["attributes"]
                assert stream["key"] == "log.iostream"
                (text,) = record["body"].values()
                found.append({"of": of, "stream": stream["value"]["stringValue"], "text": text,
                              "time": int(record["timeUnixNano"])})
    return found


class Collector(Receiver):
    def __init__(self, address=("127.0.0.1", 0), path=None):
        self.traces, self.refused, self.path = [], [], path
        self.authorization = None
        super().__init__(address)

    def note(self, line):
        if self.path:
            with open(self.path, "a", encoding="utf-8") as file:
                file.write(line + "\n")

    def take(self, request, body):
        self.authorization = request.headers["Authorization"]
        status = self.status
        try:
            assert request.headers["Content-Type"] == "application/json"
            if status == 200 and request.path == "/v1/metrics":
                metrics(json.loads(body))
                self.note(body.decode())
                return status, {}
            if status == 200 and request.path == "/v1/logs":
                logs(json.loads(body))
                self.note(body.decode())
                return status, {}
            assert status != 200 or request.path == "/v1/traces"
            if status == 200:
                self.traces.append(spans(json.loads(body)))
                self.note(body.decode())
        except (AssertionError, KeyError, ValueError) as error:
            self.refused.append(repr(error))
            self.note(json.dumps({"refused": repr(error)}))
            return 400, {"message": repr(error)}
        return status, {} if status == 200 else {"message": "as long as the page of a proxy. " * 1000}


if __name__ == "__main__":
    HOST, PORT = sys.argv[1].rsplit(":", 1)
    COLLECTOR = Collector((HOST, int(PORT)), sys.argv[2])
    print("up", flush=True)
    for LINE in sys.stdin:
        STATUS, COLLECTOR.retry_after = (LINE.split() + [None])[:2]
        COLLECTOR.status = int(STATUS)
        print("ok", flush=True)
    threading.Event().wait()
