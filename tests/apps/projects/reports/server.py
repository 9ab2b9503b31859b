# SPDX-License-Identifier: Apache-2.0
"""A healthy site with what the real applications lack: a long poll, a slow report, and a rule that drops bots."""
import contextlib
import http.server
import os
import time

SECONDS = {"/": 0, "/report": 20, "/poll": 40}


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path.endswith(".php"):      # like nginx's 444
            return
        time.sleep(SECONDS.get(self.path, 0))
        body = os.environ["SITE_NAME"].encode()
        with contextlib.suppress(ConnectionError):
            self.send_response(200 if self.path in SECONDS else 404)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)


http.server.ThreadingHTTPServer(("", 8000), Page).serve_forever()
