/* SPDX-License-Identifier: Apache-2.0
 *
 * admission.h - decides an apply: from the files, the facts about the cluster and the cause, it
 * makes the plan and the records to write, or a refusal.
 *
 * Applies, rollbacks, new secrets and variables, followed tags and the switch of an upgrade all
 * come here.  This folder is pure: it reads no store, clock or connection.  tests/golden/admission
 * has examples. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/documents.h"
#include "libjaco/api/draft.h"
#include "libjaco/wire/rpc.h"

struct deploy_result;

/* The reason for an apply. */
struct deploy_cause {
	enum jaco_audit_type audit;
	const struct wire_revision *restored; /* rollback: the revision to apply again */
	uint64_t undoes;                      /* failed revision being rolled back; 0: none */
	bool is_by_user;                      /* deploy.apply, with the files of its caller */
	bool is_pooled;                       /* as the stored revision that is applied again */
	const struct wire_secret_set *secret; /* secret.set: the new value */
	const struct wire_env_set *env;       /* env.set: the new values */
	const struct wire_follow *moved;      /* follow_tag: the tag that has a new image */
	struct wire_rolled_back *rolled_back; /* rollback: details for the reply */
	bool may_discard;                     /* rollback: rollback.discard */
	const struct wire_operation *upgrade; /* its switch applies the staged files */
	uint64_t upgrade_revision;            /* store revision of that record */
	const char *author;                   /* of those files; NULL: the caller */
	const void *req;                      /* request to run again after a conflict */
	uint64_t group;                       /* rollback with data: that of its operations */
	struct wire_strs replaced;            /* rollback with data, and its plan: the parts */
	/* Instead of the commit and the reply; see deploy/deploy.h.  May be NULL. */
	int (*finish)(const struct deploy_result *result, struct jaco_err *err);
};

/* A question about a tag of the files, and the answers of the nodes. */
struct admission_tag {
	const char *image, *platform;
	bool is_pulled;
	const char *puller; /* the node for that; NULL: none */
	const char *second_puller; /* if that one fails, as with a full disk; NULL: none */

	struct wire_image_row *rows; /* of the nodes that have the tag */
	size_t n_rows;
	const struct wire_pin *pulled;
	const char *problem; /* why the pull has failed */
};

struct admission_tags {
	struct admission_tag *v;
	size_t n;
	bool is_answered;
};

/* A call of runtimed that tells what the nodes have now, and its events.  See looks.h. */
struct admission_look {
	const char *key;
	const struct jaco_method *method;
	const void *req;
	const void **rows;
	size_t n_rows;
};

struct admission_looks {
	struct admission_look *v;
	size_t n, n_answered;
	unsigned n_rounds; /* of answers */
};

struct admission_request {
	struct documents files;
	const struct wire_apply *options; /* its two documents are not read */
	const struct deploy_cause *cause;
	const struct jaco_call *caller; /* only its identity and its rights are read */
	struct admission_tags *tags;    /* empty at first */
	struct admission_looks *looks;  /* the same; NULL: no node can be asked */
};

enum admission_outcome {
	ADMISSION_INQUIRE,  /* get the answers for the tags and looks, and decide again */
	ADMISSION_NOTHING,  /* to write: a dry run, or the same upgrade is running */
	ADMISSION_REVISION, /* a new revision */
	ADMISSION_RESUME,   /* the same files again, which resumes what has stopped */
	ADMISSION_UPGRADE,  /* the files are staged, and a database is converted first */
};

/* Fill @out_plan, and add the records and their conditions to @txn.  Returns an admission_outcome.
 * @out_plan borrows from @facts, which must have been read for the deployment of the files.
 * Errors: those of deploy.apply. */
int admission_decide(const struct admission_request *request, const struct api_facts *facts,
		     struct wire_applied *out_plan, struct draft *txn, struct jaco_err *err);
