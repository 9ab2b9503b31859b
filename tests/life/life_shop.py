# SPDX-License-Identifier: Apache-2.0
"""The company's applications: the files of a release of the shop, and the blog that nobody touches."""
import json
import os
import subprocess
import tempfile

from lab import sh

HERE = os.path.dirname(os.path.abspath(__file__))
IMAGE = "life/app:1"
DB_IMAGES = "life/app:pg15", "life/app:pg16"      # the same programs; JACO goes by the tag
RESTIC_IMAGE = "restic/restic:0.18.1"
SHOP, DOCS, BLOG, PREVIEW = "shop.test", "docs.test", "blog.test", "shop-pr-1.preview.test"
API, MAIL = "api.test", "mail.test"
SCHEMA = "create table if not exists orders(id text primary key); create table if not exists beats(who text, at text)"

COMPOSE = """x-app: &app
  image: %(image)s
  init: true
  environment: {RELEASE: "%(release)s", PGHOST: db, PGUSER: postgres, ORDER_KEY: %(order_key)s}
services:
  db:
    image: %(db_image)s
    entrypoint: [start-database]
    command: [postgres, -c, shared_buffers=8MB, -c, max_wal_size=16MB, -c, min_wal_size=2MB]
    environment: {PGDATA: /var/lib/postgresql/data, PGUSER: postgres}
    stop_signal: SIGINT
    expose: ["5432"]
    volumes: ["data:/var/lib/postgresql/data"%(init_script)s]%(db_networks)s
  files:
    image: %(image)s
    command: [start-files]
    expose: ["8080"]
    volumes: ["uploads:/srv/uploads", "./files.conf:/etc/nginx/files.conf:ro"]
  web:
    <<: *app
    command: [sh, -c, "%(web)s"]
    secrets: [key]
    volumes: ["./site:/www/site:ro"]
    expose: ["8080"]%(web_check)s%(migration)s
  front:
    image: %(image)s
    command: [start-front]
    environment: {LEVEL: "${LEVEL:-none}"}
    stop_signal: SIGQUIT
    expose: ["8080"]
    depends_on: [web]
    volumes: ["./front.conf:/etc/nginx/front.conf:ro"]
  worker:
    <<: *app
    command: [sh, -c, %(work)s]
  docs:
    <<: *app
    command: [sh, -c, "%(docs)s"]
    expose: ["8080"]
volumes: {data: {}, uploads: {}}
secrets: {key: {file: ./key}}
networks: {databases: {name: databases}}
"""
OVERLAY = """deployment: shop
acme: off
protect: %(protect)s
preview: {domain: preview.test}
routes:
  - {domain: shop.test, service: front, port: 8080}
  - {domain: shop.test, path: /uploads, service: files, port: 8080}
  - {domain: api.test, service: web, port: 8080}
  - {domain: docs.test, service: docs, port: 8080, forward_auth: "http://web:8080/cgi-bin/login"}
services:
  - {name: web, replicas: 3, rollout: {monitor: 1s}}
  - {name: docs, idle: 1m, rollout: {monitor: 1s}}
  - {name: worker%(workers)s, rollout: {monitor: 1s}, certificates: [{domain: mail.test, target: /run/tls}]}
  - {name: front, rollout: {monitor: 1s}}
  - {name: files, rollout: {monitor: 1s}}
  - {name: db, rollout: {monitor: 1s}}
jobs:
  - name: report
    schedule: "* * * * *"
    service: worker
    command: psql -qc "insert into beats values ('report', now())"
backup:
  schedule: "0 0 29 2 *"
  retries: 0
  drill: "0 0 29 2 *"
  databases: [db]
  volumes: [uploads]%(log)s
"""
ACCOUNTING = """services:
  writer:
    image: %s
    init: true
    environment: {PGHOST: db.shop, PGUSER: postgres}
    command: [sh, -c, "until psql -qc \\"insert into orders values ('%s')\\"; do sleep 1; done; exec sleep 1d"]
    networks: [databases, metrics]
networks: {databases: {external: true}, metrics: {external: true}}
"""
WIKI = """x-app: &app {image: "%(image)s", init: true, expose: ["8080"]}
services:
  store: {<<: *app, command: [httpd, -f, -p, "8080", -h, /www/data], volumes: ["./data:/www/data"]}
  web:
    <<: *app
    command: [nginx, -e, stderr, -c, /etc/nginx/web.conf]
    expose: ["8443"]
    depends_on: [store]
    volumes: ["./web.conf:/etc/nginx/web.conf:ro", "./wiki.test.crt:/crt:ro", "./wiki.test.key:/key:ro"]
  agent:
    <<: *app
    network_mode: host
    command: [sh, -c, "echo ${JACO_DOMAIN_AGENT} >/www/index.html; exec httpd -f -p 18080 -h /www"]
    expose: ["18080"]
"""
WIKI_OVERLAY = """deployment: wiki
acme: off
backup: off
routes:
  - {domain: wiki.test, service: web, port: 8443, https: true}
  - {domain: wiki.test, path: /up, service: web, port: 8443, https: true, wake: false}
  - {domain: agent.test, service: agent, port: 18080}
services: [{name: web, idle: 1m}, {name: store, idle: 1m}]
jobs: [{name: sign, schedule: "0 0 29 2 *", service: store, user: postgres, command: "id -un"}]
"""
WIKI_WEB = ("listen 8443 ssl; ssl_certificate /crt; ssl_certificate_key /key; "
            "location / { proxy_pass http://store:8080; }")
NGINX = """daemon off; user root; pid /tmp/pid; events {}
http { access_log off; server { listen 8080; %s } }
"""
FILES = "root /srv; dav_methods PUT; autoindex on; autoindex_format json; client_body_temp_path /srv/uploads/.new;"
FRONT = "resolver RESOLVER valid=1s ipv6=off; set $web web:8080; location / { proxy_pass http://$web; }"
PLAIN_FRONT = "location / { proxy_pass http://web:8080; }"
SERVE = "exec httpd -f -p %s8080 -h /www"
SERVE_PAGE = "echo $$RELEASE >/www/index.html; " + SERVE % ""
BROKEN_WEB = {"crashing": "exit 1", "failing": "PGHOST=bd " + SERVE % "", "localhost": SERVE % "127.0.0.1:"}
LOCAL_CHECK = "\n    healthcheck: {test: [CMD, nc, 127.0.0.1, '8080', -e, 'true'], interval: 5s}"
MIGRATION = """
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate:
    image: %s
    command: [start-migration]
    environment: {PGHOST: db, PGUSER: postgres, SCHEMA: "%s"}
    restart: "no"
    depends_on: {db: {condition: service_healthy}}""" % (IMAGE, SCHEMA)
BEAT = "insert into beats values ('worker', now())"
WORK = {"persistent_worker": 'while :; do psql -q <<"END"; sleep 1; done\n%s \\watch 1\nEND' % BEAT,
        "self_migrating": 'while :; do psql -qc "%s; %s"; sleep 0.2; done' % (SCHEMA, BEAT)}
PLAIN_WORK = 'while :; do psql -qc "%s"; sleep 5; done' % BEAT
# A release that adds or removes one of these interrupts the database or the uploads.
DATA_TRAITS = {"init_script", "shared_database", "protect", "migration"}


def write_files(directory, files):
    os.makedirs(directory, exist_ok=True)
    for name, text in files.items():
        with open("%s/%s" % (directory, name), "w") as f:
            f.write(text)
    return directory


def write_certificate(directory, domain):
    """Returns the arguments of jaco cert import."""
    path = "%s/%s" % (directory, domain)
    sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "300",
       "-subj", "/CN=" + domain, "-addext", "subjectAltName=DNS:" + domain,
       "-keyout", path + ".key", "-out", path + ".crt")
    return "{0} --cert {0}.crt --key {0}.key".format(domain)


def write_shop(directory, release, traits=()):
    """Traits are habits of an application (plain_nginx, self_migrating, persistent_worker, and DATA_TRAITS), or
    faults of one release."""
    compose = COMPOSE % {
        "image": IMAGE, "db_image": DB_IMAGES["upgraded" in traits], "release": release,
        "web": next((command for fault, command in BROKEN_WEB.items() if fault in traits), SERVE % ""),
        "web_check": LOCAL_CHECK if "localhost" in traits else "",
        "docs": "exit 1" if "crashing_docs" in traits else SERVE_PAGE,
        "order_key": "number" if "migration" in traits else "id", "migration": MIGRATION * ("migration" in traits),
        "work": json.dumps(next((command for trait, command in WORK.items() if trait in traits), PLAIN_WORK)),
        "db_networks": "\n    networks: [default, databases]" if "shared_database" in traits else "",
        "init_script": ', "./init.sql:/docker-entrypoint-initdb.d/init.sql:ro"' if "init_script" in traits else ""}
    overlay = OVERLAY % {"protect": json.dumps("protect" in traits),
                         "log": "\n  point_in_time: 1d" * ("point_in_time" in traits),
                         "workers": ", placement: global" * ("persistent_worker" in traits)}
    write_files(directory + "/site", {"release": release, "large": "x" * 200000})    # too large for the revision
    return write_files(directory, {
        "compose.yaml": compose, "jaco.yaml": overlay, "key": "key0", "init.sql": SCHEMA, "files.conf": NGINX % FILES,
        "front.conf": NGINX % (PLAIN_FRONT if "plain_nginx" in traits else FRONT)})


def write_site(directory, name, release, source="image: " + IMAGE):
    """A deployment of one static page at NAME.test."""
    return write_files(directory, {
        "compose.yaml": "services:\n  web: {%s, init: true, environment: {RELEASE: %s}, command: [sh, -c, '%s']}\n"
                        % (source, release, SERVE_PAGE),
        "jaco.yaml": "deployment: %s\nacme: off\nroutes: [{domain: %s.test, service: web, port: 8080}]\n"
                     "services: [{name: web, rollout: {monitor: 1s}}]\n" % (name, name)})


def write_accounting(directory, order):
    """A deployment without a database of its own, which adds @order to that of the shop."""
    return write_files(directory, {"compose.yaml": ACCOUNTING % (IMAGE, order),
                                   "jaco.yaml": "deployment: accounting\nbackup: off\n"})


def write_wiki(directory):
    """A small application that sleeps, with its data in a directory, and an agent on the host's network."""
    write_files(directory, {"compose.yaml": WIKI % {"image": IMAGE}, "jaco.yaml": WIKI_OVERLAY,
                            "web.conf": NGINX % WIKI_WEB})
    write_certificate(directory, "wiki.test")
    return directory


def make_image(server, archive, script):
    """Builds the image on @server, and saves it for the others."""
    with tempfile.TemporaryDirectory() as root:
        sh(script, root)
        sh("tar", "-C", root, "-cf", archive, ".")
    server.run("docker import -c 'ENV PATH=/bin GOGC=400 GOMAXPROCS=1' - {0} && "
               "for name in {1}; do docker tag {0} $name; done"
               .format(IMAGE, " ".join((RESTIC_IMAGE, *DB_IMAGES))), archive)
    with open(archive, "wb") as f:
        subprocess.run(server.enter("docker", "save", IMAGE, RESTIC_IMAGE, *DB_IMAGES), stdout=f, check=True)
