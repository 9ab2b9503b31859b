/* SPDX-License-Identifier: Apache-2.0
 *
 * image.c - jaco image push, list and prune: manages the images on the nodes. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/image/ship.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

int image_push(struct cli *cli, struct jaco_err *err)
{
	for (size_t i = 0; i < cli->n_args; i++) {
		struct ship_image image = {.name = cli->args[i], .what = cli->args[i]};

		if (ship_find(&image, err) < 0 || ship_send(cli, &image, err) < 0)
			return -(int)err->code;
	}
	return 0;
}

/* --- image list --- */

static const struct out_column columns[] = {
	{"IMAGE", "image"},     {"ID", "id"},           {"SIZE", "size_bytes"}, {"NODES", "nodes"},
	{"USED BY", "used_by"}, {"BROUGHT", "brought"}, {NULL, NULL},
};

#define SHORT_ID_DIGITS 12

struct places {
	struct cli *cli;
	struct wire_image_place *v;
	size_t n;
};

/* Insert @text in sorted order, unless it is already in @list. */
static void strs_insert_sorted(struct jaco_arena *arena, struct wire_strs *list, const char *text)
{
	wire_strs_add(list, text, arena);
	jaco_sort_by_text(list->v, list->n, sizeof(*list->v), 0);
}

/* A name may refer to different images on different nodes; each image gets its own row. */
static void image_list_add(struct places *places, const struct wire_image_row *row,
			   const char *name)
{
	struct jaco_arena *arena = &places->cli->arena;
	struct wire_image_place *place = NULL;

	for (size_t i = 0; i < places->n && !place; i++)
		if (jaco_str_eq(places->v[i].image, name) && jaco_str_eq(places->v[i].id, row->id))
			place = &places->v[i];
	if (!place) {
		place = JACO_ARENA_APPEND(arena, places->v, places->n);
		*place = (struct wire_image_place){.image = jaco_arena_strdup(arena, name),
						   .id = jaco_arena_strdup(arena, row->id),
						   .size_bytes = row->bytes};
	}
	place->brought |= row->brought;
	strs_insert_sorted(arena, &place->nodes, row->node);
}

static void image_list_on_row(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct places *places = ctx;

	if (!row->id) {
		fprintf(stderr, "%s: %s\n", row->node,
			out_printable(&places->cli->arena, row->problem ? row->problem : "silent"));
		return;
	}
	for (size_t i = 0; i < row->names.n; i++)
		image_list_add(places, row, row->names.v[i]);
	if (row->names.n == 0)
		image_list_add(places, row, row->id);
}

static void image_list_add_users(struct places *places, const struct wire_replica *replica)
{
	for (size_t i = 0; i < replica->generations.n; i++) {
		const struct wire_replica_gen *gen = &replica->generations.v[i];

		for (size_t k = 0; k < places->n; k++)
			if (jaco_str_eq(places->v[k].image, gen->image) ||
			    (gen->image &&
			     jaco_imageref_is_same_tag(places->v[k].image, gen->image)) ||
			    jaco_str_eq(places->v[k].id, gen->content))
				strs_insert_sorted(&places->cli->arena, &places->v[k].used_by,
						   replica->deployment);
	}
}

/* A node that has pulled an image by its digest lacks the tag that replicas name. */
static void image_list_share_users(struct places *places)
{
	for (size_t i = 0; i < places->n; i++) {
		struct wire_image_place *place = &places->v[i];

		for (size_t k = 0; jaco_str_eq(place->image, place->id) && k < places->n; k++)
			if (place->used_by.n == 0 && jaco_str_eq(places->v[k].id, place->id))
				place->used_by = places->v[k].used_by;
	}
}

/* As docker does: an id loses its "sha256:", and all but the first digits of a digest go. */
static const char *image_shorten(struct jaco_arena *arena, const char *name)
{
	const char *digest = strstr(name, "@sha256:");

	if (jaco_str_starts(name, "sha256:"))
		return jaco_arena_printf(arena, "%.*s", SHORT_ID_DIGITS, name + strlen("sha256:"));
	if (!digest)
		return name;
	return jaco_arena_printf(arena, "%.*s",
				 (int)(digest - name) + (int)strlen("@sha256:") + SHORT_ID_DIGITS,
				 name);
}

int image_list(struct cli *cli, struct jaco_err *err)
{
	static const char *const prefixes[] = {"/replica/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_image_query all = {.image = NULL};
	struct places places = {.cli = cli};
	bool is_short = cli->format == CLI_TABLE && !jaco_str_eq(cli_opt(cli, "output"), "wide");

	if (cli_stream(cli, &wire_imaged_image_list, &all, image_list_on_row, &places, err) < 0 ||
	    cli_view(cli, &view, prefixes, err) < 0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(&view, "/replica/", wire_replica, replica)
		image_list_add_users(&places, replica);
	image_list_share_users(&places);
	JACO_SORT(places.v, places.n, image);
	for (size_t i = 0; is_short && i < places.n; i++) {
		places.v[i].image = image_shorten(&cli->arena, places.v[i].image);
		places.v[i].id = image_shorten(&cli->arena, places.v[i].id);
	}
	out_rows(cli, &wire_image_place_desc, places.v, places.n, columns);
	return 0;
}

/* --- image prune --- */

struct pruned {
	struct cli *cli;
	size_t n, n_failed;
	uint64_t bytes;
};

static void image_prune_on_row(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct pruned *pruned = ctx;

	if (row->problem) {
		fprintf(stderr, "%s: %s\n", row->node,
			out_printable(&pruned->cli->arena, row->problem));
		pruned->n_failed++;
		return;
	}
	pruned->n++;
	pruned->bytes += row->bytes;
	if (!out_message(pruned->cli, &wire_image_row_desc, row))
		out_say(pruned->cli, "%s: removed %s", row->node,
			row->names.n ? image_shorten(&pruned->cli->arena, row->names.v[0]) : "-");
}

/* The unused images that JACO does not remove, since somebody else has put them there. */
struct foreign {
	struct cli *cli;
	struct jaco_arena *arena;
	size_t n_kept; /* other images, which stay for rollbacks */
	struct foreign_node {
		const char *node;
		const char *names; /* each after a space */
		uint64_t bytes;
	} * v;
	size_t n;
};

static void image_prune_on_left(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct foreign *foreign = ctx;
	struct foreign_node *one = JACO_FIND(foreign->v, foreign->n, .node, row->node);

	if (row->id && row->rollback) {
		const char *name = row->names.n  ? row->names.v[0]
				   : row->digest ? row->digest
						 : row->id;

		out_say(foreign->cli, "%s: %s (%.1f MB) stays for rollbacks", row->node,
			image_shorten(foreign->arena, name), (double)row->bytes / 1e6);
		foreign->n_kept++;
	}
	/* An image without bytes frees nothing, and JACO's own helpers may be using it. */
	if (!row->id || !row->spare || row->brought || row->bytes == 0)
		return;
	if (!one) {
		one = JACO_ARENA_APPEND(foreign->arena, foreign->v, foreign->n);
		*one = (struct foreign_node){jaco_arena_strdup(foreign->arena, row->node), "", 0};
	}
	one->bytes += row->bytes;
	for (size_t i = 0; i < JACO_MAX(row->names.n, (size_t)1); i++)
		one->names = jaco_arena_printf(foreign->arena, "%s %s", one->names,
					       row->names.n ? row->names.v[i] : row->id);
}

/* docker image prune -a would also remove the images of rollbacks and stopped deployments. */
static void image_prune_print_left(struct cli *cli)
{
	struct foreign foreign = {.cli = cli, .arena = &cli->arena};

	if (cli->is_quiet || cli->format != CLI_TABLE)
		return;
	(void)cli_stream(cli, &wire_imaged_image_list, &(struct wire_image_query){.image = NULL},
			 image_prune_on_left, &foreign, NULL);
	if (foreign.n_kept && cli_opt(cli, "all"))
		out_say(cli, "these cannot be pulled again, or a container still uses them");
	else if (foreign.n_kept)
		out_say(cli,
			"to remove those that can be pulled again, run: jaco image prune --all");
	for (size_t i = 0; i < foreign.n; i++)
		out_say(cli,
			"%s has up to %.1f MB of images that JACO neither fetched nor needs. If "
			"you "
			"do not need them either, run there: docker image rm%s",
			foreign.v[i].node, (double)foreign.v[i].bytes / 1e6, foreign.v[i].names);
}

int image_prune(struct cli *cli, struct jaco_err *err)
{
	struct pruned pruned = {.cli = cli};

	if (cli_stream(cli,
		       cli_opt(cli, "all") ? &wire_imaged_image_prune_all
					   : &wire_imaged_image_prune,
		       NULL, image_prune_on_row, &pruned, err) < 0)
		return -(int)err->code;
	if (pruned.n == 0 && pruned.n_failed == 0)
		out_say(cli, "no unused images of JACO");
	if (pruned.n > 0) /* images may share layers */
		out_say(cli, "freed up to %.1f MB", (double)pruned.bytes / 1e6);
	image_prune_print_left(cli);
	return pruned.n_failed ? 1 : 0;
}
