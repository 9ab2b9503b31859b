/* SPDX-License-Identifier: Apache-2.0
 *
 * stack_file.c - copies simple fields by table, and converts the rest to compose syntax. */
#include "cli/import/stack_file.h"

#include <string.h>

#include "cli/import/import.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"

#define STACK     "com.docker.stack."
#define NAMESPACE STACK "namespace"
#define CONTAINER "TaskTemplate/ContainerSpec/"
#define MIB       (1ll << 20)
#define SECOND_NS 1000000000ll

static bool spec_is_empty(const json_t *value)
{
	return !value || json_is_null(value) || json_is_false(value) ||
	       (json_is_string(value) && !*json_string_value(value)) ||
	       (json_is_array(value) && json_array_size(value) == 0) ||
	       (json_is_object(value) && json_object_size(value) == 0);
}

/* Set a path such as "a.b" in @to, creating intermediate objects.  Empty values are omitted. */
static void spec_put(json_t *to, const char *path, json_t *take_value)
{
	const char *dot = strchr(path, '.');
	char key[64];
	json_t *next;

	if (spec_is_empty(take_value)) {
		json_decref(take_value);
		return;
	}
	if (!dot) {
		json_object_set_new(to, path, take_value);
		return;
	}
	(void)jaco_str_format(key, sizeof(key), "%.*s", (int)(dot - path), path);
	next = json_object_get(to, key);
	if (!next) {
		next = json_object();
		json_object_set_new(to, key, next);
	}
	spec_put(next, dot + 1, take_value);
}

const char *stack_file_short(const char *stack, const char *name)
{
	size_t n = strlen(stack);

	return jaco_str_starts(name, stack) && name[n] == '_' && name[n + 1] ? name + n + 1 : name;
}

/* --- copied fields --- */

enum form { AS_IS, NUMBER, DURATION, MEMORY, CPUS };

static json_t *spec_convert(const json_t *value, enum form form)
{
	json_int_t n = json_integer_value(value);

	switch (form) {
	case AS_IS:
		return json_is_integer(value) && n == 0 ? NULL : json_incref((json_t *)value);
	case NUMBER:
		return json_incref((json_t *)value);
	case DURATION:
		if (n < 1000)
			return NULL;
		return n % SECOND_NS == 0 ? json_sprintf("%llds", n / SECOND_NS)
					  : json_sprintf("%lldus", n / 1000);
	case MEMORY:
		if (n == 0)
			return NULL;
		return n % MIB == 0 ? json_sprintf("%lldM", n / MIB) : json_sprintf("%lldb", n);
	case CPUS:
		return n ? json_sprintf("%g", (double)n / 1e9) : NULL;
	}
	return NULL;
}

static const struct {
	const char *from, *to;
	enum form form;
} rows[] = {
	{CONTAINER "Command", "entrypoint", AS_IS},
	{CONTAINER "Args", "command", AS_IS},
	{CONTAINER "Env", "environment", AS_IS},
	{CONTAINER "Dir", "working_dir", AS_IS},
	{CONTAINER "User", "user", AS_IS},
	{CONTAINER "Groups", "group_add", AS_IS},
	{CONTAINER "Hostname", "hostname", AS_IS},
	{CONTAINER "StopSignal", "stop_signal", AS_IS},
	{CONTAINER "StopGracePeriod", "stop_grace_period", DURATION},
	{CONTAINER "TTY", "tty", AS_IS},
	{CONTAINER "OpenStdin", "stdin_open", AS_IS},
	{CONTAINER "ReadOnly", "read_only", AS_IS},
	{CONTAINER "Init", "init", AS_IS},
	{CONTAINER "Sysctls", "sysctls", AS_IS},
	{CONTAINER "CapabilityAdd", "cap_add", AS_IS},
	{CONTAINER "CapabilityDrop", "cap_drop", AS_IS},
	{CONTAINER "DNSConfig/Nameservers", "dns", AS_IS},
	{CONTAINER "DNSConfig/Search", "dns_search", AS_IS},
	{CONTAINER "DNSConfig/Options", "dns_opt", AS_IS},
	{CONTAINER "Healthcheck/Test", "healthcheck.test", AS_IS},
	{CONTAINER "Healthcheck/Interval", "healthcheck.interval", DURATION},
	{CONTAINER "Healthcheck/Timeout", "healthcheck.timeout", DURATION},
	{CONTAINER "Healthcheck/Retries", "healthcheck.retries", AS_IS},
	{CONTAINER "Healthcheck/StartPeriod", "healthcheck.start_period", DURATION},
	{CONTAINER "Healthcheck/StartInterval", "healthcheck.start_interval", DURATION},
	{"TaskTemplate/LogDriver/Name", "logging.driver", AS_IS},
	{"TaskTemplate/LogDriver/Options", "logging.options", AS_IS},
	{"Mode/Replicated/Replicas", "deploy.replicas", NUMBER},
	{"TaskTemplate/Resources/Limits/NanoCPUs", "deploy.resources.limits.cpus", CPUS},
	{"TaskTemplate/Resources/Limits/MemoryBytes", "deploy.resources.limits.memory", MEMORY},
	{"TaskTemplate/Resources/Limits/Pids", "deploy.resources.limits.pids", AS_IS},
	{"TaskTemplate/Resources/Reservations/NanoCPUs", "deploy.resources.reservations.cpus",
	 CPUS},
	{"TaskTemplate/Resources/Reservations/MemoryBytes", "deploy.resources.reservations.memory",
	 MEMORY},
	{"TaskTemplate/RestartPolicy/Condition", "deploy.restart_policy.condition", AS_IS},
	{"TaskTemplate/RestartPolicy/Delay", "deploy.restart_policy.delay", DURATION},
	{"TaskTemplate/RestartPolicy/MaxAttempts", "deploy.restart_policy.max_attempts", AS_IS},
	{"TaskTemplate/RestartPolicy/Window", "deploy.restart_policy.window", DURATION},
	{"TaskTemplate/Placement/Constraints", "deploy.placement.constraints", AS_IS},
	{"TaskTemplate/Placement/MaxReplicas", "deploy.placement.max_replicas_per_node", AS_IS},
	{"UpdateConfig/Parallelism", "deploy.update_config.parallelism", NUMBER},
	{"UpdateConfig/Delay", "deploy.update_config.delay", DURATION},
	{"UpdateConfig/FailureAction", "deploy.update_config.failure_action", AS_IS},
	{"UpdateConfig/Monitor", "deploy.update_config.monitor", DURATION},
	{"UpdateConfig/MaxFailureRatio", "deploy.update_config.max_failure_ratio", AS_IS},
	{"UpdateConfig/Order", "deploy.update_config.order", AS_IS},
};

/* --- converted fields --- */

/* Swarm appends the registry's digest to the image; the label has the original reference. */
static json_t *spec_render_image(const json_t *spec)
{
	const char *declared =
		json_string_value(json_object_get(json_object_get(spec, "Labels"), STACK "image"));
	const char *image = import_text(spec, CONTAINER "Image");

	return declared ? json_string(declared) : json_stringn(image, strcspn(image, "@"));
}

static json_t *spec_render_labels(const json_t *labels)
{
	json_t *out = json_object(), *value;
	const char *key;

	json_object_foreach((json_t *)labels, key, value)
		if (!jaco_str_starts(key, STACK))
			json_object_set(out, key, value);
	return out;
}

/* "10.0.0.1 db" becomes "db:10.0.0.1". */
static json_t *spec_render_hosts(const json_t *hosts)
{
	json_t *out = json_array();
	const json_t *item;
	size_t i;

	json_array_foreach(hosts, i, item)
	{
		const char *text = json_string_value(item);
		const char *space = text ? strchr(text, ' ') : NULL;

		if (space)
			json_array_append_new(out, json_sprintf("%s:%.*s", space + 1,
								(int)(space - text), text));
	}
	return out;
}

static json_t *spec_render_ulimits(const json_t *ulimits)
{
	json_t *out = json_object();
	const json_t *item;
	size_t i;

	json_array_foreach(ulimits, i, item)
		json_object_set_new(out, import_text(item, "Name"),
				    json_pack("{s:O?, s:O?}", "soft", json_object_get(item, "Soft"),
					      "hard", json_object_get(item, "Hard")));
	return out;
}

static json_t *spec_render_ports(const json_t *service)
{
	const json_t *ports = import_get(service, "Endpoint/Ports"),
		     *item; /* includes assigned ports */
	json_t *out = json_array();
	size_t i;

	if (json_array_size(ports) == 0)
		ports = import_get(service, "Spec/EndpointSpec/Ports");
	json_array_foreach(ports, i, item)
	{
		json_t *port = json_object();

		spec_put(port, "target", json_incref(json_object_get(item, "TargetPort")));
		spec_put(port, "published", json_incref(json_object_get(item, "PublishedPort")));
		spec_put(port, "protocol", json_incref(json_object_get(item, "Protocol")));
		spec_put(port, "mode", json_incref(json_object_get(item, "PublishMode")));
		json_array_append_new(out, port);
	}
	return out;
}

/* The stack's own volumes are adopted under their short names; other volumes keep their names. */
static const char *spec_declare_volume(const struct stack_file *stack, const json_t *mount)
{
	const char *name = import_text(mount, "Source"), *key = stack_file_short(stack->name, name);
	const json_t *driver = import_get(mount, "VolumeOptions/DriverConfig");
	bool is_own = json_object_get(import_get(mount, "VolumeOptions/Labels"), NAMESPACE);
	json_t *volume = json_object();

	if (!is_own)
		json_object_set_new(volume, "external", json_true());
	if (!is_own || key == name || !jaco_str_eq(stack->name, stack->deployment))
		json_object_set_new(volume, "name", json_string(name));
	if (is_own) {
		spec_put(volume, "driver", json_incref(json_object_get(driver, "Name")));
		spec_put(volume, "driver_opts", json_incref(json_object_get(driver, "Options")));
		spec_put(volume, "labels",
			 spec_render_labels(import_get(mount, "VolumeOptions/Labels")));
	}
	json_object_set_new(stack->volumes, key, volume);
	return key;
}

static json_t *spec_render_mount(const struct stack_file *stack, const json_t *mount)
{
	const char *type = import_text(mount, "Type"), *source = import_text(mount, "Source");
	json_t *out = json_pack("{s:s}", "type", type);

	if (jaco_str_eq(type, "volume") && *source)
		source = spec_declare_volume(stack, mount);
	spec_put(out, "source", json_string(source));
	spec_put(out, "target", json_incref(json_object_get(mount, "Target")));
	spec_put(out, "read_only", json_incref(json_object_get(mount, "ReadOnly")));
	spec_put(out, "bind.propagation",
		 json_incref(import_get(mount, "BindOptions/Propagation")));
	spec_put(out, "volume.nocopy", json_incref(import_get(mount, "VolumeOptions/NoCopy")));
	spec_put(out, "volume.subpath", json_incref(import_get(mount, "VolumeOptions/Subpath")));
	spec_put(out, "image.subpath", json_incref(import_get(mount, "ImageOptions/Subpath")));
	spec_put(out, "tmpfs.size",
		 spec_convert(import_get(mount, "TmpfsOptions/SizeBytes"), AS_IS));
	return out;
}

static json_t *spec_render_mounts(const struct stack_file *stack, const json_t *mounts)
{
	json_t *out = json_array();
	const json_t *item;
	size_t i;

	json_array_foreach(mounts, i, item)
		json_array_append_new(out, spec_render_mount(stack, item));
	return out;
}

/* @what: "Config" or "Secret". */
static json_t *spec_render_files(const struct stack_file *stack, const json_t *files,
				 const char *what)
{
	bool is_secret = jaco_str_eq(what, "Secret");
	json_t *out = json_array(), *all = is_secret ? stack->secrets : stack->configs;
	const json_t *item;
	size_t i;

	json_array_foreach(files, i, item)
	{
		const char *name = import_text(item, is_secret ? "SecretName" : "ConfigName");
		const char *key = stack_file_short(stack->name, name);
		json_t *file = json_pack("{s:s}", "source", key);
		json_int_t mode = json_integer_value(import_get(item, "File/Mode"));

		spec_put(file, "target", json_incref(import_get(item, "File/Name")));
		spec_put(file, "uid", json_incref(import_get(item, "File/UID")));
		spec_put(file, "gid", json_incref(import_get(item, "File/GID")));
		if (mode)
			spec_put(file, "mode",
				 json_sprintf("0%llo", (unsigned long long)mode & 07777));
		json_array_append_new(out, file);
		if (!is_secret)
			json_object_set_new(stack->names, key, json_string(name));
		json_object_set_new(all, key,
				    json_pack("{s:o}", "file",
					      json_sprintf("./%s/%s",
							   is_secret ? "secrets" : "configs",
							   key)));
	}
	return out;
}

static const json_t *spec_find_network(const struct stack_file *stack, const char *id)
{
	const json_t *item;
	size_t i;

	json_array_foreach(stack->networks, i, item)
	{
		if (jaco_str_eq(import_text(item, "Id"), id) ||
		    jaco_str_eq(import_text(item, "Name"), id))
			return item;
	}
	return NULL;
}

/* The aliases other than the service's own name. */
static json_t *spec_render_aliases(const json_t *aliases, const char *service)
{
	json_t *out = json_array(), *item;
	size_t i;

	json_array_foreach(aliases, i, item)
		if (!jaco_str_eq(json_string_value(item), service))
			json_array_append(out, item);
	return out;
}

static void spec_render_shared(const struct stack_file *stack, const json_t *network, json_t *out)
{
	const char *owner = import_text(network, "Labels/com.docker.stack.namespace");

	if (!jaco_str_eq(owner, stack->name))
		json_object_set_new(out, "external", json_true());
	json_object_set_new(out, "name", json_string(import_text(network, "Name")));
}

static void spec_render_networks(const struct stack_file *stack, const json_t *spec,
				 const char *service, json_t *out)
{
	const json_t *networks = import_get(spec, "TaskTemplate/Networks"), *item;
	json_t *all = json_object();
	size_t i;

	json_array_foreach(networks, i, item)
	{
		const json_t *network = spec_find_network(stack, import_text(item, "Target"));
		const char *name = import_text(network, "Name");
		const char *key = stack_file_short(stack->name, name);
		json_t *one = json_object(), *declared = json_object();

		if (jaco_str_eq(name, "host"))
			json_object_set_new(out, "network_mode", json_string("host"));
		spec_put(one, "aliases",
			 spec_render_aliases(json_object_get(item, "Aliases"), service));
		spec_put(declared, "internal", json_incref(json_object_get(network, "Internal")));
		if (key == name) /* no prefix: other stacks may use it */
			spec_render_shared(stack, network, declared);
		if (*name && !jaco_str_eq(name, "host")) {
			json_object_set(all, key, one);
			json_object_set(stack->others, key, declared);
		}
		json_decref(one);
		json_decref(declared);
	}
	if (json_object_size(all) == 1 && json_object_get(all, "default") &&
	    spec_is_empty(json_object_get(all, "default")))
		json_object_clear(all); /* this is the default anyway */
	spec_put(out, "networks", all);
}

static json_t *spec_render_service(const struct stack_file *stack, const json_t *service,
				   const char *name)
{
	const json_t *spec = json_object_get(service, "Spec");
	json_t *out = json_object();

	spec_put(out, "image", spec_render_image(spec));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		const json_t *value = import_get(spec, rows[i].from);

		if (value)
			spec_put(out, rows[i].to, spec_convert(value, rows[i].form));
	}
	spec_put(out, "labels", spec_render_labels(import_get(spec, CONTAINER "Labels")));
	spec_put(out, "extra_hosts", spec_render_hosts(import_get(spec, CONTAINER "Hosts")));
	spec_put(out, "ulimits", spec_render_ulimits(import_get(spec, CONTAINER "Ulimits")));
	spec_put(out, "volumes", spec_render_mounts(stack, import_get(spec, CONTAINER "Mounts")));
	spec_put(out, "configs",
		 spec_render_files(stack, import_get(spec, CONTAINER "Configs"), "Config"));
	spec_put(out, "secrets",
		 spec_render_files(stack, import_get(spec, CONTAINER "Secrets"), "Secret"));
	spec_put(out, "ports", spec_render_ports(service));
	spec_render_networks(stack, spec, name, out);
	if (import_get(spec, "Mode/Global"))
		spec_put(out, "deploy.mode", json_string("global"));
	else if (!import_get(spec, "Mode/Replicated")) /* apply rejects it with advice */
		spec_put(out, "deploy.mode", json_string("replicated-job"));
	spec_put(out, "deploy.labels", spec_render_labels(json_object_get(spec, "Labels")));
	return out;
}

/* --- the document --- */

/* A dollar sign starts a variable in a compose file. */
static json_t *spec_escape_dollars(const json_t *value)
{
	json_t *out, *item;
	const char *key, *text = json_string_value(value);
	jaco_auto(jaco_buf) struct jaco_buf escaped = JACO_BUF_INIT;
	size_t i;

	if (json_is_object(value)) {
		out = json_object();
		json_object_foreach((json_t *)value, key, item)
			json_object_set_new(out, key, spec_escape_dollars(item));
		return out;
	}
	if (json_is_array(value)) {
		out = json_array();
		json_array_foreach((json_t *)value, i, item)
			json_array_append_new(out, spec_escape_dollars(item));
		return out;
	}
	if (!text || !strchr(text, '$'))
		return json_incref((json_t *)value);
	for (; *text; text++)
		jaco_buf_add_str(&escaped, *text == '$' ? "$$" : (char[]){*text, '\0'});
	return json_string(jaco_buf_str(&escaped));
}

json_t *stack_file_render(const struct stack_file *stack, const json_t *services)
{
	json_auto_t *document = json_object();
	const json_t *item;
	size_t i;

	json_array_foreach(services, i, item)
	{
		const char *name = stack_file_short(stack->name, import_text(item, "Spec/Name"));

		json_object_set_new(stack->services, name, spec_render_service(stack, item, name));
	}
	spec_put(document, "services", json_incref(stack->services));
	if (json_object_size(stack->others) == 1)
		json_object_del(stack->others, "default");
	spec_put(document, "networks", json_incref(stack->others));
	spec_put(document, "volumes", json_incref(stack->volumes));
	spec_put(document, "configs", json_incref(stack->configs));
	spec_put(document, "secrets", json_incref(stack->secrets));
	return spec_escape_dollars(document);
}
