# SPDX-License-Identifier: Apache-2.0
"""A user's browser on the laptop: curl with its defaults, a cookie jar, and forms."""
import html.parser
import itertools
import json
import shlex
import urllib.parse

from lab import Refused

jars = itertools.count()


class Forms(html.parser.HTMLParser):
    """The forms of a page: (action, the values that a browser would send unchanged)."""

    def __init__(self, page):
        super().__init__()
        self.forms = []
        self.feed(page)

    def handle_starttag(self, tag, attributes):
        given = dict(attributes)
        if tag == "form":
            self.forms.append((given.get("action") or "", {}))
        elif tag in ("input", "textarea") and self.forms and "name" in given:
            if given.get("type") not in ("checkbox", "radio"):
                self.forms[-1][1][given["name"]] = given.get("value") or ""
            elif "checked" in given:
                self.forms[-1][1][given["name"]] = given.get("value") or "on"


def encode_form(fields, files):
    """As options of curl."""
    if not files:
        return ["--data", urllib.parse.urlencode(fields)]
    texts = [word for name in fields if name not in files for word in ("--form-string", name + "=" + fields[name])]
    return texts + ["-F%s=@%s" % pair for pair in files.items()]


class Browser:
    def __init__(self, cluster, domain):
        self.cluster, self.site, self.jar = cluster, "https://" + domain, "cookies%d" % next(jars)

    def open(self, path, *options):
        """The page, after redirects.  Raises Refused for an error."""
        return self.cluster.shell(shlex.join(["curl", "-sSL", "--fail-with-body", "-b", self.jar, "-c", self.jar,
                                              *options, urllib.parse.urljoin(self.site, path)]))

    def open_json(self, path, *options):
        return json.loads(self.open(path, *options))

    def submit(self, path, files=None, **values):
        """Opens the page, fills in the form that has the first of these fields, and returns the next page.
        @files has the path of an upload for each further field."""
        for action, fields in Forms(self.open(path)).forms:
            if next(iter(values)) in fields:
                return self.open(urllib.parse.urljoin(path, action), "--referer", self.site + path,
                                 *encode_form({**fields, **values}, files))
        raise Refused("%s%s has no form with the field %s" % (self.site, path, next(iter(values))))
