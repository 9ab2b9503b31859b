/* SPDX-License-Identifier: Apache-2.0
 *
 * derive.h - turns protect: true into keys of jaco.yaml.  Pure.
 *
 * The cluster derives them at each apply, and again when it finds more data or gets a third server.
 * They are stored with the revision, which therefore keeps its meaning in later versions.  The
 * command derives them only for jaco config.
 *
 * If protect is the cluster's default, callers pass the result of jaco_load_add_protect(). */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/yaml.h"

/* On two, the fence of a standby can stop a service whose node works. */
#define JACO_DERIVE_SERVERS 3

struct jaco_derive {
	struct jaco_arena *arena;
	const struct jaco_yaml_node *jaco; /* it has protect: */
	const struct jaco_yaml_node *compose;
	const struct jaco_manifest *deployed; /* or NULL */
	struct jaco_strings spread;           /* services whose replicas share no node */
	struct jaco_strings halted;           /* those that are scaled to none */
	size_t n_servers;                     /* 0: unknown */
	bool needs_root;                      /* no dump may use jaco_recipe_uses_own_login() */
	bool is_default;    /* protect is not in the files, so it must not make them invalid */
	bool (*is_shared)(void *ctx, const char *path); /* is it on a network file system? */
	void *ctx;

	struct jaco_findings *findings; /* only the command has them */
	/* It may declare the volume or the absolute path of @mount in @compose.  May be NULL. */
	void (*on_data)(void *ctx, const struct jaco_service *service,
			const struct jaco_mount *mount);
};

/* Is protect on in @jaco, which may be NULL? */
bool jaco_derive_is_asked(const struct jaco_yaml_node *jaco);

/* A copy of @jaco without protect, and without the settings that may depend on its keys. */
struct jaco_yaml_node *jaco_derive_strip(struct jaco_arena *arena,
					 const struct jaco_yaml_node *jaco);

/* Only call @in->on_data, and check protect.exclude. */
void jaco_derive_declare(const struct jaco_derive *in);

/* The value of JACO_PROTECT_KEY or JACO_DERIVED_KEY; NULL if the files have an error. */
struct jaco_yaml_node *jaco_derive_keys(const struct jaco_derive *in);
