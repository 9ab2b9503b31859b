/* SPDX-License-Identifier: Apache-2.0
 *
 * ship.c - streams the output of docker save in chunks; the node acknowledges each chunk when its
 * engine has room for more. */
#include "cli/image/ship.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "cli/command/program.h"
#include "cli/stream/channel.h"
#include "cli/terminal/out.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/constraint.h"
#include "libjaco/model/image_filter.h"
#include "libjaco/wire/pins.h"

#define CHUNK_BYTES   (128u << 10)
#define CHUNKS_MAX    8 /* in flight */
#define SESSION_BYTES 16
#define MIB           (1ull << 20)

struct ship {
	struct cli *cli;
	const struct ship_image *image;
	char session[2 * SESSION_BYTES + 1];
	pid_t pid; /* of docker save; 0: not running */
	int fd;
	struct jaco_io io;
	bool is_done;
	bool is_relayed; /* relaying the archive from image->from or image->write */
	unsigned n_in_flight;
	uint64_t bytes, bytes_shown;
	struct wire_strs layers;       /* as the local engine reports them */
	struct jaco_image_filter thin; /* filters out the layers that the node has */
	struct jaco_buf ready;         /* the filter's output */
	size_t n_there;                /* the lowest layers, which the node already has */
	bool is_surveying;             /* the first of two passes, on the containerd store */
	struct jaco_image_archive survey;
	const char *platform; /* of the nodes, if this machine has another one; else NULL */
	bool names_platform;  /* docker save has failed without it */
	char node[JACO_HOST_MAX + 1];
	struct jaco_err *err;
};

const char *ship_engine(struct jaco_err *err)
{
	static const char *const engines[] = {"docker", "podman"};
	char version[64];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(engines); i++) {
		const char *const argv[] = {engines[i], "version", "-f", "{{.Server.Version}}",
					    NULL};
		const char *const plain[] = {engines[i], "version", "-f", "{{.Client.Version}}",
					     NULL};

		if (program_first_line(i ? plain : argv, version, sizeof(version)))
			return engines[i];
	}
	jaco_err_set(err, JACO_UNAVAILABLE,
		     "neither Docker nor Podman is responding on this machine");
	return NULL;
}

int ship_find(struct ship_image *image, struct jaco_err *err)
{
	static const char *const engines[] = {"docker", "podman"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(engines); i++) {
		const char *const argv[] = {engines[i], "image",     "inspect", "-f",
					    "{{.Id}}",  image->name, NULL};

		image->engine = engines[i];
		if (program_first_line(argv, image->id, sizeof(image->id)))
			return 0;
	}
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "no container engine on this machine has image %s", image->name);
}

const char *ship_local_arch(struct cli *cli)
{
	struct utsname name;

	return uname(&name) < 0 ? "" : jaco_arena_strdup(&cli->arena, jaco_arch_name(name.machine));
}

struct ship_platform ship_find_platform(struct cli *cli)
{
	struct wire_range req = {.prefix = "/node/"};
	struct jaco_err ignored = JACO_ERR_INIT;
	const char *own = ship_local_arch(cli), *arch = NULL, *name;
	bool is_mixed = false;
	struct wire_ranged got;
	struct wire_node node;

	if (cli_call(cli, &wire_raftd_kv_range, &req, &got, &ignored) < 0)
		return (struct ship_platform){NULL, NULL};
	for (size_t i = 0; i < got.entries.n; i++) {
		const struct wire_bin *value = &got.entries.v[i].value;

		if (jaco_unpack(&wire_node_desc, value->data, value->n, &cli->arena, &node,
				&ignored) < 0 ||
		    !node.arch)
			return (struct ship_platform){NULL, NULL};
		is_mixed = is_mixed || (arch && !jaco_str_eq(arch, node.arch));
		arch = !arch || jaco_str_eq(node.arch, own) ? node.arch : arch;
	}
	name = arch ? jaco_arena_printf(&cli->arena, "linux/%s", arch) : NULL;
	return (struct ship_platform){jaco_str_eq(arch, own) ? NULL : name, is_mixed ? name : NULL};
}

/* --- image lookup --- */

struct lookup {
	const struct wire_pin *pin; /* only its image counts; may be NULL */
	bool exists;
	uint64_t newest; /* creation time */
};

static void ship_on_lookup_row(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct lookup *lookup = ctx;

	if (!row->id || (lookup->pin && row->pin && !jaco_pins_is_same(lookup->pin, row->pin)))
		return;
	lookup->exists = true;
	lookup->newest = JACO_MAX(lookup->newest, row->created);
}

static struct lookup ship_lookup(struct cli *cli, const struct wire_image_query *query)
{
	struct lookup lookup = {.newest = 0};

	(void)cli_stream(cli, &wire_imaged_image_list, query, ship_on_lookup_row, &lookup, NULL);
	return lookup;
}

bool ship_exists(struct cli *cli, const char *name)
{
	return ship_lookup(cli, &(struct wire_image_query){.image = name, .expect = true}).exists;
}

bool ship_has_recorded(struct cli *cli, const struct wire_pin *pin)
{
	const char *names[] = {pin->image, pin->content, pin->id};
	struct lookup lookup = {.pin = pin};

	for (size_t i = 0; !lookup.exists && i < JACO_ARRAY_SIZE(names) && names[i]; i++) {
		struct wire_image_query query = {.image = names[i], .expect = true};

		(void)cli_stream(cli, &wire_imaged_image_list, &query, ship_on_lookup_row, &lookup,
				 NULL);
	}
	return lookup.exists;
}

bool ship_is_newer(struct cli *cli, const char *name, const char *than)
{
	return ship_lookup(cli, &(struct wire_image_query){.image = name}).newest >
	       ship_lookup(cli, &(struct wire_image_query){.image = than}).newest;
}

/* --- transfer --- */

static void ship_finish(struct ship *ship, const struct jaco_err *err)
{
	if (err && ship->err->code == JACO_OK)
		*ship->err = *err;
	ship->is_done = true;
}

static void ship_print_progress(struct ship *ship)
{
	if (!ship->cli->is_tty || ship->cli->is_quiet || ship->bytes < ship->bytes_shown + 4 * MIB)
		return;
	ship->bytes_shown = ship->bytes;
	fprintf(stderr, "\r%s: %llu MiB sent\033[K", ship->image->what,
		(unsigned long long)(ship->bytes / MIB));
}

static void ship_on_sent(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct ship *ship = ctx;

	ship->n_in_flight--;
	if (ship->is_done)
		return;
	if (err && err->code != JACO_UNAVAILABLE)
		ship_finish(ship, err);
	else if (ship->pid > 0) /* if a chunk is rejected, image.put reports why */
		jaco_io_set(&ship->io, err ? 0 : JACO_IO_READ);
}

static void ship_send_chunk(struct ship *ship, const void *data, size_t n, bool is_end)
{
	struct wire_image_send chunk = {
		.session = ship->session, .data = {.data = data, .n = n}, .end = is_end};

	ship->n_in_flight++;
	ship->bytes += n;
	(void)jaco_client_call(&ship->cli->client, &wire_imaged_image_send, &chunk, 0, ship_on_sent,
			       ship);
	ship_print_progress(ship);
}

static void ship_on_filtered(void *ctx, const void *data, size_t n)
{
	jaco_buf_add(&((struct ship *)ctx)->ready, data, n);
}

static void ship_filter_and_send(struct ship *ship, const void *data, size_t n)
{
	jaco_buf_reset(&ship->ready);
	jaco_image_filter_feed(&ship->thin, data, n);
	if (ship->ready.n)
		ship_send_chunk(ship, ship->ready.data, ship->ready.n, false);
}

static void ship_start_save(struct ship *ship);

/* Of a pulled image, containerd's store wants to export this machine's platform, which it may not
 * have.  Naming another one is only the second try, because it changes the id of the image. */
static void ship_end_survey(struct ship *ship, bool is_saved)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_fd_close(&ship->fd);
	jaco_image_archive_end(&ship->survey);
	if (is_saved && !jaco_image_archive_lacks_layer(&ship->survey)) {
		ship->is_surveying = false;
		ship_start_save(ship);
		return;
	}
	if (ship->platform && !ship->names_platform) {
		ship->names_platform = true;
		jaco_image_archive_fini(&ship->survey);
		memset(&ship->survey, 0, sizeof(ship->survey));
		ship_start_save(ship);
		return;
	}
	if (is_saved)
		jaco_err_set(&err, JACO_IMAGE_NOT_FOUND,
			     "Docker on this machine lacks a layer of the image, and cannot export "
			     "it. If it is in a registry, let the nodes pull it from there");
	else
		jaco_err_set(&err, JACO_INTERNAL, "docker save %s failed", ship->image->what);
	if (ship->platform)
		jaco_err_detail(&err, "hint",
				"the nodes run %s. Pull the image with --platform %s; to export "
				"that, you need Docker 28 or later",
				ship->platform, ship->platform);
	ship_finish(ship, &err);
}

/* A pipe holds less than a chunk, so send whatever one read returns. */
static void ship_on_archive(struct jaco_io *io, unsigned events, void *ctx)
{
	static char data[CHUNK_BYTES];
	struct ship *ship = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	ssize_t n = read(io->fd, data, sizeof(data));
	pid_t pid = ship->pid;

	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n > 0 && ship->is_surveying) {
		jaco_image_archive_feed(&ship->survey, data, (size_t)n);
		return;
	}
	if (n > 0) {
		ship_filter_and_send(ship, data, (size_t)n);
		if (ship->n_in_flight >= CHUNKS_MAX)
			jaco_io_set(io, 0);
		return;
	}
	jaco_io_stop(io);
	ship->pid = 0;
	if (ship->is_surveying) {
		ship_end_survey(ship, program_wait_ok(pid));
	} else if (!program_wait_ok(pid)) {
		jaco_err_set(&err, JACO_INTERNAL, "%s save %s failed", ship->image->engine,
			     ship->image->what);
		ship_finish(ship, &err);
	} else {
		ship_send_chunk(ship, NULL, 0, true);
	}
}

static void ship_start_save(struct ship *ship)
{
	const char *const argv[] = {ship->image->engine, "save",
				    ship->image->id,     ship->names_platform ? "--platform" : NULL,
				    ship->platform,      NULL};
	struct jaco_err err = JACO_ERR_INIT;

	jaco_image_filter_begin(&ship->thin, ship->layers.v, ship->n_there,
				ship->n_there == ship->layers.n, &ship->survey, ship_on_filtered,
				ship);
	ship->pid = program_start(argv, &ship->fd, &err);
	if (ship->pid < 0) {
		ship_finish(ship, &err);
		return;
	}
	jaco_io_start(&ship->cli->loop, &ship->io, ship->fd, JACO_IO_READ, ship_on_archive, ship);
}

/* Only that store compresses layers, and can have an image without all of them. */
static bool ship_has_containerd_store(const struct ship_image *image)
{
	const char *const argv[] = {"docker", "info", "-f", "{{.DriverStatus}}", NULL};
	char status[512];

	return jaco_str_eq(image->engine, "docker") &&
	       program_first_line(argv, status, sizeof(status)) && strstr(status, "io.containerd.");
}

static void ship_on_put_event(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct ship *ship = ctx;

	jaco_str_copy(ship->node, sizeof(ship->node), row->node);
	if (row->id || ship->pid || ship->is_relayed)
		return;
	if (ship->image->write && row->layers.n + 1 < ship->layers.n) {
		jaco_err_set(ship->err, JACO_IMAGE_NOT_FOUND, "the node lacks earlier layers");
		ship_finish(ship, NULL);
	} else if (ship->image->from || ship->image->write) {
		ship->is_relayed = true;
	} else {
		ship->n_there = JACO_MIN(row->layers.n, ship->layers.n);
		ship->is_surveying = ship_has_containerd_store(ship->image);
		ship_start_save(ship);
	}
}

/* Relay one chunk.  The read runs the event loop. */
static void ship_relay_chunk(struct ship *ship)
{
	static char data[CHUNK_BYTES];
	struct jaco_err err = JACO_ERR_INIT;
	int64_t n = channel_read_some(ship->image->from, data, sizeof(data), &err);

	if (ship->is_done)
		return;
	ship->is_relayed = n > 0;
	if (n < 0)
		ship_finish(ship, &err);
	else
		ship_send_chunk(ship, data, (size_t)n, n == 0);
}

/* Collect small writes into chunks.  The event loop runs while the node is behind. */
static int ship_on_written(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	struct ship *ship = ctx;

	jaco_buf_add(&ship->ready, data, n);
	while (ship->ready.n >= CHUNK_BYTES && !ship->is_done) {
		if (ship->n_in_flight >= CHUNKS_MAX) {
			jaco_loop_once(&ship->cli->loop, 1000);
			continue;
		}
		ship_send_chunk(ship, ship->ready.data, CHUNK_BYTES, false);
		jaco_buf_consume(&ship->ready, CHUNK_BYTES);
	}
	return ship->is_done ? jaco_err_set(err, JACO_UNAVAILABLE, "the upload has ended") : 0;
}

static void ship_write_archive(struct ship *ship)
{
	struct jaco_err err = JACO_ERR_INIT;

	ship->is_relayed = false;
	if (ship->image->write(ship->image->ctx, ship_on_written, ship, &err) < 0)
		ship_finish(ship, &err);
	else
		ship_send_chunk(ship, ship->ready.data, ship->ready.n, true);
}

static void ship_on_put_end(void *ctx, const void *reply, const struct jaco_err *err)
{
	ship_finish(ctx, err);
}

/* Digests of the unpacked layers; empty if the engine does not report them. */
static struct wire_strs ship_list_layers(struct cli *cli, const struct ship_image *image)
{
	const char *const argv[] = {
		image->engine, "image", "inspect", "-f", "{{range .RootFS.Layers}}{{.}} {{end}}",
		image->id,     NULL};
	const char **v = jaco_arena_alloc_n(&cli->arena, JACO_IMAGE_FILTER_MAX, sizeof(*v));
	char *text = jaco_arena_alloc(&cli->arena, JACO_IMAGE_FILTER_MAX * SHIP_ID_BYTES),
	     *save = NULL;
	struct wire_strs layers = {.v = v};

	if (image->write)
		return image->layers;
	if (image->from || !program_first_line(argv, text, JACO_IMAGE_FILTER_MAX * SHIP_ID_BYTES))
		return layers;
	for (char *word = strtok_r(text, " \n", &save); word && layers.n < JACO_IMAGE_FILTER_MAX;
	     word = strtok_r(NULL, " \n", &save))
		v[layers.n++] = word;
	return layers;
}

/* @layers: digests offered to the node, which reports the ones it already has. */
static int ship_send_once(struct cli *cli, const struct ship_image *image, struct wire_strs layers,
			  uint64_t *out_saved, struct jaco_err *err)
{
	struct ship ship = {.cli = cli,
			    .image = image,
			    .fd = -1,
			    .err = err,
			    .ready = JACO_BUF_INIT,
			    .layers = layers};
	struct wire_image_put req = {
		.session = ship.session, .image = image->name, .id = image->id, .layers = layers};

	if (cli_connect(cli, err) < 0)
		return -(int)err->code;
	if (image->engine) /* not in a callback, since it runs the loop */
		ship.platform = ship_find_platform(cli).foreign;
	jaco_err_clear(err);
	jaco_random_hex(ship.session, SESSION_BYTES);
	(void)jaco_client_stream(&cli->client, &wire_imaged_image_put, &req, ship_on_put_event,
				 ship_on_put_end, &ship);
	while (!ship.is_done || (err->code == JACO_OK && ship.n_in_flight))
		if (ship.is_relayed && !ship.is_done && ship.n_in_flight < CHUNKS_MAX)
			(image->write ? ship_write_archive : ship_relay_chunk)(&ship);
		else
			jaco_loop_once(&cli->loop, 1000);
	jaco_io_stop(&ship.io);
	jaco_fd_close(&ship.fd); /* a remaining writer gets SIGPIPE */
	if (ship.pid > 0)
		(void)program_wait_ok(ship.pid);
	if (ship.bytes_shown)
		fputs("\r\033[K", stderr);
	jaco_buf_fini(&ship.ready);
	jaco_image_archive_fini(&ship.survey);
	*out_saved = ship.thin.n_saved;
	if (err->code != JACO_OK) {
		/* drop the pending calls, whose callbacks point to this stack frame */
		jaco_client_close(&cli->client);
		cli->is_connected = false;
		return jaco_err_wrap(err, "%s", image->what);
	}
	if (image->write)
		return 1;
	if (ship.bytes)
		out_say(cli, "%s: sent to node %s, %llu MiB%s", image->what, ship.node,
			(unsigned long long)((ship.bytes + MIB - 1) / MIB),
			ship.thin.n_saved ? "; the node had the other layers" : "");
	else
		out_say(cli, "%s: node %s already has it", image->what, ship.node);
	return ship.bytes > 0;
}

/* If the engine rejects an archive with omitted layers, send the complete archive. */
int ship_send(struct cli *cli, const struct ship_image *image, struct jaco_err *err)
{
	uint64_t saved = 0;
	int rc = ship_send_once(cli, image, ship_list_layers(cli, image), &saved, err);

	return rc < 0 && saved ? ship_send_once(cli, image, (struct wire_strs){.n = 0}, &saved, err)
			       : rc;
}
