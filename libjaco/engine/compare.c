/* SPDX-License-Identifier: Apache-2.0
 *
 * compare.c - finds the mounts and limits that an engine has dropped from a new container.
 *
 * An engine ignores the fields that it does not know, and the limits that its kernel lacks. */
#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"

static const char *compare_get_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

static const json_t *compare_find_mount(const json_t *list, const char *key, const char *target)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (jaco_str_eq(compare_get_text(json_array_get(list, i), key), target))
			return json_array_get(list, i);
	return NULL;
}

static const char *compare_get_subpath(const json_t *mount)
{
	return compare_get_text(json_object_get(mount, "VolumeOptions"), "Subpath");
}

/* Docker repeats the mounts of the request, with the options that it has understood.  Podman
 * repeats none, and its Docker API drops a subpath. */
static int compare_mount(const json_t *container, const json_t *asked, struct jaco_err *err)
{
	const char *target = compare_get_text(asked, "Target"), *dropped = NULL;
	const json_t *host = json_object_get(container, "HostConfig");
	const json_t *made =
		compare_find_mount(json_object_get(container, "Mounts"), "Destination", target);
	const json_t *echo = compare_find_mount(json_object_get(host, "Mounts"), "Target", target);

	if (!made && jaco_str_eq(compare_get_text(asked, "Type"), "volume"))
		dropped = "the volume";
	else if (compare_get_subpath(asked) && !compare_get_subpath(echo))
		dropped = "the subpath of the volume";
	else if (json_is_true(json_object_get(asked, "ReadOnly")) &&
		 json_is_true(json_object_get(made, "RW")))
		dropped = "read_only of the mount";
	return dropped && target ? jaco_err_set(err, JACO_VALIDATION_FAILED,
						"the engine ignores %s at %.200s", dropped, target)
				 : 0;
}

static int compare_limits(const json_t *host, const json_t *asked, struct jaco_err *err)
{
	static const struct {
		const char *name, *field;
	} rows[] = {{"memory", "Memory"}, {"CPUs", "NanoCpus"}, {"processes", "PidsLimit"}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		if (json_integer_value(json_object_get(asked, rows[i].field)) > 0 &&
		    json_integer_value(json_object_get(host, rows[i].field)) <= 0)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "the engine ignores the limit of %s", rows[i].name);
	return 0;
}

int engine_json_compare(const char *data, size_t n, const char *request, struct jaco_err *err)
{
	json_t *container = json_loadb(data, n, 0, NULL), *body = json_loads(request, 0, NULL);
	const json_t *host = json_object_get(container, "HostConfig");
	const json_t *asked = json_object_get(body, "HostConfig");
	const json_t *mounts = json_object_get(asked, "Mounts");
	int rc = host ? compare_limits(host, asked, err)
		      : jaco_err_set(err, JACO_DOCKER_ERROR, "the container has no HostConfig");

	for (size_t i = 0; rc == 0 && i < json_array_size(mounts); i++)
		rc = compare_mount(container, json_array_get(mounts, i), err);
	json_decref(container);
	json_decref(body);
	return rc;
}
