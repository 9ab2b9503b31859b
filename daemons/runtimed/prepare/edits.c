/* SPDX-License-Identifier: Apache-2.0
 *
 * Beside each file, NAME.agreed has the tag of the last version that the node and the cluster both
 * had, and its digest.  So a restart of runtimed, or of the node, forgets no change. */
#include "daemons/runtimed/prepare/edits.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/runtimed/prepare/files.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/data/edits.h"

#define LOOK_MS     1000
#define RESTLESS_MS 30000 /* a file that never rests for a look is stored all the same */
#define PAUSE_MS    5000  /* between two calls for a file */
#define UNUSED_MS   60000 /* until a file without a container is removed */
#define DEADLINE_MS 10000
#define AGREED      ".agreed"
#define UNTAGGED    "-" /* the version that was sent */

struct edit {
	LIST_ENTRY(edit) entry;
	struct runtimed *rt;
	char deployment[JACO_DEPLOYMENT_MAX + 1], name[JACO_EDITS_NAME_BYTES];
	char path[EDITS_DIR_BYTES + JACO_EDITS_NAME_BYTES];
	char tag[JACO_EDITS_NAME_BYTES], digest[JACO_SHA256_TEXT_BYTES];         /* agreed */
	char new_tag[JACO_EDITS_NAME_BYTES], new_digest[JACO_SHA256_TEXT_BYTES]; /* last offered */
	char former[JACO_EDITS_NAME_BYTES]; /* the tag before, which the view may still show */
	struct timespec changed;            /* at the last look */
	int64_t dirty_ms; /* since when it may differ from the digest; 0: it does not */
	int64_t called_ms, used_ms;
	bool is_too_large;
	struct jaco_pending *rpc;
};

struct edits {
	LIST_HEAD(, edit) all;
	struct jaco_timer timer;
};

void edits_dir(const struct runtimed *rt, const char *deployment, char out[static EDITS_DIR_BYTES])
{
	(void)jaco_str_format(out, EDITS_DIR_BYTES, "%s/edits/%s", rt->daemon->state_dir,
			      deployment);
}

static struct edit *edits_find(const struct runtimed *rt, const char *deployment, const char *name)
{
	struct edit *edit;

	LIST_FOREACH(edit, &rt->parts.edits->all, entry)
		if (jaco_str_eq(edit->name, name) && jaco_str_eq(edit->deployment, deployment))
			return edit;
	return NULL;
}

static struct edit *edits_add(struct runtimed *rt, const char *deployment, const char *name)
{
	jaco_auto(jaco_buf) struct jaco_buf agreed = JACO_BUF_INIT;
	struct edit *edit = jaco_alloc(sizeof(*edit));
	char dir[EDITS_DIR_BYTES], path[PATH_MAX];
	char *digest;

	edit->rt = rt;
	edit->used_ms = runtimed_now(rt);
	(void)jaco_str_copy(edit->deployment, sizeof(edit->deployment), deployment);
	(void)jaco_str_copy(edit->name, sizeof(edit->name), name);
	edits_dir(rt, deployment, dir);
	(void)jaco_str_format(edit->path, sizeof(edit->path), "%s/%s", dir, name);
	(void)jaco_str_format(path, sizeof(path), "%s" AGREED, edit->path);
	if (jaco_fs_read(path, sizeof(*edit), &agreed, NULL) == 0 &&
	    (digest = strchr(jaco_buf_str(&agreed), ' '))) {
		*digest++ = '\0';
		(void)jaco_str_copy(edit->tag, sizeof(edit->tag), (char *)agreed.data);
		(void)jaco_str_copy(edit->digest, sizeof(edit->digest), digest);
	}
	LIST_INSERT_HEAD(&rt->parts.edits->all, edit, entry);
	jaco_timer_arm_if_idle(&rt->parts.edits->timer, LOOK_MS);
	return edit;
}

static void edits_free(struct edit *edit)
{
	jaco_client_cancel(edit->rpc);
	LIST_REMOVE(edit, entry);
	jaco_free(edit);
}

static int edits_agree(struct edit *edit, const char *tag, const char *digest, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = open(edit->path, O_RDONLY | O_CLOEXEC);
	char path[PATH_MAX], text[sizeof(edit->tag) + sizeof(edit->digest)];

	(void)jaco_str_copy(edit->former, sizeof(edit->former), edit->tag);
	(void)jaco_str_copy(edit->tag, sizeof(edit->tag), tag);
	(void)jaco_str_copy(edit->digest, sizeof(edit->digest), digest);
	(void)jaco_str_format(path, sizeof(path), "%s" AGREED, edit->path);
	(void)jaco_str_format(text, sizeof(text), "%s %s", tag, digest);
	if (fd < 0 || fsync(fd) < 0) /* else a power cut could pass an empty file for a change */
		return jaco_err_errno(err, "%s", edit->path);
	return jaco_fs_replace(path, text, strlen(text), 0600, err);
}

static const struct wire_edit *edits_find_record(const struct edit *edit)
{
	char rest[JACO_KEY_MAX];

	(void)jaco_str_format(rest, sizeof(rest), "%s/%s", edit->deployment, edit->name);
	return jaco_keys_find_edit(edit->rt->view, rest);
}

/* Has another node stored a version? */
static bool edits_is_stale(const struct edit *edit)
{
	const struct wire_edit *record = edits_find_record(edit);

	return record && !jaco_str_eq(record->tag, edit->tag) &&
	       !jaco_str_eq(record->tag, edit->former);
}

/* --- from the cluster --- */

/* In place, since containers may have it mounted. */
static int edits_take(struct edit *edit, const struct wire_edit_content *got, struct jaco_err *err)
{
	char digest[JACO_SHA256_TEXT_BYTES];
	struct stat st;

	if (jaco_str_eq(got->tag, edit->tag))
		return 0;
	jaco_sha256_text(got->content.data, got->content.n, digest);
	if (!jaco_str_eq(got->tag, edit->new_tag) && /* else only the answer was lost */
	    (stat(edit->path, &st) < 0
		     ? jaco_err_errno(err, "%s", edit->path)
		     : files_overwrite(edit->path, got->content.data, got->content.n, st.st_mode,
				       st.st_uid, st.st_gid, err)) < 0)
		return jaco_err_pass(err);
	return edits_agree(edit, got->tag, digest, err);
}

static struct jaco_pending *edits_fetch(const struct edit *edit, jaco_reply_fn *on_reply, void *ctx)
{
	struct wire_edit_content req = {.deployment = edit->deployment, .name = edit->name};

	return jaco_client_call(&edit->rt->daemon->raftd, &wire_raftd_edit_get, &req, DEADLINE_MS,
				on_reply, ctx);
}

static void edits_on_fetched(void *ctx, const void *reply, const struct jaco_err *why)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct edit *edit = ctx;

	edit->rpc = NULL;
	if (why || edits_take(edit, reply, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot update a mounted file", why ? why : &err,
				 KV_STR(path, edit->path));
}

/* --- to the cluster --- */

static void edits_note_size(struct edit *edit, bool is_too_large)
{
	if (edit->is_too_large != is_too_large)
		runtimed_poke(edit->rt);
	edit->is_too_large = is_too_large;
}

static void edits_on_stored(void *ctx, const void *reply, const struct jaco_err *why)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct edit *edit = ctx;

	edit->rpc = NULL;
	edits_note_size(edit, why && why->code == JACO_LIMIT_EXCEEDED);
	if (why || edits_agree(edit, edit->new_tag, edit->new_digest, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot store a mounted file", why ? why : &err,
				 KV_STR(path, edit->path));
}

static void edits_store(struct edit *edit)
{
	jaco_auto(jaco_buf) struct jaco_buf content = JACO_BUF_SECRET(0);
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_edit_content req = {.deployment = edit->deployment,
					.name = edit->name,
					.tag = edit->new_tag,
					.replaces = edit->tag};

	if (jaco_fs_read(edit->path, JACO_EDITS_BYTES_MAX, &content, &err) < 0) {
		edits_note_size(edit, err.code == JACO_LIMIT_EXCEEDED);
		edit->called_ms = runtimed_now(edit->rt);
		return;
	}
	jaco_sha256_text(content.data, content.n, edit->new_digest);
	if (jaco_str_eq(edit->new_digest, edit->digest)) {
		edits_note_size(edit, false);
		edit->dirty_ms = 0;
		return;
	}
	jaco_random_hex(edit->new_tag, JACO_EDITS_NAME_BYTES / 2);
	req.content = (struct wire_bin){content.data, content.n};
	edit->dirty_ms = edit->called_ms = runtimed_now(edit->rt);
	edit->rpc = jaco_client_call(&edit->rt->daemon->raftd, &wire_raftd_edit_put, &req,
				     DEADLINE_MS, edits_on_stored, edit);
}

/* --- the watch --- */

/* A file that the cluster lacks stays as long as its deployment. */
static bool edits_is_obsolete(const struct edit *edit, int64_t now_ms)
{
	return now_ms - edit->used_ms > UNUSED_MS && edit->rt->is_engine_up &&
	       (!edit->dirty_ms || !jaco_keys_find_deployment(edit->rt->view, edit->deployment));
}

static void edits_remove(struct edit *edit)
{
	char path[PATH_MAX];

	(void)jaco_str_format(path, sizeof(path), "%s" AGREED, edit->path);
	(void)unlink(edit->path);
	(void)unlink(path);
	edits_dir(edit->rt, edit->deployment, path);
	(void)rmdir(path);
	edits_free(edit);
}

static void edits_look(struct edit *edit, int64_t now_ms)
{
	struct stat st = {.st_size = 0};
	bool exists = stat(edit->path, &st) == 0;
	bool is_calm = memcmp(&st.st_ctim, &edit->changed, sizeof(edit->changed)) == 0;

	edit->changed = st.st_ctim;
	if (!is_calm && !edit->dirty_ms)
		edit->dirty_ms = now_ms;
	if (edit->rpc || (edit->called_ms && now_ms - edit->called_ms < PAUSE_MS))
		return;
	if (!exists || edits_is_obsolete(edit, now_ms)) {
		edits_remove(edit);
	} else if (edits_is_stale(edit) && !edit->is_too_large) {
		edit->called_ms = now_ms;
		edit->rpc = edits_fetch(edit, edits_on_fetched, edit);
	} else if (edit->dirty_ms && (is_calm || now_ms - edit->dirty_ms > RESTLESS_MS)) {
		edits_store(edit);
	}
}

/* Also without is_kept: a container stays when only that changes. */
static struct edit *edits_find_file(const struct slot *slot, const struct jaco_file *file)
{
	char name[JACO_EDITS_NAME_BYTES];

	if (!file->content || file->is_secret)
		return NULL;
	jaco_edits_name(slot->service, file, name);
	return edits_find(slot->rt, slot->deployment, name);
}

/* Asking all slots is rare: only a file that has seemed unused for a while needs the answer. */
static void edits_mark_used(struct runtimed *rt, int64_t now_ms)
{
	const struct slot *slot;
	struct edit *edit;

	TAILQ_FOREACH(slot, &rt->slots, entry) {
		for (size_t i = 0; slot->service && i < slot->service->n_files; i++)
			if ((edit = edits_find_file(slot, &slot->service->files[i])))
				edit->used_ms = now_ms;
		LIST_FOREACH(edit, &rt->parts.edits->all, entry)
			if (!slot->service && jaco_str_eq(slot->deployment, edit->deployment))
				edit->used_ms = now_ms;
	}
}

static void edits_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct runtimed *rt = ctx;
	int64_t now_ms = runtimed_now(rt);
	struct edit *edit, *next;

	LIST_FOREACH(edit, &rt->parts.edits->all, entry)
		if (edits_is_obsolete(edit, now_ms)) {
			edits_mark_used(rt, now_ms);
			break;
		}
	for (edit = LIST_FIRST(&rt->parts.edits->all); edit && rt->view->is_current; edit = next) {
		next = LIST_NEXT(edit, entry);
		edits_look(edit, now_ms);
	}
	if (!LIST_EMPTY(&rt->parts.edits->all))
		jaco_timer_arm(timer, LOOK_MS);
}

/* Only the first call does anything.  The watch has its own timer. */
static void edits_load(struct runtimed *rt)
{
	char pattern[EDITS_DIR_BYTES];
	glob_t found;

	if (rt->parts.edits)
		return;
	rt->parts.edits = jaco_alloc(sizeof(*rt->parts.edits));
	jaco_timer_init(rt->loop, &rt->parts.edits->timer, edits_on_timer, rt);
	edits_dir(rt, "*/*" AGREED, pattern);
	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *path = found.gl_pathv[i], *name = strrchr(path, '/');

		*name++ = '\0';
		name[strlen(name) - strlen(AGREED)] = '\0';
		(void)edits_add(rt, jaco_path_name(path), name);
	}
	globfree(&found);
}

static void edits_close(struct runtimed *rt)
{
	if (!rt->parts.edits)
		return;
	while (!LIST_EMPTY(&rt->parts.edits->all))
		edits_free(LIST_FIRST(&rt->parts.edits->all));
	jaco_timer_fini(&rt->parts.edits->timer);
	jaco_free(rt->parts.edits);
	rt->parts.edits = NULL;
}

/* --- for a slot --- */

/* Write @file as it was sent, unless the node has it.  A version whose record is gone belongs to a
 * deployment that was deleted with its data. */
static struct edit *edits_seed(const struct slot *slot, const struct jaco_file *file,
			       struct jaco_err *err)
{
	char name[JACO_EDITS_NAME_BYTES], dir[EDITS_DIR_BYTES], digest[JACO_SHA256_TEXT_BYTES];
	struct edit *edit = edits_find_file(slot, file);
	int64_t now_ms = runtimed_now(slot->rt);

	jaco_edits_name(slot->service, file, name);
	edit = edit ? edit : edits_add(slot->rt, slot->deployment, name);
	edit->used_ms = now_ms;
	if (*edit->tag && jaco_fs_exists(edit->path) &&
	    (jaco_str_eq(edit->tag, UNTAGGED) || edits_find_record(edit) ||
	     now_ms - edit->called_ms < PAUSE_MS))
		return edit;
	edits_dir(slot->rt, slot->deployment, dir);
	jaco_sha256_text(file->content, file->content_bytes, digest);
	if (jaco_fs_mkdirs(dir, 0700, err) < 0 || files_put(slot, file, edit->path, err) < 0 ||
	    edits_agree(edit, UNTAGGED, digest, err) < 0)
		return NULL;
	return edit;
}

static void edits_continue(struct slot *slot);

static void edits_on_prepared(void *ctx, const void *reply, const struct jaco_err *why)
{
	const struct wire_edit_content *got = reply;
	struct jaco_err err = JACO_ERR_INIT;
	struct slot *slot = ctx;
	struct edit *edit = why ? NULL : edits_find(slot->rt, slot->deployment, got->name);

	slot->rpc = NULL;
	if (why || (edit && edits_take(edit, got, &err) < 0))
		slot->prepared(slot, why ? why : &err);
	else
		edits_continue(slot);
}

static void edits_continue(struct slot *slot)
{
	struct jaco_err err = JACO_ERR_INIT;

	while (slot->service && slot->edit_at < slot->service->n_files) {
		const struct jaco_file *file = &slot->service->files[slot->edit_at++];
		struct edit *edit = file->is_kept ? edits_seed(slot, file, &err) : NULL;

		if (err.code ||
		    (edit && !file->is_read_only && files_give(slot, edit->path, &err) < 0))
			break;
		if (edit && edits_is_stale(edit) && !edit->is_too_large) {
			slot->rpc = edits_fetch(edit, edits_on_prepared, slot);
			return;
		}
	}
	slot->prepared(slot, err.code ? &err : NULL);
}

void edits_prepare(struct slot *slot, void (*then)(struct slot *slot, const struct jaco_err *err))
{
	edits_load(slot->rt);
	slot->prepared = then;
	slot->edit_at = 0;
	edits_continue(slot);
}

const char *edits_find_unsaved(const struct slot *slot)
{
	const struct edit *edit;
	bool has_any = false;

	if (!slot->rt->parts.edits || !slot->service)
		return NULL;
	LIST_FOREACH(edit, &slot->rt->parts.edits->all, entry)
		has_any |= edit->is_too_large;
	for (size_t i = 0; has_any && i < slot->service->n_files; i++)
		if ((edit = edits_find_file(slot, &slot->service->files[i])) && edit->is_too_large)
			return slot->service->files[i].target;
	return NULL;
}

static void edits_sweep(struct runtimed *rt, struct pass *pass)
{
	edits_load(rt);
}

const struct part edits_part = {.sweep = edits_sweep, .close = edits_close};
