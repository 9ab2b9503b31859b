/* SPDX-License-Identifier: Apache-2.0
 *
 * attach.h - opens a two-way stream to a command, a port or the files of a container.
 *
 * The engine upgrades the HTTP request that starts a command to a raw stream (Docker Engine API,
 * "Start an exec instance"), so each attachment has its own connection.  A command without a
 * terminal cannot be killed from here: it only sees EOF on stdin. */
#pragma once

#include "libjaco/engine/engine.h"

/* Limit of the input that is queued for the command. */
#define ENGINE_ATTACH_WAITING (64u << 10)

struct engine_attach_spec {
	const struct jaco_strings *command, *env; /* env may be empty */
	const char *user, *workdir;               /* NULL: the container's */
	bool has_terminal;
};

struct engine_attach_ops {
	void (*on_output)(void *ctx, bool is_stderr, const void *data, size_t n);
	/* The engine reports that the command has started.  May be NULL. */
	void (*on_start)(void *ctx);
	/* The last callback, called once: with the exit status, or with @err. */
	void (*on_end)(void *ctx, int status, const struct jaco_err *err);
};

struct engine_attach;

/* @spec is borrowed for this call, @ops for the attachment's life. */
struct engine_attach *engine_attach(struct engine *engine, const char *container,
				    const struct engine_attach_spec *spec,
				    const struct engine_attach_ops *ops, void *ctx);

/* Attach to the main process of a container.  on_start means that the caller may now start the
 * container; on_end is called when the container exits. */
struct engine_attach *engine_attach_container(struct engine *engine, const char *container,
					      bool has_terminal,
					      const struct engine_attach_ops *ops, void *ctx);

/* Connect to @address and @port.  The connection is made by this process, not by the engine. */
struct engine_attach *engine_attach_port(struct engine *engine, uint32_t address, uint16_t port,
					 const struct engine_attach_ops *ops, void *ctx);

struct engine_archive_spec {
	const char *path; /* in the container, absolute */
	bool is_written;  /* unpack an archive at @path; false: read @path as an archive */
	bool is_followed; /* when reading, follow a symlink at the end of @path */
	void (*on_kind)(void *ctx, bool is_dir); /* type of @path, before on_start; or NULL */
};

/* Read or write a file or directory as a tar archive (POSIX.1 pax).  The engine packs and unpacks
 * it, so the image needs no tools.
 *
 * An archive is unpacked in @path if that is a directory.  Otherwise it is unpacked in the parent
 * directory and must contain the name.  on_end() confirms the write.  Errors: PATH_NOT_FOUND. */
struct engine_attach *engine_archive(struct engine *engine, const char *container,
				     const struct engine_archive_spec *spec,
				     const struct engine_attach_ops *ops, void *ctx);

/* Disconnect without a callback.  Its terminal's programs get SIGHUP.  Accepts NULL. */
void engine_attach_cancel(struct engine_attach *attach);

/* Write to stdin.  Only after on_start. */
void engine_attach_write(struct engine_attach *attach, const void *data, size_t n);

/* Close stdin once the queued input has been sent. */
void engine_attach_finish(struct engine_attach *attach);

/* False while the input queue is full or the terminal is being resized. */
bool engine_attach_has_room(const struct engine_attach *attach);

void engine_attach_resize(struct engine_attach *attach, uint32_t rows, uint32_t columns);

/* Pause the output while the reader is slow. */
void engine_attach_pause(struct engine_attach *attach, bool on);
