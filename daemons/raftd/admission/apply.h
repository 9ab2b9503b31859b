/* SPDX-License-Identifier: Apache-2.0
 *
 * apply.h - the state of one apply: deploy.c fills it, commit.c writes it. */
#pragma once

#include "daemons/raftd/data/volume.h"
#include "daemons/raftd/admission/sharing.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/rules/copies.h"

/* A database that gets another major version, see upgrade.h. */
struct apply_upgrade {
	struct wire_upgrade_plan plan; /* without a service: there is none */
	const char *volume;            /* gets the converted data; its name in the compose file */
	bool is_back;                  /* it returns to the data from before an upgrade */
};

struct apply {
	struct raftd *raftd;
	struct jaco_call *call;
	const struct wire_apply *req;
	const struct deploy_cause *cause;
	struct jaco_findings findings;
	const struct jaco_manifest *manifest;
	struct wire_deployment old; /* when had_old */
	uint64_t old_revision;      /* of its key; 0 absent */
	bool had_old;
	bool is_born; /* the old one is being deleted: only its numbers are gone on from */
	struct wire_revision old_text, next;      /* next: what others set */
	const struct jaco_manifest *old_manifest; /* NULL: none, or no longer readable */
	struct wire_bin stored;                   /* the compose document, with secrets sealed */
	struct wire_dict volumes;                 /* the engine names chosen for its data */
	bool may_record;                          /* all members read them from the revision */
	bool may_seal;                            /* all members can open them */
	struct wire_strs kept_secrets;
	struct wire_deployment *after; /* its record, with the numbers of jaco scale */
	struct jaco_copies copies;     /* where its data is */
	struct wire_dict adopted;      /* volumes that were anonymous, each with <service>:<path> */
	struct wire_dict moves;        /* services that go to their data, each with that node */
	struct sharing sharing;
	struct apply_upgrade upgrade;
	struct jaco_diff diff;
	char plan[JACO_HASH_MAX + 1];
};

static inline bool is_pooled(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_networks; i++)
		if (manifest->networks[i].is_pooled)
			return true;
	return false;
}

static inline bool has_same_files(const struct apply *apply)
{
	struct wire_revision files = {.jaco = apply->req->jaco,
				      .compose = apply->stored,
				      .pooled = is_pooled(apply->manifest)};

	return apply->old_manifest &&
	       volume_has_same_files(&apply->old_text, &files, apply->call->arena);
}
