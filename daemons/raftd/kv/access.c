/* SPDX-License-Identifier: Apache-2.0
 *
 * access.c - the rights table, asked. */
#include "daemons/raftd/kv/access.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/meshaddr.h"

#define NODES "/node/"

static int denied(struct jaco_err *err, const char *what, const char *key)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "this socket may not %s %s", what, key);
}

int access_read(uint32_t role, const char *prefix, struct jaco_err *err)
{
	const struct jaco_keyspace *own = jaco_keyspace_find(prefix);
	size_t n_found = 0;

	/* Topics of nodes are no keyspace rows of their own; everybody may look (state.def). */
	if (jaco_str_starts(prefix, "/obs/node/"))
		return 0;
	for (size_t i = 0; i < jaco_n_keyspaces; i++) {
		const struct jaco_keyspace *space = &jaco_keyspaces[i];

		if (space != own && !jaco_str_starts(space->prefix, prefix))
			continue;
		n_found++;
		if (!(space->read_roles & role))
			return denied(err, "read", prefix);
	}
	if (n_found == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "there are no keys below %s",
				    prefix);
	return 0;
}

int access_write(uint32_t role, const char *key, struct jaco_err *err)
{
	const struct jaco_keyspace *space = jaco_keyspace_find(key);

	if (!space)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is in no keyspace", key);
	return space->write_roles & role ? 0 : denied(err, "write", key);
}

int access_delete(uint32_t role, const char *key, struct jaco_err *err)
{
	if (access_write(role, key, err) < 0)
		return -(int)err->code;
	return jaco_str_starts(key, NODES) ? denied(err, "delete", key) : 0;
}

/* --- fields of a member --- */

#define FIELD(name) (UINT64_C(1) << wire_node_##name##_)

static void take_fields(uint64_t fields, struct wire_node *to, const struct wire_node *from)
{
	to->has = (to->has & ~fields) | (from->has & fields);
}

static void take_mesh(struct wire_node *to, const struct wire_node *from)
{
	to->wg_public_key = from->wg_public_key;
	to->wg_endpoints = from->wg_endpoints;
	to->mesh_addr = from->mesh_addr;
	to->wg_rotated = from->wg_rotated;
	take_fields(FIELD(wg_public_key) | FIELD(wg_endpoints) | FIELD(mesh_addr) |
			    FIELD(wg_rotated),
		    to, from);
}

static void take_drain(struct wire_node *to, const struct wire_node *from)
{
	to->intent = from->intent;
	to->drain_left = from->drain_left;
	to->drain_progress = from->drain_progress;
	to->drain_code = from->drain_code;
	to->drain_message = from->drain_message;
	to->lost = from->lost;
	take_fields(FIELD(intent) | FIELD(drain_left) | FIELD(drain_progress) | FIELD(drain_code) |
			    FIELD(drain_message) | FIELD(lost),
		    to, from);
}

static int check_mesh_addr(const struct wire_node *node, struct jaco_cidr pool,
			   struct jaco_err *err)
{
	char own[JACO_IPV4_TEXT_BYTES];

	jaco_ipv4_render(own, jaco_meshaddr(pool, node->raft_id));
	if (!node->mesh_addr || strcmp(node->mesh_addr, own) == 0)
		return 0;
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "the mesh address of %s is %s, not %s",
			    node->host, own, node->mesh_addr);
}

int access_change_node(uint32_t role, const struct wire_node *before,
		       const struct wire_node *after, struct jaco_cidr pool, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf allowed = JACO_BUF_INIT, wanted = JACO_BUF_INIT;
	struct wire_node node = *before;
	bool is_mesh = role == ROLE_MESHD;

	(is_mesh ? take_mesh : take_drain)(&node, after);
	if (jaco_pack(&allowed, &wire_node_desc, &node, err) < 0 ||
	    jaco_pack(&wanted, &wire_node_desc, after, err) < 0)
		return -(int)err->code;
	if (allowed.n != wanted.n || memcmp(allowed.data, wanted.data, wanted.n) != 0)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "this socket may change only the %s of %s%s",
				    is_mesh ? "WireGuard fields" : "intent and drain fields", NODES,
				    before->host);
	return is_mesh ? check_mesh_addr(after, pool, err) : 0;
}

int access_compare(uint32_t role, const char *key, struct jaco_err *err)
{
	const struct jaco_keyspace *space = jaco_keyspace_find(key);

	if (!space)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is in no keyspace", key);
	return (space->read_roles | space->write_roles) & role ? 0 : denied(err, "read", key);
}

int access_check_value(const char *key, const void *value, size_t n, struct jaco_arena *arena,
		       struct jaco_err *err)
{
	const struct jaco_keyspace *space = jaco_keyspace_find(key);
	void *msg;

	if (!space)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is in no keyspace", key);
	msg = jaco_arena_alloc(arena, space->desc->size);
	if (jaco_unpack(space->desc, value, n, arena, msg, err) < 0)
		return jaco_err_wrap(err, "%s", key);
	return 0;
}

int access_owner(const char *key, const char *host, struct jaco_err *err)
{
	static const char node[] = "/obs/node/", replica[] = "/obs/replica/";
	const char *owner = NULL;
	size_t n = 0;

	if (jaco_str_starts(key, NODES)) {
		owner = key + sizeof(NODES) - 1;
		n = strlen(owner);
	} else if (jaco_str_starts(key, node)) {
		owner = key + sizeof(node) - 1;
		n = strcspn(owner, "/");
	} else if (jaco_str_starts(key, replica) && strrchr(key, '@')) {
		owner = strrchr(key, '@') + 1;
		n = strlen(owner);
	}
	if (!owner || n != strlen(host) || memcmp(owner, host, n) != 0)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "%s does not belong to this node (%s)", key, host);
	return 0;
}
