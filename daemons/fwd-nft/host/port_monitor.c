/* SPDX-License-Identifier: Apache-2.0
 *
 * port_monitor.c - collects the ports that must be reachable and schedules their probes. */
#include "daemons/fwd-nft/host/port_monitor.h"

#include <netinet/in.h>
#include <string.h>

#include "libjaco/base/log.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/domain.h"
#include "libjaco/wire/records.h"

/* Delay after the last change.  Firewalls load in many steps, and after creating a network an
 * engine starts a container, which the probe's interface and table would slow down. */
#define DELAY_MS     1000
#define DELAY_MAX_MS 5000 /* longest delay after the first change, if rules keep changing */

/* @more is the number of further ports in the range; they are assumed to behave like the first. */
static void port_monitor_add(struct port_monitor *monitor, uint8_t protocol, uint32_t port,
			     uint16_t more)
{
	for (size_t i = 0; i < monitor->n_ports; i++)
		if (monitor->ports[i].port == port && monitor->ports[i].protocol == protocol)
			return;
	if (port > 0 && port <= UINT16_MAX && monitor->n_ports < PORT_PROBE_MAX)
		monitor->ports[monitor->n_ports++] = (struct probed_port){
			.protocol = protocol, .port = (uint16_t)port, .more = more};
}

static void port_monitor_add_address(struct port_monitor *monitor, const char *text)
{
	struct jaco_addr addr;

	if (jaco_addr_parse(&addr, text, 0, NULL) >= 0) /* "off" does not parse */
		port_monitor_add(monitor, IPPROTO_TCP, jaco_addr_port(&addr), 0);
}

/* Cluster ports matter only if there are peers, and HTTP ports only if there are routes. */
static void port_monitor_collect(struct port_monitor *monitor, const struct jaco_view *view)
{
	const struct jaco_config *config = &monitor->daemon->config;
	size_t n_routes = jaco_view_count(view, "/route/");

	monitor->n_ports = 0;
	if (jaco_view_count(view, "/node/") > 1) {
		port_monitor_add_address(monitor, config->cluster_addr);
		port_monitor_add(monitor, IPPROTO_UDP, config->wg_port, 0);
	}
	for (size_t i = 0; i < monitor->n_ports; i++)
		monitor->ports[i].is_for_nodes = true;
	for (size_t i = 0; n_routes > 0 && i < config->ingress_http_addr.n; i++)
		port_monitor_add_address(monitor, config->ingress_http_addr.v[i]);
	if (jaco_keys_find_cluster_domain(view, "")) {
		port_monitor_add(monitor, IPPROTO_UDP, JACO_DOMAIN_PORT, 0);
		port_monitor_add(monitor, IPPROTO_TCP, JACO_DOMAIN_PORT, 0);
	}
	JACO_VIEW_FOREACH_RECORD(view, "/tcproute/", wire_tcproute, route) {
		struct jaco_port port;

		/* skip ports that are deliberately bound to one address */
		if (jaco_records_ports(route, &port) && !port.host_ip)
			port_monitor_add(monitor,
					 port.proto == JACO_PROTO_UDP ? IPPROTO_UDP : IPPROTO_TCP,
					 port.published, port.more);
	}
}

static void port_monitor_log_blocked(const struct probed_port *before, size_t n_before,
				     const struct port_monitor *monitor)
{
	for (size_t i = 0; i < monitor->n_ports; i++) {
		const struct probed_port *now = &monitor->ports[i];
		bool was_closed = false;
		char text[PORT_PROBE_TEXT_BYTES], *message = text;

		for (size_t k = 0; k < n_before; k++)
			was_closed |= before[k].port == now->port && before[k].is_closed &&
				      before[k].protocol == now->protocol;
		if (!now->is_closed || now->is_partly || was_closed)
			continue;
		port_probe_render(text, now);
		jaco_log_warning("the host's firewall blocks external clients",
				 KV_STR(reason, message));
	}
}

static void port_monitor_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct port_monitor *monitor = ctx;
	struct probed_port before[PORT_PROBE_MAX];
	size_t n_before = monitor->n_ports;
	struct jaco_err err = JACO_ERR_INIT;
	int rc;

	if (monitor->is_disabled)
		return;
	memcpy(before, monitor->ports, sizeof(before));
	port_monitor_collect(monitor, &monitor->daemon->view);
	rc = port_probe_run(monitor->ports, monitor->n_ports, &err);
	if (rc == -JACO_CONFLICT) {
		/* keep the previous results until the next probe */
		memcpy(monitor->ports, before, sizeof(before));
		monitor->n_ports = n_before;
		JACO_LOG_FAILURE(JACO_LOG_DEBUG, "port check failed, trying again", &err);
		monitor->changed = jaco_loop_now(&monitor->daemon->loop);
		jaco_timer_arm(&monitor->timer, DELAY_MAX_MS);
		return;
	}
	if (rc < 0) {
		monitor->is_disabled = err.code == JACO_UNAVAILABLE;
		monitor->n_ports = 0;
		JACO_LOG_FAILURE(JACO_LOG_INFO,
				 "cannot check whether ports are open to external clients", &err);
		return;
	}
	jaco_log_debug("port check done", KV_INT(count, monitor->n_ports));
	port_monitor_log_blocked(before, n_before, monitor);
	monitor->on_change(monitor->ctx);
}

void port_monitor_schedule(struct port_monitor *monitor)
{
	struct jaco_time now = jaco_loop_now(&monitor->daemon->loop);
	int64_t left;

	if (!monitor->daemon->view.is_loaded)
		return;
	if (!monitor->timer.is_armed)
		monitor->changed = now;
	left = DELAY_MAX_MS - jaco_time_diff_ms(now, monitor->changed);
	jaco_timer_arm(&monitor->timer, JACO_MIN(DELAY_MS, JACO_MAX(left, 0)));
}

void port_monitor_on_view(struct port_monitor *monitor, const struct jaco_view *view)
{
	struct probed_port before[PORT_PROBE_MAX];
	size_t n_before = monitor->n_ports;
	bool is_same;

	memcpy(before, monitor->ports, sizeof(before));
	port_monitor_collect(monitor, view);
	is_same = monitor->n_ports == n_before;
	for (size_t i = 0; is_same && i < n_before; i++)
		is_same = before[i].port == monitor->ports[i].port &&
			  before[i].more == monitor->ports[i].more &&
			  before[i].protocol == monitor->ports[i].protocol;
	memcpy(monitor->ports, before, sizeof(before));
	monitor->n_ports = n_before;
	if (!is_same)
		port_monitor_schedule(monitor);
}

void port_monitor_open(struct port_monitor *monitor, struct jaco_daemon *daemon,
		       void (*on_change)(void *ctx), void *ctx)
{
	*monitor = (struct port_monitor){.daemon = daemon, .on_change = on_change, .ctx = ctx};
	jaco_timer_init(&daemon->loop, &monitor->timer, port_monitor_on_timer, monitor);
}

void port_monitor_close(struct port_monitor *monitor)
{
	jaco_timer_fini(&monitor->timer);
}
