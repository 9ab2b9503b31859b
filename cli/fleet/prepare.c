/* SPDX-License-Identifier: Apache-2.0
 *
 * prepare.c - prepares one server: gathers facts, installs, runs jaco doctor, starts JACO. */
#include "cli/fleet/prepare.h"

#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/connect/ssh.h"
#include "cli/fleet/install.h"
#include "cli/fleet/member.h"
#include "cli/fleet/package.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

#define CLOCK_SKEW_S 60
#define FREE_KIB_MIN (2ull * 1024 * 1024)

/* --- packages --- */

static void package_scan_directory(struct cli *cli, const char *path, struct prepare *prepare)
{
	DIR *dir = opendir(path);
	struct dirent *entry;

	while (dir && (entry = readdir(dir)) && prepare->n_packages < PACKAGES_MAX)
		if (package_name_is_valid(entry->d_name))
			prepare->packages[prepare->n_packages++] =
				jaco_arena_printf(&cli->arena, "%s/%s", path, entry->d_name);
	if (dir)
		closedir(dir);
}

/* If this fails, its message stays on the screen, and other packages may still fit. */
static void package_add_installed(struct cli *cli, struct prepare *prepare)
{
	const char *const argv[] = {"sh", "-c", install_repack_sh, "repack", NULL};
	const struct jaco_proc_options options = {.argv = argv, .err_fd = STDERR_FILENO};
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_BOUND(PATH_MAX);
	const char *path;

	if (jaco_proc_run(&options, &output, NULL) != 0 || !output.n)
		return;
	path = jaco_arena_strndup(&cli->arena, output.data, output.n - 1);
	if (package_name_is_valid(jaco_path_name(path)))
		prepare->packages[prepare->n_packages++] = path;
}

static int package_refuse_path(const char *path, struct jaco_err *err)
{
	if (access(path, R_OK) < 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "cannot read %s: %s", path,
				    strerror(errno));
	jaco_err_set(err, JACO_VALIDATION_FAILED,
		     "found no file at %s that is named jaco_VERSION~debRELEASE_ARCHITECTURE.deb "
		     "or jaco_VERSION_linux-MACHINE.tar.gz",
		     path);
	jaco_err_detail(err, "hint",
			"if a download has changed the name, for example its ~, rename the file");
	return -JACO_VALIDATION_FAILED;
}

int prepare_find_packages(struct cli *cli, const char *path, struct prepare *prepare,
			  struct jaco_err *err)
{
	char self[PATH_MAX];
	ssize_t n;

	prepare->is_named = path != NULL;
	if (path && package_name_is_valid(jaco_path_name(path)) && access(path, R_OK) == 0) {
		prepare->packages[prepare->n_packages++] = path;
		return 0;
	}
	if (path) {
		package_scan_directory(cli, path, prepare);
		return prepare->n_packages ? 0 : package_refuse_path(path, err);
	}
	n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	self[JACO_MAX(n, 0)] = '\0';
	if (jaco_str_eq(self, "/usr/bin/jaco"))
		package_add_installed(cli, prepare);
	package_scan_directory(cli, "/var/cache/jaco-packages", prepare);
	package_scan_directory(cli, "dist", prepare);
	/* search near the executable, which is build/cli/jaco in a checkout */
	for (int up = 0; up < 3 && n > 0; up++) {
		self[n] = '\0';
		n = strrchr(self, '/') - self;
		self[JACO_MAX(n, 0)] = '\0';
		package_scan_directory(cli, self, prepare);
		package_scan_directory(cli, jaco_arena_printf(&cli->arena, "%s/dist", self),
				       prepare);
	}
	return 0;
}

/* --- one host --- */

struct facts {
	char system[32], release[16], architecture[16], machine[16], installed[96], engine[32];
	char address[64];
	bool has_systemd, is_private;
	bool is_archive;    /* JACO was installed from the archive */
	bool is_deb;        /* JACO was installed from a .deb */
	bool is_held;       /* apt-mark hold */
	bool is_unfinished; /* a package installation is running or was interrupted */
	uint64_t time, free_kib;
};

static const char facts_script[] =
	". /etc/os-release; echo \"system $ID\"; echo \"release ${VERSION_ID:-0}\"\n"
	"echo \"architecture $(dpkg --print-architecture 2>/dev/null || uname -m)\"\n"
	"echo \"machine $(uname -m)\"\n"
	"[ ! -d /run/systemd/system ] || echo 'systemd yes'\n"
	"echo \"time $(date +%s)\"\n"
	"echo \"free $(df -Pk /var/lib | awk 'NR == 2 {print $4}')\"\n"
	"! dpkg-query -W -f '${db:Status-Abbrev}\\n' jaco docker.io containerd runc podman "
	"2>/dev/null | grep -q '^.[UFHWt]' || echo 'unfinished yes'\n"
	"echo \"installed $(" PACKAGE_INSTALLED_SH ")\"\n"
	"if [ -n \"$(" PACKAGE_DEB_SH ")\" ]; then echo 'deb yes'\n"
	"elif [ -e /usr/lib/jaco/version ]; then echo 'archive yes'; fi\n"
	"! dpkg-query -W -f '${db:Status-Abbrev}' jaco 2>/dev/null | grep -q ^h || "
	"echo 'held yes'\n"
	"for e in docker podman; do ! command -v $e >/dev/null || { echo \"engine $e\"; break; }; "
	"done\n"
	"set -- $SSH_CONNECTION; echo \"address ${3:-}\"\n"
	"! ip -4 -o addr show up 2>/dev/null | grep -vE ' (lo|docker|br-|jaco|wg-jaco|podman)' |\n"
	"grep -qE 'inet "
	"(10\\.|192\\.168\\.|172\\.(1[6-9]|2[0-9]|3[01])\\.|100\\.(6[4-9]|[7-9][0-9]|1[01][0-9]|12["
	"0-7])\\.)' ||\n"
	"echo 'private yes'\n";

static void facts_parse_line(struct facts *facts, const char *key, const char *value)
{
	const struct {
		const char *key;
		char *at;
		size_t size;
	} texts[] = {
		{"system", facts->system, sizeof(facts->system)},
		{"release", facts->release, sizeof(facts->release)},
		{"architecture", facts->architecture, sizeof(facts->architecture)},
		{"machine", facts->machine, sizeof(facts->machine)},
		{"installed", facts->installed, sizeof(facts->installed)},
		{"engine", facts->engine, sizeof(facts->engine)},
		{"address", facts->address, sizeof(facts->address)},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(texts); i++)
		if (strcmp(key, texts[i].key) == 0)
			(void)jaco_str_format(texts[i].at, texts[i].size, "%s", value);
	facts->has_systemd |= jaco_str_eq(key, "systemd");
	facts->is_private |= jaco_str_eq(key, "private");
	facts->is_archive |= jaco_str_eq(key, "archive");
	facts->is_deb |= jaco_str_eq(key, "deb");
	facts->is_held |= jaco_str_eq(key, "held");
	facts->is_unfinished |= jaco_str_eq(key, "unfinished");
	if (strcmp(key, "time") == 0)
		(void)jaco_str_to_u64(value, UINT64_MAX, &facts->time);
	else if (strcmp(key, "free") == 0)
		(void)jaco_str_to_u64(value, UINT64_MAX, &facts->free_kib);
}

static int facts_gather(const char *host, struct facts *facts, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	char *save = NULL, *space;

	*facts = (struct facts){.time = 0};
	if (ssh_run(host, facts_script, -1, &output, err) < 0)
		return -(int)err->code;
	jaco_buf_add_char(&output, '\0');
	for (char *line = strtok_r(output.data, "\n", &save); line;
	     line = strtok_r(NULL, "\n", &save)) {
		space = strchr(line, ' ');
		if (!space)
			continue;
		*space = '\0';
		facts_parse_line(facts, line, space + 1);
	}
	return 0;
}

/* Reject problems that installing JACO cannot fix. */
static int facts_check(const struct facts *facts, struct jaco_err *err)
{
	int64_t ahead = (int64_t)facts->time - jaco_time_wall_ms() / 1000;

	if (!facts->has_systemd)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "this server does not run systemd. Install JACO by hand and "
				    "run jaco supervise");
	if (llabs(ahead) > CLOCK_SKEW_S)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "its clock is %lld s %s the clock of this machine. Run "
				    "timedatectl set-ntp true on the one that is wrong",
				    llabs(ahead), ahead > 0 ? "ahead of" : "behind");
	if (facts->free_kib < FREE_KIB_MIN)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "only %llu MiB are free in /var/lib; JACO needs 2048",
				    (unsigned long long)(facts->free_kib / 1024));
	return 0;
}

/* Of two copies, prefer the signed one: the other may be rebuilt from the installed files. */
static const char *package_find_newest(const struct prepare *prepare, const char *tail)
{
	const char *found = NULL;

	for (size_t i = 0; i < prepare->n_packages; i++) {
		const char *package = prepare->packages[i];
		int order;

		if (!package || !jaco_str_ends(package, tail))
			continue;
		order = found ? strverscmp(jaco_path_name(package), jaco_path_name(found)) : 1;
		if (order > 0 || (order == 0 && trust_has_signature(package)))
			found = package;
	}
	return found;
}

/* Prefer the .deb for the host's Debian release; otherwise use the archive.  A .deb never
 * replaces an archive: that could not be undone. */
static const char *package_choose(const struct prepare *prepare, const struct facts *facts,
				  struct jaco_err *err)
{
	bool takes_deb = strcmp(facts->system, "debian") == 0 && !facts->is_archive;
	const char *found = NULL;
	char deb[64], archive[64];

	(void)jaco_str_format(deb, sizeof(deb), "~deb%s_%s.deb", facts->release,
			      facts->architecture);
	(void)jaco_str_format(archive, sizeof(archive), "_linux-%s.tar.gz", facts->machine);
	if (takes_deb)
		found = package_find_newest(prepare, deb);
	if (!found)
		found = package_find_newest(prepare, archive);
	if (found)
		return found;
	jaco_err_set(err, JACO_VALIDATION_FAILED, "found no package for %s %s (%s)", facts->system,
		     facts->release, facts->architecture);
	if (prepare->is_named)
		jaco_err_detail(err, "hint", "this server needs jaco_VERSION%s",
				takes_deb ? deb : archive);
	else
		jaco_err_detail(err, "hint",
				"build one with contrib/package, or name its location with %s PATH",
				prepare->named_by);
	return NULL;
}

/* Refuse what the installer would refuse: undoing its failure restarts all daemons. */
static int package_check_installable(const struct facts *facts, const char *path,
				     struct jaco_err *err)
{
	if (!facts->is_deb)
		return 0;
	if (package_is_archive(path))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"an archive cannot replace the installed .deb. Use a .deb for %s %s (%s), "
			"or first run on this server: apt-get remove jaco",
			facts->system, facts->release, facts->architecture);
	if (facts->is_held)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"the package jaco is on hold. Run on this server: apt-mark unhold jaco");
	return 0;
}

/* Make the daemons listen on the address @text. */
static int prepare_write_address(const char *host, const char *text, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, output = JACO_BUF_INIT;
	char peers[JACO_ADDR_TEXT_BYTES], api[JACO_ADDR_TEXT_BYTES];
	struct jaco_addr addr;

	if (jaco_addr_parse(&addr, text, 7001, err) < 0 || strchr(text, '%')) /* link-local */
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"other servers cannot reach its address %s. Use a global address", text);
	jaco_addr_render(peers, &addr);
	jaco_addr_set_port(&addr, 7000);
	jaco_addr_render(api, &addr);
	jaco_buf_printf(
		&script,
		"sed -i '/^cluster_addr:/d; /^listen_addr:/d' /etc/jaco/jacod.yaml; "
		"printf 'cluster_addr: \"%s\"\\nlisten_addr: \"%s\"\\n' >>/etc/jaco/jacod.yaml; "
		"sync -f /etc/jaco; systemctl try-restart 'jaco-*.service'",
		peers, api);
	return ssh_run(host, jaco_buf_str(&script), -1, &output, err);
}

/* Without a private address the daemons need an explicit one; use the one that ssh(1) reached. */
static int prepare_choose_address(const char *host, const struct prepare *prepare,
				  const struct facts *facts, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf written = JACO_BUF_INIT;

	if ((facts->is_private && !prepare->is_public) || !*facts->address)
		return 0;
	if (ssh_run(host, "grep '^cluster_addr:' /etc/jaco/jacod.yaml || true", -1, &written, err) <
	    0)
		return -(int)err->code;
	return written.n ? 0 : prepare_write_address(host, facts->address, err);
}

int prepare_switch_family(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	bool is_ipv6 = jaco_str_eq(ctx, "ipv6");
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, address = JACO_BUF_INIT;
	struct member member = {.host = NULL};

	jaco_buf_printf(&script,
			"ip -%c -o addr show up scope global | "
			"grep -vE ' (docker|br-|jaco|wg-|podman)|temporary|deprecated' | "
			"awk '{sub(\"/.*\", \"\", $4); print $4; exit}'",
			is_ipv6 ? '6' : '4');
	if (ssh_run(host, jaco_buf_str(&script), -1, &address, err) < 0)
		return -(int)err->code;
	if (!address.n)
		return jaco_err_set(err, JACO_INTERNAL,
				    "it has no %s address, but the other servers use %s. Set "
				    "cluster_addr to the same address family on all of them",
				    is_ipv6 ? "IPv6" : "IPv4", is_ipv6 ? "IPv6" : "IPv4");
	address.data[--address.n] = '\0'; /* drop the newline */
	fanout_print("uses its address %s, because all servers must use %s", address.data,
		     is_ipv6 ? "IPv6" : "IPv4");
	if (prepare_write_address(host, address.data, err) < 0 ||
	    member_query(host, &cli->arena, &member, err) < 0)
		return -(int)err->code;
	return member_set_result(&member, err);
}

/* Parse the rows of jaco doctor; a failed check means that JACO cannot work on the server. */
static int prepare_parse_doctor(const char *text, struct jaco_err *err)
{
	json_auto_t *rows = json_loads(text, 0, NULL);
	const char *message = json_string_value(json_object_get(rows, "message"));

	if (!json_is_array(rows)) /* an error, such as an unreadable jacod.yaml */
		return jaco_err_set(err, JACO_INTERNAL, "jaco doctor failed: %s",
				    message ? message : "it printed nothing");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		const char *result = json_string_value(json_object_get(row, "result"));
		const char *remedy = json_string_value(json_object_get(row, "remedy"));
		/* only a warning for a single node, but members could not reach each other */
		bool is_closed =
			jaco_str_eq(result, "warning") &&
			jaco_str_eq(json_string_value(json_object_get(row, "check")), "firewall");

		message = json_string_value(json_object_get(row, "message"));
		if (jaco_str_eq(result, "warning") && !is_closed)
			fanout_print("note: %s%s%s", message ? message : "",
				     remedy ? ". To fix it: " : "", remedy ? remedy : "");
		if (!jaco_str_eq(result, "failed") && !is_closed)
			continue;
		jaco_err_set(err, JACO_VALIDATION_FAILED, "%s",
			     message ? message : "jaco doctor reports a fault");
		if (is_closed && remedy) /* too long for an error message */
			fanout_print("its firewall blocks JACO. To open the ports, run: %s",
				     remedy);
		if (remedy)
			jaco_err_detail(err, "hint", "%s",
					is_closed ? "to open the ports, add --open-firewall"
						  : remedy);
		return jaco_err_pass(err);
	}
	return 0;
}

int prepare_open_firewall(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;

	return ssh_run(host, "jaco doctor --fix >/dev/null 2>&1; sync -f /etc || true", -1, &output,
		       err);
}

static int prepare_run_doctor(const char *host, const struct prepare *prepare, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;

	if (prepare->may_open && prepare_open_firewall(NULL, host, NULL, err) < 0)
		return -(int)err->code;
	if (ssh_run(host, "jaco doctor -o json || true", -1, &output, err) < 0)
		return -(int)err->code;
	return prepare_parse_doctor(jaco_buf_str(&output), err);
}

/* Install @path with the function @install; with NULL, only verify it. */
static int prepare_install(const char *host, const struct prepare *prepare,
			   const struct facts *facts, const char *path,
			   int (*install)(const char *, const struct install_package *,
					  struct jaco_err *),
			   struct jaco_err *err)
{
	const struct trust *trust = &prepare->trust;
	struct install_package package;
	int rc = package_check_installable(facts, path, err);

	if (rc < 0)
		return rc;
	rc = install_load(path, trust, &package, err);
	if (rc >= 0 && install) {
		if (trust->has_key)
			fanout_print("%s is signed with the trusted key %s", package.name,
				     trust->key.name);
		fanout_print("installing %s%s", package.name, *facts->engine ? "" : " and Docker");
		rc = install(host, &package, err);
	}
	jaco_buf_fini(&package.content);
	return rc;
}

/* Never downgrade the cluster to an old build that happens to be on this machine. */
static void prepare_print_keeps(const struct facts *facts, const char *package)
{
	fanout_print("keeps %s, which is newer than %s; to downgrade, run: jaco server upgrade "
		     "--allow-downgrade PACKAGE",
		     facts->installed, jaco_path_name(package));
}

/* An old release keeps its valid signature, and its known vulnerabilities. */
static int prepare_refuse_older(const struct trust *trust, const char *package, const char *running,
				const char *hint, struct jaco_err *err)
{
	jaco_err_set(err,
		     trust->has_key ? JACO_UPGRADE_VERIFICATION_FAILED : JACO_VALIDATION_FAILED,
		     "%s is refused: it is older than %s", jaco_path_name(package), running);
	jaco_err_detail(err, "hint", "%s", hint);
	return -(int)err->code;
}

static int prepare_install_new(const char *host, const struct prepare *prepare,
			       const struct facts *facts, struct jaco_err *err)
{
	const char *package = package_choose(prepare, facts, err), *oldest = prepare->trust.oldest;
	char version[PACKAGE_VERSION_BYTES];
	int order;

	if (!package)
		return -(int)err->code;
	package_version(package, version);
	order = strverscmp(version, facts->installed);
	if (order < 0)
		prepare_print_keeps(facts, package);
	if (order < 0 || (order == 0 && !facts->is_unfinished))
		return 0;
	if (oldest && package_compare_versions(version, oldest) < 0)
		return prepare_refuse_older(&prepare->trust, package, oldest,
					    "name the release of the cluster with --package PATH",
					    err);
	return prepare_install(host, prepare, facts, package, install_first, err);
}

int prepare_host(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	const struct prepare *prepare = ctx;
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	struct member member = {.host = NULL};
	struct facts facts = {.is_deb = false};
	bool is_member;

	if (facts_gather(host, &facts, err) < 0 || facts_check(&facts, err) < 0 ||
	    ssh_run(host,
		    "jaco cluster status -o json 2>/dev/null | grep '\"initialised\": true'; true",
		    -1, &output, err) < 0)
		return -(int)err->code;
	is_member = output.n > 0;
	if ((!is_member && prepare_install_new(host, prepare, &facts, err) < 0) ||
	    (prepare->configure && ssh_run(host, prepare->configure, -1, NULL, err) < 0))
		return jaco_err_pass(err);
	install_buildx(host);
	if (!is_member && (prepare_choose_address(host, prepare, &facts, err) < 0 ||
			   prepare_run_doctor(host, prepare, err) < 0))
		return -(int)err->code;
	if (trust_share(&prepare->trust, host, err) < 0 ||
	    member_query(host, &cli->arena, &member, err) < 0)
		return -(int)err->code;
	return member_set_result(&member, err);
}

/* Choose the package of @host.  Returns 1 if it is to be installed, else 0. */
static int prepare_choose_upgrade(const char *host, const struct prepare *prepare,
				  struct facts *facts, const char **out_package, int *out_order,
				  struct jaco_err *err)
{
	char version[PACKAGE_VERSION_BYTES];

	if (install_await_upgrade(host, err) < 0 || facts_gather(host, facts, err) < 0 ||
	    facts_check(facts, err) < 0)
		return jaco_err_pass(err);
	*out_package = package_choose(prepare, facts, err);
	if (!*out_package)
		return jaco_err_pass(err);
	package_version(*out_package, version);
	*out_order = strverscmp(version, facts->installed);
	if (*out_order < 0 && !prepare->may_downgrade && prepare->is_named)
		return prepare_refuse_older(&prepare->trust, *out_package, facts->installed,
					    "to install it anyway, add --allow-downgrade", err);
	return *out_order > 0 || (*out_order < 0 ? prepare->may_downgrade : facts->is_unfinished);
}

int prepare_check_upgrade(struct cli *cli, const char *host, const struct prepare *prepare,
			  struct notes_change *out_change, struct jaco_err *err)
{
	const char *package = NULL;
	struct facts facts = {.is_deb = false};
	int order = 0;
	int rc = prepare_choose_upgrade(host, prepare, &facts, &package, &order, err);

	if (rc <= 0)
		return rc;
	if (prepare_install(host, prepare, &facts, package, NULL, err) < 0)
		return jaco_err_pass(err);
	*out_change = (struct notes_change){host, jaco_arena_strdup(&cli->arena, facts.installed),
					    package};
	return *facts.installed != '\0';
}

int prepare_upgrade(const char *host, const struct prepare *prepare, struct jaco_err *err)
{
	char version[PACKAGE_VERSION_BYTES];
	const char *package = NULL;
	struct facts facts = {.is_deb = false};
	int order = 0;
	int rc = prepare_choose_upgrade(host, prepare, &facts, &package, &order, err);

	if (rc < 0 ||
	    (rc > 0 && prepare_install(host, prepare, &facts, package, install_upgrade, err) < 0))
		return jaco_err_pass(err);
	package_version(package, version);
	if (rc == 0 && order < 0)
		prepare_print_keeps(&facts, package);
	else if (rc == 0)
		fanout_print("already has %s", facts.installed);
	else if (order != 0 && *facts.installed)
		fanout_print("%s from %s to %s", order > 0 ? "upgraded" : "downgraded",
			     facts.installed, version);
	return 0;
}

/* Within seconds, the daemons of a new member report what prevents them from serving requests. They
 * retry ports every 2 seconds, so a program that was just stopped does not count as a fault. */
static const char serving_script[] =
	"i=0; until jaco daemons >/dev/null 2>&1 || [ $i -ge 20 ]; do i=$((i + 1)); sleep 0.5; "
	"done\n"
	"i=0; until jaco doctor >/dev/null 2>&1 || [ $i -ge 10 ]; do i=$((i + 1)); sleep 0.5; "
	"done\n"
	"jaco doctor -o json || true";

/* Prints "container NAME", the name of a program, or nothing. */
static const char port_user_script[] =
	"port=%d\n"
	"for engine in docker podman; do $engine ps --format '{{.Names}} {{.Ports}}' 2>/dev/null; "
	"done | sed -n \"s/^\\([^ ]*\\) .*:$port->.*/container \\1/p\" | grep -m 1 . ||\n"
	"ss -Hltnp \"sport = :$port\" | sed -n '1s/.*((\"\\([^\"]*\\)\".*/\\1/p'";

/* Stopping the proxy at once would take its sites down. */
static void prepare_note_port(struct cli *cli, const char *host, int port)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	const char *user;

	(void)ssh_run(host, jaco_arena_printf(&cli->arena, port_user_script, port), -1, &output,
		      NULL);
	user = jaco_arena_strndup(&cli->arena, jaco_buf_str(&output),
				  strcspn(jaco_buf_str(&output), "\n"));
	fanout_print("note: %.100s has port %d. JACO serves no domain there yet",
		     *user ? user : "another program", port);
	fanout_print("to move its sites first, run on this server: jaco import");
}

int prepare_check_serving(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	json_t *rows, *row;
	size_t i;
	int rc = 0;

	if (ssh_run(host, serving_script, -1, &output, err) < 0)
		return -(int)err->code;
	rows = json_loads(jaco_buf_str(&output), 0, NULL);
	json_array_foreach(rows, i, row)
	{
		const char *remedy = json_string_value(json_object_get(row, "remedy"));
		int port = (int)json_integer_value(json_object_get(row, "port"));

		if (!jaco_str_eq(json_string_value(json_object_get(row, "check")), "cluster") ||
		    !jaco_str_eq(json_string_value(json_object_get(row, "result")), "failed"))
			continue;
		if (port && *(const bool *)ctx) {
			prepare_note_port(cli, host, port);
			continue;
		}
		rc = jaco_err_set(err, JACO_UNAVAILABLE, "%s",
				  json_string_value(json_object_get(row, "message")));
		if (remedy)
			jaco_err_detail(err, "hint", "%s", remedy);
	}
	json_decref(rows);
	return rc;
}
