/* SPDX-License-Identifier: Apache-2.0
 *
 * kv.c - the store itself, for daemons: transactions, reads, watches and the observed plane.
 *
 * A daemon's rights are its socket's (kv/access.c); every value is checked against its schema
 * before it can reach the log. */
#include <string.h>

#include "daemons/raftd/access/veil.h"
#include "daemons/raftd/kv/access.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/api/appendix.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/masked.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"

#define REPLY_BYTES_MAX (JACO_MESSAGE_MAX - 65536)

/* --- transactions --- */

/* Does the request depend on another state of @key than the one at @revision? */
static bool is_outrun(const struct wire_txn *req, const char *key, uint64_t revision)
{
	for (size_t i = 0; i < req->compares.n; i++)
		if (strcmp(req->compares.v[i].key, key) == 0 &&
		    req->compares.v[i].revision != revision)
			return true;
	return false;
}

/* A daemon changes its own fields of who is a member already.  What it was judged by is a condition
 * of the change: when the leader has it, the record may be another, or gone.  Only what was judged
 * is written, so no field slips by that a later version will know. */
static int put_node(struct draft *txn, const struct jaco_call *call, const struct wire_txn *req,
		    const struct wire_put *put, struct jaco_err *err)
{
	struct raftd *raftd = txn->raftd;
	struct wire_node before, after;
	struct jaco_cidr pool;
	uint64_t revision = 0;
	int rc = store_get(&raftd->node.store, put->key, &wire_node_desc, txn->arena, &before,
			   &revision, err);

	if (rc < 0)
		return rc;
	draft_compare(txn, put->key, revision);
	if (is_outrun(req, put->key, revision))
		return 0; /* a lost race, no trespass: both conditions cannot hold */
	if (rc == 0)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "%s is not a member, and this socket cannot create one",
				    put->key);
	if (call->role == ROLE_MESHD && access_owner(put->key, raftd->node.host, err) < 0)
		return -(int)err->code;
	rc = jaco_unpack(&wire_node_desc, put->value.data, put->value.n, txn->arena, &after, err);
	if (rc < 0 || jaco_cidr_parse(raftd->node.daemon->config.ipam_pool, &pool, err) < 0 ||
	    access_change_node(call->role, &before, &after, pool, err) < 0)
		return -(int)err->code;
	draft_put(txn, put->key, &wire_node_desc, &after);
	return 0;
}

static int build_txn(struct draft *txn, struct jaco_call *call, const struct wire_txn *req,
		     struct jaco_err *err)
{
	for (size_t i = 0; i < req->compares.n; i++) {
		if (access_compare(call->role, req->compares.v[i].key, err) < 0)
			return -(int)err->code;
		draft_compare(txn, req->compares.v[i].key, req->compares.v[i].revision);
	}
	for (size_t i = 0; i < req->delete_prefixes.n; i++) {
		const char *prefix = req->delete_prefixes.v[i];

		if (!jaco_str_ends(prefix, "/"))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "delete_prefixes: %s does not end in /", prefix);
		if (access_delete(call->role, prefix, err) < 0)
			return -(int)err->code;
		draft_delete_prefix(txn, prefix);
	}
	for (size_t i = 0; i < req->deletes.n; i++) {
		if (access_delete(call->role, req->deletes.v[i], err) < 0)
			return -(int)err->code;
		draft_delete(txn, req->deletes.v[i]);
	}
	for (size_t i = 0; i < req->puts.n; i++) {
		const struct wire_put *put = &req->puts.v[i];

		if (jaco_str_starts(put->key, "/obs/"))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%s is on the observed plane: use obs.put", put->key);
		if (access_write(call->role, put->key, err) < 0 ||
		    access_check_value(put->key, put->value.data, put->value.n, call->arena, err) <
			    0)
			return -(int)err->code;
		if (!jaco_str_starts(put->key, "/node/"))
			draft_put_raw(txn, put->key,
				      (struct kv_bytes){put->value.data, put->value.n});
		else if (put_node(txn, call, req, put, err) < 0)
			return -(int)err->code;
	}
	return 0;
}

/* A call that waits for the leader: for its transaction, or to read. */
struct kv_call {
	struct raftd *raftd;
	struct jaco_call *call;
	const struct txn_compare *compares; /* the caller's, then ours */
	size_t n_compares;
	const void *req; /* of a read */
	int (*answer)(struct raftd *raftd, struct jaco_call *call, const void *req,
		      struct jaco_err *err);
};

static void on_cancel(struct jaco_call *call, void *ctx)
{
	struct kv_call *kv_call = ctx;

	submit_forget(&kv_call->raftd->submits, ctx);
}

/* A failed compare is an answer here, not an error. */
static void on_txn_done(void *ctx, const struct machine_result *result, const struct jaco_err *err)
{
	struct kv_call *txn_call = ctx;
	struct wire_txn_result answer;

	if (!result) {
		jaco_call_fail(txn_call->call, err);
		return;
	}
	answer = (struct wire_txn_result){.succeeded = result->is_committed,
					  .revision = result->revision};
	if (!result->is_committed && result->failed_compare < txn_call->n_compares)
		answer.failed_key = txn_call->compares[result->failed_compare].key.data;
	jaco_call_reply(txn_call->call, raftd_kv_txn, &answer);
}

int raftd_on_kv_txn(struct raftd *raftd, struct jaco_call *call, const struct wire_txn *req,
		    struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct kv_call *txn_call = jaco_arena_alloc(call->arena, sizeof(*txn_call));

	if (build_txn(&txn, call, req, err) < 0)
		return -(int)err->code;
	if (req->audit) {
		struct wire_audit audit = *req->audit;

		audit.identity =
			jaco_arena_printf(call->arena, "%s@%s", call->identity, raftd->node.host);
		audit.time = (uint64_t)jaco_time_wall_ms();
		draft_audit_raw(&txn, &audit);
	}
	api_request_id(&txn, call, req->request_id);
	if (api_check(&txn, err) < 0)
		return jaco_err_pass(err);
	*txn_call = (struct kv_call){.raftd = raftd,
				     .call = call,
				     .compares = txn.txn.compares,
				     .n_compares = txn.txn.n_compares};
	if (submit_txn(&raftd->submits, &txn.txn, on_txn_done, txn_call, err) < 0)
		return -(int)err->code;
	jaco_call_on_cancel(call, on_cancel, txn_call);
	return 0;
}

/* --- reading --- */

static void on_read(void *ctx, const struct jaco_err *err)
{
	struct kv_call *read_call = ctx;
	struct jaco_err failed = *err;

	if (err->code != JACO_OK ||
	    read_call->answer(read_call->raftd, read_call->call, read_call->req, &failed) < 0)
		jaco_call_fail(read_call->call, &failed);
}

static int confirm(struct raftd *raftd, struct jaco_call *call, const void *req,
		   int (*answer)(struct raftd *raftd, struct jaco_call *call, const void *req,
				 struct jaco_err *err),
		   struct jaco_err *err)
{
	struct kv_call *read_call = jaco_arena_alloc(call->arena, sizeof(*read_call));

	*read_call = (struct kv_call){.raftd = raftd, .call = call, .req = req, .answer = answer};
	if (submit_read(&raftd->submits, on_read, read_call, err) < 0)
		return -(int)err->code;
	jaco_call_on_cancel(call, on_cancel, read_call);
	return 0;
}

static bool is_observed(const char *key)
{
	return jaco_str_starts(key, "/obs/");
}

void api_veil(const struct jaco_call *call, struct wire_entry *entry, struct jaco_arena *arena)
{
	const struct raftd *raftd = call->server->hook_ctx;

	if (entry->value.data && jaco_str_starts(entry->key, "/revision/") &&
	    call->role != ROLE_DEPLOYD)
		masked_deliver(raftd->seal_key, call->role == ROLE_RUNTIMED, entry, arena);
	veil_entry(call, entry, arena);
}

/* A switch of data makes no revision.  So the current one in @entry gets the names of the current
 * copies, and whoever loads its manifest finds the data. */
static int kv_name_copies(struct raftd *raftd, struct wire_entry *entry, struct jaco_arena *arena,
			  struct jaco_err *err)
{
	const struct jaco_view *census = store_census(&raftd->node.store, err);
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	const struct jaco_manifest *manifest = NULL;
	const struct wire_deployment *deployment;
	struct wire_revision revision;

	if (!census || jaco_unpack(&wire_revision_desc, entry->value.data, entry->value.n, arena,
				   &revision, err) < 0)
		return jaco_err_pass(err);
	deployment = jaco_keys_find_deployment(census, revision.deployment);
	if (deployment && deployment->epoch && deployment->revision == revision.number)
		manifest = deploy_manifest(&revision, arena, &JACO_ERR_INIT);
	if (!manifest)
		return 0;
	deploy_resolve(census, deployment, manifest, arena);
	revision.compose = appendix_strip_volumes(revision.compose, arena);
	revision.volumes = appendix_list_volumes(manifest, arena);
	if (jaco_pack(&packed, &wire_revision_desc, &revision, err) < 0)
		return jaco_err_pass(err);
	entry->value = (struct wire_bin){jaco_arena_memdup(arena, packed.data, packed.n), packed.n};
	return 0;
}

static int answer_get(struct raftd *raftd, struct jaco_call *call, const void *request,
		      struct jaco_err *err)
{
	const struct wire_get *req = request;
	struct wire_entry entry = {.key = req->key};
	struct wire_got got = {.revision = raftd->node.store.machine.applied};
	struct kv_bytes value = {.data = NULL};
	int rc = 0;

	if (is_observed(req->key)) {
		const struct record *record = records_find(&raftd->node.records, req->key);

		if (record) {
			value = record->value;
			entry.revision = record->change;
			rc = 1;
		}
	} else {
		rc = machine_get(&raftd->node.store.machine, KV_TEXT(req->key), &value,
				 &entry.revision, err);
	}
	if (rc < 0)
		return rc;
	if (rc > 0) {
		JACO_SET(&entry, entry, value, ((struct wire_bin){value.data, value.n}));
		if (jaco_str_starts(req->key, "/revision/") &&
		    kv_name_copies(raftd, &entry, call->arena, err) < 0)
			return jaco_err_pass(err);
		api_veil(call, &entry, call->arena);
		got.entry = &entry;
	}
	jaco_call_reply(call, raftd_kv_get, &got);
	return 0;
}

int raftd_on_kv_get(struct raftd *raftd, struct jaco_call *call, const struct wire_get *req,
		    struct jaco_err *err)
{
	if (access_read(call->role, req->key, err) < 0)
		return -(int)err->code;
	if (req->linearizable)
		return confirm(raftd, call, req, answer_get, err);
	return answer_get(raftd, call, req, err);
}

/* The next pair of either plane after @after. */
static int next_entry(struct raftd *raftd, const char *prefix, const char *after,
		      struct jaco_arena *arena, struct wire_entry *out_entry, struct jaco_err *err)
{
	struct machine_change pair;
	int rc;

	if (is_observed(prefix)) {
		const struct record *record =
			records_next(&raftd->node.records, prefix, *after ? after : NULL);

		if (!record)
			return 0;
		*out_entry = (struct wire_entry){.key = record->key, .revision = record->change};
		JACO_SET(out_entry, entry, value,
			 ((struct wire_bin){record->value.data, record->value.n}));
		return 1;
	}
	rc = machine_next(&raftd->node.store.machine, KV_TEXT(prefix), KV_TEXT(after), &pair, err);
	if (rc <= 0)
		return rc;
	*out_entry =
		(struct wire_entry){.key = jaco_arena_strndup(arena, pair.key.data, pair.key.n),
				    .revision = pair.revision};
	JACO_SET(out_entry, entry, value, ((struct wire_bin){pair.value.data, pair.value.n}));
	return 1;
}

static int answer_range(struct raftd *raftd, struct jaco_call *call, const void *request,
			struct jaco_err *err)
{
	const struct wire_range *req = request;
	uint32_t limit = req->limit ? JACO_MIN(req->limit, (uint32_t)JACO_RANGE_PAGE_MAX)
				    : JACO_RANGE_PAGE_MAX;
	struct wire_ranged ranged = {.revision = raftd->node.store.machine.applied};
	const char *after = req->after ? req->after : "";
	size_t bytes = 0;
	int rc;

	ranged.entries.v = jaco_arena_alloc_n(call->arena, (size_t)limit + 1,
					      sizeof(*ranged.entries.v));
	for (;;) {
		struct wire_entry *entry = &ranged.entries.v[ranged.entries.n];

		rc = next_entry(raftd, req->prefix, after, call->arena, entry, err);
		if (rc <= 0)
			break;
		api_veil(call, entry, call->arena);
		bytes += strlen(entry->key) + entry->value.n + 64;
		if (ranged.entries.n >= limit ||
		    (bytes > REPLY_BYTES_MAX && ranged.entries.n > 0)) {
			ranged.more = true;
			break;
		}
		after = entry->key;
		ranged.entries.n++;
	}
	if (rc < 0)
		return rc;
	jaco_call_reply(call, raftd_kv_range, &ranged);
	return 0;
}

int raftd_on_kv_range(struct raftd *raftd, struct jaco_call *call, const struct wire_range *req,
		      struct jaco_err *err)
{
	if (access_read(call->role, req->prefix, err) < 0)
		return -(int)err->code;
	if (req->linearizable)
		return confirm(raftd, call, req, answer_range, err);
	return answer_range(raftd, call, req, err);
}

int raftd_on_kv_watch(struct raftd *raftd, struct jaco_call *call, const struct wire_watch *req,
		      struct jaco_err *err)
{
	if (req->prefixes.n == 0 || req->prefixes.n > WATCH_PREFIXES_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "prefixes: 1 to %d are required",
				    WATCH_PREFIXES_MAX);
	for (size_t i = 0; i < req->prefixes.n; i++)
		if (access_read(call->role, req->prefixes.v[i], err) < 0)
			return -(int)err->code;
	watch_serve(&raftd->node.hub, call, req);
	return 0;
}

/* --- the observed plane --- */

int raftd_on_obs_put(struct raftd *raftd, struct jaco_call *call, const struct wire_obs_put *req,
		     struct jaco_err *err)
{
	const struct record *record = NULL;
	struct kv_bytes value = {.data = NULL};
	struct wire_nothing nothing = {.has = 0};
	int rc;

	if (!is_observed(req->key))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not below /obs/", req->key);
	if (access_write(call->role, req->key, err) < 0 ||
	    access_owner(req->key, raftd->node.host, err) < 0)
		return -(int)err->code;
	if (JACO_HAS(req, obs_put, value) || req->value.n > 0) {
		value = (struct kv_bytes){req->value.data, req->value.n};
		if (access_check_value(req->key, value.data, value.n, call->arena, err) < 0)
			return -(int)err->code;
	}
	rc = records_publish(&raftd->node.records, req->key, value, &record, err);
	if (rc < 0)
		return rc;
	if (rc > 0) {
		watch_note_record(&raftd->node.hub, record);
		watch_pump(&raftd->node.hub);
		gossip_published(&raftd->gossip);
	}
	jaco_call_reply(call, raftd_obs_put, &nothing);
	return 0;
}

/* --- leadership --- */

static void on_leader_cancel(struct jaco_call *call, void *ctx)
{
	struct raftd_leader_reader *reader = ctx;

	TAILQ_REMOVE(&reader->raftd->leader_readers, reader, link);
}

static void tell_leader(struct raftd_leader_reader *reader)
{
	struct raftd *raftd = reader->raftd;
	struct wire_leadership leadership = {.is_leader = store_is_leader(&raftd->node.store)};

	if (raftd->node.store.is_open)
		leadership.term = store_status(&raftd->node.store).term;
	if (leadership.is_leader) {
		leadership.leader = raftd->node.host;
	} else if (raftd->node.store.is_open) {
		struct link_peer *peer =
			link_find_id(&raftd->link, store_status(&raftd->node.store).leader);

		leadership.leader = peer ? peer->host : NULL;
	}
	/* a reader too slow for one event per election gets the next one */
	(void)jaco_call_event(reader->call, raftd_leader_watch, &leadership, NULL);
}

void api_tell_leadership(struct raftd *raftd)
{
	struct raftd_leader_reader *reader;

	TAILQ_FOREACH (reader, &raftd->leader_readers, link)
		tell_leader(reader);
}

int raftd_on_leader_watch(struct raftd *raftd, struct jaco_call *call,
			  const struct wire_nothing *req, struct jaco_err *err)
{
	struct raftd_leader_reader *reader = jaco_arena_alloc(call->arena, sizeof(*reader));

	*reader = (struct raftd_leader_reader){.raftd = raftd, .call = call};
	TAILQ_INSERT_TAIL(&raftd->leader_readers, reader, link);
	jaco_call_on_cancel(call, on_leader_cancel, reader);
	tell_leader(reader);
	return 0;
}
