# SPDX-License-Identifier: Apache-2.0
"""The recipes of images that stand in for published ones: same names, users, paths, variables and ports."""
from apps_layers import Layer, build_image

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
ENTRYPOINT = "/usr/local/bin/docker-entrypoint.sh"
# A script that removes the 30 MB of locales from the layer's libicudata, if it has one.
TRIM_ICU = """
    for library in $(find usr -name 'libicudata.so.??'); do
        PYTHONPATH=$TESTS/e2e /usr/bin/python3 -c \
            'import sys, lab_databases; lab_databases.remove_locales(sys.argv[1])' "$library"
        [ -L "$library" ] || rm -f "$library".*
    done"""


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
          echo "listen_addresses = '*'" >>usr/share/postgresql/17/postgresql.conf.sample""" + TRIM_ICU),
    files={ENTRYPOINT: "start/postgres"}, script=add_user("postgres", 999, "/var/lib/postgresql") + """
    install -d docker-entrypoint-initdb.d
    install -d -o 999 -g 999 -m 1777 var/lib/postgresql var/lib/postgresql/data
    install -d -o 999 -g 999 -m 3777 run/postgresql""")

MINIFLUX = image(Layer(DEBIAN[13], "miniflux", without="dbconfig-pgsql postgresql-client"), ["/usr/bin/miniflux"],
                 env={"LISTEN_ADDR": "0.0.0.0:8080"}, expose=[8080], User="65534")

MARIADB = Layer(
    Layer(DEBIAN[13], "mariadb-server mariadb-client", without="galera-4 gawk iproute2 libdbi-perl lsof psmisc rsync "
          "socat libconfig-inifiles-perl mysql-common", script="""
          find usr/bin -type f -size +1M ! -name mariadb ! -name mariadb-dump ! -name my_print_defaults \
              ! -name resolveip -delete
          rm -r etc/mysql"""),
    files={ENTRYPOINT: "start/mariadb"}, script=add_user("mysql", 999, "/var/lib/mysql") + """
    install -d etc/mysql
    printf '%s\\n' [client-server] socket=/run/mysqld/mysqld.sock [mariadbd] skip-name-resolve \
        innodb_log_file_size=8M >etc/mysql/my.cnf
    install -d -o 999 -g 999 var/lib/mysql run/mysqld""")

MYSQL = Layer(
    Layer(DEBIAN[13], files={"/conda-servers": "../tools/conda-servers"}, script="""
          from=$(./conda-servers)/mysql
          rm conda-servers
          install -Ds -t usr/local/bin "$from/bin/mysqld" "$from/bin/mysql" "$from/bin/mysqldump"
          install -Ds -t usr/local/lib $(ldd "$from/bin/mysqld" "$from/bin/mysql" | grep -o "$from/bin/[.][^ ]*" |
              sed 's|/[.]/|/|g' | sort -u)
          install -D -t usr/local/lib/plugin "$from/lib/plugin/component_reference_cache.so" \\
              "$from/lib/plugin/semisync_source.so"
          install -D -t usr/local/share/mysql/english "$from/share/mysql/english/errmsg.sys" """ + TRIM_ICU),
    files={ENTRYPOINT: "start/mysql"}, script=add_user("mysql", 999, "/var/lib/mysql") + """
    printf '%s\\n' [mysqld] basedir=/usr/local datadir=/var/lib/mysql socket=/run/mysqld/mysqld.sock skip-name-resolve \
        pid-file=/run/mysqld/mysqld.pid innodb_redo_log_capacity=8M performance_schema=off \
        loose_innodb_log_writer_threads=off innodb_spin_wait_delay=0 [client] socket=/run/mysqld/mysqld.sock >etc/my.cnf
    install -d -o 999 -g 999 var/lib/mysql run/mysqld""")

REDIS = Layer(DEBIAN[13], "redis-tools", files={ENTRYPOINT: "start/redis"},
              script=add_user("redis", 999, "/data") + """
              ln -s redis-check-rdb usr/bin/redis-server
              install -d -o 999 -g 999 data""")

# Python after `pip install`.  The commands compile the modules in use, which takes less time than compiling all.
DJANGO = Layer(
    DEBIAN[13], "python3-django python3-psycopg2 python3-rq gunicorn", script=add_user("app", 1000, "/app") + """
    find usr/lib/python3/dist-packages/django -path '*/locale/*' ! -path '*/locale/en' ! -path '*/locale/en/*' \
        ! -path '*/locale/__init__.py' -delete
    rm -r usr/lib/python3/dist-packages/django/contrib/gis
    ln -s python3 usr/bin/python""", inside="""
    python -m django startproject sample; python sample/manage.py migrate; rm -r sample
    python -c 'import django.db.backends.postgresql.base, gunicorn.app.wsgiapp, gunicorn.workers.sync, rq.cli'
    """)

GIT = Layer(DEBIAN[13], "git openssh-server", without="liberror-perl git-man libcurl3t64-gnutls runit-helper "
            "openssh-sftp-server libpam-systemd", script=add_user("git", 1000, "/data/git") + """
            echo sshd:x:22:65534::/run/sshd:/usr/sbin/nologin >>etc/passwd
            echo 'git:*:::::::' >etc/shadow
            rm usr/bin/scalar usr/bin/git-shell usr/lib/git-core/git
            find usr/lib/git-core -type f -size +1M -delete
            ln -s /usr/bin/git usr/lib/git-core/git
            install -d data run/sshd""")


def mediawiki(release, php):
    """Only English, and only the default skin."""
    modules = ["mysql", "intl", "mbstring", "xml"]
    programs = Layer(DEBIAN[release], "mediawiki libapache2-mod-php{0} ".format(php) + " ".join(
        "php%s-%s" % (php, module) for module in modules),
        without="apache2 php php-common php-json php-gmp " + " ".join("php-" + module for module in modules), script="""
        mkdir -p var/www
        mv usr/share/mediawiki var/www/html
        find var/www/html -maxdepth 1 -type l -delete
        mkdir -p var/www/html/extensions var/www/html/skins
        rm -rf var/www/html/extensions-core var/www/html/includes/PlatformSettings.php var/lib/mediawiki etc/mediawiki
        find var/www/html/skins -mindepth 1 -maxdepth 1 ! -name Vector -exec rm -r {} +
        find var/www/html -path '*/i18n/*' -name '*.json' ! -name en.json -delete
        install -d -o 33 -g 33 var/www/html/images
        ln -s php%(php)s usr/bin/php
        ln -s libphp%(php)s.so usr/lib/apache2/modules/libphp.so
        for interface in cli apache2; do
            printf 'extension=%%s\\n' mysqlnd mysqli intl mbstring ctype iconv fileinfo posix tokenizer xml dom \
                xmlreader | sed '1i zend_extension=opcache' >etc/php/%(php)s/$interface/php.ini
        done""" % {"php": php})
    top = Layer(programs, files={ENTRYPOINT: "start/mediawiki", "/etc/apache2/apache2.conf": "start/apache2.conf",
                                 "/var/www/html/LocalSettings.php": "start/LocalSettings.php"})
    return image(top, ["apache2", "-DFOREGROUND"], ["docker-entrypoint.sh"], expose=[80], WorkingDir="/var/www/html",
                 volumes=["/var/www/html/images"], StopSignal="SIGWINCH")


def wordpress(release, php):
    """Debian links to the libraries that WordPress bundles.  The volume gets copies.

    It lacks the scripts, styles and pictures that only a graphical browser loads."""
    programs = Layer(
        DEBIAN[release], "wordpress wordpress-theme-twentytwentythree libapache2-mod-php{0} php{0}-mysql".format(php),
        without="apache2 libapache2-mod-php php php-common php-gd php-mysql default-mysql-client", script="""
        mkdir -p usr/src var/www/html
        find usr/share/wordpress -lname '/*' -delete -o -xtype l -delete
        cp -rL usr/share/wordpress usr/src/
        rm -rf usr/share/wordpress var/lib/wordpress usr/lib/php/*/fileinfo.so usr/lib/file
        find usr/src/wordpress/wp-admin usr/src/wordpress/wp-includes -type f ! -name '*.php' ! -name 'wp-em*' \
            -regextype egrep -regex '.*/wp-[a-z]+/(css|fonts|images|js)/.*|.*(-rtl|/editor)[.a-z]*[.]css' -delete
        ln -s libphp%(php)s.so usr/lib/apache2/modules/libphp.so
        printf '%%s\\n' zend_extension=opcache extension=mysqlnd extension=mysqli extension=ctype display_errors=off \
            >etc/php/%(php)s/apache2/php.ini""" % {"php": php} + TRIM_ICU)
    top = Layer(programs, files={ENTRYPOINT: "start/wordpress", "/etc/apache2/apache2.conf": "start/apache2.conf",
                                 "/usr/src/wordpress/wp-config.php": "start/wp-config.php"})
    return image(top, ["apache2", "-DFOREGROUND"], ["docker-entrypoint.sh"], expose=[80], WorkingDir="/var/www/html",
                 volumes=["/var/www/html"], StopSignal="SIGWINCH")


def gitea(version):
    program = Layer(GIT, conda="gitea=" + version, script='install -D "$CONDA/bin/gitea" usr/local/bin/gitea')
    return image(Layer(program, files={"/usr/bin/entrypoint": "start/gitea"}), entrypoint=["/usr/bin/entrypoint"],
                 env={"USER": "git", "GITEA_CUSTOM": "/data/gitea"}, expose=[22, 3000], volumes=["/data"])


IMAGES = {
    "postgres:17": image(POSTGRES, ["postgres"], ["docker-entrypoint.sh"], expose=[5432], StopSignal="SIGINT",
                         env={"PATH": PATH + ":/usr/lib/postgresql/17/bin", "LANG": "en_US.utf8", "PG_MAJOR": "17",
                              "PGDATA": "/var/lib/postgresql/data"}, volumes=["/var/lib/postgresql/data"]),
    "miniflux/miniflux:2.2.6": MINIFLUX,
    "miniflux/miniflux:latest": MINIFLUX,
    "mariadb:11.8": image(MARIADB, ["mariadbd"], ["docker-entrypoint.sh"], expose=[3306], volumes=["/var/lib/mysql"]),
    "mysql:8.4": image(MYSQL, ["mysqld"], ["docker-entrypoint.sh"], expose=[3306, 33060], volumes=["/var/lib/mysql"]),
    "redis:8": image(REDIS, ["redis-server"], ["docker-entrypoint.sh"], expose=[6379], volumes=["/data"],
                     WorkingDir="/data"),
    "mediawiki:1.39": mediawiki(12, "8.2"),
    "mediawiki:1.43": mediawiki(13, "8.4"),
    "wordpress:6.1": wordpress(12, "8.2"),
    "wordpress:6.8": wordpress(13, "8.4"),
    "example/django:4.2": image(DJANGO, ["python"], env={"LANG": "C.UTF-8"}),
    "gitea/gitea:1.25.4": gitea("1.25.4"),
    "gitea/gitea:1.25.5": gitea("1.25.5"),
    # The published image is Alpine's: its shell and tools are those of busybox.
    "restic/restic:0.18.1": image(Layer(DEBIAN[13], "restic openssh-client busybox", script="""
        mkdir -p usr/local/bin
        for tool in $(busybox --list); do ln -s /usr/bin/busybox "usr/local/bin/$tool"; done
        rm usr/local/bin/busybox
        ln -s busybox usr/bin/sh"""), entrypoint=["/usr/bin/restic"], env={"GOGC": 400, "GOMAXPROCS": 1}),
}


def build(name):
    """The directory of the image @name, in OCI layout."""
    return str(build_image(*IMAGES[name]))
