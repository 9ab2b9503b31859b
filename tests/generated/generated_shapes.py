# SPDX-License-Identifier: Apache-2.0
"""The shapes of popular applications: which services share which data, and what they wait for.  The first service gets
the route.  "task" completes, "after" names tasks and "needs" servers that must come first."""


def service(image, *volumes, **keys):
    return {"image": image, "volumes": list(volumes), **keys}


def app(*volumes, image="example/app", **keys):
    return service(image, *volumes, **keys)


def postgres(source="pg", *more, image="postgres:17"):
    return service(image, source + ":/var/lib/postgresql/data", *more)


def mariadb(source="sql", image="mariadb:11"):
    return service(image, source + ":/var/lib/mysql")


def redis(*volumes):
    return service("redis:8", *volumes)


def clickhouse():
    return service("clickhouse/clickhouse-server", "events:/var/lib/clickhouse", "logs:/var/log/clickhouse-server")


SOCKET, ZONE = "/var/run/docker.sock:/var/run/docker.sock", "/etc/localtime:/etc/localtime:ro"
SHAPES = {
    "photos": {"web": app("./library:/data", ZONE, needs=["db", "queue"]), "learning": app("models:/cache"),
               "queue": service("valkey/valkey:8"), "db": postgres("./postgres", image="example/postgres:14")},
    "file_share": {"web": app("html:/var/www/html", needs=["db", "cache"]), "cron": app("html:/var/www/html"),
                   "db": mariadb(), "cache": redis()},
    "documents": {"web": app("index:/app/data", "media:/app/media", "./export:/app/export", "./inbox:/app/inbox",
                             needs=["db", "queue"]), "db": postgres(), "queue": redis("queue:/data")},
    "passwords": {"web": app("./vault:/data")},
    "workflows": {"web": app("home:/home/node/.app", needs=["db"]), "db": postgres()},
    "login": {"web": app("./media:/media", "./templates:/templates", needs=["db"]), "db": postgres(),
              "worker": app(SOCKET, "./media:/media", "./certs:/certs", "./templates:/templates", needs=["db"])},
    "analytics": {"web": app("state:/var/lib/app", needs=["db", "events"]), "db": postgres(), "events": clickhouse()},
    "blog": {"proxy": app("certs:/data", "settings:/config", needs=["web"]), "db": mariadb("./data/sql", "mysql:8.0"),
             "web": app("./data/content:/var/lib/app/content", needs=["db"])},
    "social": {"web": app("./public:/app/public", needs=["db", "queue"]), "streaming": app(needs=["db", "queue"]),
               "worker": app("./public:/app/public", needs=["db", "queue"]), "db": postgres("./postgres"),
               "queue": redis("./redis:/data")},
    "dns_filter": {"web": app("./settings:/etc/filter")},
    "uptime": {"web": app("data:/app/data")},
    "wiki": {"web": app("files:/app/storage", needs=["db", "queue"]), "db": postgres(), "queue": redis("queue:/data")},
    "counter": {"web": app(needs=["db"]), "db": postgres()},
    "design": {"front": app("assets:/opt/assets", needs=["back", "exporter"]), "exporter": app(needs=["queue"]),
               "back": app("assets:/opt/assets", needs=["db", "queue"]), "db": postgres(), "queue": redis()},
    "tracing": {"web": app(needs=["db", "events", "objects", "queue"]), "worker": app(needs=["db", "events"]),
                "db": postgres(), "events": clickhouse(), "objects": app("objects:/data"), "queue": redis()},
    "calendar": {"web": app(needs=["db"]), "db": service("postgres", "pg:/var/lib/postgresql"),
                 "queue": redis("queue:/data")},
    "chat": {"web": app("files:/data", needs=["db", "cache", "broker", "queue"]), "cache": app(),
             "db": postgres(image="example/chat-postgresql:14"), "broker": app("broker:/var/lib/rabbitmq"),
             "queue": redis("queue:/data")},
    "support": {"web": app("files:/app/storage", needs=["db", "queue"]), "base": app("files:/app/storage", task=True),
                "worker": app("files:/app/storage", needs=["db", "queue"]), "queue": redis("queue:/data"),
                "db": postgres(image="pgvector/pgvector:pg16")},
    "customers": {"web": app("files:/app/storage", after=["owner"], needs=["db"]), "queue": redis(), "db": postgres(),
                  "worker": app("files:/app/storage", needs=["web"]), "owner": app("files:/tmp/files", task=True)},
    "backend": {"gateway": app(needs=["rest"]), "rest": app(needs=["db"]), "images": app("./storage:/var/lib/storage"),
                "storage": app("./storage:/var/lib/storage", needs=["db", "images"]),
                "db": postgres("./db", "keys:/etc/postgresql-custom", image="supabase/postgres:15")},
    "home": {"web": app("/srv/home:/config", ZONE, "/run/dbus:/run/dbus:ro")},
    "media": {"web": app("/srv/media/config:/config", "/srv/media/cache:/cache", "/srv/films:/media")},
    "mail": {"web": app("socket:/var/run/mysqld", needs=["db"]), "queue": redis("queue:/data"),
             "db": service("mariadb:10.11", "sql:/var/lib/mysql", "socket:/var/run/mysqld"), "watch": app(SOCKET),
             "imap": app("mail:/var/vmail", "keys:/keys", "socket:/var/run/mysqld", needs=["db"]),
             "smtp": app("spool:/var/spool/mail", "keys:/keys", "socket:/var/run/mysqld", needs=["db"])},
    "functions": {"web": app("uploads:/storage/uploads", "builds:/storage/builds", needs=["db", "documents"]),
                  "executor": app(SOCKET, "builds:/storage/builds", "/tmp:/tmp"), "db": mariadb(),
                  "documents": service("mongo:8", "documents:/data/db", entrypoint=["/start.sh"]),
                  "queue": redis("queue:/data")},
    "errors": {"web": app("files:/data", needs=["db", "queue", "events", "stream"]), "db": postgres(),
               **{"worker%d" % i: app("files:/data", needs=["db", "stream"]) for i in range(6)},
               "events": clickhouse(), "queue": redis("queue:/data"), "stream": app("stream:/var/lib/stream")},
}
