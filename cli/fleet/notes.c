/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/fleet/notes.h"

#include <stdio.h>

#include "cli/command/ask.h"
#include "cli/command/program.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/install.h"
#include "cli/fleet/package.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/release.h"

/* A command that prints the preinst of the newer version.  The package is its input. */
static const char *notes_choose_source(const struct notes_change *change, const char *version)
{
	if (package_compare_versions(version, change->installed) < 0)
		return "cat /var/lib/dpkg/info/jaco.preinst || cat /usr/lib/jaco/preinst";
	return package_is_archive(change->package)
		       ? "tar -xzO --wildcards '*/usr/lib/jaco/preinst'"
		       : "dpkg-deb --ctrl-tarfile - | tar -xO ./preinst";
}

/* The previous release has no preinst, so that of this command stands in. */
static int notes_read(const struct notes_change *change, const struct install_package *package,
		      struct jaco_buf *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT;
	jaco_auto(jaco_fd) int fd = program_make_input(&package->content, err);
	char version[PACKAGE_VERSION_BYTES];

	if (fd < 0)
		return fd;
	package_version(change->package, version);
	if (package_compare_versions(version, JACO_RELEASE_PREVIOUS) < 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s is too old: this command installs " JACO_RELEASE_PREVIOUS
				    " or later",
				    package->name);
	jaco_buf_printf(&script, "preinst=$({ %s; } 2>/dev/null) || preinst=",
			notes_choose_source(change, version));
	ssh_add_quoted(&script, install_preinst_sh);
	jaco_buf_add_str(&script, "\nsh -c \"$preinst\" preinst upgrade ");
	ssh_add_quoted(&script, change->installed);
	jaco_buf_printf(&script, " '%s'", version);
	if (ssh_run(change->host, jaco_buf_str(&script), fd, out, err) >= 0)
		return 0;
	if (err->code == JACO_INTERNAL)
		err->code = JACO_VALIDATION_FAILED;
	return jaco_err_pass(err);
}

static bool notes_is_repeated(const struct notes_change *changes, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (jaco_str_eq(changes[k].installed, changes[i].installed) &&
		    jaco_str_eq(changes[k].package, changes[i].package))
			return true;
	return false;
}

static int notes_gather(struct cli *cli, const struct notes_change *change,
			const struct trust *trust, struct wire_strs *texts, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct install_package package;
	int rc = install_load(change->package, trust, &package, err);

	if (rc >= 0)
		rc = notes_read(change, &package, &text, err);
	jaco_buf_fini(&package.content);
	if (text.n)
		wire_strs_add(texts, jaco_arena_strdup(&cli->arena, text.data), &cli->arena);
	return rc;
}

int notes_confirm(struct cli *cli, const struct notes_change *changes, size_t n,
		  const struct trust *trust, struct jaco_err *err)
{
	struct wire_strs texts = {.n = 0};
	int rc;

	for (size_t i = 0; i < n; i++)
		if (!notes_is_repeated(changes, i) &&
		    notes_gather(cli, &changes[i], trust, &texts, err) < 0)
			return jaco_err_wrap(err, "nothing was changed");
	for (size_t i = 0; i < texts.n; i++)
		fprintf(cli->format == CLI_TABLE ? stdout : stderr, "%s\n", texts.v[i]);
	fflush(stdout);
	if (texts.n == 0 || !ask_is_possible(cli))
		return 0;
	rc = cli_confirm(cli, "Upgrade now?", "yes", err);
	return rc ? JACO_MIN(rc, 0) : jaco_err_set(err, JACO_CONFLICT, "nothing was changed");
}
