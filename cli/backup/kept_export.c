/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/kept_export.h"

#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/stream/channel.h"
#include "cli/stream/stream.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"

int kept_export_list(struct cli *cli, struct jaco_view *view, struct jaco_kept_files *out,
		     struct jaco_err *err)
{
	static const char *const prefixes[] = {"/deployment/", "/node/", "/obs/node/", NULL};
	const char *name, *service, *text = cli_opt(cli, "id");
	uint64_t id = 0;

	if (cli_split_ref(cli, cli_arg(cli, 0), &name, &service, err) < 0 ||
	    deployment_view_load(cli, view, prefixes, name, err) < 0)
		return jaco_err_pass(err);
	*out = jaco_kept_files_list(view, jaco_keys_find_deployment(view, name), service,
				    &cli->arena);
	if (text && !jaco_str_to_u64(text, UINT64_MAX, &id))
		out->n = 0;
	while (text && out->n > 0 && out->v[out->n - 1].record->id != id)
		out->n--;
	if (cli_opt(cli, "flat") && out->n > 0)
		*out = (struct jaco_kept_files){&out->v[out->n - 1], 1};
	return 0;
}

static int kept_export_move(char path[static TAR_PATH_MAX], const char *top, struct jaco_err *err)
{
	char moved[TAR_PATH_MAX];

	if (!jaco_str_format(moved, sizeof(moved), "%s/%s", top, path + strspn(path, "/")))
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "the name of a file is too long");
	memcpy(path, moved, sizeof(moved));
	return 0;
}

static int kept_export_entry(struct cli *cli, struct tar_reader *reader, const char *top,
			     tar_write_fn *write, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct tar_entry *entry = &reader->entry;
	char data[32768];
	int64_t n;

	if (kept_export_move(entry->path, top, err) < 0 ||
	    (entry->kind == TAR_LINK && kept_export_move(entry->link, top, err) < 0) ||
	    tar_put(write, ctx, entry, err) < 0)
		return jaco_err_pass(err);
	out_say(cli, "%s", text_log_line(&arena, entry->path, false));
	while ((n = tar_content(reader, data, sizeof(data), err)) > 0)
		if (write(ctx, data, (size_t)n, err) < 0)
			return jaco_err_pass(err);
	return n < 0 ? jaco_err_pass(err) : tar_pad(write, ctx, entry->size, err);
}

static const char *kept_export_name_top(const struct jaco_kept_archive *one,
					struct jaco_arena *arena)
{
	char time[JACO_RFC3339_BYTES];

	jaco_rfc3339_render(time, (int64_t)one->record->id);
	return jaco_arena_printf(arena, "%s-%.13s%.2s%.2s.%03u-%s", one->record->service, time,
				 time + 14, time + 17, (unsigned)(one->record->id % 1000),
				 one->node);
}

int kept_export_write(struct cli *cli, const struct jaco_kept_files *all, tar_write_fn *write,
		      void *ctx, struct jaco_err *err)
{
	for (size_t i = 0; i < all->n; i++) {
		const char *top =
			cli_opt(cli, "flat") ? "." : kept_export_name_top(&all->v[i], &cli->arena);
		struct wire_volume_former req = {.node = all->v[i].node,
						 .deployment = all->v[i].record->deployment,
						 .id = all->v[i].record->id};
		struct channel channel;
		struct tar_reader reader = {.read = stream_read_channel, .ctx = &channel};
		int rc = channel_open_former(&channel, cli, &req, err);

		while (rc >= 0 && (rc = tar_next(&reader, err)) > 0)
			rc = kept_export_entry(cli, &reader, top, write, ctx, err);
		channel_close(&channel);
		if (rc < 0 && all->v[i].record->container)
			return jaco_err_wrap(
				err,
				"cannot read the container %s; on %s, copy its files with "
				"docker cp, and remove it with docker rm",
				all->v[i].record->container, req.node);
		if (rc < 0)
			return rc;
	}
	return tar_finish(write, ctx, err);
}
