# SPDX-License-Identifier: Apache-2.0
"""The recipes of images that stand in for published ones: same names, users, paths, variables and ports."""
from apps_layers import Layer, build_image

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
ENTRYPOINT = "/usr/local/bin/docker-entrypoint.sh"


def image(top, cmd=None, entrypoint=None, env=None, expose=(), volumes=(), **others):
    config = {"Cmd": cmd, "Entrypoint": entrypoint, "Env": ["%s=%s" % v for v in {"PATH": PATH, **(env or {})}.items()],
              "ExposedPorts": {"%d/tcp" % port: {} for port in expose}, "Volumes": {path: {} for path in volumes}}
    return top, {key: value for key, value in {**config, **others}.items() if value}


def add_user(name, number, home):
    """A script that writes the user database: Debian's own users, and this one."""
    return """mkdir -p etc
        printf '%%s\\n' root:x:0:0::/root:/bin/bash www-data:x:33:33::/var/www:/usr/sbin/nologin \
            nobody:x:65534:65534::/nonexistent:/usr/sbin/nologin %s:x:%d:%d::%s:/bin/bash >etc/passwd
        printf '%%s\\n' root:x:0: www-data:x:33: nogroup:x:65534: %s:x:%d: >etc/group
        """ % (name, number, number, home, name, number)


def debian(release):
    return Layer(
        release, "base-files bash dash coreutils findutils grep sed mawk tar gzip hostname util-linux libc-bin "
        "ca-certificates netbase tzdata", without="debconf dpkg perl perl:any perl-base adduser passwd ucf systemd "
        "init-system-helpers libpam-runtime libpam-modules sysvinit-utils lsb-base procps",
        files={"/usr/local/bin/gosu": "start/gosu"}, script=add_user("daemon", 1, "/usr/sbin") + """
        ln -s mawk usr/bin/awk
        ln -s C.utf8 usr/lib/locale/en_US.utf8
        ln -s /usr/share/zoneinfo/Etc/UTC etc/localtime
        cp usr/share/libc-bin/nsswitch.conf etc/
        cat usr/share/ca-certificates/mozilla/*.crt >etc/ssl/certs/ca-certificates.crt
        rm -rf var/run var/lock usr/share/ca-certificates usr/share/zoneinfo/right usr/lib/*/gconv
        ln -s /run var/run
        ln -s /run/lock var/lock
        install -d -m 1777 tmp run/lock""")


DEBIAN = {12: debian("bookworm"), 13: debian("trixie")}

POSTGRES = Layer(
    Layer(DEBIAN[13], "postgresql-17 postgresql-client-17",
          without="libllvm19 postgresql-common postgresql-client-common postgresql-common-dev locales ssl-cert",
          script="""rm -r usr/lib/postgresql/17/lib/bitcode usr/lib/postgresql/17/lib/llvmjit*
          for program in usr/lib/postgresql/17/bin/*; do ln -sf "/$program" usr/bin/; done
          echo "listen_addresses = '*'" >>usr/share/postgresql/17/postgresql.conf.sample"""),
    files={ENTRYPOINT: "start/postgres"}, script=add_user("postgres", 999, "/var/lib/postgresql") + """
    install -d docker-entrypoint-initdb.d
    install -d -o 999 -g 999 -m 1777 var/lib/postgresql var/lib/postgresql/data
    install -d -o 999 -g 999 -m 3777 run/postgresql""")

MINIFLUX = image(Layer(DEBIAN[13], "miniflux", without="dbconfig-pgsql postgresql-client"), ["/usr/bin/miniflux"],
                 env={"LISTEN_ADDR": "0.0.0.0:8080"}, expose=[8080], User="65534")

IMAGES = {
    "postgres:17": image(POSTGRES, ["postgres"], ["docker-entrypoint.sh"], expose=[5432], StopSignal="SIGINT",
                         env={"PATH": PATH + ":/usr/lib/postgresql/17/bin", "LANG": "en_US.utf8", "PG_MAJOR": "17",
                              "PGDATA": "/var/lib/postgresql/data"}, volumes=["/var/lib/postgresql/data"]),
    "miniflux/miniflux:2.2.6": MINIFLUX,
    "miniflux/miniflux:latest": MINIFLUX,
    # The published image is Alpine's: its shell and tools are those of busybox.
    "restic/restic:0.18.1": image(Layer(DEBIAN[13], "restic openssh-client busybox", script="""
        mkdir -p usr/local/bin
        for tool in $(busybox --list); do ln -s /usr/bin/busybox "usr/local/bin/$tool"; done
        rm usr/local/bin/busybox
        ln -s busybox usr/bin/sh"""), entrypoint=["/usr/bin/restic"]),
}


def build(name):
    """The directory of the image @name, in OCI layout."""
    return str(build_image(*IMAGES[name]))
