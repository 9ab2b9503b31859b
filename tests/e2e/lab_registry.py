# SPDX-License-Identifier: Apache-2.0
"""A registry for the engine of a host that reaches no other: `docker push` and `docker pull` work with it.

    python3 lab_registry.py PORT        until its standard input ends

It keeps what is pushed in memory.  Everybody may push.  Whoever has not logged in as me:secret may not pull from
private/, and has reached the pull limit of busy/."""
import base64
import hashlib
import http.server
import json
import sys
import threading
import urllib.parse

UPLOAD = "/blobs/uploads/"
ME = "Basic " + base64.b64encode(b"me:secret").decode()
REFUSED = {"private": (401, "UNAUTHORIZED"), "busy": (429, "TOOMANYREQUESTS")}


class Registry(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    default_request_version = "HTTP/1.1"    # containerd tries TLS first, and falls back only after a status line
    blobs, manifests, uploads = {}, {}, {}

    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status, code):
        text = json.dumps({"errors": [{"code": code, "message": code.lower()}]})
        realm = 'Bearer realm="http://%s/token",service="test"' % self.headers["Host"]
        self.answer(status, text.encode(), Content_Type="application/json", WWW_Authenticate=realm)

    def body(self):
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        parts = []
        while size := int(self.rfile.readline(), 16):
            parts.append(self.rfile.read(size))
            self.rfile.readline()
        self.rfile.readline()
        return b"".join(parts)

    def take(self):
        """Any request."""
        path, _, query = self.path.partition("?")
        body, who = self.body(), self.headers.get("Authorization")
        if path == "/token":
            # containerd posts the login as a form, and reads a manifest before it pushes one.
            form = urllib.parse.parse_qs(query or body.decode())
            is_me = who == ME or (form.get("username"), form.get("password")) == (["me"], ["secret"])
            token = "me" if is_me or "push" in str(form.get("scope")) else "anybody"
            self.answer(200, json.dumps({"token": token, "access_token": token}).encode())
        elif not who:
            self.refuse(401, "UNAUTHORIZED")
        elif path == "/v2/":
            self.answer(200)
        elif UPLOAD in path:
            self.take_upload(path, urllib.parse.parse_qs(query), body)
        elif self.command == "PUT":
            self.take_manifest(path, body)
        elif "/blobs/" in path:
            self.give(self.blobs.get(path.rpartition("/")[2]), "BLOB_UNKNOWN")
        elif who != "Bearer me" and path.split("/")[2] in REFUSED:
            self.refuse(*REFUSED[path.split("/")[2]])
        else:
            self.give(self.manifests.get(path), "MANIFEST_UNKNOWN")

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = take

    def take_upload(self, path, query, body):
        if self.command == "POST":
            path += str(len(self.uploads))
        self.uploads[path] = self.uploads.get(path, b"") + body
        if "digest" not in query:
            self.answer(202, Location=path, Range="0-%d" % max(0, len(self.uploads[path]) - 1))
            return
        self.blobs[query["digest"][0]] = (self.uploads[path], "application/octet-stream")
        self.answer(201, Location=path.partition(UPLOAD)[0] + "/blobs/" + query["digest"][0])

    def take_manifest(self, path, body):
        digest = "sha256:" + hashlib.sha256(body).hexdigest()
        for name in (path, path.rpartition("/")[0] + "/" + digest):
            self.manifests[name] = body, self.headers["Content-Type"]
        self.answer(201, Location=path, Docker_Content_Digest=digest)

    def give(self, found, code):
        if not found:
            self.refuse(404, code)
            return
        body, kind = found
        self.answer(200, body, Content_Type=kind, Docker_Content_Digest="sha256:" + hashlib.sha256(body).hexdigest())


if __name__ == "__main__":
    server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Registry)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print("up", flush=True)
    sys.stdin.read()
