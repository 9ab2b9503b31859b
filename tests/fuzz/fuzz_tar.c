/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_tar.c - any bytes as a tar archive, for jaco cp and for each filter on the stream reader. */
#include <string.h>

#include "cli/stream/tar.h"
#include "daemons/imaged/archive/inventory.h"
#include "daemons/imaged/archive/splice.h"
#include "daemons/runtimed/outside/sieve.h"
#include "daemons/runtimed/outside/written.h"
#include "libjaco/base/assert.h"
#include "libjaco/engine/owners.h"
#include "libjaco/model/image_filter.h"

struct input {
	const uint8_t *data;
	size_t n;
};

/* Appends its result to @out, feeding @step bytes at a time.  False: the archive is refused. */
typedef bool filter_fn(struct input in, size_t step, struct jaco_buf *out);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static int take(void *ctx, void *out, size_t n, struct jaco_err *err)
{
	struct input *input = ctx;

	if (n > input->n)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the end");
	memcpy(out, input->data, n);
	input->data += n;
	input->n -= n;
	return 0;
}

static int forget(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	return 0;
}

/* Returns 0 if the archive is complete. */
static int read_entries(struct input in)
{
	struct tar_reader reader = {.read = take, .ctx = &in};
	struct jaco_err err = JACO_ERR_INIT;
	int rc;

	while ((rc = tar_next(&reader, &err)) > 0)
		(void)tar_put(forget, NULL, &reader.entry, &err);
	return rc;
}

static bool map_owners(struct input in, size_t step, struct jaco_buf *out)
{
	struct owners owners = {.uid = 100000, .gid = 100000};

	for (size_t at = 0; at < in.n; at += step)
		owners_pass(&owners, in.data + at, JACO_MIN(step, in.n - at), out);
	owners_fini(&owners);
	JACO_ASSERT(out->n <= in.n);
	return true;
}

static void collect(void *ctx, const void *data, size_t n)
{
	jaco_buf_add(ctx, data, n);
}

static bool drop_layers(struct input in, size_t step, struct jaco_buf *out)
{
	static const char *const layers[] = {
		"sha256:856bedd79a2057b59267fb4c5f78d81e05470e4643af91ee0faa1c9da7cdd0ba"};
	jaco_auto(jaco_image_archive) struct jaco_image_archive survey = {.file = NULL};
	struct jaco_image_filter thin;

	for (size_t at = 0; at < in.n; at += step)
		jaco_image_archive_feed(&survey, in.data + at, JACO_MIN(step, in.n - at));
	jaco_image_archive_end(&survey);
	(void)jaco_image_archive_lacks_layer(&survey);
	jaco_image_filter_begin(&thin, layers, 1, in.n & 1, &survey, collect, out);
	for (size_t at = 0; at < in.n; at += step)
		jaco_image_filter_feed(&thin, in.data + at, JACO_MIN(step, in.n - at));
	JACO_ASSERT(out->n <= in.n);
	return true;
}

static int splice_archive(struct splice *splice, struct input in, size_t step, struct jaco_buf *out)
{
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t at = 0; at < in.n; at += step)
		if (splice_feed(splice, in.data + at, JACO_MIN(step, in.n - at), out, &err) < 0)
			return jaco_err_pass(&err);
	return splice_end(splice, out, &err);
}

/* The first half is the received archive, and the second one the local archive. */
static bool splice_halves(struct input in, size_t step, struct jaco_buf *out)
{
	struct splice splice = {.is_local = false};
	int rc = splice_archive(&splice, (struct input){in.data, in.n / 2}, step, out);

	if (rc == -JACO_IMAGE_NOT_FOUND)
		rc = splice_archive(&splice, (struct input){in.data + in.n / 2, in.n - in.n / 2},
				    step, out);
	splice_fini(&splice);
	return rc == 0;
}

/* The input is both the image and the export. */
static bool find_damage(struct input in, size_t step, struct jaco_buf *out)
{
	struct inventory *inventory = inventory_new();
	bool is_intact;

	for (size_t at = 0; at < in.n; at += step)
		(void)inventory_feed_image(inventory, in.data + at, JACO_MIN(step, in.n - at));
	for (size_t at = 0; at < in.n; at += step)
		inventory_feed_export(inventory, in.data + at, JACO_MIN(step, in.n - at));
	is_intact = !inventory_find_damage(inventory);
	inventory_free(inventory);
	return is_intact;
}

static bool admit_data(void *ctx, const struct sieve_entry *entry)
{
	written_add(ctx, entry->path, entry->kind != SIEVE_DIRECTORY);
	return written_is_data(entry->path);
}

/* Its names also serve as the engine's list of changes. */
static bool sift_data(struct input in, size_t step, struct jaco_buf *out)
{
	struct written written = {.n = 0};
	struct sieve sieve = {.base = "", .admit = admit_data, .ctx = &written};
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t at = 0; at < in.n && !err.code; at += step)
		(void)sieve_feed(&sieve, in.data + at, JACO_MIN(step, in.n - at), out, &err);
	JACO_ASSERT(out->n <= in.n && out->n == sieve.n_passed);
	JACO_ASSERT(!sieve.is_complete || out->n % JACO_TAR_BLOCK == 0);
	written_select(&written, &(struct jaco_strings){.n = 0});
	written_fini(&written);
	sieve_fini(&sieve);
	return !err.code;
}

/* The id is that of the first file.  The index has no tag, and a reader that knows pax and long
 * names finds a complete archive. */
static bool verify_image(struct input in, size_t step, struct jaco_buf *out)
{
	static const char blobs[] = "blobs/sha256/";
	size_t skip = in.n > strlen(blobs) && memcmp(in.data, blobs, strlen(blobs)) == 0
			      ? strlen(blobs)
			      : 0;
	char id[sizeof("sha256:") + 64] = "sha256:";
	struct splice splice = {.verify.only_id = id};
	const char *index = NULL;
	int rc;

	memcpy(id + strlen(id), in.data + skip, JACO_MIN(in.n - skip, (size_t)64));
	rc = splice_archive(&splice, in, step, out);
	splice_fini(&splice);
	if (rc < 0)
		return false;
	for (size_t at = 0; at < out->n; at += JACO_TAR_BLOCK)
		if (strncmp(out->data + at, "manifest.json", JACO_TAR_BLOCK) == 0)
			index = out->data + at + JACO_TAR_BLOCK;
	JACO_ASSERT(index && !strstr(index, "RepoTags"));
	JACO_ASSERT(read_entries((struct input){(const uint8_t *)out->data, out->n}) == 0);
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static filter_fn *const filters[] = {map_owners,   drop_layers, splice_halves,
					     verify_image, find_damage, sift_data};
	struct input in = {.data = data, .n = n};

	(void)read_entries(in);
	for (size_t i = 0; n > 0 && i < JACO_ARRAY_SIZE(filters); i++) {
		jaco_auto(jaco_buf) struct jaco_buf whole = JACO_BUF_INIT, pieces = JACO_BUF_INIT;
		bool is_accepted = filters[i](in, n, &whole);

		JACO_ASSERT(filters[i](in, 7 + 3 * (size_t)data[n - 1], &pieces) == is_accepted);
		JACO_ASSERT(whole.n == pieces.n);
		JACO_ASSERT(whole.n == 0 || memcmp(whole.data, pieces.data, whole.n) == 0);
	}
	return 0;
}
