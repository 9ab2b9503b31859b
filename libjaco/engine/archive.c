/* SPDX-License-Identifier: Apache-2.0
 *
 * archive.c - streams the files of a container as a tar archive, after a stat of the path.
 *
 * Docker Engine API, "ContainerArchiveInfo", "ContainerArchive", "PutContainerArchive".  A download
 * pauses for a slow reader.  An upload has no known length, so it is chunked (RFC 9112 section 7.1)
 * on its own connection; if that closes before the last chunk, the engine stops unpacking. */
#include "libjaco/engine/attach_inner.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_cursor.h"

/* Bits of Go's os.FileMode, which engines use for the mode. */
#define MODE_DIR  (1ll << 31)
#define MODE_LINK (1ll << 27)

#define STAT_MAX 4096

struct engine_archive {
	char container[ENGINE_NAME_BYTES];
	char path[JACO_PATH_MAX + 1];
	bool is_followed; /* follow a final symlink, once: the engine resolves the whole chain */
	bool is_parent;   /* @path is now the parent directory of the requested path */
	void (*on_kind)(void *ctx, bool is_dir);
};

struct found {
	bool is_dir, is_link;
	char target[JACO_PATH_MAX + 1]; /* of a symlink, fully resolved by the engine */
};

/* --- reading --- */

static void archive_on_data(void *ctx, struct jaco_http_call *http, const void *data, size_t n)
{
	struct engine_call *call = ctx;
	struct engine_attach *attach = call->ctx;
	jaco_auto(jaco_buf) struct jaco_buf passed = JACO_BUF_INIT;

	if (jaco_life_is_over(&attach->life))
		return;
	if (attach->stage != STAGE_STREAMING)
		engine_attach_start(attach);
	if (attach->owners.uid) {
		owners_pass(&attach->owners, data, n, &passed);
		data = passed.data;
		n = passed.n;
	}
	for (size_t part; n > 0 && !jaco_life_is_over(&attach->life); n -= part) {
		part = JACO_MIN(n, (size_t)ENGINE_ATTACH_PART);
		attach->ops->on_output(attach->ctx, false, data, part);
		data = (const char *)data + part;
	}
}

static void archive_finish_read(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	engine_attach_complete(call->ctx, err->code == JACO_OK ? NULL : err);
}

static void archive_send(struct engine_attach *attach, const char *method, engine_finish_fn *finish,
			 struct jaco_http_request request)
{
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	attach->call = engine_call_new(attach->engine, finish, attach);
	engine_call_path(&path, "/containers/", attach->archive->container, "/archive?path=");
	jaco_http_escape(&path, attach->archive->path);
	engine_call_send(attach->call, method, &path, request);
}

/* --- writing --- */

static void archive_on_response(struct jaco_chan *chan, void *ctx)
{
	(void)ctx; /* the response is parsed when the connection closes */
}

static void archive_on_response_end(struct jaco_chan *chan, const struct jaco_err *why, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct engine_attach *attach = ctx;
	int64_t head = engine_attach_head(attach, &chan->in, &err);

	if (head == 0)
		err = *why;
	else if (head < 0 && strstr(jaco_buf_str(&chan->in), " 404 "))
		err.code = JACO_PATH_NOT_FOUND;
	else if (head > 0 && !attach->is_finishing)
		jaco_err_set(&err, JACO_DOCKER_ERROR,
			     "the engine responded before the upload was complete");
	engine_attach_complete(attach, err.code == JACO_OK ? NULL : &err);
}

static const struct jaco_chan_ops write_ops = {.on_data = archive_on_response,
					       .on_end = archive_on_response_end};

static void archive_begin_write(struct engine_attach *attach)
{
	const struct engine_info *info = &attach->engine->info;
	jaco_auto(jaco_buf) struct jaco_buf request = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_buf_printf(&request, "PUT /v%u.%u", info->api_major, info->api_minor);
	engine_call_path(&request, "/containers/", attach->archive->container,
			 "/archive?noOverwriteDirNonDir=true&path=");
	jaco_http_escape(&request, attach->archive->path);
	jaco_buf_add_str(&request, " HTTP/1.1\r\nHost: engine\r\nConnection: close\r\n"
				   "Content-Type: application/x-tar\r\n"
				   "Transfer-Encoding: chunked\r\n\r\n");
	if (engine_attach_request(attach, &request, &write_ops, &err) < 0) {
		engine_attach_complete(attach, &err);
		return;
	}
	engine_attach_start(attach);
}

void engine_archive_write(struct engine_attach *attach, const void *data, size_t n)
{
	char head[24];

	if (attach->stage != STAGE_STREAMING || attach->is_finishing || n == 0)
		return;
	(void)jaco_str_format(head, sizeof(head), "%zx\r\n", n);
	jaco_chan_queue(&attach->chan, head, strlen(head));
	jaco_chan_queue(&attach->chan, data, n);
	jaco_chan_send(&attach->chan, "\r\n", 2);
}

void engine_archive_finish(struct engine_attach *attach)
{
	if (attach->stage != STAGE_STREAMING || attach->is_finishing)
		return;
	attach->is_finishing = true;
	jaco_chan_send(&attach->chan, "0\r\n\r\n", 5);
}

/* --- stat --- */

static void archive_parse_stat(const struct jaco_http_reply *reply, struct found *out,
			       struct jaco_err *err)
{
	const char *text = jaco_http_header(reply->call, "X-Docker-Container-Path-Stat");
	char json[STAT_MAX];
	long n = text ? jaco_base64_decode(text, (uint8_t *)json, sizeof(json)) : -1;
	json_auto_t *root = n > 0 ? json_cursor_load_object(json, (size_t)n, err) : NULL;
	struct json_cursor at = {.object = root, .where = "", .err = err};
	int64_t mode = json_cursor_int(&at, "mode");

	if (n <= 0)
		jaco_err_set(err, JACO_DOCKER_ERROR,
			     "the engine returned no information about the path");
	out->is_dir = mode & MODE_DIR;
	out->is_link = mode & MODE_LINK;
	if (out->is_link)
		json_cursor_name(&at, "linkTarget", out->target, sizeof(out->target));
}

/* Truncate "/a/b" to "/a". */
static void archive_cut_to_parent(char *path)
{
	char *slash = strrchr(path, '/');

	if (slash)
		slash[slash == path] = '\0';
}

static void archive_fail_missing(struct engine_attach *attach)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_PATH_NOT_FOUND, "%.400s does not exist in the container",
		     attach->archive->path);
	engine_attach_complete(attach, &err);
}

static void archive_stat(struct engine_attach *attach);

static void archive_after_stat(struct engine_attach *attach, const struct found *found)
{
	struct engine_archive *archive = attach->archive;
	bool is_written = attach->kind == ATTACH_WRITE;

	if (found->is_link && archive->is_followed) {
		archive->is_followed = false;
		(void)jaco_str_copy(archive->path, sizeof(archive->path), found->target);
		archive_stat(attach);
		return;
	}
	if (archive->is_parent && !found->is_dir) {
		archive_fail_missing(attach);
		return;
	}
	if (!archive->is_parent && archive->on_kind)
		archive->on_kind(attach->ctx, found->is_dir);
	if (is_written && !found->is_dir) {
		archive->is_parent = archive->is_followed = true;
		archive_cut_to_parent(archive->path);
		archive_stat(attach); /* one engine would create a missing parent */
		return;
	}
	if (is_written)
		archive_begin_write(attach);
	else
		archive_send(attach, "GET", archive_finish_read,
			     (struct jaco_http_request){.on_data = archive_on_data});
}

static void archive_finish_stat(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	struct engine_attach *attach = call->ctx;
	struct found found = {.is_dir = false};

	(void)engine_call_end(call);
	attach->call = NULL;
	if (reply && reply->status == 404 && attach->kind == ATTACH_WRITE &&
	    !attach->archive->is_parent)
		jaco_err_clear(err);
	else if (reply && err->code == JACO_OK)
		archive_parse_stat(reply, &found, err);
	if (reply && reply->status == 404 && err->code != JACO_OK)
		archive_fail_missing(attach);
	else if (err->code == JACO_OK)
		archive_after_stat(attach, &found);
	else
		engine_attach_complete(attach, err);
}

static void archive_stat(struct engine_attach *attach)
{
	archive_send(attach, "HEAD", archive_finish_stat,
		     (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS});
}

struct engine_attach *engine_archive(struct engine *engine, const char *container,
				     const struct engine_archive_spec *spec,
				     const struct engine_attach_ops *ops, void *ctx)
{
	struct engine_attach *attach =
		engine_attach_new(engine, spec->is_written ? ATTACH_WRITE : ATTACH_READ, ops, ctx);
	struct engine_archive *archive = jaco_alloc(sizeof(*archive));

	attach->archive = archive;
	attach->owners.uid = engine->info.first_uid;
	attach->owners.gid = engine->info.first_gid;
	archive->is_followed = spec->is_written || spec->is_followed;
	archive->on_kind = spec->on_kind;
	(void)jaco_str_copy(archive->container, sizeof(archive->container), container);
	(void)jaco_str_copy(archive->path, sizeof(archive->path), spec->path);
	archive_stat(attach);
	return attach;
}
