/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_gate.c - the rules of reach.def that need only the service itself.
 *
 * A value that a rule does not allow becomes a gate.  Some gates need the right to run privileged
 * workloads from every token; others only lead out of the deployment, and need it from a token for
 * some deployments. */
#include <string.h>
#include <strings.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/name.h"

#define IS_IN(word, words) jaco_str_is_in(word, words, JACO_ARRAY_SIZE(words))

#define HEX_DIGITS      "0123456789abcdef"
#define SHORT_ID_DIGITS 12 /* as engines print an ID; they accept any shorter prefix too */

bool jaco_gate_is_shut(const struct jaco_gate *gate, const struct jaco_strings *scope)
{
	if (!gate->is_of_scope || gate->is_of_node)
		return true;
	return scope &&
	       !(gate->owner && jaco_name_is_in_scope(scope->items, scope->n, gate->owner));
}

static void add_gate(struct resolve *resolve, struct jaco_service *service,
		     const struct jaco_gate *gate)
{
	*JACO_ARENA_APPEND(resolve->read->arena, service->gates, service->n_gates) = *gate;
	service->is_privileged |= !gate->is_of_scope;
}

static struct jaco_pos pos_of(const struct compose_service *compose, const char *key)
{
	const struct jaco_yaml_entry *entry = jaco_yaml_entry(compose->map, key);

	return entry ? entry->pos : compose->s.pos;
}

static void add_key(struct resolve *resolve, struct compose_service *compose, const char *key,
		    const char *why)
{
	add_gate(resolve, &compose->s,
		 &(struct jaco_gate){.key = key, .why = why, .pos = pos_of(compose, key)});
}

/* What a deployment must not have that is nobody else's business. */
static void add_reach(struct resolve *resolve, struct compose_service *compose, const char *key,
		      const char *why, bool is_of_node)
{
	add_gate(resolve, &compose->s,
		 &(struct jaco_gate){.key = key,
				     .why = why,
				     .pos = pos_of(compose, key),
				     .is_of_scope = true,
				     .is_of_node = is_of_node});
}

/* The engine acts on @value outside of the container. */
static void add_engine_reach(struct resolve *resolve, struct compose_service *compose,
			     const char *key, const char *what, const char *value)
{
	add_reach(resolve, compose, key,
		  jaco_arena_printf(resolve->read->arena, "%s %.60s", what, value), false);
	compose->s.gates[compose->s.n_gates - 1].is_of_engine = true;
}

static bool is_among(const char *word, const char *const *words, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (jaco_str_eq_nocase(word, words[i]))
			return true;
	return false;
}

/* The engine folds the case of the prefix as well. */
static const char *strip_cap(const char *name)
{
	return strncasecmp(name, "CAP_", 4) == 0 ? name + 4 : name;
}

static void gate_cap_add(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const gated[] = {"SYS_ADMIN", "SYS_MODULE", "SYS_RAWIO", "ALL"};
	/* the engine's default set, and what ends at the container's own namespaces */
	static const char *const own[] = {
		"AUDIT_WRITE", "CHOWN",		"DAC_OVERRIDE", "FOWNER",	"FSETID",
		"IPC_LOCK",    "IPC_OWNER",	"KILL",		"MKNOD",	"NET_ADMIN",
		"NET_RAW",     "NET_BROADCAST", "SETFCAP",	"SETGID",	"SETPCAP",
		"SETUID",      "SYS_CHROOT",	"SYS_NICE",	"SYS_PTRACE",	"SYS_RESOURCE",
		"LEASE",       "NET_BIND_SERVICE"};
	const struct jaco_strings *caps = &compose->s.cap_add;

	for (size_t i = 0; i < caps->n; i++) {
		const char *name = strip_cap(caps->items[i]);
		const char *why =
			jaco_arena_printf(resolve->read->arena, "capability %.40s", name);

		if (is_among(name, gated, JACO_ARRAY_SIZE(gated)))
			add_key(resolve, compose, "cap_add", why);
		else if (!is_among(name, own, JACO_ARRAY_SIZE(own)))
			/* DAC_READ_SEARCH opens any file of the node by its handle */
			add_reach(resolve, compose, "cap_add", why,
				  jaco_str_eq_nocase(name, "DAC_READ_SEARCH"));
	}
}

/* Directories through which a container could take over the engine or JACO itself: they also want
 * the label, where the cluster requires one. */
static bool is_gated_path(const char *path)
{
	static const char *const exact[] = {"/",
					    "/etc",
					    "/run",
					    "/var",
					    "/var/lib",
					    "/var/lib/containers",
					    "/var/lib/docker",
					    "/var/run",
					    "/run/containerd",
					    "/var/run/containerd",
					    "/run/podman",
					    "/var/run/podman"};
	static const char *const sockets[] = {"docker.sock", "podman.sock", "containerd.sock",
					      "crio.sock"};
	static const char *const trees[] = {"/run/jaco", "/var/run/jaco", "/etc/jaco",
					    "/var/lib/jaco"};

	if (jaco_str_is_in(path, exact, JACO_ARRAY_SIZE(exact)))
		return true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(sockets); i++)
		if (jaco_str_ends(path, sockets[i])) /* a rootless engine's is somewhere else */
			return true;
	if (jaco_path_is_below_any(path, trees, JACO_ARRAY_SIZE(trees)))
		return !jaco_str_starts(path, "/var/lib/jaco/files/");
	return false;
}

/* May any token mount it?  Almost every directory of a node has something that makes a container
 * root there: passwords, keys, programs, times of cron, sockets, processes.  And a container can
 * leave a symbolic link in any directory that it may write to, which the next mount follows.  So
 * it is one whose parent belongs to the administrator and is never mounted this way itself. */
bool jaco_gate_is_free_path(const char *path, const char *deployment)
{
	static const char files[] = "/var/lib/jaco/files/";
	const char *name = jaco_str_starts(path, "/srv/") ? path + strlen("/srv/") : NULL;

	if (jaco_str_starts(path, files)) {
		const char *owner = path + strlen(files);
		size_t n = strcspn(owner, "/");
		bool is_own = !deployment ||
			      (strlen(deployment) == n && jaco_str_starts(owner, deployment));

		if (owner[n] && is_own)
			name = owner + n + 1;
	}
	return name && *name && !strchr(name, '/');
}

/* The value of @name in mount options "a,b=c", as mount(8) takes them. */
static bool has_option(const char *options, const char *name)
{
	size_t n = strlen(name);

	for (const char *at = options; at && *at; at += strcspn(at, ","), at += *at == ',')
		if (strncmp(at, name, n) == 0 && (at[n] == '\0' || at[n] == ',' || at[n] == '='))
			return true;
	return false;
}

static bool gate_is_bind(const char *options)
{
	return has_option(options, "bind") || has_option(options, "rbind");
}

bool jaco_gate_is_free_type(const char *type, const char *options)
{
	static const char *const free_types[] = {"nfs", "nfs4", "cifs", "smb3", "tmpfs"};

	return type && IS_IN(type, free_types) && !gate_is_bind(options);
}

/* The directory that a volume is a bind mount of; NULL: it is none. */
static const char *bound_path(const struct resolve *resolve, const struct jaco_volume *volume)
{
	const char *options = jaco_pairs_get(&volume->driver_opts, "o");
	const char *device = jaco_pairs_get(&volume->driver_opts, "device");

	return gate_is_bind(options)
		       ? jaco_compose_clean_path(resolve->read->arena, device ? device : "/")
		       : NULL;
}

/* What the engine mounts for a volume with options of its own: network and memory file systems are
 * nobody's, a directory counts as the bind mount it is, and any other type reaches into the
 * host. */
static const char *why_volume(struct resolve *resolve, const struct jaco_volume *volume)
{
	const char *type = jaco_pairs_get(&volume->driver_opts, "type");
	const char *options = jaco_pairs_get(&volume->driver_opts, "o");
	const char *device = jaco_pairs_get(&volume->driver_opts, "device");
	const char *bound = bound_path(resolve, volume);

	if (!device && !options && !type)
		return NULL;
	if (bound)
		return is_gated_path(bound)
			       ? jaco_arena_printf(resolve->read->arena, "bind mount of %s", bound)
			       : NULL;
	if (jaco_gate_is_free_type(type, options))
		return NULL;
	return jaco_arena_printf(resolve->read->arena, "volume %s of type %s", volume->name,
				 type ? type : "none");
}

/* A name people chose, or another deployment's. */
static bool is_foreign_volume(const struct resolve *resolve, const struct jaco_volume *volume)
{
	const char *own = jaco_arena_printf(resolve->read->arena, "jaco_%s_",
					    resolve->read->deployment);

	return !jaco_str_starts(volume->engine_name, own) || strchr(volume->engine_name, '/');
}

/* Files that say nothing and cannot be written. */
static bool is_harmless_bind(const struct jaco_mount *mount)
{
	static const char *const paths[] = {"/etc/localtime", "/etc/timezone", "/etc/ssl/certs",
					    "/usr/share/zoneinfo"};

	return mount->read_only && IS_IN(mount->source, paths);
}

/* :z relabels the node's files.  Engines read what follows a colon in the target as options. */
static bool has_plain_options(const struct jaco_mount *mount)
{
	return !mount->selinux && !strchr(mount->target, ':') &&
	       (!mount->propagation || jaco_str_ends(mount->propagation, "private"));
}

static bool has_dot_dot(const struct resolve *resolve, const char *path)
{
	return strstr(jaco_arena_printf(resolve->read->arena, "/%s/", path), "/../") != NULL;
}

/* Engines find an image by the first digits of its ID, which is also the tag of a built image.
 * Podman finds one by the end of its name, too. */
static bool is_image_alias(const char *image, const char *repository)
{
	const char *id = jaco_str_starts(image, "sha256:") ? image + strlen("sha256:") : image;
	const char *tag = memrchr(image, ':', strcspn(image, "@"));

	if (!id[strspn(id, HEX_DIGITS)])
		return true;
	return tag && strspn(tag + 1, HEX_DIGITS) == JACO_BUILT_DIGITS &&
	       strchr("@", tag[1 + JACO_BUILT_DIGITS]) &&
	       jaco_str_starts(repository, "docker.io/") && !jaco_str_starts(image, "docker.io/");
}

/* Podman reads a name that begins so from the node's files or engines (containers-transports(5)),
 * where "oci:5000/a" would be a registry. */
static bool has_transport(const char *image)
{
	static const char *const transports[] = {
		"atomic:", "containers-storage:", "dir:", "docker-archive:", "docker-daemon:",
		"oci:",    "oci-archive:",	  "sif:", "ostree:",	     "tarball:"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(transports); i++)
		if (jaco_str_starts(image, transports[i]))
			return true;
	return false;
}

static void check_image(struct resolve *resolve, struct jaco_service *service, const char *key,
			struct jaco_pos pos, const char *image)
{
	struct jaco_arena *arena = resolve->read->arena;
	struct jaco_gate gate = {.key = key, .pos = pos, .is_of_scope = true};
	char repository[JACO_REGKEY_BYTES];

	if (!jaco_imageref_is_valid(image) || !jaco_imageref_repository(image, repository)) {
		gate.why = jaco_arena_printf(arena, "the invalid image name %.80s", image);
	} else if (jaco_str_starts(repository, JACO_BUILT)) {
		const char *owner = repository + strlen(JACO_BUILT);

		gate.owner = jaco_arena_strndup(arena, owner, strcspn(owner, "/"));
		if (!jaco_str_eq(gate.owner, resolve->read->deployment))
			gate.why = jaco_arena_printf(arena, "an image of deployment \"%.40s\"",
						     gate.owner);
		if (strchr(image, '@')) { /* some engines find it under any name */
			gate.owner = NULL;
			gate.why = jaco_arena_printf(arena, "%.80s, a built image with a digest",
						     image);
		}
	} else if (strlen(image) < SHORT_ID_DIGITS && !image[strspn(image, HEX_DIGITS)]) {
		gate.why = jaco_arena_printf(
			arena, "%s, a possible ID of an image (if it is a name, write %s:latest)",
			image, image);
	} else if (is_image_alias(image, repository) || has_transport(image)) {
		gate.why = jaco_arena_printf(arena, "%.80s, a possible ID or alias of an image",
					     image);
	}
	if (gate.why)
		add_gate(resolve, service, &gate);
}

static void gate_image(struct resolve *resolve, struct compose_service *compose)
{
	struct jaco_service *s = &compose->s;

	if (s->image && jaco_yaml_get(compose->map, "image")) /* else named after the service */
		check_image(resolve, s, "image", pos_of(compose, "image"), s->image);
	for (size_t i = 0; i < s->images.n; i++)
		if (s->images.items[i].value && !jaco_str_eq(s->images.items[i].value, s->image))
			check_image(resolve, s, JACO_IMAGES_KEY, pos_of(compose, JACO_IMAGES_KEY),
				    s->images.items[i].value);
}

static void check_mount(struct resolve *resolve, struct jaco_service *service,
			const struct jaco_mount *mount)
{
	const struct jaco_volume *volume =
		mount->type == JACO_MOUNT_VOLUME && mount->source
			? jaco_resolve_volume(resolve, mount->source)
			: NULL;
	struct jaco_gate gate = {.key = "volumes", .pos = mount->pos};
	const char *path = mount->type == JACO_MOUNT_BIND ? mount->source : NULL;

	if (volume) {
		path = bound_path(resolve, volume);
		gate.why = why_volume(resolve, volume);
		gate.is_of_scope = !gate.why;
		if (!gate.why && (volume->driver_opts.n ||
				  (!volume->is_kept && is_foreign_volume(resolve, volume))))
			gate.why = jaco_arena_printf(resolve->read->arena, "volume %.100s",
						     volume->engine_name);
	} else if (mount->type == JACO_MOUNT_BIND && !is_harmless_bind(mount)) {
		gate.why = jaco_arena_printf(resolve->read->arena, "bind mount of %s",
					     mount->source);
		gate.is_of_scope = !is_gated_path(mount->source);
		gate.bound = gate.is_of_scope ? mount->source : NULL;
	}
	gate.is_of_node = path && !jaco_gate_is_free_path(path, resolve->read->deployment);
	if (gate.why)
		add_gate(resolve, service, &gate);
}

static void check_mount_options(struct resolve *resolve, struct jaco_service *service,
				const struct jaco_mount *mount)
{
	struct jaco_gate gate = {.key = "volumes", .pos = mount->pos, .is_of_scope = true};

	if (mount->type == JACO_MOUNT_BIND && is_harmless_bind(mount) && !has_plain_options(mount))
		gate.why = jaco_arena_printf(resolve->read->arena, "mount options for %s",
					     mount->source);
	else if (mount->subpath && (*mount->subpath == '/' || has_dot_dot(resolve, mount->subpath)))
		gate.why = jaco_arena_printf(resolve->read->arena, "subpath %.80s", mount->subpath);
	if (gate.why)
		add_gate(resolve, service, &gate);
}

static void gate_volumes(struct resolve *resolve, struct compose_service *compose)
{
	struct jaco_service *service = &compose->s;

	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		check_mount(resolve, service, mount);
		check_mount_options(resolve, service, mount);
		if (mount->type == JACO_MOUNT_IMAGE && mount->source)
			check_image(resolve, service, "volumes", mount->pos, mount->source);
	}
}

/* The host's namespace, or one by path ("ns:/proc/1/ns/pid"), is privileged. */
static void check_namespace(struct resolve *resolve, struct compose_service *compose,
			    const char *key, const char *value)
{
	static const char *const own[] = {"none", "private", "shareable"};
	const char *why;

	if (!value || IS_IN(value, own) || jaco_str_starts(value, "service:"))
		return;
	why = jaco_arena_printf(resolve->read->arena, "%s: %.60s", key, value);
	if (jaco_str_eq(value, "host") || strchr(value, ':'))
		add_key(resolve, compose, key, why);
	else
		add_reach(resolve, compose, key, why, false);
}

static void gate_ipc(struct resolve *resolve, struct compose_service *compose)
{
	check_namespace(resolve, compose, "ipc", compose->s.ipc);
}

static void gate_pid(struct resolve *resolve, struct compose_service *compose)
{
	check_namespace(resolve, compose, "pid", compose->s.pid);
}

static void gate_uts(struct resolve *resolve, struct compose_service *compose)
{
	check_namespace(resolve, compose, "uts", compose->s.uts);
}

static void gate_userns_mode(struct resolve *resolve, struct compose_service *compose)
{
	check_namespace(resolve, compose, "userns_mode", compose->s.userns_mode);
}

static void gate_cgroup(struct resolve *resolve, struct compose_service *compose)
{
	const char *value = compose->s.cgroup;

	if (value && !jaco_str_eq(value, "private"))
		add_reach(resolve, compose, "cgroup",
			  jaco_arena_printf(resolve->read->arena, "cgroup: %.60s", value), false);
}

static void gate_cgroup_parent(struct resolve *resolve, struct compose_service *compose)
{
	if (compose->s.cgroup_parent)
		add_reach(resolve, compose, "cgroup_parent", "cgroup_parent", false);
}

static void gate_network_mode(struct resolve *resolve, struct compose_service *compose)
{
	switch (compose->s.network_mode) {
	case JACO_NETMODE_NETWORKS:
	case JACO_NETMODE_NONE:
	case JACO_NETMODE_SERVICE:
		break;
	case JACO_NETMODE_HOST:
		add_key(resolve, compose, "network_mode", "network_mode: host");
		break;
	}
}

static void gate_privileged(struct resolve *resolve, struct compose_service *compose)
{
	if (compose->s.privileged)
		add_key(resolve, compose, "privileged", "privileged: true");
}

/* If the kernel spares this container, it kills those of other deployments instead. */
static void gate_oom_score_adj(struct resolve *resolve, struct compose_service *compose)
{
	if (compose->s.oom_score_adj.is_set && compose->s.oom_score_adj.value < 0)
		add_reach(resolve, compose, "oom_score_adj", "a negative oom_score_adj", false);
}

static void gate_oom_kill_disable(struct resolve *resolve, struct compose_service *compose)
{
	if (compose->s.oom_kill_disable)
		add_reach(resolve, compose, "oom_kill_disable", "oom_kill_disable: true", false);
}

/* "no-new-privileges" only takes rights away. */
static void gate_security_opt(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const strict[] = {"no-new-privileges", "no-new-privileges:true",
					     "no-new-privileges=true"};
	const struct jaco_strings *options = &compose->s.security_opt;

	for (size_t i = 0; i < options->n; i++)
		if (!is_among(options->items[i], strict, JACO_ARRAY_SIZE(strict))) {
			add_key(resolve, compose, "security_opt", "security_opt");
			return;
		}
}

static void gate_hooks(struct resolve *resolve, struct compose_service *compose, const char *key,
		       const struct jaco_hooks *hooks)
{
	for (size_t i = 0; i < hooks->n; i++)
		if (hooks->items[i].privileged) {
			add_key(resolve, compose, key, "a hook with privileged: true");
			return;
		}
}

static void gate_post_start(struct resolve *resolve, struct compose_service *compose)
{
	gate_hooks(resolve, compose, "post_start", &compose->s.post_start);
}

static void gate_pre_stop(struct resolve *resolve, struct compose_service *compose)
{
	gate_hooks(resolve, compose, "pre_stop", &compose->s.pre_stop);
}

static void gate_devices(struct resolve *resolve, struct compose_service *compose)
{
	if (compose->s.n_devices || compose->s.device_cgroup_rules.n)
		add_key(resolve, compose, "devices", "devices");
}

/* With the driver "cdi", a request can name any device that the node describes. */
static void gate_gpus(struct resolve *resolve, struct compose_service *compose)
{
	if (compose->s.n_device_requests)
		add_reach(resolve, compose, jaco_yaml_get(compose->map, "gpus") ? "gpus" : "deploy",
			  "GPUs or other devices of the node", false);
}

static void gate_annotations(struct resolve *resolve, struct compose_service *compose)
{
	if (compose->s.annotations.n)
		add_reach(resolve, compose, "annotations", "annotations for the engine's runtime",
			  true);
}

/* Other runtimes, such as nvidia, give the container what its environment asks for. */
static void gate_runtime(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const plain[] = {"crun", "runc", "runsc"};
	const char *runtime = compose->s.runtime;

	if (runtime && strchr(runtime, '/'))
		add_reach(resolve, compose, "runtime", "a runtime by path", true);
	else if (runtime && !IS_IN(runtime, plain))
		add_reach(resolve, compose, "runtime",
			  jaco_arena_printf(resolve->read->arena, "runtime %.60s", runtime), false);
}

/* Other drivers connect to sockets and addresses from the node, or use its cloud credentials. */
static void gate_logging_driver(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const local[] = {"journald", "json-file", "k8s-file", "local", "none"};
	const char *driver = compose->s.logging.driver;

	if (driver && !IS_IN(driver, local))
		add_engine_reach(resolve, compose, "logging", "log driver", driver);
}

/* In the node's journal, a tag or a field could pose as another program. */
static void gate_logging_options(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const amounts[] = {"compress", "max-buffer-size", "max-file", "max-size",
					      "mode"};
	static const char *const fields[] = {"env", "env-regex", "labels", "labels-regex", "tag"};
	const struct jaco_logging *logging = &compose->s.logging;

	for (size_t i = 0; i < logging->options.n; i++) {
		const char *name = logging->options.items[i].key;

		if (jaco_str_eq(name, "path"))
			add_reach(resolve, compose, "logging", "a custom log file path", true);
		else if (!IS_IN(name, amounts) &&
			 (!IS_IN(name, fields) || jaco_str_eq(logging->driver, "journald")))
			add_engine_reach(resolve, compose, "logging", "log option", name);
	}
}

static void gate_storage_opt(struct resolve *resolve, struct compose_service *compose)
{
	const struct jaco_pairs *options = &compose->s.storage_opt;

	for (size_t i = 0; i < options->n; i++)
		if (!jaco_str_eq(options->items[i].key, "size"))
			add_engine_reach(resolve, compose, "storage_opt", "storage option",
					 options->items[i].key);
}

static void gate_endpoint_options(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const own[] = {"com.docker.network.endpoint.ifname",
					  "com.docker.network.endpoint.sysctls"};

	for (size_t i = 0; i < compose->s.n_attachments; i++) {
		const struct jaco_pairs *options = &compose->s.attachments[i].driver_opts;

		for (size_t k = 0; k < options->n; k++)
			if (!IS_IN(options->items[k].key, own))
				add_engine_reach(resolve, compose, "networks", "network option",
						 options->items[k].key);
	}
}

static void gate_sysctls(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const own[] = {"fs.mqueue.", "kernel.domainname", "kernel.msg",
					  "kernel.sem", "kernel.shm",	     "net."};

	for (size_t i = 0; i < compose->s.sysctls.n; i++) {
		const char *name = compose->s.sysctls.items[i].key;
		bool is_own = false;

		for (size_t k = 0; k < JACO_ARRAY_SIZE(own); k++)
			is_own |= jaco_str_starts(name, own[k]);
		if (!is_own || strstr(name, "..") || strstr(name, "//"))
			add_engine_reach(resolve, compose, "sysctls", "sysctl", name);
	}
}

/* The engine passes the options to mount(2), where "bind" changes what is mounted. */
static void gate_tmpfs(struct resolve *resolve, struct compose_service *compose)
{
	static const char *const plain[] = {
		"", "async", "atime", "defaults", "diratime", "dirsync", "exec", "gid", "inode32",
		"inode64", "lazytime", "mode", "noatime", "nodev", "nodiratime", "noexec",
		"nolazytime", "norelatime", "nostrictatime", "nosuid", "nr_blocks", "nr_inodes",
		"relatime", "ro", "rw", "size", "strictatime", "suid", "sync", "uid"};

	for (size_t i = 0; i < compose->s.n_tmpfs; i++) {
		char *rest = jaco_arena_strdup(resolve->read->arena, compose->s.tmpfs[i].options);

		while (rest) {
			char *option = strsep(&rest, ",");

			option[strcspn(option, "=")] = '\0';
			if (!IS_IN(option, plain))
				add_reach(resolve, compose, "tmpfs",
					  jaco_arena_printf(resolve->read->arena,
							    "tmpfs option %.60s", option),
					  false);
		}
	}
}

static void gate_blkio(struct resolve *resolve, struct compose_service *compose)
{
	const struct jaco_blkio *blkio = &compose->s.blkio;
	const struct jaco_blkio_list *lists[] = {&blkio->weight_device, &blkio->read_bps,
						 &blkio->write_bps, &blkio->read_iops,
						 &blkio->write_iops};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(lists); i++)
		for (size_t k = 0; k < lists[i]->n; k++) {
			const char *path = lists[i]->items[k].path;

			if (path && (!jaco_str_starts(path, "/dev/") || has_dot_dot(resolve, path)))
				add_engine_reach(resolve, compose, "blkio_config", "path", path);
		}
}

void jaco_resolve_gates(struct resolve *resolve, struct compose_service *compose)
{
	const char *label = jaco_pairs_get(&compose->s.labels, JACO_PRIVILEGED_LABEL);

	compose->s.has_privileged_label = jaco_str_eq(label, "true");
#define SECTION(paths, file, table)
#define INSIDE(key, reader)
#define UNUSED(key, reader)
#define CHECK(key, reader, names, rule, allowed)
#define GATE(key, reader, names, rule, allowed) rule(resolve, compose);
#include "libjaco/model/manifest/admit/reach.def"
}
