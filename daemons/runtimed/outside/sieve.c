/* SPDX-License-Identifier: Apache-2.0
 *
 * Extended headers (POSIX.1-2008, pax; GNU long names) are held until their entry is known. */
#include "daemons/runtimed/outside/sieve.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define HELD_MAX       (256u << 10)
#define SIZE_MAX_BYTES (UINT64_C(1) << 50)

static int sieve_refuse(struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PARSE_FAILED, "the engine sent an invalid archive");
}

/* Engines write "a/b", "./a/b", "/a/b" or "a/b/". */
static const char *sieve_join(const char *base, const char *name, struct jaco_buf *out)
{
	size_t n;

	name += name[0] == '.' && (name[1] == '/' || !name[1]);
	name += strspn(name, "/");
	n = strlen(name);
	n -= n > 0 && name[n - 1] == '/';
	jaco_buf_printf(out, "%s%s%.*s", base, n ? "/" : "", (int)n, name);
	return jaco_buf_str(out);
}

static bool sieve_admits(struct sieve *sieve, uint64_t seconds)
{
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf link = JACO_BUF_INIT;
	const struct jaco_tar_head *head = &sieve->reader.head;
	uint64_t size = sieve->entry.size;
	struct sieve_entry entry = {
		.kind = head->type == '5'   ? SIEVE_DIRECTORY
			: head->type == '2' ? SIEVE_SYMLINK
			: head->type == '1' ? SIEVE_LINK
					    : SIEVE_FILE,
		.bytes = sieve->held.n + size + -size % JACO_TAR_BLOCK,
		.modified_ms = (int64_t)JACO_MIN(seconds, (uint64_t)INT64_MAX / 1000) * 1000};

	entry.path = sieve_join(sieve->base, sieve->entry.path, &path);
	entry.link =
		entry.kind == SIEVE_LINK ? sieve_join(sieve->base, sieve->entry.link, &link) : NULL;
	return strchr("01257", head->type) /* also NUL */ && sieve->admit(sieve->ctx, &entry);
}

static void sieve_pass(struct sieve *sieve, const void *data, size_t n, struct jaco_buf *out)
{
	if (!sieve->is_passing)
		return;
	jaco_buf_add(out, data, n);
	sieve->n_passed += n;
}

static bool sieve_read_head(struct sieve *sieve, struct jaco_buf *out)
{
	static const char zeros[JACO_TAR_BLOCK];
	const struct jaco_tar_head *head = &sieve->reader.head;
	uint64_t size, seconds;

	sieve->is_complete = memcmp(head, zeros, sizeof(zeros)) == 0;
	if (sieve->is_complete)
		return true;
	if (!jaco_tar_is_sealed(head) || !jaco_tar_number(head->size, sizeof(head->size), &size) ||
	    size > SIZE_MAX_BYTES)
		return false;
	jaco_buf_add(&sieve->held, head, sizeof(*head));
	sieve->extension = jaco_tar_is_extension(head) ? head->type : '\0';
	if (sieve->extension) {
		sieve->extension_at = sieve->held.n;
		sieve->reader.left = size;
		return sieve->held.n + size <= HELD_MAX;
	}
	if (!jaco_tar_number(head->mtime, sizeof(head->mtime), &seconds))
		seconds = 0; /* before 1970 */
	if (!jaco_tar_complete(&sieve->entry, head) || sieve->entry.size > SIZE_MAX_BYTES)
		return false;
	sieve->reader.left = sieve->entry.size;
	sieve->is_passing = sieve_admits(sieve, seconds);
	sieve_pass(sieve, sieve->held.data, sieve->held.n, out);
	jaco_buf_reset(&sieve->held);
	jaco_tar_reset(&sieve->entry);
	return true;
}

int sieve_feed(struct sieve *sieve, const void *data, size_t n, struct jaco_buf *out,
	       struct jaco_err *err)
{
	while (n > 0 && !sieve->is_complete) {
		enum jaco_tar_part part;
		size_t taken = jaco_tar_take(&sieve->reader, data, n, &part);
		bool is_body = part == JACO_TAR_CONTENT || part == JACO_TAR_PADDING;

		if (part == JACO_TAR_HEAD && !sieve_read_head(sieve, out))
			return sieve_refuse(err);
		if (is_body && sieve->extension)
			jaco_buf_add(&sieve->held, data, taken);
		else if (is_body)
			sieve_pass(sieve, data, taken, out);
		if (part == JACO_TAR_CONTENT && sieve->extension && !sieve->reader.left &&
		    !jaco_tar_extend(&sieve->entry, sieve->extension,
				     sieve->held.data + sieve->extension_at,
				     sieve->held.n - sieve->extension_at))
			return sieve_refuse(err);
		data = (const char *)data + taken;
		n -= taken;
	}
	return 0;
}

void sieve_fini(struct sieve *sieve)
{
	jaco_buf_fini(&sieve->held);
	memset(sieve, 0, sizeof(*sieve));
}
