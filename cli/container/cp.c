/* SPDX-License-Identifier: Apache-2.0
 *
 * cp.c - jaco cp: copies files between this machine and a container, following docker cp's rules.
 *
 * The node's engine packs and unpacks the archive, so the image needs no tar program.  Locally,
 * tar.h, pack.h and unpack.h do that. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/commands.h"
#include "cli/connect/pick.h"
#include "cli/stream/pack.h"
#include "cli/stream/stream.h"
#include "cli/stream/unpack.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

/* The source or destination of the copy. */
struct endpoint {
	const char *container; /* NULL: local */
	const char *path;      /* no trailing "/" or "/.", except for "/"; "-": stdin or stdout */
	const char *base;      /* last component; "" for "/" */
	bool is_contents;      /* ended in "/.": copy the contents */
	bool has_slash;        /* ended in "/" */
};

/* --- paths --- */

static struct endpoint *cp_parse_path(struct cli *cli, struct endpoint *endpoint, const char *path)
{
	size_t n = strlen(path);

	endpoint->is_contents = jaco_str_eq(path, ".") || jaco_str_ends(path, "/.");
	endpoint->has_slash = jaco_str_ends(path, "/");
	while (n > 1 && (path[n - 1] == '/' || (path[n - 1] == '.' && path[n - 2] == '/')))
		n--;
	endpoint->path = jaco_arena_strndup(&cli->arena, path, n);
	endpoint->base =
		strrchr(endpoint->path, '/') ? strrchr(endpoint->path, '/') + 1 : endpoint->path;
	endpoint->is_contents |= !*endpoint->base;
	return endpoint;
}

/* Parse "CONTAINER:PATH".  A local path may contain a colon if it starts with "/" or "./". */
static struct endpoint *cp_parse_endpoint(struct cli *cli, const char *text)
{
	struct endpoint *endpoint = jaco_arena_alloc(&cli->arena, sizeof(*endpoint));
	const char *colon = *text == '/' || *text == '.' ? NULL : strchr(text, ':');

	if (!colon)
		return cp_parse_path(cli, endpoint, text);
	endpoint->container = jaco_arena_strndup(&cli->arena, text, (size_t)(colon - text));
	return cp_parse_path(cli, endpoint,
			     colon[1] == '/' ? colon + 1
					     : jaco_arena_printf(&cli->arena, "/%s", colon + 1));
}

static bool cp_is_stdio(const struct endpoint *endpoint)
{
	return !endpoint->container && jaco_str_eq(endpoint->path, "-");
}

/* --- from the container --- */

static int cp_err_no_directory(const char *path, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s: no such directory on this machine",
			    path);
}

/* Open the destination directory and return its fd; @out_as receives the name within it. */
static int cp_open_destination(struct cli *cli, const struct endpoint *from,
			       const struct endpoint *to, bool is_dir, const char **out_as,
			       struct jaco_err *err)
{
	char whole[PATH_MAX];
	const char *path = to->path, *slash;
	struct stat st;
	bool exists = stat(path, &st) == 0;
	int fd;

	if (from->is_contents && *from->base && !is_dir)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s is not a directory", from->path);
	if (exists && !S_ISDIR(st.st_mode) && (is_dir || !S_ISREG(st.st_mode) || to->has_slash))
		return jaco_err_set(err, JACO_CONFLICT, "%s is %s here", path,
				    S_ISREG(st.st_mode) ? "a file"
							: "neither a file nor a directory");
	if (!exists && to->has_slash)
		return cp_err_no_directory(path, err);
	*out_as = from->is_contents ? "" : from->base;
	if (!exists || !S_ISDIR(st.st_mode)) {
		path = exists && realpath(path, whole) ? whole : path; /* follow symlinks */
		slash = strrchr(path, '/');
		*out_as = jaco_arena_strdup(&cli->arena, slash ? slash + 1 : path);
		path = !slash ? "."
		       : slash == path
			       ? "/"
			       : jaco_arena_strndup(&cli->arena, path, (size_t)(slash - path));
	}
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return cp_err_no_directory(path, err);
	return fd < 0 ? jaco_err_errno(err, "%s", path) : fd;
}

static void cp_print_summary(const struct cli *cli, const struct channel *channel,
			     uint64_t n_left_out)
{
	if (n_left_out > 0)
		fprintf(stderr, "Warning: skipped %llu devices, pipes or sockets\n",
			(unsigned long long)n_left_out);
	out_say(cli, "%scopied", channel_amount(channel));
}

static int cp_download(struct channel *channel, const struct endpoint *from,
		       const struct endpoint *to, struct jaco_err *err)
{
	struct cli *cli = channel->cli;
	struct tar_reader *reader = jaco_arena_alloc(&cli->arena, sizeof(*reader));
	struct unpack_options options = {.has_owners = cli_opt(cli, "archive")};
	uint64_t n_left_out = 0;
	jaco_auto(jaco_fd) int dir =
		cp_open_destination(cli, from, to, channel->is_dir, &options.as, err);

	*reader = (struct tar_reader){.read = stream_read_channel, .ctx = channel};
	if (dir < 0 || unpack(reader, dir, &options, &n_left_out, err) < 0 ||
	    stream_drain(channel, err) < 0)
		return -(int)err->code;
	cp_print_summary(cli, channel, n_left_out);
	return 0;
}

/* --- to the container --- */

static int cp_upload(struct channel *channel, const struct endpoint *from,
		     const struct endpoint *to, struct jaco_err *err)
{
	struct cli *cli = channel->cli;
	struct pack_options options = {.has_owners = cli_opt(cli, "archive"),
				       .is_followed = cli_opt(cli, "follow-link")};
	uint64_t n_left_out = 0;

	options.as = !channel->is_dir ? to->base : from->is_contents ? "." : from->base;
	if (pack(from->path, &options, stream_write_channel, channel, &n_left_out, err) < 0 ||
	    channel_finish(channel, err) < 0)
		return -(int)err->code;
	cp_print_summary(cli, channel, n_left_out);
	return 0;
}

/* --- command line --- */

static int cp_check_endpoints(const struct endpoint *from, const struct endpoint *to,
			      struct jaco_err *err)
{
	struct stat st;

	if (!from->container == !to->container)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "write one of the two as DEPLOYMENT/SERVICE:PATH, and the "
				    "other as a local path");
	if (jaco_str_eq(from->base, "..") || (to->container && jaco_str_eq(to->base, "..")))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s: write the name of the directory instead of ..",
				    jaco_str_eq(from->base, "..") ? from->path : to->path);
	if (!from->container && !cp_is_stdio(from) && lstat(from->path, &st) < 0)
		return errno == ENOENT
			       ? jaco_err_set(err, JACO_PATH_NOT_FOUND,
					      "%s does not exist on this machine", from->path)
			       : jaco_err_errno(err, "%s", from->path);
	return 0;
}

static int cp_transfer(struct channel *channel, const struct endpoint *from,
		       const struct endpoint *to, struct jaco_err *err)
{
	if (from->container)
		return cp_is_stdio(to) ? stream_copy_out(channel, err)
				       : cp_download(channel, from, to, err);
	if (!channel->is_dir && (to->has_slash || to->is_contents || cp_is_stdio(from)))
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "%s is not a directory in the container", to->path);
	return cp_is_stdio(from) ? stream_copy_in(channel, err) : cp_upload(channel, from, to, err);
}

int cp_run(struct cli *cli, struct jaco_err *err)
{
	const struct endpoint *from = cp_parse_endpoint(cli, cli_arg(cli, 0));
	const struct endpoint *to = cp_parse_endpoint(cli, cli_arg(cli, 1));
	const struct endpoint *remote = from->container ? from : to;
	struct wire_replica_row row;
	struct wire_exec_open open = {
		.path = remote->path, .into = to->container, .follow = cli_opt(cli, "follow-link")};
	struct channel channel;
	int rc;

	if (cp_check_endpoints(from, to, err) < 0 ||
	    pick_container(cli, remote->container, false, &row, err) < 0)
		return -(int)err->code;
	open.node = row.node;
	open.replica = row.id;
	rc = channel_open(&channel, cli, &open, err);
	if (rc >= 0)
		rc = cp_transfer(&channel, from, to, err);
	channel_close(&channel);
	return rc < 0 ? jaco_err_wrap(err, "%s:%s", row.id, remote->path) : 0;
}
