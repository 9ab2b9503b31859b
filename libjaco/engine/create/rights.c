/* SPDX-License-Identifier: Apache-2.0
 *
 * rights.c - rows of what the container may do: privileges, namespaces, devices. */
#include "libjaco/engine/create/row.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"

/* "systempaths=unconfined" is a word of the docker command line: its API wants empty lists. */
static void put_security_opt(struct create_out *o)
{
	const struct jaco_strings *options = &o->service->security_opt;
	json_t *list = json_array();

	for (size_t i = 0; i < options->n; i++) {
		if (!jaco_str_starts(options->items[i], "systempaths") ||
		    !jaco_str_ends(options->items[i], "unconfined")) {
			json_array_append_new(list, json_string(options->items[i]));
			continue;
		}
		json_object_set_new(o->host, "MaskedPaths", json_array());
		json_object_set_new(o->host, "ReadonlyPaths", json_array());
	}
	json_out_list(o->host, "SecurityOpt", list);
}

/* "service:<x>" becomes the container that runs x here. */
void create_set_namespace(struct create_out *o, const char *key, const char *mode)
{
	const char *container;

	if (!mode)
		return;
	if (!jaco_str_starts(mode, "service:")) {
		json_out_str(o->host, key, mode);
		return;
	}
	mode += strlen("service:");
	container = o->in->container_of ? o->in->container_of(o->in->ctx, mode) : NULL;
	if (!container) {
		o->failed = true;
		jaco_err_set(o->err, JACO_DEPENDS_ON_UNMET,
			     "service %s shares a namespace with %s, which has no container here",
			     o->service->name, mode);
		return;
	}
	json_object_set_new(o->host, key, json_sprintf("container:%s", container));
}

/* What the engine takes as it is written. */
static void put_as_written(struct create_out *o)
{
	const struct jaco_service *service = o->service;

	if (service->privileged)
		json_object_set_new(o->host, "Privileged", json_true());
	json_out_set_strings(o->host, "CapAdd", &service->cap_add);
	json_out_set_strings(o->host, "CapDrop", &service->cap_drop);
	json_out_set_strings(o->host, "GroupAdd", &service->group_add);
	create_set_namespace(o, "IpcMode", service->ipc);
	create_set_namespace(o, "PidMode", service->pid);
	json_out_str(o->host, "UTSMode", service->uts);
	json_out_str(o->host, "UsernsMode", service->userns_mode);
	json_out_str(o->host, "CgroupnsMode", service->cgroup);
	json_out_str(o->host, "CgroupParent", service->cgroup_parent);
	json_out_str(o->host, "Runtime", service->runtime);
	json_out_set_pairs(o->host, "Sysctls", &service->sysctls);
	json_out_set_strings(o->host, "DeviceCgroupRules", &service->device_cgroup_rules);
}

static void put_ulimits(struct create_out *o)
{
	json_t *list = json_array();

	for (size_t i = 0; i < o->service->n_ulimits; i++) {
		const struct jaco_ulimit *u = &o->service->ulimits[i];

		json_array_append_new(list,
				      json_pack("{s:s, s:I, s:I}", "Name", u->name, "Soft",
						(json_int_t)u->soft, "Hard", (json_int_t)u->hard));
	}
	json_out_list(o->host, "Ulimits", list);
}

static void put_devices(struct create_out *o)
{
	json_t *list = json_array();

	for (size_t i = 0; i < o->service->n_devices; i++) {
		const struct jaco_device *d = &o->service->devices[i];

		if (d->is_cdi)
			continue; /* put_gpus */
		json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "PathOnHost", d->source,
						      "PathInContainer", d->target,
						      "CgroupPermissions", d->permissions));
	}
	json_out_list(o->host, "Devices", list);
}

static void put_gpus(struct create_out *o)
{
	json_t *list = json_array();

	for (size_t i = 0; i < o->service->n_device_requests; i++) {
		const struct jaco_device_request *r = &o->service->device_requests[i];
		json_t *request = json_object();

		json_out_str(request, "Driver", r->driver);
		json_object_set_new(request, "Count", json_integer(r->count));
		json_out_set_strings(request, "DeviceIDs", &r->device_ids);
		json_object_set_new(request, "Capabilities",
				    json_pack("[o]", json_out_strings(&r->capabilities)));
		json_out_set_pairs(request, "Options", &r->options);
		json_array_append_new(list, request);
	}
	for (size_t i = 0; i < o->service->n_devices; i++)
		if (o->service->devices[i].is_cdi)
			json_array_append_new(list, json_pack("{s:s, s:[s]}", "Driver", "cdi",
							      "DeviceIDs",
							      o->service->devices[i].source));
	json_out_list(o->host, "DeviceRequests", list);
}

const struct create_row create_rights_rows[] = {
	{"privileged", put_as_written},
	{"cap_add", NULL},
	{"cap_drop", NULL},
	{"security_opt", put_security_opt},
	{"group_add", NULL},
	{"ipc", NULL},
	{"pid", NULL},
	{"uts", NULL},
	{"userns_mode", NULL},
	{"cgroup", NULL},
	{"cgroup_parent", NULL},
	{"runtime", NULL},
	{"sysctls", NULL},
	{"ulimits", put_ulimits},
	{"devices", put_devices},
	{"device_cgroup_rules", NULL},
	{"gpus", put_gpus},
	{NULL, NULL},
};
