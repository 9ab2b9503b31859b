/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/images.h"

#include <string.h>

#include "cli/follow/revision.h"
#include "cli/image/ship.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/records.h"

/* The ID in the tag "NAME=ID" of backup @item; NULL if the backup is of another image. */
static const char *images_find_id(const json_t *item, const char *name)
{
	const json_t *tag;
	size_t i;

	json_array_foreach(json_object_get(item, "tags"), i, tag)
	{
		const char *text = json_string_value(tag);

		if (text && jaco_str_starts(text, name) && text[strlen(name)] == '=')
			return text + strlen(name) + 1;
	}
	return NULL;
}

/* Add the newest backup of image @name. */
static void images_add_newest(struct cli *cli, const struct wire_backup_open *backup,
			      const json_t *list, const char *name, struct backup_images *out)
{
	for (size_t i = json_array_size(list); i-- > 0;) {
		const json_t *item = json_array_get(list, i);
		const char *id = images_find_id(item, name);
		const char *snapshot = json_string_value(json_object_get(item, "short_id"));

		if (!id || !snapshot)
			continue;
		out_say(cli, "%s: image %s", backup->deployment, name);
		out->items =
			jaco_arena_append(&cli->arena, out->items, out->n, sizeof(*out->items));
		out->items[out->n] =
			(struct backup_image){.backup = *backup,
					      .name = jaco_arena_strdup(&cli->arena, name),
					      .id = jaco_arena_strdup(&cli->arena, id)};
		out->items[out->n++].backup.snapshot = jaco_arena_strdup(&cli->arena, snapshot);
		return;
	}
}

static int images_find_in_deployment(struct cli *cli, const struct wire_backup_open *backup,
				     struct backup_images *out, struct jaco_err *err)
{
	struct wire_deployment record;
	const char *name;
	json_auto_t *list = NULL;
	size_t at = 0;

	if (!revision_current(cli, backup->deployment, true, &record))
		return 0;
	while ((name = jaco_records_next_image(&record, &at))) {
		if (ship_exists(cli, name))
			continue;
		list = list ? list : backups_read_list(cli, backup, err);
		if (!list)
			return -(int)err->code;
		images_add_newest(cli, backup, list, name, out);
	}
	return 0;
}

int images_find_missing(struct cli *cli, const struct backup_parts *parts,
			struct backup_images *out, struct jaco_err *err)
{
	for (size_t i = 0; i < parts->n; i++) {
		const struct wire_backup_open backup = {.node = parts->node,
							.deployment = parts->items[i].deployment,
							.part = parts->items[i].name,
							.images = true};

		if (i > 0 && jaco_str_eq(parts->items[i - 1].deployment, backup.deployment))
			continue;
		if (images_find_in_deployment(cli, &backup, out, err) < 0)
			return -(int)err->code;
	}
	return 0;
}

int images_restore(struct cli *cli, const struct backup_image *image, struct jaco_err *err)
{
	struct ship_image ship = {.name = image->name, .what = image->name};
	struct channel channel;
	int rc = channel_open_backup(&channel, cli, &image->backup, err);

	(void)jaco_str_copy(ship.id, sizeof(ship.id), image->id);
	ship.from = &channel;
	if (rc >= 0)
		rc = ship_send(cli, &ship, err);
	channel_close(&channel);
	return rc;
}
