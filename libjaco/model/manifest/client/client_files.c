/* SPDX-License-Identifier: Apache-2.0
 *
 * client_files.c - the files beside a manifest: where they are, and reading them within a bound. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/variables/dotenv.h"

/* Of all files together; what is sent in the end is smaller by far.  One file named a thousand
 * times is read a thousand times, since what it means depends on who names it. */
#define BYTES_MAX (4u * 1024 * 1024)

const char *jaco_client_join(struct jaco_arena *arena, const char *dir, const char *path)
{
	if (jaco_str_starts(path, "./") && path[2])
		path += 2;
	if (*path == '/' || !*dir)
		return path;
	return jaco_arena_printf(arena, "%s%s%s", dir, jaco_str_ends(dir, "/") ? "" : "/", path);
}

const char *jaco_client_dir(struct jaco_arena *arena, const char *path)
{
	const char *slash = strrchr(path, '/');

	if (!slash)
		return "";
	return slash == path ? "/" : jaco_arena_strndup(arena, path, (size_t)(slash - path));
}

int jaco_client_fetch(struct jaco_client *client, const char *path, struct jaco_document *out,
		     struct jaco_err *err)
{
	if (client->n_bytes <= BYTES_MAX) {
		int rc = client->options->read(client->options->read_ctx, path, client->arena, out,
					       err);

		if (rc < 0)
			return rc;
		client->n_bytes += out->n;
	}
	if (client->n_bytes > BYTES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "the files together have more than %u bytes", BYTES_MAX);
	return 0;
}

bool jaco_client_read(struct jaco_client *client, const char *path, struct jaco_pos pos,
		      const char *key_path, struct jaco_document *out)
{
	struct jaco_err err = JACO_ERR_INIT;
	int rc = jaco_client_fetch(client, path, out, &err);

	if (rc >= 0) {
		out->name = path;
		return true;
	}
	jaco_findings_error(client->findings, JACO_VALIDATION_FAILED, pos, key_path, NULL,
			    "%s%.300s", rc == -(int)JACO_UNAVAILABLE ? "no such file: " : "",
			    rc == -(int)JACO_UNAVAILABLE ? path : err.text);
	return false;
}

int jaco_client_read_env(struct jaco_client *client, const char *path, bool is_raw,
			 struct jaco_vars *vars, struct jaco_err *err)
{
	struct jaco_document document = {0};
	int rc = jaco_client_fetch(client, path, &document, err);

	if (rc == -(int)JACO_UNAVAILABLE)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "load environment file %.200s: no such file", path);
	if (rc < 0)
		return jaco_err_wrap(err, "load environment file %.200s", path);
	document.name = path;
	return is_raw ? jaco_dotenv_parse_raw(path, document.data, document.n, vars, err)
		      : jaco_dotenv_read(&document, vars, &client->warned, client->findings, err);
}
