# SPDX-License-Identifier: Apache-2.0
"""What users do with each application.  An entry is a name that they store in every place where it keeps data."""
import itertools
import json
import os
import pathlib
import re
import shutil

from apps_browser import Browser
from lab import Refused, wait_for

HERE = os.path.dirname(os.path.abspath(__file__))
USER, PASSWORD = "alice", "correct-horse-battery"
ENTRY = r"entry\d+x"
PIXEL = b"GIF89a\1\0\1\0\x80\0\0\0\0\0\xff\xff\xff!\xfe%c%s\0,\0\0\0\0\1\0\1\0\0\2\2D\1\0;"     # with a comment
MIGRATION = """from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("notes", "%s")]
    operations = [migrations.RunSQL("alter table notes_note add column extra%d text%s")]
"""


def require(condition, complaint):
    if not condition:
        raise Refused(complaint)


class Application:
    """The directory of this name in projects/ has its files."""
    name: str
    images: list        # the old release, the new one, and those of the other services
    versions: list      # what the pages of each release show
    web: str            # the service that the route leads to
    data: list          # the services with data, the database first
    front = "/"

    def __init__(self, cluster):
        self.cluster, self.directory = cluster, cluster.home + "/" + self.name
        self.entries, self.unacknowledged, self.numbers = [], set(), itertools.count(1)
        self.domain = self.name + ".my-company.net"
        self.failure = None
        shutil.copytree(HERE + "/projects/" + self.name, self.directory)

    def browser(self):
        return Browser(self.cluster, self.domain)

    def jaco(self, line):
        return self.cluster.jaco(line, self.name)

    def edit(self, old, new, name="compose.yaml"):
        with open(self.directory + "/" + name, "r+") as f:
            text = f.read().replace(old, new)
            assert new in text
            f.seek(0)
            f.truncate(f.write(text))

    def prepare_upgrade(self):
        self.edit(self.images[0], self.images[1])

    def deploy(self):
        self.jaco("apply --wait")

    def draw(self, entry):
        """The path on the laptop of a new picture that contains @entry."""
        path = "%s-%s.gif" % (self.name, entry)
        with open(self.cluster.home + "/" + path, "wb") as f:
            f.write(PIXEL % (len(entry), entry.encode()))
        return path

    def front_page(self):
        return self.browser().open(self.front)

    def shows(self, text):
        wait_for(text + " on the front page", lambda: text in self.front_page())

    def check(self):
        """Every entry that was acknowledged is there, and no other."""
        for place, found in self.read().items():
            require(found - self.unacknowledged == set(self.entries),
                    "%s: found %s instead of %s" % (place, sorted(found), self.entries))
        return True

    def add_entry(self, write=None):
        entry = "entry%dx" % next(self.numbers)
        self.unacknowledged.add(entry)
        (write or self.write)(entry)
        self.unacknowledged.remove(entry)
        self.entries.append(entry)

    def use(self):
        """The user reloads until the old entries are there.  A new one must then succeed at the first attempt."""
        wait_for("the entries of " + self.name, self.check)
        self.add_entry()
        self.check()


class Wiki(Application):
    name, web, data = "wiki", "mediawiki", ["database", "mediawiki"]
    images = ["mediawiki:1.39", "mediawiki:1.43", "mariadb:11.8"]
    versions = ["MediaWiki 1.39", "MediaWiki 1.43"]
    front = "/index.php/Main_Page"
    API = "/api.php?format=json&"

    def set_up(self):
        """Its start script has done that."""

    def write(self, entry):
        browser = self.browser()
        browser.submit("/index.php?title=Special:UserLogin", wpName=USER, wpPassword=PASSWORD)
        token = browser.open_json(self.API + "action=query&meta=tokens&assert=user")["query"]["tokens"]["csrftoken"]
        for action, fields in (("upload", ["filename=%s.gif" % entry, "file=@" + self.draw(entry)]),
                               ("edit", ["title=Main Page", "appendtext=[[Media:%s.gif|%s]]" % (entry, entry)])):
            answer = browser.open_json(self.API + "action=" + action,
                                       *("-F" + field for field in fields + ["token=" + token]))
            require(answer.get(action, {}).get("result") == "Success", "%s: %s" % (action, answer))

    def read(self):
        browser = self.browser()
        links = re.findall(r'<a href="(/images/[^"]+)"[^>]*>(%s)<' % ENTRY, self.front_page())
        files = browser.open_json(self.API + "action=query&list=allimages&ailimit=max")["query"]["allimages"]
        return {"pages": {entry for _, entry in links},
                "the list of files": {row["name"].lower().removesuffix(".gif") for row in files},
                "uploads": {entry for path, entry in links if entry in browser.open(path)}}


class Blog(Application):
    """WordPress's code is in its volume, so a new image changes only PHP and Apache."""
    name, web, data = "blog", "wordpress", ["db", "wordpress"]
    images = ["wordpress:6.1", "wordpress:6.8", "mysql:8.4"]
    versions = ["PHP/8.2", "PHP/8.4"]
    API = "/?rest_route=/wp/v2/"

    def front_page(self):
        return self.browser().open(self.front, "--include")

    def set_up(self):
        page = self.browser().submit("/wp-admin/install.php?step=1", weblog_title="Blog", user_name=USER,
                                     admin_password=PASSWORD, admin_password2=PASSWORD, admin_email="me@example.com")
        require("Success!" in page, "the installation failed: " + page[-2000:])

    def write(self, entry):
        browser = self.browser()
        nonce = browser.submit("/wp-login.php", log=USER, pwd=PASSWORD,
                               redirect_to=browser.site + "/wp-admin/admin-ajax.php?action=rest-nonce")
        require(nonce.isalnum(), "the login failed")
        header = "-HX-WP-Nonce: " + nonce
        picture = browser.open_json(self.API + "media", header, "-Ffile=@" + self.draw(entry))
        browser.open(self.API + "posts", header, "-Ftitle=" + entry, "-Fstatus=publish",
                     "-Ffeatured_media=%d" % picture["id"])

    def list_all(self, what, field):
        found = []
        for page in itertools.count(1):
            head, _, body = self.browser().open(
                self.API + "%s&_fields=%s&orderby=id&order=asc&per_page=100&page=%d" % (what, field, page),
                "--include").rpartition("\n\n")
            found += [row[field] for row in json.loads(body)]
            if 'rel="next"' not in head:
                return found

    def read(self):
        files = self.list_all("media", "source_url")
        texts = {"posts": " ".join(self.list_all("posts", "slug")), "the media library": " ".join(files),
                 "uploads": self.browser().open(*files) if files else ""}
        return {place: set(re.findall(ENTRY, text)) for place, text in texts.items()}


class Notes(Application):
    """The reference application: the most common shape of a team's own project."""
    name, web, data = "notes", "web", ["db", "web"]
    images = ["example/django:4.2", "postgres:17", "redis:8"]       # the first is the base of its Dockerfile
    VERSION = "Release {}, schema {}."

    def __init__(self, cluster):
        super().__init__(cluster)
        self.versions = [self.VERSION.format(1, 1)]
        self.pictures = set()       # the entries that have one

    def prepare_upgrade(self, is_migration=True, constraint=""):
        """New code: the files in releases/NUMBER, or else a migration that adds a column."""
        number, migrations = len(self.versions) + 1, pathlib.Path(self.directory, "notes/migrations")
        changes = "%s/releases/%d" % (HERE, number)
        if os.path.isdir(changes):
            shutil.copytree(changes, self.directory, dirs_exist_ok=True)
        elif is_migration:
            (migrations / ("%04d_extra.py" % number)).write_text(
                MIGRATION % (max(migrations.glob("0*")).stem, number, constraint))
        self.edit("RELEASE = %d" % (number - 1), "RELEASE = %d" % number, "notes/__init__.py")
        self.versions.append(self.VERSION.format(number, len(list(migrations.glob("0*")))))

    def deploy(self, developer=None):
        """A teammate first gets the administrator's files, without the .env."""
        developer = developer or self.cluster.admin
        if developer is not self.cluster.admin:
            shutil.copytree(self.directory, developer.home + "/" + self.name, dirs_exist_ok=True,
                            ignore=shutil.ignore_patterns(".env"))
        developer.start_engine()
        return developer.jaco("apply --build --wait", self.name)

    def set_up(self):
        self.jaco("run -e DJANGO_SUPERUSER_PASSWORD=%s notes/web -- python manage.py createsuperuser --noinput "
                  "--username %s --email me@example.com" % (PASSWORD, USER))

    def log_in(self):
        browser = self.browser()
        browser.submit("/accounts/login/", username=USER, password=PASSWORD)
        return browser

    def write(self, entry):
        self.pictures.add(entry)
        self.post(self.log_in(), entry, {"picture": self.draw(entry)})

    def post(self, browser, entry, files=None):
        field = "body" if 'name="body"' in browser.open("/new/") else "text"
        page = browser.submit("/new/", files, **{field: "about " + entry})
        require(entry + ": " in page, "the new note is not shown")      # a rejected form has the text too

    def download(self, directory, entries):
        """Those of @entries whose picture the site serves from @directory."""
        browser = self.browser()
        links = ["%s%s/notes-%s.gif" % (browser.site, directory, entry) for entry in entries]
        return set(re.findall(ENTRY, browser.open(*links, "--no-fail-with-body"))) if links else set()

    def read(self):
        notes = set(re.findall("about (%s)" % ENTRY, self.front_page()))
        return {"notes": notes, "uploads": self.download("/media", self.pictures) | (notes - self.pictures)}

    def wait_for_worker(self, seconds=120):
        wait_for("the worker's count", lambda: self.entries[-1] + ": 2 words" in self.front_page(), seconds)
        require(self.download("/media/thumbnails", self.entries[-1:]), "the worker's thumbnail is missing")

    def use(self):
        super().use()
        self.wait_for_worker()


class Git(Application):
    name, web, data = "git", "server", ["server"]
    images = ["gitea/gitea:1.25.4", "gitea/gitea:1.25.5"]
    versions = ["1.25.4", "1.25.5"]
    REMOTE = "ssh://git@git.my-company.net:222/%s/project.git" % USER

    def set_up(self):
        browser = self.browser()
        browser.submit("/", admin_name=USER, admin_email="me@example.com", admin_passwd=PASSWORD,
                       admin_confirm_passwd=PASSWORD)
        wait_for("the end of Gitea's installation", lambda: browser.open_json("/api/v1/version"))
        browser = self.log_in()
        browser.submit("/user/settings/keys", title="laptop", content=self.cluster.laptop.key)
        browser.submit("/repo/create", repo_name="project")

    def log_in(self):
        browser = self.browser()
        require("/user/logout" in browser.submit("/user/login", user_name=USER, password=PASSWORD), "the login failed")
        return browser

    def clone(self, then):
        """ssh remembers the server's key, and refuses another one."""
        return self.cluster.shell("rm -rf clone && git clone -q %s clone && cd clone && %s" % (self.REMOTE, then))

    def write(self, entry):
        self.clone("touch %s && git add . && git -c user.name=Me -c user.email=me@example.com commit -qm Add && "
                   "git push -q origin HEAD" % entry)
        self.log_in().submit("/%s/project/issues/new" % USER, title=entry)

    def read(self):
        pages = (self.browser().open_json("/api/v1/repos/%s/project/issues?limit=50&page=%d" % (USER, page))
                 for page in itertools.count(1))
        issues = sum(itertools.takewhile(bool, pages), [])
        return {"issues": {issue["title"] for issue in issues}, "the repository": set(self.clone("ls").split())}


APPLICATIONS = [Blog, Wiki, Notes, Git]
