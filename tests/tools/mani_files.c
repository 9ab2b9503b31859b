/* SPDX-License-Identifier: Apache-2.0
 *
 * mani_files.c - reading whole files for the manifest tests. */
#include "tests/tools/mani_files.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/variables/dotenv.h"

#define MISSING_MAX 500

int mani_read_file(void *ctx, const char *path, struct jaco_arena *arena, struct jaco_document *out,
		   struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf data = JACO_BUF_BOUND(2 * JACO_YAML_BYTES_MAX);
	char chunk[16384];
	size_t n;
	FILE *file = fopen(path, "re");

	(void)ctx;
	if (!file)
		return jaco_err_set(err, errno == ENOENT ? JACO_UNAVAILABLE : JACO_INTERNAL,
				    "%.200s: %s", path, strerror(errno));
	while ((n = fread(chunk, 1, sizeof(chunk), file)) > 0)
		jaco_buf_add(&data, chunk, n);
	if (ferror(file)) {
		(void)fclose(file);
		return jaco_err_set(err, JACO_INTERNAL, "%.200s: cannot be read", path);
	}
	(void)fclose(file);
	out->name = path;
	out->n = data.n;
	out->data = jaco_arena_memdup(arena, jaco_buf_str(&data), data.n + 1);
	return 0;
}

static size_t name_length(const char *text)
{
	size_t n = 0;

	while (jaco_ascii_is_alnum(text[n]) || text[n] == '_')
		n++;
	return jaco_ascii_is_digit(*text) ? 0 : n;
}

/* $NAME, ${NAME}, ${NAME?...} and ${NAME:?...} */
static bool is_without_default(const char *dollar, const char **out_name, size_t *out_n)
{
	bool is_braced = dollar[1] == '{';
	const char *after;

	*out_name = dollar + 1 + is_braced;
	*out_n = name_length(*out_name);
	after = *out_name + *out_n;
	return *out_n > 0 &&
	       (!is_braced || *after == '}' || *after == '?' || strncmp(after, ":?", 2) == 0);
}

/* What the .env beside @path says: it is not to be overridden. */
static void read_env(const char *path, struct jaco_arena *arena, struct jaco_vars *vars)
{
	const char *env =
		jaco_arena_printf(arena, "%.*s/.env", (int)(strrchr(path, '/') - path), path);
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_document document;

	if (mani_read_file(NULL, env, arena, &document, &err) == 0)
		(void)jaco_dotenv_parse(env, document.data, document.n, vars, &err);
}

struct mani_env mani_missing_env(const char *path, struct jaco_arena *arena)
{
	jaco_auto(jaco_vars) struct jaco_vars known = JACO_VARS_INIT(arena);
	const char **pairs = jaco_arena_alloc_n(arena, MISSING_MAX, sizeof(*pairs));
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_document document;
	size_t n = 1;

	pairs[0] = "JACO=filled"; /* never empty: the file exists */
	if (mani_read_file(NULL, path, arena, &document, &err) < 0)
		return (struct mani_env){0};
	read_env(path, arena, &known);
	for (const char *at = document.data; (at = strchr(at, '$')) && n < MISSING_MAX;
	     at += at[1] == '$' ? 2 : 1) {
		const char *name;
		size_t n_name, i = 0;

		if (at[1] == '$' || !is_without_default(at, &name, &n_name))
			continue;
		while (i < n && !(strncmp(pairs[i], name, n_name) == 0 && pairs[i][n_name] == '='))
			i++;
		if (i < n || jaco_vars_get(&known, jaco_arena_strndup(arena, name, n_name)))
			continue;
		pairs[n] = jaco_arena_printf(arena, "%.*s=%zu", (int)n_name, name, 10001 + n);
		n++;
	}
	return (struct mani_env){.pairs = pairs, .n = n};
}
