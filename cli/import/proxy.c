/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/proxy.h"

#include <stdio.h>
#include <string.h>

#include "cli/import/caddy_config.h"
#include "cli/import/import.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"

#define LISTING_MAX (1u << 20)

bool proxy_has_ports(const json_t *container)
{
	const json_t *bindings, *binding;
	const char *port;
	size_t i;

	json_object_foreach(import_get(container, "HostConfig/PortBindings"), port, bindings)
	{
		json_array_foreach(bindings, i, binding)
		{
			if (jaco_str_eq(import_text(binding, "HostPort"), "80") ||
			    jaco_str_eq(import_text(binding, "HostPort"), "443"))
				return true;
		}
	}
	return false;
}

bool proxy_is_known(const json_t *container)
{
	static const char *const images[] = {"caddy", "traefik", "nginx-proxy", "haproxy"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(images); i++)
		if (strstr(import_text(container, "Config/Image"), images[i]))
			return proxy_has_ports(container);
	return false;
}

bool proxy_serves(const json_t *proxy, const json_t *container)
{
	const char *project = import_label(container, "project"), *network;
	const json_t *endpoint;

	if (!proxy || !import_is_up(proxy) || !import_is_up(container) || !*project ||
	    jaco_str_eq(project, import_label(proxy, "project")))
		return false;
	json_object_foreach(import_get(container, "NetworkSettings/Networks"), network, endpoint)
	{
		if (json_object_get(import_get(proxy, "NetworkSettings/Networks"), network))
			return true;
	}
	return false;
}

/* --- finding it --- */

static const json_t *proxy_find_container(const char *project, const json_t *all)
{
	const json_t *item, *found = NULL;
	size_t i;

	json_array_foreach(all, i, item)
	{
		if (!jaco_str_eq(import_label(item, "project"), project) &&
		    (import_is_up(item) ? proxy_has_ports(item) : !found && proxy_is_known(item)))
			found = item;
	}
	return found;
}

/* The engines, JACO and systemd hold these ports for others. */
static bool proxy_is_holder(const char *program)
{
	static const char *const holders[] = {"conmon", "docker", "jaco", "rootless", "systemd"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(holders); i++)
		if (jaco_str_starts(program, holders[i]))
			return true;
	return false;
}

/* Only root sees the processes of other users. */
static void proxy_find_process(struct cli *cli, struct proxy *out)
{
	const char *const argv[] = {"ss", "-Hltnp", "sport = :80 or sport = :443", NULL};
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_BOUND(LISTING_MAX);
	char program[32];
	int pid;

	if (jaco_proc_run(&(struct jaco_proc_options){.argv = argv}, &text, &JACO_ERR_INIT) != 0)
		return;
	for (const char *at = jaco_buf_str(&text); (at = strstr(at, "(\"")); at++)
		if (sscanf(at, "(\"%31[^\"]\",pid=%9d", program, &pid) == 2 &&
		    !proxy_is_holder(program) && (!out->pid || pid < out->pid))
			*out = (struct proxy){.name = jaco_arena_strdup(&cli->arena, program),
					      .pid = pid,
					      .is_up = true};
}

/* Its control group names a unit of systemd, or a container on the host's network. */
static void proxy_find_owner(struct cli *cli, const json_t *all, struct proxy *proxy)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	const json_t *item;
	size_t i;

	(void)jaco_fs_read(jaco_arena_printf(&cli->arena, "/proc/%d/cgroup", (int)proxy->pid),
			   LISTING_MAX, &text, &JACO_ERR_INIT);
	json_array_foreach(all, i, item)
	{
		if (jaco_str_eq(import_text(item, "HostConfig/NetworkMode"), "host") &&
		    strstr(jaco_buf_str(&text), import_text(item, "Id")))
			proxy->container = item;
	}
	/* a program that a shell has started may be in ssh.service */
	for (char *rest = text.data, *line; (line = strsep(&rest, "\n"));) {
		const char *unit = strrchr(line, '/');

		if (unit && jaco_str_ends(unit, ".service") && strstr(unit, proxy->name))
			proxy->unit = jaco_arena_strdup(&cli->arena, unit + 1);
	}
}

/* --- its sites --- */

/* Its address may be all that protects its sites. */
static struct listener_ports proxy_read_ports(const json_t *container)
{
	struct listener_ports ports = {.address = NULL};
	const json_t *bindings, *binding;
	const char *port;
	size_t i;

	json_object_foreach(import_get(container, "HostConfig/PortBindings"), port, bindings)
	{
		json_array_foreach(bindings, i, binding)
		{
			const char *address = import_text(binding, "HostIp");
			const char *outer = import_text(binding, "HostPort");

			if (!jaco_str_eq(outer, "80") && !jaco_str_eq(outer, "443"))
				continue;
			(void)sscanf(port, "%5u",
				     jaco_str_eq(outer, "80") ? &ports.http : &ports.https);
			if (*address && !jaco_str_eq(address, "0.0.0.0") &&
			    !jaco_str_eq(address, "::"))
				ports.address = address;
		}
	}
	return ports;
}

static int proxy_read_sites(struct cli *cli, struct proxy *proxy, bool is_caddy,
			    struct jaco_err *err)
{
	struct listener_ports ports = {.http = 80, .https = 443};
	json_auto_t *config = NULL;

	if (!is_caddy)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "JACO reads only the configuration of Caddy");
	if (!proxy->pid)
		ports = proxy_read_ports(proxy->container);
	config = proxy->container
			 ? caddy_config_of_container(cli, proxy->engine, proxy->container, err)
			 : caddy_config_of_process(cli, proxy->pid, err);
	return config ? sites_read(config, ports, &cli->arena, &proxy->sites, err)
		      : jaco_err_pass(err);
}

struct proxy proxy_find(struct cli *cli, const char *engine, const char *project, const json_t *all)
{
	struct proxy proxy = {.container = proxy_find_container(project, all)};
	struct jaco_err err = JACO_ERR_INIT;
	bool is_caddy;

	if (!import_is_up(proxy.container))
		proxy_find_process(cli, &proxy);
	if (proxy.pid)
		proxy_find_owner(cli, all, &proxy);
	if (proxy.container ? jaco_str_eq(import_label(proxy.container, "project"), project)
			    : !proxy.pid)
		return (struct proxy){.name = NULL};
	is_caddy = jaco_str_eq(proxy.name, "caddy") || caddy_config_is_caddy(proxy.container);
	if (proxy.container) {
		proxy.name = import_container_name(proxy.container);
		proxy.is_up = import_is_up(proxy.container);
	}
	proxy.engine = engine;
	proxy.all = all;
	if (proxy_read_sites(cli, &proxy, is_caddy, &err) < 0) {
		proxy.unknown = jaco_arena_strdup(&cli->arena, err.text);
		proxy.sites = (struct sites){.n = 0};
	}
	return proxy;
}
