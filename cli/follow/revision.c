/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/revision.h"

#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/finding.h"
#include "libjaco/wire/records.h"

int revision_find(struct cli *cli, const char *deployment, bool is_latest,
		  struct wire_deployment *out, struct jaco_err *err)
{
	return cli_get(cli, jaco_keys_deployment(&cli->arena, deployment), is_latest, out, err);
}

bool revision_current(struct cli *cli, const char *deployment, bool is_latest,
		      struct wire_deployment *out)
{
	return revision_find(cli, deployment, is_latest, out, NULL) > 0;
}

static int revision_load(struct cli *cli, const char *deployment, uint64_t number,
			 struct wire_revision *out, struct jaco_findings *findings,
			 const struct jaco_manifest **out_manifest, struct jaco_err *err)
{
	const char *key = jaco_arena_printf(&cli->arena, "/revision/%s/%llu", deployment,
					    (unsigned long long)number);
	int rc;

	out = out ? out : jaco_arena_alloc(&cli->arena, sizeof(*out));
	rc = cli_get(cli, key, false, out, err);
	if (rc == 0)
		return jaco_err_set(err, JACO_REVISION_NOT_FOUND, "%s has no revision %llu",
				    deployment, (unsigned long long)number);
	return rc < 0 ? rc : jaco_records_manifest(out, findings, out_manifest, err);
}

int revision_read(struct cli *cli, const char *deployment, uint64_t number,
		  struct wire_revision *out, const struct jaco_manifest **out_manifest,
		  struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);

	return revision_load(cli, deployment, number, out, &findings, out_manifest, err);
}

int revision_read_current(struct cli *cli, const char *deployment, bool is_latest,
			  struct wire_revision *out, const struct jaco_manifest **out_manifest,
			  struct jaco_err *err)
{
	struct wire_deployment record;

	if (!revision_current(cli, deployment, is_latest, &record))
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    deployment);
	return revision_read(cli, deployment, record.revision, out, out_manifest, err);
}

struct revision_deployed revision_read_deployed(struct cli *cli, const char *deployment)
{
	const struct revision_deployed none = {.warnings = JACO_FINDINGS_INIT(&cli->arena)};
	struct revision_deployed got = none;
	struct wire_deployment record;

	if (!revision_current(cli, deployment, false, &record) ||
	    revision_load(cli, deployment, record.revision, NULL, &got.warnings, &got.manifest,
			  NULL) < 0)
		return none;
	return got;
}
