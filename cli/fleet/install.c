/* SPDX-License-Identifier: Apache-2.0
 *
 * install.c - builds the scripts that install a package.  upgrade.sh supervises an upgrade. */
#include "cli/fleet/install.h"

#include "cli/command/program.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/package.h"
#include "libjaco/base/path.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

#define PACKAGE_BYTES_MAX ((size_t)512 * 1024 * 1024)
#define CACHE             "/var/cache/jaco-packages"
#define UNIT              "upgrade-jaco.service"
#define UNIT_FILE         "/etc/systemd/system/" UNIT

/* Every script begins with this: the package is $d/$p. */
static const char head_script[] = "set -e; d=" CACHE "; p='%s'; mkdir -p $d\n";

/* A broken connection looks like the end of the input, so compare the digest. */
static const char receive_script[] =
	"cat >$d/new.$$ && sha256sum <$d/new.$$ | grep -q ^%s || "
	"{ rm -f $d/new.$$; echo 'the package did not arrive intact' >&2; exit 1; }\n";

/* These read the whole file, and print the name that contrib/package has given it. */
static const char deb_name_script[] =
	"real_name() { dpkg-deb --fsys-tarfile $1 >/dev/null && "
	"dpkg-deb -W --showformat '${Package}_${Version}_${Architecture}.deb' $1; }\n";
static const char archive_name_script[] =
	"field() { tar -xzOf $1 --wildcards \"*/usr/lib/jaco/$2\"; }\n"
	"real_name() { v=$(field $1 version) && m=$(field $1 machine) && "
	"echo \"jaco_${v}_linux-$m.tar.gz\"; }\n";

/* All decisions rest on the name, and without a key nothing else checks it.  A refused file must
 * not replace a saved package. */
static const char accept_script[] =
	"refuse() { rm -f $d/new.$$; "
	"printf 'nothing was changed: %s\\nHint: %s\\n' \"$p $1\" \"$2\" >&2; exit 1; }\n"
	"name=$(real_name $d/new.$$ 2>/dev/null) || "
	"refuse 'is damaged or incomplete' 'download it again'\n"
	"[ \"$name\" = \"$p\" ] || "
	"refuse \"was renamed: it contains $name\" 'restore its name, or use another package'\n"
	"sync $d/new.$$; mv $d/new.$$ $d/$p\n";

/* /tmp may be mounted with noexec. */
static const char archive_script[] =
	"t=$(mktemp -d); trap 'rm -rf $t' EXIT; tar -xzf $d/$p -C $t; "
	"sh $t/*/install --engine >$d/log 2>&1 || { tail -n 3 $d/log >&2; exit 1; }\n";

/* Since Debian 13, docker.io does not include the docker command.  An installed engine is not
 * upgraded as a side effect, since that would restart it.  A new machine updates its package lists
 * on its own, and apt-get does not wait for that lock.  There is no second try if a daemon does not
 * start: postinst would skip that one and restart the others. */
static const char deb_script[] =
	"export DEBIAN_FRONTEND=noninteractive; "
	"engine() { command -v docker || command -v podman || { command -v dockerd || "
	"echo docker.io; apt-cache pkgnames docker-cli | grep -x docker-cli; }; }; "
	"get() { apt-get install -y -q --no-install-recommends --allow-downgrades "
	"-o Dpkg::Options::=--force-confold -o DPkg::Lock::Timeout=120 "
	"$(engine | grep -v /) $d/$p >$d/log 2>&1; }; "
	"update() { i=0; until apt-get update -q >$d/update 2>&1 || [ $i -ge 60 ] || "
	"! grep -q /lists/lock $d/update; do i=$((i + 1)); sleep 2; done; }; "
	"finish() { ! grep -q 'dpkg --configure -a' $d/log || "
	"dpkg --force-confold --configure -a >$d/log 2>&1 || true; }; "
	"get || { ! grep -q '^E: jaco-' $d/log && { finish; update; get; }; } || "
	"{ grep -shE '^(E:|dpkg:|W: Failed to fetch) ' $d/log $d/update | head -n 3 >&2; "
	"exit 1; }\n";

/* Docker 20.10 needs no plugin.  The plugin must come from the same source as the command: Ubuntu's
 * would replace Docker's own packages. */
static const char buildx_script[] =
	"docker=$(command -v docker) && ! DOCKER_BUILDKIT=1 docker build --help || exit 0\n"
	"case $(dpkg-query -S \"$docker\") in docker-ce-cli:*) p=docker-buildx-plugin ;; "
	"docker.io:* | docker-cli:*) p=docker-buildx ;; *) exit 0 ;; esac\n"
	"get() { DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "
	"--no-remove -o DPkg::Lock::Timeout=120 $p; }\n"
	"get || { apt-get update -q; get; } && sync -f /usr /var/lib";

/* dpkg flushes the files of a package, but not those that its scripts write. */
static const char flush_script[] = "sync -f /usr /etc /var/lib $d\n";

static const char prune_script[] = "ls -t $d/jaco_* | tail -n +3 | xargs -r rm";

/* The lock covers the preparation and the wait; the unit outlives a command that was killed. */
static const char lock_script[] =
	"exec 9>$d/lock; flock -n 9 && [ ! -e " UNIT_FILE " ] || "
	"{ echo 'nothing was changed: another upgrade is running' >&2; exit 1; }\n";

/* Starting the unit also resumes an upgrade that somebody has stopped. */
static const char await_script[] =
	"is_running() { systemctl is-active " UNIT " 2>/dev/null | grep -q ^activ; }\n"
	"[ ! -e " UNIT_FILE " ] || { echo 'waiting for an earlier upgrade to end'; "
	"systemctl start " UNIT " 2>/dev/null; }\n"
	"[ ! -e " CACHE "/lock ] || flock " CACHE "/lock true\n"
	"while is_running; do sleep 0.5; done";

int install_load(const char *path, const struct trust *trust, struct install_package *package,
		 struct jaco_err *err)
{
	*package = (struct install_package){.name = jaco_path_name(path)};
	if (jaco_fs_read(path, PACKAGE_BYTES_MAX, &package->content, err) < 0)
		return -(int)err->code;
	jaco_sha256_text(jaco_buf_str(&package->content), package->content.n, package->digest);
	return trust_verify(trust, path, package->digest, err);
}

static const char *install_choose_script(const struct install_package *package)
{
	return package_is_archive(package->name) ? archive_script : deb_script;
}

/* Add the commands that store the input as $d/$p, if it is that package. */
static void install_add_receive(struct jaco_buf *script, const struct install_package *package)
{
	jaco_buf_printf(script, receive_script, package->digest);
	jaco_buf_add_str(script,
			 package_is_archive(package->name) ? archive_name_script : deb_name_script);
	jaco_buf_add_str(script, accept_script);
}

/* Run @script with the package as its input. */
static int install_send(const char *host, const struct jaco_buf *script,
			const struct install_package *package, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = program_make_input(&package->content, err);

	return fd < 0 ? fd : ssh_run(host, jaco_buf_str(script), fd, NULL, err);
}

int install_first(const char *host, const struct install_package *package, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT;

	jaco_buf_printf(&script, head_script, package->name);
	install_add_receive(&script, package);
	jaco_buf_add_str(&script, install_choose_script(package));
	jaco_buf_add_str(&script, flush_script);
	jaco_buf_add_str(&script, prune_script);
	if (install_send(host, &script, package, err) >= 0)
		return 0;
	if (err->code == JACO_INTERNAL && !jaco_err_get_detail(err, "hint"))
		jaco_err_detail(err, "hint", "run on that server: cat " CACHE "/log");
	return jaco_err_wrap(err, "cannot install %s", package->name);
}

void install_buildx(const char *host)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;

	(void)ssh_run(host, buildx_script, -1, &output, NULL);
}

int install_await_upgrade(const char *host, struct jaco_err *err)
{
	return ssh_run(host, await_script, -1, NULL, err);
}

static void install_add_file(struct jaco_buf *script, const char *name, const char *text)
{
	jaco_buf_add_str(script, "printf %s ");
	ssh_add_quoted(script, text);
	jaco_buf_printf(script, " >$d/upgrade/%s\n", name);
}

int install_upgrade(const char *host, const struct install_package *package, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, install = JACO_BUF_INIT;
	char version[PACKAGE_VERSION_BYTES];

	package_version(package->name, version);
	jaco_buf_printf(&install, head_script, package->name);
	jaco_buf_add_str(&install, install_choose_script(package));
	jaco_buf_printf(&script, head_script, package->name);
	jaco_buf_add_str(&script, lock_script);
	install_add_receive(&script, package);
	jaco_buf_add_str(&script, "rm -rf $d/upgrade $d/log; mkdir $d/upgrade\n");
	install_add_file(&script, "install.sh", jaco_buf_str(&install));
	install_add_file(&script, "repack.sh", install_repack_sh);
	install_add_file(&script, "upgrade.sh", install_upgrade_sh);
	jaco_buf_printf(&script, "exec sh $d/upgrade/upgrade.sh start $p '%s' \"$(%s)\"", version,
			PACKAGE_INSTALLED_SH);
	if (install_send(host, &script, package, err) >= 0)
		return 0;
	if (err->code == JACO_INTERNAL) {
		err->code = JACO_UPGRADE_FAILED;
		if (!jaco_err_get_detail(err, "hint"))
			jaco_err_detail(err, "hint",
					"for the cause, run on that server: journalctl -e -u "
					"upgrade-jaco -u 'jaco-*'");
	} else if (err->code == JACO_UNAVAILABLE) {
		jaco_err_detail(
			err, "hint",
			"the server completes or undoes its upgrade by itself. To continue, "
			"run the same command again");
	}
	return -(int)err->code;
}
