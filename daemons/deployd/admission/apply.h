/* SPDX-License-Identifier: Apache-2.0
 *
 * apply.h - the state of one apply, which admission.c fills from top to bottom. */
#pragma once

#include "daemons/deployd/admission/admission.h"
#include "daemons/deployd/admission/sharing.h"
#include "daemons/deployd/admission/variables/env.h"
#include "daemons/deployd/data/volume.h"
#include "libjaco/api/deployment.h"
#include "libjaco/rules/ways.h"

/* A database that gets another major version, see upgrade.h. */
struct apply_upgrade {
	struct wire_upgrade_plan plan; /* without a service: there is none */
	const char *volume;            /* gets the converted data; its name in the compose file */
	bool is_back;                  /* it returns to the data from before an upgrade */
};

/* What a rollback takes from the revision in force, and not from its target; see rollback.h. */
struct apply_rollback {
	const struct jaco_manifest *target; /* NULL: no rollback, or its files are not valid */
	struct wire_strs paths;    /* of nodes of the compose document, as in variable_use */
	struct wire_strs names;    /* of variables that have the values of the current files */
	struct wire_strs kept;     /* of values that were set after the target, and stay */
	struct wire_strs replaced; /* databases whose data returns too */
	struct wire_strs returned,
		changed;                 /* the second: what a failure of the result is blamed on */
	struct wire_variables suspected; /* in spare */
	bool only_values, is_retry;
};

struct apply {
	/* What is asked. */
	const struct api_facts *facts;
	const struct jaco_call *call;
	const struct deploy_cause *cause;
	struct jaco_arena *arena;
	struct wire_apply *req; /* a copy; admission adds the volumes that it switches to */
	struct documents files;
	struct jaco_cluster_facts cluster; /* what the manifest is checked against */
	struct admission_looks *looks;

	/* What is in force. */
	struct wire_deployment old; /* when had_old */
	uint64_t old_revision;      /* of its key; 0 absent */
	bool had_old;
	bool is_log_tried; /* no revision has asked for the binary log: logging.h */
	bool is_born; /* the old one is being deleted: only its numbers are gone on from */
	struct wire_revision old_text;
	struct documents old_files;               /* with open secrets */
	const struct jaco_manifest *old_manifest; /* NULL: none, or no longer readable */
	struct jaco_copies copies;                /* where its data is */
	struct wire_variables old_variables;

	/* What is to be. */
	struct jaco_findings findings;
	const struct jaco_manifest *manifest;
	struct wire_strs kept_secrets;
	struct wire_provenance *provenance;
	struct env env;
	struct wire_variables variables; /* variables.h */
	struct wire_masked masks;        /* of the scalars that have a value that was set */
	struct wire_bin masked;          /* their texts, sealed */
	struct wire_dict kept_variables, undone;
	struct apply_rollback rollback;
	bool has_new_login;        /* a database accepts the new password that it gets */
	struct wire_strs refilled; /* services that a rollback gives other values than they had */
	struct wire_dict adopted; /* volumes that were anonymous, each with <service>:<path> */
	struct wire_dict covered; /* anonymous volumes that keep their name, cover.h */
	struct apply_upgrade upgrade;
	struct wire_bin stored; /* the compose document, with secrets sealed */
	char plan[JACO_HASH_MAX + 1]; /* the hash that jaco diff prints */
	struct sharing sharing;
	struct wire_deployment *after; /* its record, with the numbers of jaco scale */
	struct wire_dict moves;        /* services that go to their data, each with that node */
	struct jaco_ways ways;         /* to its services, exposure.h */
	struct jaco_diff diff;
	struct wire_strs backups;        /* parts that are backed up first, update.h */
	struct wire_question *questions; /* guard.h */
	size_t n_questions;
	struct wire_revision next; /* what images.c and inherit.c decide about the new revision */
};

/* The record in force, unless there is none or it is being deleted. */
static inline const struct wire_deployment *apply_find_current(const struct apply *apply)
{
	return apply->had_old && !apply->is_born ? &apply->old : NULL;
}

static inline bool is_pooled(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_networks; i++)
		if (manifest->networks[i].is_pooled)
			return true;
	return false;
}

/* The files and images of the new revision. */
static inline struct wire_revision apply_get_release(const struct apply *apply)
{
	return (struct wire_revision){.jaco = apply->files.jaco,
				      .compose = apply->stored,
				      .masked = apply->masked,
				      .images = apply->next.images,
				      .pooled = is_pooled(apply->manifest)};
}

static inline bool is_same_release(const struct apply *apply)
{
	struct wire_revision next = apply_get_release(apply);

	return apply->old_manifest && volume_is_same_release(&apply->old_text, &next, apply->arena);
}
