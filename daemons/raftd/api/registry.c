/* SPDX-License-Identifier: Apache-2.0
 *
 * registry.c - credentials for pulling images, sealed in the store; only runtimed gets them
 * open.  Those with a command expire: hookd of the leader's node renews them. */
#include "daemons/raftd/api/registry.h"

#include <string.h>

#include "daemons/raftd/access/redact.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/imageref.h"
#include "libjaco/wire/faults.h"

#define PREFIX       "/secret/registry/"
#define ITEMS_MAX    256
#define REGISTRY_MAX 400 /* a key is shorter than JACO_KEY_MAX */
#define EVERY_MS     (30 * 60 * 1000)
#define EVERY_MIN_MS 5000
#define EVERY_MAX_MS (30 * 24 * 60 * 60 * 1000LL)
#define AGAIN_MS     60000 /* after a failure */

static int registry_read(const char *text, char out[static JACO_REGKEY_BYTES], struct jaco_err *err)
{
	if (jaco_imageref_registry_key(text, out) && strlen(out) < REGISTRY_MAX)
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "registry: use HOST[:PORT][/NAMESPACE]");
}

static int registry_seal(struct raftd *raftd, struct jaco_arena *arena, const char *key,
			 const char *user, const char *password, struct wire_bin *out,
			 struct jaco_err *err)
{
	const struct wire_registry_secret secret = {
		.registry = key + sizeof(PREFIX) - 1, .user = user, .password = password};

	return api_seal(raftd, key, &wire_registry_secret_desc, &secret, arena, out, err);
}

/* Who sets one runs programs on the nodes, as containers with all rights could. */
static int registry_check_command(const struct jaco_call *call,
				  const struct wire_registry_login *req, struct jaco_err *err)
{
	if (!call->allow_privileged)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the token of %s may not set a command that runs on nodes. "
				    "This requires a token with --allow-privileged",
				    call->identity);
	if (req->password)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "use either a password or a command that prints it");
	if (!req->command[strspn(req->command, " ")])
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the command is empty");
	for (const char *at = req->command; *at; at++)
		if ((unsigned char)*at < ' ')
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "the command must be one line");
	if (req->every_ms && (req->every_ms < EVERY_MIN_MS || req->every_ms > EVERY_MAX_MS))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "a login can be renewed every 5s to 30d");
	return 0;
}

int raftd_on_registry_login(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_registry_login *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_sealed old, record = {.updated = (uint64_t)jaco_time_wall_ms(),
					  .note = req->user,
					  .command = req->command,
					  .every_ms = req->every_ms};
	char registry[JACO_REGKEY_BYTES];
	const char *key;
	int rc = 0;

	if (registry_read(req->registry, registry, err) < 0 ||
	    (req->command && registry_check_command(call, req, err) < 0))
		return -(int)err->code;
	if (!req->command && !req->password)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the password is missing");
	key = jaco_arena_printf(call->arena, PREFIX "%s", registry);
	if (req->command) /* the present password is used until there is a new one */
		rc = store_get(&raftd->node.store, key, &wire_sealed_desc, call->arena, &old, NULL,
			       err);
	if (rc > 0)
		record.data = old.data;
	else if (rc == 0)
		rc = registry_seal(raftd, call->arena, key, req->user, req->password, &record.data,
				   err);
	if (rc < 0)
		return rc;
	draft_put(&txn, key, &wire_sealed_desc, &record);
	draft_audit(&txn, JACO_AUDIT_REGISTRY_CREDENTIAL_UPSERT, call->identity,
		    (const char *const[]){"registry", registry, "user", req->user,
					  req->command ? "command" : NULL, req->command, NULL});
	return api_commit(&txn, call, NULL, api_reply_changed, NULL, err);
}

int raftd_on_registry_logout(struct raftd *raftd, struct jaco_call *call,
			     const struct wire_registry_ref *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	char registry[JACO_REGKEY_BYTES];
	const char *key = jaco_arena_printf(call->arena, PREFIX "%s", req->registry);
	/* first as listed: earlier versions stored names in other forms */
	int rc = machine_get(&raftd->node.store.machine, KV_TEXT(key), NULL, NULL, err);

	if (rc == 0) {
		if (registry_read(req->registry, registry, err) < 0)
			return -(int)err->code;
		key = jaco_arena_printf(call->arena, PREFIX "%s", registry);
		rc = machine_get(&raftd->node.store.machine, KV_TEXT(key), NULL, NULL, err);
	}
	if (rc < 0)
		return rc;
	if (rc == 0) { /* forgetting what is not known succeeds */
		api_reply_changed(raftd, call, raftd->node.store.machine.applied, NULL);
		return 0;
	}
	draft_delete(&txn, key);
	draft_audit(&txn, JACO_AUDIT_REGISTRY_CREDENTIAL_REMOVE, call->identity,
		    (const char *const[]){"registry", key + strlen(PREFIX), NULL});
	return api_commit(&txn, call, NULL, api_reply_changed, NULL, err);
}

int raftd_on_registry_list(struct raftd *raftd, struct jaco_call *call,
			   const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_registry_list list = {.has = 0};
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_sealed record;
	int rc = 0;

	list.items.v = jaco_arena_alloc_n(call->arena, ITEMS_MAX, sizeof(*list.items.v));
	while (list.items.n < ITEMS_MAX &&
	       (rc = store_next(&raftd->node.store, PREFIX, key, &wire_sealed_desc, call->arena,
				&record, NULL, err)) > 0)
		list.items.v[list.items.n++] = (struct wire_registry_item){
			.registry = jaco_arena_strdup(call->arena, key + sizeof(PREFIX) - 1),
			.user = record.note,
			.updated = record.updated,
			.command = record.command && call->read_only ? REDACTED : record.command,
			.tried = record.tried,
			.problem = record.problem};
	if (rc < 0)
		return rc;
	jaco_call_reply(call, raftd_registry_list, &list);
	return 0;
}

int raftd_on_registry_secrets(struct raftd *raftd, struct jaco_call *call,
			      const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_registry_secrets secrets = {.has = 0};
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_sealed record;
	int rc = 0;

	secrets.items.v = jaco_arena_alloc_n(call->arena, ITEMS_MAX, sizeof(*secrets.items.v));
	while (secrets.items.n < ITEMS_MAX &&
	       (rc = store_next(&raftd->node.store, PREFIX, key, &wire_sealed_desc, call->arena,
				&record, NULL, err)) > 0) {
		if (api_get_sealed(raftd, key, &wire_registry_secret_desc, call->arena,
				   &secrets.items.v[secrets.items.n], NULL, err) < 0)
			return jaco_err_pass(err);
		/* one that was never renewed has none yet */
		secrets.items.n += !record.command || *secrets.items.v[secrets.items.n].password;
	}
	if (rc < 0)
		return rc;
	jaco_call_reply(call, raftd_registry_secrets, &secrets);
	return 0;
}

/* --- logins that expire --- */

static bool registry_is_due(const struct wire_sealed *record, uint64_t now)
{
	uint64_t every = record->every_ms ? record->every_ms : EVERY_MS;

	if (record->problem)
		every = JACO_MIN(every, AGAIN_MS);
	return record->command && (now < record->tried || now - record->tried >= every);
}

int raftd_on_registry_due(struct raftd *raftd, struct jaco_call *call,
			  const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_registry_due due = {.has = 0};
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_sealed record;
	int rc = 0;

	while (store_is_leader(&raftd->node.store) && !due.registry &&
	       (rc = store_next(&raftd->node.store, PREFIX, key, &wire_sealed_desc, call->arena,
				&record, NULL, err)) > 0)
		if (registry_is_due(&record, now))
			due = (struct wire_registry_due){.registry = key + sizeof(PREFIX) - 1,
							 .command = record.command};
	if (rc < 0)
		return rc;
	jaco_call_reply(call, raftd_registry_due, &due);
	return 0;
}

int raftd_on_registry_renewed(struct raftd *raftd, struct jaco_call *call,
			      const struct wire_registry_renewed *req, struct jaco_err *err)
{
	const char *key = jaco_arena_printf(call->arena, PREFIX "%s", req->registry);
	struct draft txn = api_begin(raftd, call);
	struct wire_sealed record;
	uint64_t revision = 0;
	int rc = store_get(&raftd->node.store, key, &wire_sealed_desc, call->arena, &record,
			   &revision, err);

	if (rc < 0)
		return rc;
	if (rc == 0 || !jaco_str_eq(record.command, req->command)) {
		api_reply_changed(raftd, call, raftd->node.store.machine.applied, NULL);
		return 0;
	}
	record.tried = (uint64_t)jaco_time_wall_ms();
	record.problem = req->password
				 ? NULL
				 : jaco_arena_printf(call->arena, "%.300s on %s: %.600s",
						     req->command, raftd->node.host,
						     req->problem ? req->problem : "no reason");
	if (req->password) {
		record.updated = record.tried;
		if (registry_seal(raftd, call->arena, key, record.note, req->password, &record.data,
				  err) < 0)
			return -(int)err->code;
	}
	draft_replace(&txn, key, revision, &wire_sealed_desc, &record);
	return api_commit(&txn, call, NULL, api_reply_changed, NULL, err);
}

int registry_add_alarms(struct raftd *raftd, struct jaco_arena *arena,
			struct wire_cluster_info *info, size_t max, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_sealed record;
	int rc = 0;

	while (info->alarms.n < max &&
	       (rc = store_next(&raftd->node.store, PREFIX, key, &wire_sealed_desc, arena, &record,
				NULL, err)) > 0) {
		struct wire_fault *fault;
		struct jaco_err alarm;

		if (!record.problem)
			continue;
		(void)jaco_faults_set(&alarm, JACO_FAULTS_LOGIN_EXPIRES,
				      JACO_VALUES("registry", key + sizeof(PREFIX) - 1, "output",
						  record.problem));
		info->alarms.v[info->alarms.n++] = jaco_faults_export(&alarm, &fault, arena);
		info->faults.v[info->faults.n++] = *fault;
	}
	return JACO_MIN(rc, 0);
}
