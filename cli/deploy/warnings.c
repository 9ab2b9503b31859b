/* SPDX-License-Identifier: Apache-2.0
 *
 * warnings.c - compares the warnings of the command, of the cluster and of the previous apply. */
#include "cli/deploy/warnings.h"

#include <stdio.h>

#include "cli/commands.h"
#include "cli/deploy/manifest.h"
#include "cli/deploy/plan.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/recipe/initial.h"
#include "libjaco/rules/variables.h"
#include "libjaco/wire/finding.h"

static bool warnings_has(const struct jaco_findings *told, const char *path, const char *message)
{
	for (size_t i = 0; i < told->n; i++)
		if (jaco_str_eq(told->items[i].message, message) &&
		    jaco_str_eq(told->items[i].path, path))
			return true;
	return false;
}

void warnings_print_new(struct cli *cli, const struct jaco_findings *findings,
			const struct jaco_findings *known)
{
	struct jaco_findings fresh = JACO_FINDINGS_INIT(&cli->arena);
	size_t n_old;

	for (size_t i = 0; i < findings->n; i++)
		if (cli_opt(cli, "verbose") ||
		    jaco_str_eq(findings->items[i].detail_value, JACO_IDLE_UNSENT) ||
		    !warnings_has(known, findings->items[i].path, findings->items[i].message))
			jaco_findings_add(&fresh, &findings->items[i]);
	manifest_print(cli, &fresh);
	n_old = findings->n - fresh.n;
	if (n_old && !cli->is_quiet && cli->format == CLI_TABLE)
		fprintf(stderr,
			"%zu warning%s unchanged since the last apply; to see %s, run: jaco "
			"diff -v\n",
			n_old, OUT_S(n_old), n_old == 1 ? "it" : "them");
}

void warnings_relocate(const struct jaco_resolved *resolved, struct wire_applied *got)
{
	for (size_t i = 0; i < got->findings.n; i++) {
		struct wire_finding *finding = &got->findings.v[i];
		struct jaco_pos pos;

		if (!jaco_str_eq(finding->file, resolved->compose.name))
			continue;
		pos = jaco_resolved_place(resolved, finding->line, finding->column);
		if (!pos.file)
			continue;
		finding->file = pos.file;
		JACO_SET(finding, finding, line, pos.line);
		JACO_SET(finding, finding, column, pos.column);
	}
}

bool warnings_has_refusal(const struct wire_applied *got)
{
	for (size_t i = 0; i < got->findings.n; i++)
		if (wire_dict_get(&got->findings.v[i].details, JACO_DETAIL_DATABASE) &&
		    jaco_str_eq(got->findings.v[i].code, jaco_code_name(JACO_VALIDATION_FAILED)))
			return true;
	return false;
}

size_t warnings_print_databases(struct cli *cli, const struct wire_applied *got)
{
	size_t n = 0;

	for (size_t i = 0; i < got->findings.n; i++) {
		const struct wire_finding *one = &got->findings.v[i];
		const char *service = wire_dict_get(&one->details, JACO_DETAIL_DATABASE), *text;

		if (!service || !one->remedy)
			continue;
		text = jaco_arena_printf(&cli->arena, "%s/%s: %s; %s", got->deployment, service,
					 one->message, one->remedy);
		if (!cli->is_quiet && cli->format == CLI_TABLE)
			fprintf(stderr, "warning: %s\n", out_printable(&cli->arena, text));
		n++;
	}
	return n;
}

static bool warnings_is_override(const struct wire_finding *finding)
{
	return finding->remedy && (jaco_str_eq(finding->field, JACO_OVERRIDE_MAINTENANCE) ||
				   jaco_str_eq(finding->field, JACO_OVERRIDE_LOGIN));
}

void warnings_print_overrides(struct cli *cli, const struct wire_applied *got)
{
	for (size_t i = 0; i < got->findings.n && !cli->is_quiet && cli->format == CLI_TABLE; i++) {
		const struct wire_finding *one = &got->findings.v[i];

		if (warnings_is_override(one))
			fprintf(stderr, "warning: %s; %s\n",
				out_printable(&cli->arena, one->message),
				out_printable(&cli->arena, one->remedy));
	}
}

/* What only the cluster knows of the files, told as the library told the rest. */
size_t warnings_print_cluster(const struct cli *cli, const struct wire_applied *got,
			      struct jaco_findings *told)
{
	struct jaco_findings fresh = JACO_FINDINGS_INIT(told->arena);
	/* jaco status keeps reporting the limits of a standby */
	bool tells_standbys =
		plan_changes_protection(got) || cli_opt(cli, "strict") || cli_opt(cli, "verbose");
	size_t n_strict = 0;

	for (size_t i = 0; i < got->findings.n; i++) {
		const struct wire_finding *finding = &got->findings.v[i];

		if (warnings_is_override(finding) ||
		    warnings_has(told, finding->field, finding->message))
			continue;
		n_strict += !wire_dict_get(&finding->details, JACO_DETAIL_IDLE);
		if (wire_dict_get(&finding->details, JACO_DETAIL_DATABASE) ||
		    (!tells_standbys && finding->field &&
		     jaco_str_ends(finding->field, ".standby")))
			continue;
		jaco_findings_warn(&fresh,
				   (struct jaco_pos){finding->file, finding->line, finding->column},
				   finding->field, finding->remedy, "%s", finding->message);
	}
	manifest_print(cli, &fresh);
	return n_strict;
}

void warnings_merge(struct wire_applied *out, const struct jaco_findings *findings)
{
	struct wire_finding *all = jaco_arena_alloc_n(
		findings->arena, findings->n + out->findings.n + 1, sizeof(*all));
	size_t n = 0;

	for (size_t i = 0; i < findings->n; i++)
		all[n++] = jaco_finding_to_wire(&findings->items[i], findings->arena);
	for (size_t i = 0; i < out->findings.n; i++)
		if (!warnings_has(findings, out->findings.v[i].field, out->findings.v[i].message))
			all[n++] = out->findings.v[i];
	out->findings.v = all;
	out->findings.n = n;
}
