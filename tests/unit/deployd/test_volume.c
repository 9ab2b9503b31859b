/* SPDX-License-Identifier: Apache-2.0
 *
 * Older versions recorded the switch of an undeclared volume, and went on using the old data. */
#include "daemons/deployd/data/volume.h"

#include <string.h>

#include "tests/lib/test.h"

#define OVERLAY    "deployment: shop\n"
#define UNDECLARED "services: {web: {image: web, volumes: ['v:/data']}}\n"
#define DECLARED   UNDECLARED "volumes: {v: {}}\n"
#define IGNORED    UNDECLARED "x-jaco-volumes: {v: copy}\n"
#define SWITCHED   UNDECLARED "x-jaco-volumes: {+v: copy}\n"

static const struct jaco_manifest *load(const char *text, struct jaco_arena *arena)
{
	struct jaco_document jaco = {.name = "jaco.yaml", .data = OVERLAY, .n = strlen(OVERLAY)};
	struct jaco_document compose = {.name = "compose.yaml", .data = text, .n = strlen(text)};
	struct jaco_findings findings = {.arena = arena};
	struct jaco_err err = JACO_ERR_INIT;
	const struct jaco_manifest *manifest;

	JT_OK(jaco_manifest_load(&jaco, &compose, &findings, &manifest, &err), &err);
	return manifest;
}

static void put(struct jaco_view *view, const char *key, const struct jaco_desc *desc,
		const void *record)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, record, &err), &err);
	JT_OK(jaco_view_put(view, key, ++view->revision, raw.data, raw.n, &err), &err);
}

/* Returns the key that the new revision lists, and "deleted" if the record is not converted. */
static const char *apply(const char *before, const char *after, struct jaco_arena *arena)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct volume_change change = {.old = load(before, arena), .manifest = load(after, arena)};
	struct api_facts facts = {.view = &view, .arena = arena};
	struct draft txn = {.arena = arena};
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_dict chosen;

	put(&view, "/volume/shop/v", &wire_kept_volume_desc,
	    &(struct wire_kept_volume){.deployment = "shop", .volume = "v", .engine_name = "copy"});
	chosen = volume_choose(&facts, change.manifest, change.old, &change.volumes).bound;
	JT_OK(volume_put(&txn, &facts, &(struct wire_deployment){.name = "shop"}, &change, &err),
	      &err);
	return jaco_arena_printf(arena, "%s%s", chosen.n ? chosen.v[0].key : "",
				 txn.txn.n_ops == 1 ? "deleted" : "");
}

JT_CASE(ignored_switch_never_takes_effect)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(load(IGNORED, &arena)->volumes[0].engine_name, "jaco_shop_v");
	JT_STR(apply(IGNORED, UNDECLARED, &arena), "deleted");
	JT_STR(apply(IGNORED, DECLARED, &arena), "deleted");
}

JT_CASE(switch_outlasts_a_change_of_the_declaration)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(load(SWITCHED, &arena)->volumes[0].engine_name, "copy");
	JT_STR(apply(SWITCHED, UNDECLARED, &arena), "+v");
	JT_STR(apply(SWITCHED, DECLARED, &arena), "v");
	JT_STR(apply(DECLARED "x-jaco-volumes: {v: copy}\n", UNDECLARED, &arena), "+v");
}

JT_MAIN(JT_RUN(ignored_switch_never_takes_effect),
	JT_RUN(switch_outlasts_a_change_of_the_declaration))
