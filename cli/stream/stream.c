/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/stream/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define CHUNK_BYTES 32768

int stream_read_stdin(void *ctx, void *out, size_t n, struct jaco_err *err)
{
	for (char *at = out; n > 0;) {
		ssize_t got = read(STDIN_FILENO, at, n);

		if (got == 0)
			return jaco_err_set(
				err, JACO_PARSE_FAILED,
				"the archive on standard input is incomplete, or needs zcat");
		if (got < 0 && errno != EINTR)
			return jaco_err_errno(err, "standard input");
		at += got > 0 ? got : 0;
		n -= got > 0 ? (size_t)got : 0;
	}
	return 0;
}

static int stream_write_stdout(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	return jaco_fd_write(STDOUT_FILENO, data, n, -1) < 0
		       ? jaco_err_errno(err, "standard output")
		       : 0;
}

int stream_read_channel(void *ctx, void *out, size_t n, struct jaco_err *err)
{
	for (char *at = out; n > 0;) {
		int64_t some = channel_read_some(ctx, at, n, err);

		if (some < 0)
			return (int)some;
		if (some == 0)
			return jaco_err_set(err, JACO_UNAVAILABLE, "the archive is incomplete");
		at += some;
		n -= (size_t)some;
	}
	return 0;
}

int stream_write_channel(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	return channel_write(ctx, data, n, err);
}

int stream_drain(struct channel *channel, struct jaco_err *err)
{
	char data[CHUNK_BYTES];
	int64_t n;

	do
		n = channel_read_some(channel, data, sizeof(data), err);
	while (n > 0);
	return (int)n;
}

int stream_copy_out(struct channel *channel, struct jaco_err *err)
{
	struct tar_pass pass = {
		.read = stream_read_channel, .from = channel, .write = stream_write_stdout};
	struct tar_reader *reader = jaco_arena_alloc(&channel->cli->arena, sizeof(*reader));

	*reader = (struct tar_reader){.read = tar_pass, .ctx = &pass};
	return tar_skip_all(reader, err) < 0 ? -(int)err->code : stream_drain(channel, err);
}

int stream_create_output(const char *path, struct jaco_err *err)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd >= 0)
		return fd;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "cannot create %s: %s. Choose another file with --output", path,
			    strerror(errno));
}

int stream_close_output(int take_fd, const char *path, int rc, struct jaco_err *err)
{
	if (rc >= 0 && fsync(take_fd) < 0) /* the user may discard the original next */
		rc = jaco_err_errno(err, "%s", path);
	if (close(take_fd) < 0 && rc >= 0)
		rc = jaco_err_errno(err, "%s", path);
	if (rc < 0)
		(void)unlink(path);
	return rc;
}

static int stream_copy_to_fd(struct channel *channel, int fd, uint64_t total, struct jaco_err *err)
{
	char data[CHUNK_BYTES];
	int64_t n;

	if (!isatty(fd))
		channel_show_progress(channel, total);
	while ((n = channel_read_some(channel, data, sizeof(data), err)) > 0)
		if (jaco_fd_write(fd, data, (size_t)n, -1) < 0)
			return jaco_err_errno(err, "cannot write the backup");
	return (int)n;
}

int stream_download(struct channel *channel, const char *path, uint64_t total, struct jaco_err *err)
{
	int fd;

	if (jaco_str_eq(path, "-"))
		return stream_copy_to_fd(channel, STDOUT_FILENO, total, err);
	fd = stream_create_output(path, err);
	if (fd < 0)
		return fd;
	return stream_close_output(fd, path, stream_copy_to_fd(channel, fd, total, err), err);
}
