/* SPDX-License-Identifier: Apache-2.0
 *
 * missing.c - detects lost data.  The cluster knows which data it expects (rules/expected.h).
 * Where a service has started without it, after a deletion or under an older version, its volumes
 * are newer than the last backup. */
#include "cli/backup/missing.h"

#include <string.h>

#include "cli/backup/spans.h"
#include "cli/command/ask.h"
#include "cli/command/deployment_view.h"
#include "cli/follow/await.h"
#include "cli/follow/revision.h"
#include "cli/image/ship.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/standby.h"
#include "libjaco/wire/pins.h"
#include "libjaco/wire/records.h"

#define FILL_MS   (60 * 60 * 1000)
#define REPORT_MS 30000 /* for nodes that have just started */

/* True if a restore, import or move has filled the volume since the backup.  Such a volume has the
 * time of its operation in its name, and was created soon after that time. */
static bool missing_was_refilled(const char *volume, uint64_t created_ms, uint64_t saved_ms)
{
	const char *dot = strrchr(volume, '.');
	uint64_t seconds;

	return dot && jaco_str_to_u64(dot + 1, UINT32_MAX, &seconds) &&
	       seconds * 1000 >= saved_ms && created_ms < seconds * 1000 + FILL_MS;
}

/* True if the volume was created empty after the backup. */
static bool missing_is_new_volume(const struct wire_obs_volumes *seen, const char *volume,
				  uint64_t saved_ms)
{
	for (size_t i = 0; i < seen->volumes.n; i++)
		if (jaco_str_eq(seen->volumes.v[i].name, volume))
			return seen->volumes.v[i].created > saved_ms &&
			       !missing_was_refilled(volume, seen->volumes.v[i].created, saved_ms);
	return false;
}

enum found { FOUND_NONE, FOUND_NEW, FOUND_DATA };

static enum found missing_find_volume(const struct jaco_view *view, const struct inventory *seen,
				      const char *volume, uint64_t saved_ms)
{
	enum found found = FOUND_NONE;

	for (size_t i = 0; i < seen->n; i++) {
		if (!jaco_keys_find_node(view, seen->v[i].node) ||
		    !jaco_copies_is_listed(seen->v[i].volumes, volume))
			continue;
		if (!missing_is_new_volume(seen->v[i].volumes, volume, saved_ms))
			return FOUND_DATA;
		found = FOUND_NEW;
	}
	return found;
}

/* A database may have gained a volume since the backup, so one new volume does not prove a loss. */
static bool missing_is_part_lost(struct cli *cli, const struct jaco_view *view,
				 const struct inventory *seen, const struct backup_part *part,
				 uint64_t saved_ms)
{
	const char *name =
		part->is_volume ? jaco_arena_printf(&cli->arena, JACO_BACKUP_JOB "%s", part->name)
				: part->name;
	const struct wire_service *service =
		jaco_records_service(jaco_keys_find_deployment(view, part->deployment), name);
	size_t n_new = 0;

	for (size_t i = 0; service && i < service->volumes.n; i++)
		switch (missing_find_volume(view, seen, service->volumes.v[i], saved_ms)) {
		case FOUND_NONE:
			return true;
		case FOUND_NEW:
			n_new++;
			break;
		case FOUND_DATA:
			break;
		}
	return service && n_new > 0 && n_new == service->volumes.n;
}

static const char *missing_format_time(struct cli *cli, uint64_t ms)
{
	char time[JACO_RFC3339_BYTES];

	jaco_rfc3339_render(time, (int64_t)ms);
	return jaco_arena_printf(&cli->arena, "%.10s %.5s UTC", time, time + 11);
}

/* In a restored cluster, only the node's report tells whether the copy still exists. */
static const char *missing_find_promotable(struct cli *cli, const struct jaco_expected *one)
{
	const char *service = jaco_expected_find_on_standby(one);
	struct jaco_standby_seen seen;

	if (!service)
		return NULL;
	seen = jaco_standby_find(one->view, one->deployment, service);
	if (!seen.copy.complete ||
	    (!seen.takeover.is_synchronous && seen.takeover.copied < jaco_expected_saved(one)))
		return NULL;
	return jaco_arena_strdup(&cli->arena, service);
}

static struct missing missing_read(struct cli *cli, const struct jaco_view *view,
				   const char *deployment, const char *part)
{
	struct missing out = {.state = JACO_COPY_PRESENT};
	struct jaco_expected one;

	if (!jaco_expected_find(view, deployment, part, &one))
		return out;
	out.state = jaco_expected_check(&one, &out.node);
	out.node = out.node ? jaco_arena_strdup(&cli->arena, out.node) : NULL;
	if (out.state != JACO_COPY_PRESENT)
		out.promotable = missing_find_promotable(cli, &one);
	out.saved = jaco_expected_saved(&one);
	out.deleted = one.record ? one.record->deleted : 0;
	out.accepted = one.record ? one.record->accepted : 0;
	return out;
}

static int missing_check_reports(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	const struct backup_parts *parts = ctx;
	struct jaco_expected one;
	const char *node;

	for (size_t i = 0; i < parts->n; i++)
		if (jaco_expected_find(view, parts->items[i].deployment, parts->items[i].name,
				       &one) &&
		    jaco_expected_check(&one, &node) == JACO_COPY_UNSURE)
			return 0;
	return 1;
}

/* Only a person can tell whether the backups since the deletion have the right data. */
static void missing_offer_earlier(struct cli *cli, const char *node, const struct backup_part *part,
				  const struct missing *known)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct backup_rows rows = {.n = 0};
	size_t i = 0;

	if (!known->deleted || known->saved <= known->deleted)
		return;
	(void)backups_read_rows(cli, node, part, &rows, &ignored); /* newest first */
	while (i < rows.n && rows.items[i].time > known->deleted)
		i++;
	if (i < rows.n)
		out_say(cli,
			"%s/%s: its volumes were deleted on %s, so later backups may be empty. To "
			"restore the last one before that, run: jaco backup restore %s/%s --id %s",
			part->deployment, part->name, missing_format_time(cli, known->deleted),
			part->deployment, part->name, rows.items[i].id);
}

/* Returns 1 if @part is to be restored.  A restored state may predate its first backup, and a new
 * deployment may have those of an earlier one, so the storage is asked if the state knows none. */
static int missing_check_part(struct cli *cli, const struct jaco_view *view,
			      const struct inventory *seen, const char *node,
			      const struct backup_part *part, struct missing known,
			      struct jaco_err *err)
{
	bool is_missing = known.state == JACO_COPY_MISSING;
	struct backup_rows rows = {.n = 0};
	struct spans spans;

	missing_offer_earlier(cli, node, part, &known);
	if (known.promotable) {
		out_say(cli, "%s/%s: its standby has the data. To use it, run: jaco promote %s/%s",
			part->deployment, part->name, part->deployment, known.promotable);
		return 0;
	}
	if (known.state == JACO_COPY_AWAY) {
		out_say(cli,
			"%s/%s is on %s, which is unreachable. If it is gone for good, first run: "
			"jaco node remove %s --force",
			part->deployment, part->name, known.node, known.node);
		return 0;
	}
	if (!known.saved && backups_read_rows(cli, node, part, &rows, err) < 0 && is_missing)
		return -(int)err->code;
	jaco_err_clear(err);
	if (rows.n > 0)
		known.saved = rows.items[0].time;
	if (is_missing || known.saved <= known.deleted) {
		if (spans_read(cli, node, part, &spans, err) < 0 && is_missing)
			return jaco_err_pass(err);
		jaco_err_clear(err);
		spans.is_growing = false;
		known.saved = JACO_MAX(known.saved,
				       spans_find_time(&spans, UINT64_MAX,
						       is_missing ? UINT64_MAX : known.deleted));
	}
	if (!is_missing && (known.accepted > known.saved ||
			    !missing_is_part_lost(cli, view, seen, part, known.saved)))
		return 0;
	if (known.saved)
		out_say(cli, "%s/%s: last backup %s", part->deployment, part->name,
			missing_format_time(cli, known.saved));
	else if (is_missing)
		out_say(cli,
			"%s/%s: no backup. To start without the data, run: jaco start %s/%s "
			"--empty",
			part->deployment, part->name, part->deployment, part->name);
	else
		out_say(cli, "%s/%s: no backup", part->deployment, part->name);
	return known.saved > 0;
}

/* NULL unless all parts belong to one deployment. */
static const char *missing_find_owner(const struct backup_parts *parts)
{
	for (size_t i = 1; i < parts->n; i++)
		if (!jaco_str_eq(parts->items[i].deployment, parts->items[0].deployment))
			return NULL;
	return parts->n ? parts->items[0].deployment : NULL;
}

int missing_filter(struct cli *cli, struct backup_parts *parts, struct missing_left *out_left,
		   struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = cli, .deployment = missing_find_owner(parts)};
	const struct jaco_view *view = &await.view;
	struct inventory seen;
	size_t n = 0;

	if (await_until(&await, REPORT_MS, missing_check_reports, parts, err) < 0)
		return jaco_err_pass(err);
	*out_left = (struct missing_left){.n_away = 0};
	seen = inventory_query(cli, view);
	for (size_t i = 0; i < parts->n; i++) {
		const struct backup_part *part = &parts->items[i];
		struct missing known = missing_read(cli, view, part->deployment, part->name);
		int rc = missing_check_part(cli, view, &seen, parts->node, part, known, err);

		if (rc < 0)
			return rc;
		if (rc > 0)
			parts->items[n++] = *part;
		else if (known.state == JACO_COPY_AWAY || known.promotable)
			out_left->n_away++;
		else if (known.state != JACO_COPY_PRESENT)
			out_left->n_other++;
		if (rc == 0 && known.state == JACO_COPY_UNSURE)
			out_say(cli, "%s/%s: no node has reported its data yet. Try again later",
				part->deployment, part->name);
	}
	parts->n = n;
	return 0;
}

struct missing missing_read_part(struct cli *cli, const struct backup_part *part)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *record;
	struct missing known;

	if (deployment_view_open(cli, &view, part->deployment, NULL) < 0)
		return (struct missing){.state = JACO_COPY_PRESENT};
	known = missing_read(cli, &view, part->deployment, part->name);
	record = jaco_keys_find_deployment(&view, part->deployment);
	known.created = record ? record->created : 0;
	return known;
}

void missing_warn(struct cli *cli, const char *node, const struct backup_part *part)
{
	struct missing known = missing_read_part(cli, part);

	missing_offer_earlier(cli, node, part, &known);
}

/* The records are read, not the deployment, which this node may not have yet. */
void missing_offer(struct cli *cli, const char *deployment)
{
	const char *const prefixes[] = {jaco_arena_printf(&cli->arena, "/expected/%s/", deployment),
					NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (cli_view(cli, &view, prefixes, NULL) < 0)
		return;
	JACO_VIEW_FOREACH_RECORD(&view, prefixes[0], wire_expected, record)
		if (jaco_expected_is_offered(record))
			out_say(cli,
				"%s/%s starts empty, because its volumes were deleted. To restore "
				"its backup of %s, run: jaco backup restore --missing %s",
				deployment, record->part, missing_format_time(cli, record->saved),
				deployment);
}

/* --- images that no registry has --- */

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

/* Add the newest backup of image @name; with @wanted, only of that id.  False: there is none.
 * A tag that refers to another image stays as it is: the nodes find a recorded one by its id. */
static bool images_add_newest(struct cli *cli, const struct wire_backup_open *backup,
			      const json_t *list, const char *name, const char *wanted,
			      struct backup_images *out)
{
	for (size_t i = json_array_size(list); i-- > 0;) {
		const json_t *item = json_array_get(list, i);
		const char *id = images_find_id(item, name);
		const char *snapshot = json_string_value(json_object_get(item, "short_id"));

		if (!id || !snapshot || (wanted && !jaco_str_eq(id, wanted)))
			continue;
		out_say(cli, "%s: image %s", backup->deployment, name);
		out->items =
			jaco_arena_append(&cli->arena, out->items, out->n, sizeof(*out->items));
		out->items[out->n] =
			(struct backup_image){.backup = *backup,
					      .name = jaco_arena_strdup(&cli->arena, name),
					      .is_untagged = wanted && ship_exists(cli, name),
					      .id = jaco_arena_strdup(&cli->arena, id)};
		out->items[out->n++].backup.snapshot = jaco_arena_strdup(&cli->arena, snapshot);
		return true;
	}
	return false;
}

static int images_find_in_deployment(struct cli *cli, const struct wire_backup_open *backup,
				     struct backup_images *out, struct jaco_err *err)
{
	struct wire_deployment record;
	struct wire_revision revision = {.number = 0};
	const struct jaco_manifest *manifest;
	const char *name;
	json_auto_t *list = NULL;
	size_t at = 0;

	if (!revision_current(cli, backup->deployment, true, &record))
		return 0;
	(void)revision_read(cli, record.name, record.revision, &revision, &manifest, NULL);
	while ((name = jaco_records_next_image(&record, &at))) {
		const struct wire_pin *pin = jaco_pins_find_tag(&revision, name);
		bool is_pulled = pin && pin->id && !pin->given && strchr(pin->content, '@');

		if (pin ? ship_has_recorded(cli, pin) : ship_exists(cli, name))
			continue;
		list = list ? list : backups_read_list(cli, backup, err);
		if (!list)
			return -(int)err->code;
		if (pin && images_add_newest(cli, backup, list, name, pin->id, out))
			continue;
		/* else the registry has it, and a saved one is an older release */
		if (!is_pulled && !(pin && ship_exists(cli, name)))
			(void)images_add_newest(cli, backup, list, name, NULL, out);
	}
	return 0;
}

int missing_find_images(struct cli *cli, const struct backup_parts *parts,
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

int missing_restore_image(struct cli *cli, const struct backup_image *image, struct jaco_err *err)
{
	struct ship_image ship = {.name = image->is_untagged ? image->id : image->name,
				  .what = image->name};
	struct channel channel;
	int rc = channel_open_backup(&channel, cli, &image->backup, err);

	(void)jaco_str_copy(ship.id, sizeof(ship.id), image->id);
	ship.from = &channel;
	if (rc >= 0)
		rc = ship_send(cli, &ship, err);
	channel_close(&channel);
	return rc;
}

/* --- jaco start --empty --- */

struct giving_up {
	struct cli *cli;
	const char *deployment, *only; /* NULL: all of its data */
	struct jaco_strings names;     /* of what is missing, and then of deleted volumes */
	size_t n_missing;
};

static void missing_add_name(struct giving_up *all, const char *name)
{
	if (!jaco_str_is_in(name, all->names.items, all->names.n))
		jaco_strings_add(&all->cli->arena, &all->names,
				 jaco_arena_strdup(&all->cli->arena, name));
}

/* Returns 0 while a node has yet to report. */
static int missing_list_names(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	struct giving_up *all = ctx;
	const struct wire_deployment *record = jaco_keys_find_deployment(view, all->deployment);
	struct jaco_copies copies;
	struct jaco_expected one;

	if (!record)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    all->deployment);
	copies = jaco_copies_read(view, record, &all->cli->arena);
	all->names.n = 0;
	for (size_t i = 0; i < copies.n; i++) {
		const struct wire_copy *copy = &copies.v[i];
		enum jaco_copy_state state =
			copy->users.n > 0 && (!all->only ||
					      jaco_copies_is_meant(&copies, copy, all->only))
				? jaco_copies_check(&copies, copy)
				: JACO_COPY_PRESENT;

		if (state == JACO_COPY_UNSURE)
			return 0;
		if (state == JACO_COPY_AWAY)
			return jaco_err_set(
				err, JACO_CONFLICT,
				"%s/%s is on %s, which is unreachable. If it is gone for "
				"good, first run: jaco node remove %s --force",
				record->name, jaco_copies_name(&copies, copy), copy->node,
				copy->node);
		if (state != JACO_COPY_PRESENT)
			missing_add_name(all, jaco_copies_name(&copies, copy));
	}
	all->n_missing = all->names.n;
	for (size_t at = 0; jaco_expected_next(view, record, &at, &one);)
		if (one.record && one.record->deleted &&
		    (!all->only || jaco_str_eq(one.part, all->only)))
			missing_add_name(all, one.part);
	return 1;
}

static int missing_reset(struct cli *cli, const char *deployment, const char *part,
			 struct jaco_err *err)
{
	struct wire_operation_submit req = {
		.deployment = deployment, .kind = JACO_OPERATION_RESET, .part = part};
	struct wire_operation record;

	if (!part)
		return jaco_err_set(err, JACO_CONFLICT,
				    "no data of %s is missing. To set the current data aside and "
				    "start empty, run: jaco start %s/SERVICE --empty",
				    deployment, deployment);
	if (operation_submit(cli, &req, &record, err) < 0)
		return jaco_err_pass(err);
	return operation_finish(cli, &record, err);
}

int missing_start_empty(struct cli *cli, const char *deployment, const char *part,
			struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = cli, .deployment = deployment};
	struct giving_up all = {.cli = cli, .deployment = deployment, .only = part};
	struct jaco_expected one;

	if (await_until(&await, REPORT_MS, missing_list_names, &all, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < all.names.n; i++) {
		struct wire_part_ref req = {.deployment = deployment, .part = all.names.items[i]};
		const char *backups =
			jaco_expected_find(&await.view, deployment, req.part, &one)
				? jaco_arena_printf(
					  &cli->arena,
					  ". To see its backups, run: jaco backup list %s/%s",
					  deployment, req.part)
				: "";

		if (cli_call(cli, &wire_raftd_deploy_start_empty, &req, NULL, err) < 0)
			return jaco_err_pass(err);
		out_say(cli, "%s/%s: %s%s", deployment, req.part,
			i < all.n_missing ? "starts without its data"
					  : "its deleted data is no longer offered",
			backups);
	}
	if (all.n_missing > 0 || (all.names.n > 0 && !(part && cli_opt(cli, "yes"))))
		return 0;
	return missing_reset(cli, deployment, part, err);
}
