/* SPDX-License-Identifier: Apache-2.0
 *
 * wire.h - every message as a C struct, made from def/ in passes.
 *
 * A struct wire_x is borrowed from the arena of the call (or view entry) it came with.  Optional
 * fields that are zero, NULL or empty are not sent; set the has-bit to send an explicit zero:
 *
 *   struct wire_scale req = {.deployment = d, .service = s};
 *   JACO_SET(&req, scale, replicas, 0);
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"
#include "libjaco/model/enums.h"
#include "libjaco/wire/codec.h"

/* Who may call and write: the role is the socket a caller came in by. */
enum {
	ROLE_SCHEDD = 1 << 0,
	ROLE_IPAMD = 1 << 1,
	ROLE_MESHD = 1 << 2,
	ROLE_FWD = 1 << 3,
	ROLE_DNSD = 1 << 4,
	ROLE_PROXYD = 1 << 5,
	ROLE_RUNTIMED = 1 << 6,
	ROLE_RAFTD = 1 << 7, /* raftd itself, relaying a person's call */
	ROLE_ADMIN = 1 << 8, /* the control socket */
	ROLE_CERTD = 1 << 9,
	ROLE_HOOKD = 1 << 10,
	ROLE_IMAGED = 1 << 11,
	ROLE_DEPLOYD = 1 << 12,
	ROLE_DAEMONS = ROLE_SCHEDD | ROLE_IPAMD | ROLE_MESHD | ROLE_FWD | ROLE_DNSD | ROLE_PROXYD |
		       ROLE_RUNTIMED | ROLE_CERTD | ROLE_HOOKD | ROLE_IMAGED | ROLE_DEPLOYD,
	ROLE_ALL = ROLE_DAEMONS | ROLE_RAFTD | ROLE_ADMIN,
};

enum {
	METHOD_READ = 1,   /* changes nothing: read-only tokens may call it */
	METHOD_STREAM = 2, /* answers with notifications, then its reply */
	METHOD_UNINIT = 4, /* answered before the node belongs to a cluster */
};

struct wire_strs {
	const char **v;
	size_t n;
};

struct wire_pair {
	const char *key;
	const char *value;
};

struct wire_dict {
	struct wire_pair *v;
	size_t n;
};

struct wire_bin {
	const void *data;
	size_t n;
};

/* The value of @key in @dict, or NULL. */
const char *wire_dict_get(const struct wire_dict *dict, const char *key);
/* Append a pair to a copy of the pairs, wherever they came from.  The texts are borrowed. */
void wire_dict_add(struct wire_dict *dict, const char *key, const char *value,
		   struct jaco_arena *arena);
bool wire_strs_has(const struct wire_strs *list, const char *text);
bool wire_strs_equal(const struct wire_strs *a, const struct wire_strs *b);

/* Append a copy of @text, unless @list has it. */
void wire_strs_add(struct wire_strs *list, const char *text, struct jaco_arena *arena);

/* A method as both sides know it. */
struct jaco_method {
	const char *name;
	const struct jaco_desc *in;
	const struct jaco_desc *out; /* of the reply; of each notification when streaming */
	uint32_t roles;
	uint32_t flags;
};

/* A key prefix: the record below it and who may touch it. */
struct jaco_keyspace {
	const char *prefix;
	const struct jaco_desc *desc;
	uint32_t read_roles;
	uint32_t write_roles;
	const char *doc;
};

/* The keyspace @key falls into, observed plane included, or NULL. */
const struct jaco_keyspace *jaco_keyspace_find(const char *key);

/* All of them; obs topics appear as "/obs/node/" with one row per topic via
 * jaco_keyspace_find(). */
extern const struct jaco_keyspace jaco_keyspaces[];
extern const size_t jaco_n_keyspaces;

/* Every method and message there is: for `jaco rpc`, jaco-wire(7) and the fuzz target. */
extern const struct jaco_method *const jaco_methods[];
extern const size_t jaco_n_methods;
extern const struct jaco_desc *const jaco_messages[];
extern const size_t jaco_n_messages;
const struct jaco_method *jaco_method_find(const char *name);

#define JACO_HAS(msg, type, field) (((msg)->has >> wire_##type##_##field##_ & 1) != 0)
#define JACO_SET(msg, type, field, value)                                                          \
	((msg)->has |= UINT64_C(1) << wire_##type##_##field##_, (msg)->field = (value))

/* pass: types */
#include "libjaco/wire/pass_types.h"
#include "libjaco/wire/def/all.def"
#include "libjaco/wire/pass_end.h"

/* pass: field numbers */
#include "libjaco/wire/pass_numbers.h"
#include "libjaco/wire/def/all.def"
#include "libjaco/wire/pass_end.h"

/* pass: declarations */
#include "libjaco/wire/pass_methods.h"
#undef MSG
#define MSG(m, doc) extern const struct jaco_desc wire_##m##_desc;
#define METHOD(d, m, name, in, out, r, f)                                                          \
	extern const struct jaco_method wire_##d##_##m;                                            \
	typedef struct wire_##out wire_##d##_##m##_out;
#include "libjaco/wire/def/all.def"
#include "libjaco/wire/pass_end.h"
