# SPDX-License-Identifier: Apache-2.0
"""Images of real database servers, with entry points (databases/) that behave like those of the official images."""
import base64
import collections
import glob
import hashlib
import hmac
import os
import re
import struct
import subprocess
import tempfile

import pytest

import lab

ENTRY_POINTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "databases")
MY_CNF = """[client]
socket = /tmp/mysql.sock
[mysqld]
socket = /tmp/mysql.sock
datadir = /var/lib/mysql
innodb_buffer_pool_size = 16M
innodb_flush_method = nosync
innodb_doublewrite = off
innodb_spin_wait_delay = 0
innodb_use_native_aio = off
loose_innodb_log_writer_threads = off
performance_schema = off
loose_innodb_log_file_size = 8M
loose_mysqlx = off
"""
FREQUENT_PASSWORDS = "tiger", "old"
ICU_KEPT = re.compile(rb"\w+/(coll/root\.res|coll/ucadata\.icu|\w+\.(icu|nrm|spp))")
# shell: the same /bin/sh as in the official image.  volumes: those that it declares; the first has the data.
Image = collections.namedtuple("Image", "entry_point command shell volumes stop_signal")
IMAGES = {
    "postgres": Image("postgres", "postgres", "dash", ["/var/lib/postgresql/data"], "SIGINT"),
    "mariadb": Image("mysql", "mariadbd", "dash", ["/var/lib/mysql"], "SIGTERM"),
    "mysql": Image("mysql", "mysqld", "bash", ["/var/lib/mysql"], "SIGTERM"),
    "mongo": Image("mongo", "mongod", "dash", ["/data/db", "/data/configdb"], "SIGTERM"),
    "redis": Image("redis", "redis-server", "busybox", ["/data"], "SIGTERM"),
    "valkey": Image("redis", "valkey-server", "dash", ["/data"], "SIGTERM"),
    "sqlite": Image("common", "sqlite3", "busybox", ["/srv"], "SIGTERM"),
}


def find_conda_server(name, *arguments):
    done = subprocess.run([lab.TOP + "/tests/tools/conda-servers", *arguments], capture_output=True, text=True)
    if "micromamba is missing" in done.stderr:
        pytest.skip(done.stderr)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip() + "/" + name


def find_files(name):
    """The programs of an image by their names, and its other files."""
    def programs(directory, names):
        return {program: directory + "/" + program for program in names.split()}

    if name == "postgres":
        home = sorted(glob.glob("/usr/lib/postgresql/*"))[-1]
        share = "/usr/share/postgresql/" + os.path.basename(home)
        return (programs(home + "/bin", "postgres initdb pg_ctl psql pg_dump pg_dumpall pg_restore pg_isready "
                                        "pg_basebackup pg_controldata pg_waldump pg_rewind pgbench dropdb")
                | programs("/usr/bin", "flock"),
                [home + "/lib/%s.so" % module
                 for module in "pgoutput plpgsql dict_snowball citext libpqwalreceiver unaccent cube earthdistance "
                               "hstore".split()]
                + [path for path in glob.glob(share + "/*") if not path.endswith("/man")])
    if name == "mariadb":
        return (dict(programs("/usr/bin", "mariadb mariadb-dump mariadb-install-db my_print_defaults resolveip"),
                     mariadbd="/usr/sbin/mariadbd"), ["/usr/share/mysql"])
    if name == "redis":  # the server is the same program, and its own package would start a service
        return dict(programs("/usr/bin", "redis-cli"), **{"redis-server": "/usr/bin/redis-check-rdb"}), []
    if name == "sqlite":
        return programs("/usr/bin", "sqlite3"), []
    home = find_conda_server(name)
    names = {"mysql": "mysqld mysql mysqldump", "mongo": "mongod mongo mongodump mongorestore",
             "valkey": "valkey-server valkey-cli"}
    return (programs(home + "/bin", names[name]),
            glob.glob(home + "/share/mysql") + glob.glob(home + "/lib/plugin/component_reference_cache.so")
            + glob.glob(home + "/lib/plugin/semisync_[sr][oe]*.so"))


def find_postgres_files(major):
    """As find_files(), for any major version."""
    programs, files = find_files("postgres")
    if "/%d/" % major in programs["postgres"]:
        return programs, files
    home = find_conda_server("postgres-%d" % major, "postgres", str(major))
    shared = "*.sql *.txt *.bki *.sample extension timezonesets tsearch_data zoneinfo"
    return ({program: home + "/bin/" + program if "/postgresql/" in path else path
             for program, path in programs.items()},
            [home + "/lib/" + os.path.basename(path) for path in files if path.endswith(".so")]
            + [path for pattern in shared.split() for path in glob.glob(home + "/share/" + pattern)])


def trim_icu_package(library):
    """The package of data in libicudata, with only ICU_KEPT.  It has a header, a table of offsets, names and data."""
    start = library.index(b"CmnD") - 12
    table = start + struct.unpack_from("H", library, start)[0]
    count, = struct.unpack_from("I", library, table)
    entries = [(table + name, table + data)
               for name, data in struct.iter_unpack("II", library[table + 4:table + 4 + 8 * count])]
    kept = [(library[name:library.index(0, name)], library[data:end])
            for (name, data), (_, end) in zip(entries, entries[1:]) if ICU_KEPT.match(library, name)]
    package = bytearray(struct.pack("I", len(kept)) + bytes(8 * len(kept)))
    for i, (name, data) in enumerate(kept):
        name_offset = len(package)
        package += name + bytes(16 - (len(package) + len(name)) % 16)
        struct.pack_into("II", package, 4 + 8 * i, name_offset, len(package))
        package += data
    return library[start:table] + package


def remove_locales(path):
    """Links the libicudata at @path again, without its 30 MB of locales."""
    symbol = "icudt%s_dat" % path.rpartition(".")[2]
    with open(path, "rb") as library, tempfile.NamedTemporaryFile() as package:
        package.write(trim_icu_package(library.read()))
        package.flush()
        source = '.section .rodata; .balign 16; .globl {0}; {0}: .incbin "{1}"\n'.format(symbol, package.name)
        subprocess.run(["cc", "-shared", "-nostdlib", "-Wa,--noexecstack", "-o", path, "-x", "assembler", "-"],
                       input=source, text=True, check=True)


def shrink(libraries):
    """Each byte of an image is hashed for its import, for every node that fetches it, and for its backup."""
    for path in libraries:
        if "/libicudata." in path:
            remove_locales(path)
        elif "/libstdc++." in path:     # that of conda-forge has 20 MB of debug information
            lab.sh("strip", path)


def make_verifier(password):
    """For SCRAM (RFC 5803), with one iteration.  The usual 4096 slow down each start of psql."""
    salt = bytes(16)
    key = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, 1)
    client, server = (hmac.digest(key, side + b" Key", "sha256") for side in (b"Client", b"Server"))
    return "SCRAM-SHA-256$1:%s$%s:%s" % tuple(
        base64.b64encode(part).decode() for part in (salt, hashlib.sha256(client).digest(), server))


def fill_root(root, name, image=None, found=None):
    image = image or IMAGES[name]
    programs, files = found or find_files(name)
    programs["sh"] = "/bin/" + image.shell
    for path in ["bin", "etc", "docker-entrypoint-initdb.d"] + [volume[1:] for volume in image.volumes]:
        os.makedirs(root + "/" + path)
    lab.sh("install", "-d", "-m", "1777", root + "/tmp", root + "/var/run/postgresql")
    lab.sh("install", "/bin/busybox", ENTRY_POINTS + "/common", ENTRY_POINTS + "/gosu", root + "/bin")
    lab.sh("install", ENTRY_POINTS + "/" + image.entry_point, root + "/bin/docker-entrypoint.sh")
    libraries = set(map(os.path.normpath, lab.sh(lab.LIBRARIES, *programs.values()).split()))
    lab.sh("cp", "-rL", "--parents", "-t", root, *files, *libraries, *set(programs.values()) - {"/bin/busybox"})
    shrink(root + path for path in libraries)
    for program, path in {**dict.fromkeys(lab.sh("busybox", "--list").split(), "/bin/busybox"), **programs}.items():
        if program != "busybox":
            os.symlink(path, root + "/bin/" + program)
    for path, text in (("passwd", "root:x:0:0::/:/bin/sh\n" + "".join(
                            "%s:x:999:999::/tmp:/bin/sh\n" % user for user in ("server", "mysql"))),
                       ("group", "root:x:0:\nserver:x:999:\n"), ("my.cnf", MY_CNF),
                       *(("verifier." + password, make_verifier(password)) for password in FREQUENT_PASSWORDS)):
        with open(root + "/etc/" + path, "w") as f:
            f.write(text)
    lab.sh("chmod", "-R", "a+rX", root)


def make_image(socket, name, major=None):
    """Imports NAME:test into the engine at @socket, or postgres:MAJOR with the paths of that official image."""
    image, data = IMAGES[name], IMAGES[name].volumes[0]
    if major and major >= 18:
        image, data = image._replace(volumes=["/var/lib/postgresql"]), "/var/lib/postgresql/%d/docker" % major
    changes = ["ENV PATH=/bin DATA=%s PGDATA=%s" % (data, data), 'ENTRYPOINT ["docker-entrypoint.sh"]',
               'CMD ["%s"]' % image.command, "VOLUME " + " ".join(image.volumes)]
    docker, tag = ("docker", "-H", "unix://" + socket), "%s:%s" % (name, major or "test")
    with tempfile.TemporaryDirectory() as root:
        fill_root(root, name, image, major and find_postgres_files(major))
        lab.sh("sh", "-c", 'tar -C "$0" -c . | "$@"', root, *docker, "import",
               *("--change=" + change for change in changes), "-", tag)
    if image.stop_signal != "SIGTERM":  # the default; Debian 12's Docker cannot import another one
        container = lab.sh(*docker, "create", "--stop-signal", image.stop_signal, tag).strip()
        lab.sh(*docker, "commit", container, tag)
        lab.sh(*docker, "rm", "--volumes", container)
