/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/helper/helper.h"

#include "libjaco/base/str.h"

static json_t *helper_get_mounts(const struct helper *helper)
{
	return json_object_get(json_object_get(helper->request, "HostConfig"), "Mounts");
}

json_t *helper_describe(struct helper *helper, const char *image, const char *cluster_id)
{
	json_t *host = json_pack("{s:s, s:[]}", "NetworkMode", "none", "Mounts");

	json_decref(helper->request);
	helper->request = json_pack("{s:s, s:[s], s:{s:s*}, s:b, s:o}", "Image", image, "Cmd", "-",
				    "Labels", "jaco.cluster_id", cluster_id, "NetworkDisabled",
				    true, "HostConfig", host);
	helper->has_image = !jaco_str_eq(image, ENGINE_EMPTY_IMAGE);
	return host;
}

json_t *helper_mount(struct helper *helper, const char *volume, const char *target,
		     bool is_read_only)
{
	json_t *options = json_pack("{s:b}", "NoCopy", true);

	json_array_append_new(helper_get_mounts(helper),
			      json_pack("{s:s, s:s, s:s, s:b, s:o}", "Type", "volume", "Source",
					volume, "Target", target, "ReadOnly", is_read_only,
					"VolumeOptions", options));
	return options;
}

static void helper_on_done(void *ctx, const struct jaco_err *err)
{
	struct helper *helper = ctx;

	helper->call = NULL;
	helper_cancel(helper);
	helper->done(helper->ctx, err);
}

static void helper_on_image(void *ctx, const struct jaco_err *err)
{
	struct helper *helper = ctx;

	helper->has_image = true;
	if (err)
		helper_on_done(helper, err);
	else
		helper_create(helper, helper->done, helper->ctx);
}

static void helper_on_created(void *ctx, const char *id, const struct jaco_err *err)
{
	struct helper *helper = ctx;

	helper->call = NULL;
	helper->is_creating = false;
	if (helper->is_unwanted)
		helper_remove(helper, helper->done, helper->ctx);
	else if (err && err->code == JACO_IMAGE_NOT_FOUND && !helper->has_image)
		helper->call = engine_image_make_empty(helper->engine, ENGINE_EMPTY_IMAGE,
						       helper_on_image, helper);
	else
		helper_on_done(helper, err);
}

/* The engine creates a missing volume unless it is marked as external. */
void helper_create(struct helper *helper, engine_done_fn *done, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	json_t *mounts = helper_get_mounts(helper);
	struct jaco_service service = {.n_mounts = json_array_size(mounts)};

	service.mounts = jaco_arena_alloc_n(&arena, service.n_mounts + 1, sizeof(*service.mounts));
	for (size_t i = 0; i < service.n_mounts; i++) {
		service.mounts[i].is_external = !helper->makes_volumes;
		service.mounts[i].engine_name =
			json_string_value(json_object_get(json_array_get(mounts, i), "Source"));
	}
	json_out_dump(helper->request, false, &body);
	helper->done = done;
	helper->ctx = ctx;
	helper->is_creating = true;
	helper->call = engine_container_create(helper->engine, helper->name, &service, &body,
					       helper_on_created, helper);
}

void helper_remove(struct helper *helper, engine_done_fn *done, void *ctx)
{
	helper->done = done;
	helper->ctx = ctx;
	helper->is_unwanted = true;
	if (helper->is_creating) /* the engine would complete it after our removal */
		return;
	engine_cancel(helper->call);
	helper->call =
		engine_container_remove(helper->engine, helper->name, helper_on_done, helper);
}

void helper_cancel(struct helper *helper)
{
	engine_cancel(helper->call);
	json_decref(helper->request);
	helper->call = NULL;
	helper->request = NULL;
	helper->is_creating = helper->is_unwanted = false;
}
