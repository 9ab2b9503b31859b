/* SPDX-License-Identifier: Apache-2.0
 *
 * documents.h - holds the two documents of an apply as parsed trees, with what the cluster adds
 * to them as plain values.
 *
 * The text is parsed once.  Admission then changes the values, resolves the trees into a manifest
 * when it needs one, and writes the text for the store at the end.  Pure. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/yaml.h"
#include "libjaco/wire/wire.h"

struct documents {
	struct jaco_arena *arena;
	const char *deployment;                          /* "": jaco.yaml names no valid one */
	struct wire_bin jaco, compose;                   /* as they were parsed */
	struct jaco_yaml_node *jaco_tree, *compose_tree; /* NULL: it does not parse */
	struct jaco_findings malformed;                  /* why not */
	bool is_protected_by_default; /* @jaco_tree does not ask for it, see expand.h */
	bool is_edited; /* @compose_tree has other secrets or host names than @compose */

	/* Added by the cluster.  The first three are appended to the stored compose document. */
	struct wire_dict anonymous; /* an imported or covered volume -> "<service>:<path>" */
	struct wire_dict images;    /* a service -> the digest that follow_tag has found */
	struct jaco_yaml_node *derived; /* the keys of protect:, if the document has others */
	struct wire_dict volumes;       /* a volume -> the engine name that it is bound to */
	bool has_binary_log;            /* JACO_BINARY_LOG_KEY, whatever @compose_tree has */
	struct wire_dict copies;        /* a volume -> that of its current copy; not stored */
};

/* Parse the files of a request.  What the cluster has appended to @compose earlier is dropped.
 * documents_resolve() reports a document that does not parse. */
struct documents documents_parse(struct wire_bin jaco, struct wire_bin compose,
				 struct jaco_arena *arena);

/* Parse a stored revision as it is, with all that was added to it. */
struct documents documents_parse_revision(const struct wire_revision *revision,
					  struct jaco_arena *arena);

/* The compose document as nodes will read it.  Only its top level is copied. */
const struct jaco_yaml_node *documents_complete_tree(const struct documents *files);

/* The manifest of @files as they are now.  Replaces @findings.  Errors: as jaco_manifest_load(). */
int documents_resolve(const struct documents *files, struct jaco_findings *findings,
		      const struct jaco_manifest **out, struct jaco_err *err);

/* Renew the text of jaco.yaml after a change of its tree. */
void documents_write_jaco(struct documents *files);

/* The compose document with its present secrets, and without the cluster's additions. */
struct wire_bin documents_write_own(const struct documents *files);

/* The compose document for the store.  Errors: PARSE_FAILED - nothing can be appended to it, as to
 * a document in JSON. */
int documents_write(const struct documents *files, struct wire_bin *out, struct jaco_err *err);
