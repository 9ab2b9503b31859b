/* SPDX-License-Identifier: Apache-2.0
 *
 * builder.c - asks the docker command what it supports, since its versions differ by vendor. */
#include "cli/image/builder.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/command/program.h"
#include "cli/image/ship.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

#define CACHE_BYTES_MAX 10000000000ull
#define CACHE_SHARE     10 /* of the disk, as a divisor */

static bool builder_try(const char *const *argv)
{
	jaco_auto(jaco_fd) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);

	return jaco_proc_run(&(struct jaco_proc_options){.argv = argv, .out_fd = null}, NULL,
			     NULL) == 0;
}

/* Run the plugin directly, because docker(1) would start it three times.  NULL if not found. */
static const char *builder_find_plugin(struct jaco_arena *arena)
{
	const char *config = getenv("DOCKER_CONFIG"), *home = getenv("HOME");
	const char *const places[] = {
		config ? config : jaco_arena_printf(arena, "%s/.docker", home ? home : ""),
		"/usr/local/lib/docker", "/usr/local/libexec/docker", "/usr/lib/docker",
		"/usr/libexec/docker"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(places); i++) {
		const char *path =
			jaco_arena_printf(arena, "%s/cli-plugins/docker-buildx", places[i]);

		if (access(path, X_OK) == 0)
			return path;
	}
	return NULL;
}

static bool builder_has_buildx(void)
{
	static const char *const argv[] = {"docker", "buildx", "version", NULL};
	char version[64];

	return program_first_line(argv, version, sizeof(version)) && strstr(version, "buildx");
}

/* The package podman-docker makes it a script that runs podman. */
static bool builder_is_podman(void)
{
	static const char *const argv[] = {"docker", "--version", NULL};
	char version[64];

	return program_first_line(argv, version, sizeof(version)) &&
	       jaco_str_starts(version, "podman");
}

/* Since version 23, docker refuses DOCKER_BUILDKIT=1 without the plugin. */
static enum builder_kind builder_choose_docker(struct builder *builder, struct jaco_arena *arena)
{
	static const char *const help[] = {"docker", "build", "--help", NULL};
	static const char *const bridge[] = {"docker", "network", "inspect", "bridge", NULL};

	builder->plugin = builder_find_plugin(arena);
	if (builder->plugin || builder_has_buildx())
		return BUILDER_BUILDX;
	if (builder_is_podman())
		return BUILDER_PODMAN;
	if (jaco_str_eq(getenv("DOCKER_BUILDKIT"), "0"))
		return BUILDER_LEGACY;
	(void)setenv("DOCKER_BUILDKIT", "1", 1);
	if (builder_try(help)) {
		/* BuildKit fails each RUN then, which the legacy builder runs without a network */
		builder->lacks_bridge = !builder_try(bridge);
		return BUILDER_BUILT_IN;
	}
	(void)unsetenv("DOCKER_BUILDKIT");
	builder->lacks_plugin = true;
	return BUILDER_LEGACY;
}

int builder_choose(struct builder *builder, struct jaco_arena *arena, struct jaco_err *err)
{
	builder->engine = ship_engine(err);
	if (!builder->engine)
		return jaco_err_pass(err);
	builder->kind = jaco_str_eq(builder->engine, "docker")
				? builder_choose_docker(builder, arena)
				: BUILDER_PODMAN;
	return 0;
}

static unsigned long long builder_find_cache_limit(void)
{
	static const char *const argv[] = {"docker", "info", "-f", "{{.DockerRootDir}}", NULL};
	char root[PATH_MAX];
	struct statvfs disk;

	if (!program_first_line(argv, root, sizeof(root)) || statvfs(root, &disk) < 0)
		return CACHE_BYTES_MAX;
	return JACO_MIN((unsigned long long)disk.f_blocks * disk.f_frsize / CACHE_SHARE,
			CACHE_BYTES_MAX);
}

/* Older engines collect nothing by default, and their settings change only with a restart.  The
 * second option is the new name of the first. */
void builder_trim_cache(const struct builder *builder)
{
	static const char *const options[] = {"--keep-storage", "--reserved-space"};
	char limit[32];

	if ((builder->kind != BUILDER_BUILDX && builder->kind != BUILDER_BUILT_IN) ||
	    (!getenv("JACO_REPOSITORY") && !jaco_fs_exists(CLI_SOCKET)))
		return;
	(void)jaco_str_format(limit, sizeof(limit), "%llu", builder_find_cache_limit());
	for (size_t i = 0; i < JACO_ARRAY_SIZE(options); i++)
		if (builder_try((const char *const[]){"docker", "builder", "prune", "-f",
						      options[i], limit, NULL}))
			return;
	fputs("Warning: cannot limit the build cache. To empty it, run on this server: docker "
	      "builder prune -f\n",
	      stderr);
}
