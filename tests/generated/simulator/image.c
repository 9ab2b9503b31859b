/* SPDX-License-Identifier: Apache-2.0
 *
 * image.c - models a registry whose tags move, and the images of a node.
 *
 * An image below REGISTRY must be pulled, and has a version.  Any other image is on every node.  An
 * image with "volume" in its name declares /data/own.  The id tells both: its first digit is f with
 * a volume, and the id of a pulled image ends with its version. */
#include <inttypes.h>
#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/request.h"

#define REGISTRY "registry.test/"
#define PULL_MS  1000
#define PULLED   "00000000" /* after the first digit of the id */

static uint64_t newest = 1; /* the version of every tag */
static json_t *names;       /* by id */

void image_model_push(void)
{
	newest++;
}

static bool image_model_is_pulled(const char *id)
{
	return jaco_str_starts(id, "sha256:") && jaco_str_starts(id + strlen("sha256:f"), PULLED);
}

/* The id that @name has in the registry, or on every node. */
static void image_model_resolve(const char *name, char out[static ENGINE_ID_BYTES])
{
	const char *exact = strstr(name, "sha256:");
	char digest[JACO_SHA256_TEXT_BYTES], first = strstr(name, "volume") ? 'f' : '0';

	jaco_sha256_text(name, strlen(name), digest);
	if (exact)
		(void)jaco_str_copy(out, ENGINE_ID_BYTES, exact);
	else if (jaco_str_starts(name, REGISTRY))
		(void)jaco_str_format(out, ENGINE_ID_BYTES, "sha256:%c%063" PRIu64, first, newest);
	else
		(void)jaco_str_format(out, ENGINE_ID_BYTES, "sha256:%c%.63s", first,
				      digest + strlen(digest) - 64);
	names = names ? names : json_object();
	if (!exact && !image_model_is_pulled(out))
		json_object_set_new(names, out, json_string(name));
}

const char *image_model_name(const char *id)
{
	return sim_text(names, id);
}

bool image_model_find(const struct sim_node *node, const char *name,
		      char out[static ENGINE_ID_BYTES])
{
	image_model_resolve(name, out);
	if (!image_model_is_pulled(out))
		return true;
	if (strstr(name, "sha256:"))
		return json_object_get(node->images, out) != NULL;
	(void)jaco_str_copy(out, ENGINE_ID_BYTES, sim_text(node->images, name));
	return *out != '\0';
}

int64_t image_model_version(const char *id)
{
	uint64_t version = 0;

	if (image_model_is_pulled(id))
		(void)jaco_str_to_u64(id + strlen("sha256:f") +
					      strspn(id + strlen("sha256:f"), "0"),
				      INT64_MAX, &version);
	return (int64_t)version;
}

/* --- the engine --- */

static void image_model_on_inspect(struct request *request)
{
	static struct engine_image image = {.platform = "linux/amd64", .volumes = {"/data/own"}};
	struct jaco_err err = JACO_ERR_INIT;

	if (!image_model_find(request->node, json_string_value(request->subject), image.id)) {
		jaco_err_set(&err, JACO_IMAGE_NOT_FOUND, "no such image");
		request->call.done.image(request->call.ctx, NULL, &err);
		return;
	}
	image.n_volumes = jaco_str_starts(image.id, "sha256:f");
	image.is_from_registry = image_model_is_pulled(image.id);
	(void)jaco_str_copy(image.digest, sizeof(image.digest),
			    sim_text(request->node->images, image.id));
	image.n_digests = image.is_from_registry;
	memcpy(image.digests[0], image.digest, sizeof(image.digest));
	image.created_ms = image_model_version(image.id);
	request->call.done.image(request->call.ctx, &image, NULL);
}

struct engine_call *engine_image_inspect(struct engine *engine, const char *image,
					 engine_image_fn *done, void *ctx)
{
	struct engine_call *call =
		request_begin(engine, READ_MS, image_model_on_inspect, json_string(image), ctx);

	call->done.image = done;
	return call;
}

static void image_model_on_pull(struct request *request)
{
	const char *name = json_string_value(request->subject);
	char id[ENGINE_ID_BYTES];

	image_model_resolve(name, id);
	if (jaco_str_starts(name, REGISTRY "dropped@") && image_model_version(id) == 1) {
		request_fail(request, JACO_IMAGE_NOT_FOUND, "manifest unknown");
		return;
	}
	if (image_model_is_pulled(id)) {
		json_object_set_new(request->node->images, id,
				    json_sprintf("%.*s@%s", (int)strcspn(name, ":@"), name, id));
		json_object_set_new(request->node->images, name, json_string(id));
	}
	request_succeed(request);
}

struct engine_call *
engine_image_pull(struct engine *engine, const char *image, const char *platform, const char *auth,
		  void (*progress)(void *ctx, const struct engine_pull_line *line),
		  engine_done_fn *done, void *ctx)
{
	return request_plain(engine, PULL_MS, image_model_on_pull, image, done, ctx);
}

static void image_model_on_remove(struct request *request)
{
	char id[ENGINE_ID_BYTES];
	const char *key;
	json_t *value;
	void *next;

	(void)image_model_find(request->node, json_string_value(request->subject), id);
	json_object_foreach(request->node->containers, key, value)
	{
		if (jaco_str_eq(sim_text(value, "image_id"), id)) {
			request_fail(request, JACO_CONFLICT, "a container uses the image");
			return;
		}
	}
	json_object_foreach_safe(request->node->images, next, key, value)
	{
		if (jaco_str_eq(key, id) || jaco_str_eq(json_string_value(value), id))
			json_object_del(request->node->images, key);
	}
	request_succeed(request);
}

struct engine_call *engine_image_remove(struct engine *engine, const char *image,
					engine_done_fn *done, void *ctx)
{
	return request_plain(engine, READ_MS, image_model_on_remove, image, done, ctx);
}

/* --- the registry and the other nodes: these queries are requests too --- */

static void image_model_on_tag(struct request *request)
{
	char id[ENGINE_ID_BYTES];

	image_model_resolve(json_string_value(request->subject), id);
	request->done.tag(request->call.ctx, id,
			  json_object_get(request->node->images, id) ? id : "", NULL);
}

struct tag_query *tag_resolve(struct imaged *im, const char *image, tag_fn *done, void *ctx)
{
	struct engine_call *call =
		request_begin(im->engine, READ_MS, image_model_on_tag, json_string(image), ctx);

	((struct request *)call)->done.tag = done;
	return (struct tag_query *)call;
}

/* Its images have one platform. */
static void image_model_on_compared(struct request *request)
{
	request->done.compared(request->call.ctx, true);
}

struct tag_query *tag_compare(struct imaged *im, const char *image, const char *now,
			      const char *next, const char *platforms, tag_compare_fn *done,
			      void *ctx)
{
	struct engine_call *call =
		request_begin(im->engine, READ_MS, image_model_on_compared, NULL, ctx);

	((struct request *)call)->done.compared = done;
	return (struct tag_query *)call;
}

void tag_cancel(struct tag_query *query)
{
	engine_cancel((struct engine_call *)query);
}

/* No node builds an image, and the registry keeps all versions, except the first of "dropped". */
static void image_model_on_fetch(struct request *request)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_IMAGE_NOT_FOUND, "no other member has it");
	request->done.fetch(request->call.ctx, NULL, &err);
}

struct image_fetch *image_fetch(struct imaged *im, const struct image_fetch_spec *spec,
				void (*on_progress)(void *ctx, const char *node, uint64_t done,
						    uint64_t total),
				image_fetch_fn *done, void *ctx)
{
	struct engine_call *call =
		request_begin(im->engine, READ_MS, image_model_on_fetch, NULL, ctx);

	((struct request *)call)->done.fetch = done;
	return (struct image_fetch *)call;
}

void image_fetch_cancel(struct image_fetch *fetch)
{
	engine_cancel((struct engine_call *)fetch);
}
