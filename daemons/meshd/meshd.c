/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/meshd/meshd.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/wait.h>

#include "daemons/meshd/key.h"
#include "daemons/meshd/link.h"
#include "daemons/meshd/rotate.h"
#include "daemons/meshd/source.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define SOON_MS         20
#define STARTING_MS     50
#define FAILED_MS       1000

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct meshd, d, m, in)
#include "libjaco/wire/def/meshd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row meshd_methods[] = {
#include "libjaco/wire/def/meshd.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

/* --- endpoints and MTU: what the pure files ask to be measured --- */

static void choose_endpoints(struct meshd *meshd)
{
	struct memory_now now = {.time = jaco_loop_now(&meshd->daemon->loop),
				 .wall_ms = jaco_time_wall_ms(),
				 .stale_ms = meshd->daemon->config.wg_stale};
	uint32_t *moved = jaco_arena_alloc_n(&meshd->arena, meshd->desired.n_peers + 1,
					     sizeof(*moved));
	size_t n = memory_choose(&meshd->memory, &meshd->desired, &meshd->observed, now, moved);

	for (size_t i = 0; i < n; i++)
		probe_moved(&meshd->probe, moved[i]);
}

/* The path MTU that the kernel has found (IP_MTU in ip(7), IPV6_MTU in ipv6(7)); 0: unknown. */
static uint32_t path_mtu(const char *endpoint)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	jaco_auto(jaco_fd) int fd = -1;
	struct jaco_addr addr;
	bool is_ipv6;
	int mtu = 0;
	socklen_t n = sizeof(mtu);

	if (jaco_addr_parse(&addr, endpoint, 0, &ignored) < 0)
		return 0;
	is_ipv6 = addr.sa.sa_family == AF_INET6;
	fd = socket(addr.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, &addr.sa, addr.n) < 0 ||
	    getsockopt(fd, is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP, is_ipv6 ? IPV6_MTU : IP_MTU, &mtu,
		       &n) < 0 ||
	    mtu < 0)
		return 0;
	return (uint32_t)mtu;
}

/* Sets meshd->mtu; returns the interface's, which is larger while a larger one is looked for. */
static uint32_t choose_mtu(struct meshd *meshd)
{
	struct mtu_shared shared = {.smallest = 0};

	meshd->mtu = (uint32_t)meshd->daemon->config.wg_mtu;
	if (meshd->mtu)
		return meshd->mtu;
	for (size_t i = 0; i < meshd->desired.n_peers; i++) {
		struct mesh_peer *peer = &meshd->desired.peers[i];
		const struct mesh_peer *have = plan_find_peer(&meshd->observed, peer->key);
		const struct probe_path *path =
			peer->mesh_addr ? probe_find(&meshd->probe, peer->mesh_addr) : NULL;
		const char *endpoint = have && have->endpoint[0] ? have->endpoint
				       : peer->n_endpoints	 ? peer->endpoints[0]
								 : NULL;

		peer->ceiling = mtu_ceiling(endpoint ? path_mtu(endpoint) : 0);
		mtu_share(&shared, path ? &path->mtu : NULL, peer->ceiling);
	}
	meshd->mtu = mtu_of_traffic(&shared);
	if (!shared.is_guess)
		meshd->adopted_mtu = 0;
	if (meshd->adopted_mtu)
		meshd->mtu = JACO_MIN(meshd->mtu, meshd->adopted_mtu);
	return mtu_of_all(&shared);
}

/* --- one pass --- */

static const struct device_ops *by_config(const struct meshd *meshd, const struct link_info *link)
{
	const char *backend = meshd->daemon->config.wg_backend;

	if (strcmp(backend, "kernel") == 0)
		return &device_kernel_ops;
	if (strcmp(backend, "userspace") == 0)
		return &device_user_ops;
	/* auto: whoever has the interface already, else the kernel first */
	return link->index && strcmp(link->kind, "wireguard") != 0 ? &device_user_ops
								    : &device_kernel_ops;
}

/* 0: there; 1: being made. */
static int open_device(struct meshd *meshd, struct jaco_err *err)
{
	bool is_auto = strcmp(meshd->daemon->config.wg_backend, "auto") == 0;
	struct link_info link;
	int rc = link_find(meshd->device.name, &link, err);

	if (rc < 0)
		return rc;
	if (!meshd->device.ops)
		meshd->device.ops = by_config(meshd, &link);
	rc = meshd->device.ops->open(&meshd->device, err);
	if (rc == -JACO_UNAVAILABLE && is_auto && meshd->device.ops == &device_kernel_ops &&
	    device_user_exists()) {
		meshd->device.ops = &device_user_ops;
		rc = device_user_ops.open(&meshd->device, err);
	}
	if (rc == -JACO_UNAVAILABLE && is_auto)
		meshd->device.ops = NULL; /* look again the next time */
	return rc;
}

/* A smaller MTU was measured by our last life.  The interface's may be larger, for IPv6. */
static int adopt_mtu(struct meshd *meshd, const struct link_info *link, struct jaco_err *err)
{
	struct link_routes routes = {.arena = &meshd->arena, .index = link->index};
	int rc = link_read_routes(&routes, AF_INET, err);
	uint32_t mtu = routes.mtu ? routes.mtu : link->mtu;

	if (rc >= 0 && mtu < MTU_DEFAULT)
		meshd->adopted_mtu = mtu;
	return rc;
}

/* This node's mesh address of that family, in @out; NULL if it has none. */
static const struct jaco_netmatch *meshd_address(const struct meshd *meshd, bool is_ipv4,
						 struct jaco_netmatch *out)
{
	*out = is_ipv4 ? jaco_netmatch_of_cidr((struct jaco_cidr){meshd->mesh_addr, 32})
		       : meshd->mesh_addr6;
	return (is_ipv4 ? meshd->mesh_addr : out->bits) ? out : NULL;
}

/* A host without IPv6 refuses the management address, and continues without it. */
static int sync_addresses(struct meshd *meshd, unsigned index, struct jaco_err *err)
{
	struct jaco_netmatch addr;
	int rc = link_set_address(index, AF_INET6, meshd_address(meshd, false, &addr), NULL);

	meshd->has_addr6 = rc >= 0 && addr.bits;
	meshd->has_old_routes |= rc > 0; /* they lost their source with the address */
	return link_set_address(index, AF_INET, meshd_address(meshd, true, &addr), err);
}

static int sync_link(struct meshd *meshd, struct link_info *out, struct jaco_err *err)
{
	int rc = link_find(meshd->device.name, out, err);
	uint32_t mtu;

	if (rc < 0)
		return rc;
	if (!out->index)
		return jaco_err_set(err, JACO_UNAVAILABLE, "interface %s is gone",
				    meshd->device.name);
	if (!meshd->routed_mtu) {
		rc = adopt_mtu(meshd, out, err);
		if (rc < 0)
			return rc;
	}
	mtu = choose_mtu(meshd);
	mtu = JACO_MAX(mtu, MTU_IPV6);
	if (!out->is_up || out->mtu != mtu) {
		rc = link_set(out->index, mtu, err);
		if (rc < 0)
			return rc;
	}
	return sync_addresses(meshd, out->index, err);
}

/* The mesh carries IPv4 also where this host has no IPv6. */
static int change_route(struct meshd *meshd, unsigned index, const struct jaco_netmatch *net,
			bool is_add, struct jaco_err *err)
{
	bool is_ipv4 = jaco_netmatch_ip_is_v4(&net->ip);
	struct jaco_netmatch addr;
	const struct jaco_netmatch *source =
		is_ipv4 || meshd->has_addr6 ? meshd_address(meshd, is_ipv4, &addr) : NULL;
	int rc = link_route(index, net, is_add, source, meshd->mtu, err);

	meshd->n_changes += rc >= 0;
	if (rc >= 0 || is_ipv4)
		return rc;
	if (meshd->lacks_ipv6 || !meshd->desired.pool6.bits)
		return 0; /* warn once, and only if containers need IPv6 */
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "mesh carries IPv4 only", err,
			 KV_STR(iface, meshd->device.name));
	meshd->lacks_ipv6 = true;
	return 0;
}

static int sync_routes(struct meshd *meshd, unsigned index, struct jaco_err *err)
{
	struct link_routes have = {.arena = &meshd->arena, .index = index};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct mesh_route_step *steps;
	int rc = link_read_routes(&have, AF_INET, err);
	size_t n;

	if (rc < 0)
		return rc;
	(void)link_read_routes(&have, AF_INET6, &ignored); /* a kernel without IPv6 may refuse */
	meshd->has_old_routes |= meshd->routed_mtu != meshd->mtu;
	for (size_t i = 0; i < have.n && rc >= 0 && meshd->has_old_routes; i++)
		rc = change_route(meshd, index, &have.v[i], true, err);
	if (rc >= 0) {
		meshd->routed_mtu = meshd->mtu;
		meshd->has_old_routes = false;
	}
	n = plan_routes(&meshd->desired, have.v, have.n, &meshd->arena, &steps);
	for (size_t i = 0; i < n && rc >= 0; i++)
		rc = change_route(meshd, index, &steps[i].net, steps[i].is_add, err);
	return rc;
}

/* The advertised address, unless it is that of a NAT device in front of this host. */
static bool read_advertised(const struct meshd *meshd, struct jaco_netmatch_ip *out)
{
	const struct wire_node *node =
		jaco_view_getf(&meshd->daemon->view, "/node/%s", meshd->daemon->host);
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_addr addr;

	if (!node || !node->wg_endpoints.n ||
	    jaco_addr_parse(&addr, node->wg_endpoints.v[0], 0, &ignored) < 0 ||
	    !source_is_local(&addr))
		return false;
	*out = jaco_netmatch_ip_of(&addr.sa);
	return true;
}

static size_t read_peers(const struct meshd *meshd, struct jaco_netmatch_ip *out)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_addr addr;
	size_t n = 0;

	for (size_t i = 0; i < meshd->observed.n_peers; i++)
		if (jaco_addr_parse(&addr, meshd->observed.peers[i].endpoint, 0, &ignored) == 0)
			out[n++] = jaco_netmatch_ip_of(&addr.sa);
	return n;
}

static int sync_source(struct meshd *meshd, struct jaco_err *err)
{
	const size_t n_max = meshd->observed.n_peers + 1;
	struct jaco_netmatch_ip own, *peers = jaco_arena_alloc_n(&meshd->arena, n_max, sizeof(own));
	bool is_known = read_advertised(meshd, &own);
	bool is_v4 = is_known && jaco_netmatch_ip_is_v4(&own), is_v6 = is_known && !is_v4;
	uint16_t port = meshd->desired.port;
	size_t n = read_peers(meshd, peers);
	struct jaco_err ignored = JACO_ERR_INIT;
	int rc = source_sync(AF_INET, is_v4 ? &own : NULL, port, peers, n, &meshd->arena, err);

	if (rc >= 0 && is_v6)
		rc = source_sync(AF_INET6, &own, port, peers, n, &meshd->arena, err);
	else if (meshd->has_source6) /* a kernel without IPv6 may refuse */
		(void)source_sync(AF_INET6, NULL, port, NULL, 0, &meshd->arena, &ignored);
	meshd->has_source6 = is_v6;
	return rc;
}

static void log_steps(const struct mesh_plan *plan)
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	char *save = NULL;

	if (!jaco_log_enabled(JACO_LOG_DEBUG) || !plan->n)
		return;
	plan_mesh_render(plan, &buf);
	for (char *line = strtok_r(buf.data, "\n", &save); line; line = strtok_r(NULL, "\n", &save))
		jaco_log_debug("mesh", KV_STR(reason, line));
}

/* Steps although nothing was asked for: somebody else changed the device.  Another endpoint is our
 * own idea and does not count. */
static void note_repair(struct meshd *meshd, const struct mesh_plan *plan)
{
	size_t n = 0;

	for (size_t i = 0; i < plan->n; i++)
		n += plan->steps[i].what != MESH_SET_PEER || plan->steps[i].set_keepalive ||
		     plan->steps[i].n_allowed || plan->steps[i].replace_allowed;
	if (!meshd->is_ready || n == 0 || plan_digest(&meshd->desired) != meshd->applied_digest)
		return;
	meshd->n_repairs++;
	jaco_log_notice("mesh repaired", KV_STR(iface, meshd->device.name), KV_INT(count, n));
}

static int sync_peers(struct meshd *meshd, struct jaco_err *err)
{
	struct mesh_plan plan;
	int rc = meshd->device.ops->get(&meshd->device, &meshd->arena, &meshd->observed, err);

	if (rc < 0)
		return rc;
	choose_endpoints(meshd);
	plan_peers(&plan, &meshd->desired, &meshd->observed, &meshd->arena);
	log_steps(&plan);
	if (plan.n == 0)
		return 0;
	note_repair(meshd, &plan);
	meshd->n_changes += plan.n;
	rc = meshd->device.ops->apply(&meshd->device, &plan, &meshd->desired, err);
	if (rc < 0)
		return rc;
	return meshd->device.ops->get(&meshd->device, &meshd->arena, &meshd->observed, err);
}

static int sync_all(struct meshd *meshd, struct jaco_err *err)
{
	struct link_info link;
	int rc;

	meshd->observed = (struct mesh_device){.n_peers = 0};
	jaco_arena_reset(&meshd->arena);
	desired_fill(meshd);
	rc = open_device(meshd, err);
	if (rc != 0)
		return rc;
	rc = sync_peers(meshd, err);
	if (rc >= 0)
		rc = sync_link(meshd, &link, err);
	if (rc >= 0)
		rc = sync_routes(meshd, link.index, err);
	if (rc >= 0)
		rc = sync_source(meshd, err);
	if (rc >= 0)
		rc = probe_bind(&meshd->probe, &meshd->daemon->loop, meshd->mesh_addr, err);
	return rc;
}

static void say_status(struct meshd *meshd)
{
	struct jaco_daemon *daemon = meshd->daemon;
	const char *note = daemon->view.is_live ? "" : ", waiting for raftd";

	if (meshd->is_ready)
		jaco_daemon_set_status(daemon, "ready", "%s WireGuard, %zu peers%s",
				       meshd->device.ops->name, meshd->desired.n_peers, note);
	else if (meshd->message[0])
		jaco_daemon_set_status(daemon, "degraded", "mesh unavailable: %s", meshd->message);
	else
		jaco_daemon_set_status(daemon, "waiting", "waiting for %s",
				       daemon->view.is_loaded ? "the cluster" : "raftd");
}

static void failed(struct meshd *meshd, const struct jaco_err *err)
{
	meshd->is_ready = false;
	if (strcmp(meshd->message, err->text) != 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "mesh unavailable", err,
				 KV_STR(iface, meshd->device.name));
	(void)jaco_str_copy(meshd->message, sizeof(meshd->message), err->text);
	if (err->code != JACO_UNAVAILABLE)
		jaco_timer_arm(&meshd->soon, FAILED_MS);
}

static void succeeded(struct meshd *meshd)
{
	if (!meshd->is_ready)
		jaco_log_notice("mesh ready", KV_STR(iface, meshd->device.name),
				KV_STR(state, meshd->device.ops->name));
	meshd->is_ready = true;
	meshd->message[0] = '\0';
	meshd->generation = meshd->daemon->view.revision;
	meshd->applied_digest = plan_digest(&meshd->desired);
}

/* Nothing is touched before this node is known to be a member: an adopted device keeps its peers
 * while there is nothing to compare them with.  A refused clone has the key of a member, and would
 * draw that member's traffic to itself. */
static void pass(struct meshd *meshd)
{
	struct jaco_view *view = &meshd->daemon->view;
	struct jaco_err err = JACO_ERR_INIT;
	int rc;

	if (!view->is_loaded || !jaco_view_getf(view, "/node/%s", meshd->daemon->host) ||
	    jaco_view_getf(view, "/obs/node/%s/membership", meshd->daemon->host)) {
		say_status(meshd);
		return;
	}
	rotate_follow(meshd);
	rc = sync_all(meshd, &err);
	if (rc < 0)
		failed(meshd, &err);
	else if (rc > 0)
		jaco_timer_arm(&meshd->soon, STARTING_MS);
	else
		succeeded(meshd);
	publish_node(meshd);
	if (rc <= 0)
		publish_mesh(meshd);
	say_status(meshd);
}

void meshd_on_view(JACO_UNUSED struct jaco_view *view, void *ctx)
{
	pass(ctx);
}

static void on_soon(JACO_UNUSED struct jaco_timer *timer, void *ctx)
{
	pass(ctx);
}

static void on_tick(struct jaco_timer *timer, void *ctx)
{
	struct meshd *meshd = ctx;

	jaco_timer_arm(timer, MESHD_TICK_MS);
	pass(meshd);
	probe_send(&meshd->probe, &meshd->desired);
}

static void on_device_lost(int status, void *ctx)
{
	struct meshd *meshd = ctx;

	meshd->n_restarts++;
	jaco_log_warning(
		"userspace WireGuard exited", KV_STR(iface, meshd->device.name),
		KV_INT(status, WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status)));
	jaco_timer_arm(&meshd->soon, SOON_MS);
}

static void on_network_event(JACO_UNUSED struct jaco_io *io, JACO_UNUSED unsigned events, void *ctx)
{
	struct meshd *meshd = ctx;

	if (link_monitor_drain(meshd->monitor_fd, meshd->device.name) && meshd->is_ready)
		jaco_timer_arm_if_idle(&meshd->soon, SOON_MS);
}

/* --- methods --- */

int meshd_on_status(struct meshd *meshd, struct jaco_call *call,
		    JACO_UNUSED const struct wire_nothing *req, JACO_UNUSED struct jaco_err *err)
{
	struct wire_obs_mesh mesh;

	publish_fill(meshd, &mesh, call->arena);
	jaco_call_reply(call, meshd_status, &mesh);
	return 0;
}

int meshd_on_rotate_key(struct meshd *meshd, struct jaco_call *call,
			JACO_UNUSED const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_nothing nothing = {.has = 0};

	if (rotate_begin(meshd, err) < 0)
		return -(int)err->code;
	jaco_log_notice("key rotation requested", KV_STR(identity, call->identity));
	pass(meshd);
	jaco_call_reply(call, meshd_rotate_key, &nothing);
	return 0;
}

/* --- life --- */

int meshd_open(struct meshd *meshd, struct jaco_daemon *daemon, struct jaco_err *err)
{
	int rc;

	meshd->daemon = daemon;
	meshd->probe = PROBE_INIT;
	meshd->device = (struct device){.loop = &daemon->loop, .on_lost = on_device_lost,
					.ctx = meshd, .child = JACO_PROC_INIT};
	if (!jaco_str_copy(meshd->device.name, sizeof(meshd->device.name),
			   daemon->config.wg_interface))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "wg_interface: name too long");
	rc = jaco_cidr_parse(daemon->config.ipam_pool, &meshd->pool, err);
	if (rc < 0)
		return jaco_err_wrap(err, "ipam_pool");
	if (meshd->pool.bits > 20)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "ipam_pool %s: the prefix must be /8 to /20",
				    daemon->config.ipam_pool);
	(void)jaco_str_format(meshd->key_path, sizeof(meshd->key_path), "%s/private.key",
			      daemon->state_dir);
	if (key_load(meshd->key_path, meshd->private_key, err) < 0 ||
	    key_public(meshd->private_key, meshd->public_key, err) < 0 ||
	    rotate_open(meshd, err) < 0)
		return jaco_err_pass(err);
	meshd->monitor_fd = link_monitor_open(err);
	if (meshd->monitor_fd < 0)
		return meshd->monitor_fd;
	jaco_io_start(&daemon->loop, &meshd->monitor, meshd->monitor_fd, JACO_IO_READ,
		      on_network_event, meshd);
	jaco_timer_init(&daemon->loop, &meshd->soon, on_soon, meshd);
	jaco_timer_init(&daemon->loop, &meshd->tick, on_tick, meshd);
	jaco_timer_arm(&meshd->tick, MESHD_TICK_MS);
	say_status(meshd);
	return 0;
}

bool meshd_down(struct meshd *meshd)
{
	struct jaco_err ignored = JACO_ERR_INIT;

	if (!jaco_daemon_option(meshd->daemon, "down"))
		return false;
	device_user_remove(&meshd->device);
	for (int i = 0; i < 2; i++)
		(void)source_sync(i ? AF_INET6 : AF_INET, NULL,
				  (uint16_t)meshd->daemon->config.wg_port, NULL, 0, &meshd->arena,
				  &ignored);
	(void)link_delete(meshd->device.name, &ignored); /* the child took it away already */
	return true;
}

void meshd_cleanup(struct meshd *meshd)
{
	if (!meshd->daemon)
		return;
	jaco_client_cancel(meshd->txn);
	if (meshd->device.ops)
		meshd->device.ops->leave(&meshd->device);
	probe_close(&meshd->probe);
	jaco_io_stop(&meshd->monitor);
	jaco_fd_close(&meshd->monitor_fd);
	jaco_timer_fini(&meshd->soon);
	jaco_timer_fini(&meshd->tick);
	memory_fini(&meshd->memory);
	jaco_arena_fini(&meshd->arena);
	jaco_wipe(meshd->private_key, sizeof(meshd->private_key));
	jaco_wipe(meshd->next_private, sizeof(meshd->next_private));
	jaco_wipe(meshd->desired.private_key, sizeof(meshd->desired.private_key));
	jaco_wipe(meshd->observed.private_key, sizeof(meshd->observed.private_key));
	*meshd = MESHD_INIT;
}
