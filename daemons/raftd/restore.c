/* SPDX-License-Identifier: Apache-2.0
 *
 * restore.c - unpacks into a directory beside the real one, loads, compares hashes, adds what makes
 * this node the only member, and renames last: nothing that exists is ever overwritten, and a crash
 * leaves nothing that looks like a node. */
#include "daemons/raftd/restore.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "daemons/raftd/kv/machine.h"
#include "daemons/raftd/link/identity.h"
#include "daemons/raftd/member/member.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/store/store.h"
#include "daemons/raftd/store/takeover.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/draft.h"
#include "libjaco/base/digest_run.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/base/version.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/io/archive.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/copies.h"
#include "libjaco/wire/print.h"
#include "libjaco/wire/records.h"

#define META_MAX     65536
#define RESTORES_MAX 8 /* as in cluster_meta */

struct restore {
	struct jaco_arena arena;
	char dir[600]; /* where it is built */
	int snapshot_fd;
	struct jaco_sha256_run *sha256;
	struct jaco_buf meta_text;
	uint8_t seal_key[JACO_SEAL_KEY_BYTES];
	size_t n_seal_key;
	uint64_t snapshot_bytes;
	bool has_snapshot;
	struct wire_backup_meta meta;
	struct wire_backup_result result;
	char state_hash[DIGEST_TEXT_BYTES];
	uint64_t cert_not_after;
	struct wire_dict labels; /* that services may ask of the node */
	struct draft txn;        /* the first transaction */
};

/* --- taking the archive apart --- */

static int take_snapshot(struct restore *restore, const void *data, size_t n, struct jaco_err *err)
{
	restore->snapshot_bytes += n;
	jaco_sha256_add(restore->sha256, data, n);
	return jaco_fd_write(restore->snapshot_fd, data, n, -1) < 0
		       ? jaco_err_errno(err, "%s/snapshot", restore->dir)
		       : 0;
}

static int on_content(void *ctx, const char *name, uint64_t size, const void *data, size_t n,
		      struct jaco_err *err)
{
	struct restore *restore = ctx;

	if (strcmp(name, "snapshot") == 0) {
		if (n == 0 && restore->has_snapshot)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "two snapshots in one backup");
		restore->has_snapshot = true;
		return take_snapshot(restore, data, n, err);
	}
	if (strcmp(name, "meta.json") == 0 && size <= META_MAX &&
	    restore->meta_text.n + n <= META_MAX) {
		jaco_buf_add(&restore->meta_text, data, n);
		return 0;
	}
	if (strcmp(name, "seal.key") == 0 && size == JACO_SEAL_KEY_BYTES &&
	    restore->n_seal_key + n <= JACO_SEAL_KEY_BYTES) {
		if (n > 0)
			memcpy(restore->seal_key + restore->n_seal_key, data, n);
		restore->n_seal_key += n;
		return 0;
	}
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s does not belong in a backup", name);
}

static int check_version(const struct wire_backup_meta *meta, struct jaco_err *err)
{
	size_t n = strcspn(jaco_version, ".");

	if (meta->format != 1 || strncmp(meta->version, jaco_version, n) != 0 ||
	    meta->version[n] != '.')
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the backup was made by JACO %s (format %u). This is %s, which "
				    "restores backups of its own major version only",
				    meta->version, meta->format, jaco_version);
	return 0;
}

static int check_parts(struct restore *restore, struct jaco_err *err)
{
	char text[JACO_SHA256_TEXT_BYTES];
	json_t *json = json_loadb(jaco_buf_str(&restore->meta_text), restore->meta_text.n, 0, NULL);
	int rc = json ? jaco_json_to_msg(&wire_backup_meta_desc, json, &restore->arena,
					 &restore->meta, err)
		      : jaco_err_set(err, JACO_VALIDATION_FAILED,
				     "meta.json is missing or not JSON");

	json_decref(json);
	if (rc < 0 || check_version(&restore->meta, err) < 0)
		return -(int)err->code;
	if (!restore->has_snapshot || restore->n_seal_key != JACO_SEAL_KEY_BYTES)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "a part of the backup is missing");
	jaco_sha256_end(restore->sha256, text);
	restore->sha256 = NULL;
	if (!jaco_str_eq(text, restore->meta.sha256))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the snapshot does not match meta.json: SHA-256 %s, not %s",
				    text, restore->meta.sha256 ? restore->meta.sha256 : "absent");
	return 0;
}

static int unpack(struct restore *restore, struct jaco_daemon *daemon, const char *path,
		  struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf passphrase = JACO_BUF_SECRET(0);
	char snapshot[640];
	int rc = jaco_archive_passphrase(jaco_daemon_option(daemon, "passphrase-file"), &passphrase,
					 err);

	if (rc < 0)
		return rc;
	(void)jaco_str_format(snapshot, sizeof(snapshot), "%s/snapshot", restore->dir);
	restore->snapshot_fd = open(snapshot, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (restore->snapshot_fd < 0)
		return jaco_err_errno(err, "%s", snapshot);
	restore->sha256 = jaco_sha256_begin();
	rc = jaco_unarchive_file(path, rc > 0 ? jaco_buf_str(&passphrase) : NULL, on_content,
				 restore, err);
	if (rc >= 0)
		rc = check_parts(restore, err);
	if (rc >= 0)
		rc = store_restore(restore->dir, snapshot, restore->meta.revision,
				   restore->meta.term, restore->state_hash, err);
	(void)unlink(snapshot);
	if (rc < 0)
		return rc;
	if (!jaco_str_eq(restore->state_hash, restore->meta.state_hash))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the loaded state has hash %s, not %s", restore->state_hash,
				    restore->meta.state_hash);
	return 0;
}

/* --- becoming a node --- */

static int get(struct machine *machine, struct jaco_arena *arena, const char *key,
	       const struct jaco_desc *desc, void *out, uint64_t *out_revision,
	       struct jaco_err *err)
{
	struct kv_bytes value;
	int rc = machine_get(machine, KV_TEXT(key), &value, out_revision, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the backup has no %s", key);
	return rc < 0 ? rc : jaco_unpack(desc, value.data, value.n, arena, out, err);
}

static int make_identity(struct restore *restore, const char *host,
			 const struct wire_cluster_meta *cluster, const struct wire_sealed *sealed,
			 char out_fingerprint[static IDENTITY_FINGERPRINT_TEXT],
			 struct jaco_err *err)
{
	jaco_auto(identity) struct identity ca = {.key = ""}, node = {.key = ""};
	jaco_auto(jaco_buf) struct jaco_buf key = JACO_BUF_SECRET(0);
	struct identity_life life;

	if (jaco_seal_open(restore->seal_key, "/secret/ca", sealed->data.data, sealed->data.n, &key,
		      err) < 0)
		return jaco_err_wrap(err, "the key of the CA");
	(void)jaco_str_copy(ca.cert, sizeof(ca.cert), cluster->ca_cert);
	(void)jaco_str_format(ca.key, sizeof(ca.key), "%.*s", (int)key.n, key.data);
	if (identity_make_node(&ca, cluster->id, host, &node, err) < 0 ||
	    identity_key_fingerprint(node.cert, out_fingerprint, err) < 0 ||
	    identity_get_life(node.cert, &life, err) < 0 ||
	    identity_save(restore->dir, ca.cert, node.cert, node.key, err) < 0 ||
	    identity_write(restore->dir, "seal.key", restore->seal_key, sizeof(restore->seal_key),
			   err) < 0)
		return -(int)err->code;
	restore->cert_not_after = (uint64_t)life.not_after * 1000;
	return 0;
}

/* The volumes of new servers are empty until the backups are restored.  So backups that were due
 * since, or were running, wait for their next time: they would replace the good ones. */
static int put_off_backups(struct restore *restore, struct machine *machine, struct jaco_err *err)
{
	struct jaco_arena *arena = &restore->arena;
	struct machine_change pair = {.key = {.n = 0}};
	int rc;

	while ((rc = machine_next(machine, KV_TEXT("/cron/"), pair.key, &pair, err)) > 0) {
		struct wire_cron cron;

		if (jaco_unpack(&wire_cron_desc, pair.value.data, pair.value.n, arena, &cron, err) <
		    0)
			return -(int)err->code;
		if (!jaco_str_starts(cron.job, JACO_BACKUP_JOB))
			continue;
		cron.clock = "";
		cron.next = cron.retry = 0;
		cron.runs.n = 0;
		if (cron.hourly)
			*cron.hourly =
				(struct wire_hourly){.succeeded = cron.hourly->succeeded,
						     .unchanged = cron.hourly->unchanged,
						     .shrank = cron.hourly->shrank,
						     .shrank_fault = cron.hourly->shrank_fault};
		draft_put(&restore->txn,
			  jaco_arena_printf(arena, "/cron/%s/%s", cron.deployment, cron.job),
			  &wire_cron_desc, &cron);
		draft_delete_prefix(&restore->txn, jaco_arena_printf(arena, "/replica/%s/%s/",
								     cron.deployment, cron.job));
	}
	return rc;
}

/* The data of the backup jobs of @deployment; NULL if this version cannot parse its files. */
static const struct wire_deployment *resolve_again(struct restore *restore, struct machine *machine,
						   const struct wire_deployment *deployment)
{
	struct jaco_arena *arena = &restore->arena;
	const struct jaco_manifest *manifest = NULL;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_revision revision;

	if (get(machine, arena, deploy_revision_key(arena, deployment->name, deployment->revision),
		&wire_revision_desc, &revision, NULL, &ignored) >= 0)
		manifest = deploy_manifest(&revision, arena, &ignored);
	return manifest ? jaco_records_deployment(manifest, arena) : NULL;
}

/* It tells apart the volumes of one name that deployments had on different servers; 0: unknown. */
static uint64_t find_node_id(struct machine *machine, const char *deployment, const char *place,
			     struct jaco_arena *arena)
{
	const char *key = jaco_arena_printf(arena, "/expected/%s/" JACO_COPIES_PART, deployment);
	struct wire_expected record;

	if (get(machine, arena, key, &wire_expected_desc, &record, NULL, &JACO_ERR_INIT) < 0)
		return 0;
	for (size_t i = 0; i < record.copies.n; i++)
		if (jaco_str_eq(record.copies.v[i].place, place) && record.copies.v[i].users.n > 0)
			return record.copies.v[i].node_id;
	return 0;
}

/* The storage may have backups that the state does not know, so all data of @job is expected. */
static void expect_part(struct restore *restore, struct machine *machine, const char *deployment,
			const struct wire_service *job)
{
	struct jaco_arena *arena = &restore->arena;
	const char *part = job->name + strlen(JACO_BACKUP_JOB);
	const char *key = jaco_arena_printf(arena, "/expected/%s/%s", deployment, part);
	const struct wire_strs *names = &job->job->data;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_expected record;

	if (get(machine, arena, key, &wire_expected_desc, &record, NULL, &ignored) < 0)
		record = (struct wire_expected){.deployment = deployment, .part = part};
	record.data.v = jaco_arena_alloc_n(arena, names->n, sizeof(*record.data.v));
	for (record.data.n = 0; record.data.n < names->n; record.data.n++)
		record.data.v[record.data.n] = (struct wire_expected_data){
			.name = names->v[record.data.n],
			.node_id =
				find_node_id(machine, deployment, names->v[record.data.n], arena),
			.created = (uint64_t)jaco_time_wall_ms()};
	draft_put(&restore->txn, key, &wire_expected_desc, &record);
}

/* The entries of expect_part() count only for data that has no copy on record. */
static void expect_no_copies(struct restore *restore, struct machine *machine,
			     const struct wire_deployment *deployment)
{
	const char *key = jaco_arena_printf(&restore->arena, "/expected/%s/" JACO_COPIES_PART,
					    deployment->name);
	const struct jaco_copies copies = {.deployment = deployment};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_expected record;
	size_t n = 0;

	if (get(machine, &restore->arena, key, &wire_expected_desc, &record, NULL, &ignored) < 0)
		return;
	for (size_t i = 0; i < record.copies.n; i++)
		if (!jaco_copies_find_backup(&copies, record.copies.v[i].place))
			record.copies.v[n++] = record.copies.v[i];
	record.copies.n = n;
	draft_put(&restore->txn, key, &wire_expected_desc, &record);
}

/* No service starts on a new server before its data is restored.  The state of an older version
 * does not list the data of its backup jobs. */
static int expect_data(struct restore *restore, struct machine *machine, struct jaco_err *err)
{
	struct machine_change pair = {.key = {.n = 0}};
	int rc;

	while ((rc = machine_next(machine, KV_TEXT("/deployment/"), pair.key, &pair, err)) > 0) {
		const struct wire_deployment *fresh;
		struct wire_deployment record;
		bool is_changed = false;

		if (jaco_unpack(&wire_deployment_desc, pair.value.data, pair.value.n,
				&restore->arena, &record, err) < 0)
			return -(int)err->code;
		/* after a switch, only the record has the current copies */
		fresh = record.deleting ? NULL
			: record.epoch  ? &record
					: resolve_again(restore, machine, &record);
		for (size_t i = 0; fresh && i < fresh->services.n; i++) {
			const struct wire_service *job = &fresh->services.v[i];
			struct wire_service *stored = deploy_service(&record, job->name);

			if (!job->job || job->job->data.n == 0 || !stored || !stored->job)
				continue;
			is_changed |= stored->job->data.n == 0;
			stored->job->backup = true;
			stored->job->data = job->job->data;
			expect_part(restore, machine, record.name, job);
		}
		expect_no_copies(restore, machine, &record);
		if (is_changed)
			draft_put(&restore->txn, deploy_key(&restore->arena, record.name),
				  &wire_deployment_desc, &record);
	}
	return rc;
}

/* See runtimed/backup/owner.sh. */
static void note_restore(struct wire_cluster_meta *cluster, uint64_t now, struct jaco_arena *arena)
{
	struct wire_strs all = {.n = 0};

	wire_strs_add(&all, jaco_arena_printf(arena, "%" PRIu64, now / 1000), arena);
	for (size_t i = 0; i < cluster->restores.n && all.n < RESTORES_MAX; i++)
		wire_strs_add(&all, cluster->restores.v[i], arena);
	cluster->restores = all;
}

/* The transaction that the first start makes, with the group of one it is made in. */
static int plan(struct restore *restore, const char *host, struct wire_cluster_meta *cluster,
		uint64_t cluster_revision, const char *fingerprint, struct jaco_err *err)
{
	const char *key = jaco_arena_printf(&restore->arena, "/node/%s", host);
	uint64_t now = (uint64_t)jaco_time_wall_ms(), raft_id = restore->meta.revision + 1;
	struct wire_node node = {.host = host,
				 .raft_id = raft_id,
				 .key_fingerprint = fingerprint,
				 .cert_not_after = restore->cert_not_after,
				 .cpus = (uint32_t)get_nprocs(),
				 .joined = now,
				 .intent = JACO_NODE_INTENT_ACTIVE,
				 .labels = restore->labels,
				 .version = jaco_version,
				 .knows = member_get_level()};
	struct draft *txn = &restore->txn;

	restore->result.cluster_epoch = ++cluster->cluster_epoch;
	note_restore(cluster, now, &restore->arena);
	draft_replace(txn, "/cluster/meta", cluster_revision, &wire_cluster_meta_desc, cluster);
	draft_delete_prefix(txn, "/node/");
	/* they may have been completed since, and must neither switch nor remove anything now */
	draft_delete_prefix(txn, "/operation/");
	draft_delete_prefix(txn, "/standby/");
	draft_put(txn, key, &wire_node_desc, &node);
	draft_audit(txn, JACO_AUDIT_RESTORE_COMPLETED,
		    jaco_arena_printf(txn->arena, "system:raftd@%s", host),
		    (const char *const[]){
			    "host", host, "cluster_epoch",
			    jaco_arena_printf(txn->arena, "%" PRIu64, cluster->cluster_epoch),
			    "revision",
			    jaco_arena_printf(txn->arena, "%" PRIu64, restore->meta.revision),
			    NULL});
	if (api_check(txn, err) < 0)
		return jaco_err_pass(err);
	return takeover_plan(restore->dir, raft_id, &txn->txn, err);
}

/* The labels the node had; one with a new name takes the place of the one that took the backup. */
static void take_labels(struct restore *restore, struct machine *machine, const char *host)
{
	const char *const names[] = {host, restore->meta.host};
	struct wire_node node;
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (get(machine, &restore->arena,
			jaco_arena_printf(&restore->arena, "/node/%s", names[i]), &wire_node_desc,
			&node, NULL, &err) >= 0) {
			restore->labels = node.labels;
			return;
		}
}

static int become(struct restore *restore, const char *host, struct jaco_err *err)
{
	char path[700], fingerprint[IDENTITY_FINGERPRINT_TEXT];
	struct wire_cluster_meta cluster;
	struct wire_sealed sealed;
	struct machine machine = {.space = NULL};
	uint64_t revision = 0;
	struct state state;
	int rc;

	(void)jaco_str_format(path, sizeof(path), "%s/state", restore->dir);
	if (state_open(&state, path, err) < 0)
		return -(int)err->code;
	rc = machine_open(&machine, &state.space, err);
	if (rc >= 0)
		rc = get(&machine, &restore->arena, "/cluster/meta", &wire_cluster_meta_desc,
			 &cluster, &revision, err);
	if (rc >= 0)
		rc = get(&machine, &restore->arena, "/secret/ca", &wire_sealed_desc, &sealed, NULL,
			 err);
	if (rc >= 0)
		rc = put_off_backups(restore, &machine, err);
	if (rc >= 0)
		rc = expect_data(restore, &machine, err);
	if (rc >= 0)
		take_labels(restore, &machine, host);
	machine_fini(&machine);
	state_close(&state);
	if (rc < 0 || make_identity(restore, host, &cluster, &sealed, fingerprint, err) < 0)
		return -(int)err->code;
	return plan(restore, host, &cluster, revision, fingerprint, err);
}

/* --- directories --- */

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	return remove(path);
}

static void remove_tree(const char *path)
{
	(void)nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

/* Only the lock file may be there. */
static int check_empty(const char *path, struct jaco_err *err)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	bool is_empty = true;

	while (dir && (entry = readdir(dir)))
		is_empty &= entry->d_name[0] == '.' || strcmp(entry->d_name, "lock") == 0;
	if (dir)
		(void)closedir(dir);
	return is_empty ? 0
			: jaco_err_set(err, JACO_CONFLICT,
				       "%s contains the state of a node and is not overwritten. "
				       "Move it away first",
				       path);
}

static int restore_into(struct restore *restore, struct jaco_daemon *daemon, const char *target,
			struct jaco_err *err)
{
	const char *host = jaco_daemon_option(daemon, "name");
	jaco_auto(jaco_fd) int lock = -1;
	char lock_path[640];

	if (!host || strcmp(host, daemon->host) != 0)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"this node is configured as %s: use --name %s, or set node_name: %s in %s",
			daemon->host, daemon->host, host ? host : "NAME", daemon->config_path);
	if (jaco_name_check_host(host, err) < 0 || jaco_fs_mkdirs(target, 0700, err) < 0)
		return -(int)err->code;
	(void)jaco_str_format(lock_path, sizeof(lock_path), "%s/lock", target);
	lock = jaco_fs_lock(lock_path, 0, err);
	if (lock < 0)
		return jaco_err_wrap(err, "raftd is running there. Stop it first");
	if (check_empty(target, err) < 0)
		return -(int)err->code;
	if (unpack(restore, daemon, jaco_daemon_option(daemon, "restore"), err) < 0 ||
	    become(restore, host, err) < 0)
		return -(int)err->code;
	/* rename(2) replaces an empty directory and nothing else */
	(void)unlink(lock_path);
	if (rename(restore->dir, target) != 0)
		return jaco_err_errno(err, "%s", target);
	restore->result.host = host;
	return jaco_fs_sync_dir(jaco_arena_printf(&restore->arena, "%s/..", target), err);
}

static int run(struct restore *restore, struct jaco_daemon *daemon, struct jaco_err *err)
{
	const char *data_dir = jaco_daemon_option(daemon, "data-dir");
	char target[512];
	int rc;

	if (data_dir)
		(void)jaco_str_format(target, sizeof(target), "%s/raftd", data_dir);
	else
		(void)jaco_str_copy(target, sizeof(target), daemon->state_dir);
	if (jaco_daemon_option(daemon, "verify")) {
		const char *tmp = getenv("TMPDIR");

		(void)jaco_str_format(restore->dir, sizeof(restore->dir),
				      "%.500s/jaco-verify-XXXXXX", tmp && *tmp ? tmp : "/var/tmp");
		if (!mkdtemp(restore->dir))
			return jaco_err_errno(err, "%s", restore->dir);
		rc = unpack(restore, daemon, jaco_daemon_option(daemon, "verify"), err);
	} else {
		(void)jaco_str_format(restore->dir, sizeof(restore->dir), "%s.restoring", target);
		remove_tree(restore->dir); /* what a crash left */
		rc = jaco_fs_mkdirs(restore->dir, 0700, err) < 0
			     ? -(int)err->code
			     : restore_into(restore, daemon, target, err);
	}
	remove_tree(restore->dir);
	return rc;
}

bool restore_was_asked(struct jaco_daemon *daemon, int *out_status)
{
	struct restore restore = {
		.arena = JACO_ARENA_INIT, .snapshot_fd = -1, .txn.arena = &restore.arena};
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	json_t *json;
	int rc;

	if (!jaco_daemon_option(daemon, "restore") && !jaco_daemon_option(daemon, "verify"))
		return false;
	rc = run(&restore, daemon, &err);
	restore.result.meta = &restore.meta;
	restore.result.bytes = restore.snapshot_bytes;
	json = rc < 0 ? json_pack("{s:{s:s,s:s}}", "error", "code", jaco_code_name(err.code),
				  "message", err.text)
		      : jaco_json_from_msg(&wire_backup_result_desc, &restore.result);
	jaco_json_print_compact(&out, json);
	json_decref(json);
	puts(jaco_buf_str(&out));
	(void)fflush(stdout);
	jaco_fd_close(&restore.snapshot_fd);
	jaco_sha256_discard(&restore.sha256);
	jaco_buf_fini(&restore.meta_text);
	jaco_wipe(restore.seal_key, sizeof(restore.seal_key));
	jaco_arena_fini(&restore.arena);
	*out_status = rc < 0 ? jaco_code_exit(err.code) : 0;
	return true;
}
