/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/member/selfcheck.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "daemons/raftd/forward/daemon_health.h"
#include "daemons/raftd/link/duplicate.h"
#include "daemons/raftd/link/face.h"
#include "daemons/raftd/member/handover.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define CHECK_MS       3000
#define FREE_BYTES_MIN (256u << 10)
#define LEASE_MS       60000

static bool selfcheck_is_only_voter(const struct raftd *raftd)
{
	struct core_status status = store_status(&raftd->node.store);
	size_t n = 0;

	for (size_t i = 0; i < status.conf->n; i++)
		n += status.conf->members[i].is_voter;
	return n < 2;
}

/* The log may still have room in its preallocated files when the disk is full for other daemons. */
static bool selfcheck_is_disk_full(const struct raftd *raftd)
{
	struct statvfs vfs;

	return statvfs(raftd->node.dir, &vfs) == 0 &&
	       (uint64_t)vfs.f_bavail * vfs.f_frsize < FREE_BYTES_MIN;
}

/* Describe a full disk in @out; leaves @out unchanged while there is room. */
static void selfcheck_disk(struct raftd *raftd, struct jaco_err *out)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	const char *effect = NULL;

	if (!raftd->node.store.is_open)
		return;
	if (store_has_room(&raftd->node.store, &ignored) < 0)
		effect = selfcheck_is_only_voter(raftd) ? "nothing can be changed"
							: "it cannot store changes";
	else if (selfcheck_is_disk_full(raftd))
		effect = "new containers get no address";
	if (!effect)
		return;
	(void)jaco_faults_set(
		out, JACO_FAULTS_DISK_FULL,
		JACO_VALUES("effect", effect, "path", raftd->node.daemon->config.data_dir));
	if (store_is_leader(&raftd->node.store))
		(void)handover_begin(raftd, NULL, &ignored); /* fails if no member qualifies */
}

/* --- ports --- */

static int selfcheck_try_listen(struct raftd *raftd, enum face_use use, struct jaco_err *err)
{
	return use == FACE_PEERS ? link_listen(&raftd->link, err)
				 : raftd->selfcheck.listen_api(raftd, err);
}

int selfcheck_listen(struct raftd *raftd, enum face_use use, struct jaco_err *err)
{
	struct raftd_port *port = &raftd->selfcheck.ports[use];
	bool may_be_standalone =
		raftd->node.daemon->root[0] && face_is_chosen(&raftd->node.daemon->config, use);
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_addr addr;

	if (selfcheck_try_listen(raftd, use, err) >= 0)
		return 0;
	port->is_taken = err->sys_errno == EADDRINUSE;
	if (!port->is_taken && !may_be_standalone)
		return -(int)err->code;
	if (port->is_taken && face_resolve(&raftd->link, use, &addr, &ignored) >= 0)
		port_holder(&addr, port->holder);
	/* Several raftd instances with their own --root may share a machine, as in tests.  All but
	 * one then run standalone, which is intended. */
	if (may_be_standalone && jaco_str_eq(port->holder, "jaco-raftd"))
		port->is_taken = false;
	JACO_LOG_FAILURE(JACO_LOG_WARNING,
			 use == FACE_PEERS ? "no peer can reach this node"
					   : "no remote command line can reach this node",
			 err);
	return 0;
}

/* Returns the program that uses the port. */
static const char *selfcheck_find_port_user(struct raftd *raftd, enum face_use use,
					    unsigned *out_port)
{
	const struct jaco_config *config = &raftd->node.daemon->config;
	const char *holder = raftd->selfcheck.ports[use].holder;
	struct jaco_addr addr;

	*out_port = 0;
	if (jaco_addr_parse(&addr, use == FACE_PEERS ? config->cluster_addr : config->listen_addr,
			    0, NULL) >= 0)
		*out_port = jaco_addr_port(&addr);
	return *holder ? holder : "another program";
}

int selfcheck_explain_listen(struct raftd *raftd, struct jaco_err *err)
{
	struct jaco_addr addr;
	const char *holder;
	unsigned port;

	if (face_resolve(&raftd->link, FACE_PEERS, &addr, err) < 0)
		return -(int)err->code;
	holder = selfcheck_find_port_user(raftd, FACE_PEERS, &port);
	return jaco_err_set(
		err, JACO_UNAVAILABLE,
		"other nodes cannot reach this node: %s uses TCP port %u. Stop that program, or "
		"set another port in cluster_addr of jacod.yaml and restart jaco-raftd",
		holder, port);
}

/* Retry the occupied ports, and describe in @out the first that is still in use. */
static void selfcheck_ports(struct raftd *raftd, struct jaco_err *out)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	const char *holder;
	unsigned port;

	for (enum face_use use = FACE_PEERS; use < FACE_USES; use++) {
		if (!raftd->selfcheck.ports[use].is_taken)
			continue;
		if (selfcheck_try_listen(raftd, use, &ignored) >= 0) {
			raftd->selfcheck.ports[use].is_taken = false;
			jaco_timer_arm(&raftd->member, 0); /* publish the address in /node/ */
			continue;
		}
		holder = selfcheck_find_port_user(raftd, use, &port);
		(void)jaco_faults_set(
			out,
			use == FACE_PEERS ? JACO_FAULTS_PEER_PORT_TAKEN
					  : JACO_FAULTS_API_PORT_TAKEN,
			JACO_VALUES("program", holder, "port", JACO_FAULTS_NUMBER(port)));
		return;
	}
}

/* --- this node's address --- */

/* Is there a better address than the current one?  Never during a join, which advertises it. */
static bool selfcheck_find_better_address(struct raftd *raftd, struct jaco_addr *out)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	char text[JACO_ADDR_TEXT_BYTES];

	if (!face_is_chosen(&raftd->node.daemon->config, FACE_PEERS) || raftd->joining ||
	    !raftd->node.peer_addr[0] || face_resolve(&raftd->link, FACE_PEERS, out, &ignored) < 0)
		return false;
	jaco_addr_render(text, out);
	return !jaco_str_eq(text, raftd->node.peer_addr);
}

bool selfcheck_awaits_address(struct raftd *raftd, const char *recorded)
{
	char name[IF_NAMESIZE];
	struct jaco_addr addr;

	if (!recorded || jaco_str_eq(recorded, raftd->node.peer_addr) ||
	    !face_is_chosen(&raftd->node.daemon->config, FACE_PEERS) ||
	    jaco_addr_parse(&addr, recorded, 0, NULL) < 0)
		return false;
	if (face_has(&addr, name))
		return selfcheck_find_better_address(raftd, &addr);
	return TAILQ_EMPTY(&raftd->link.peers) &&
	       jaco_time_diff_ms(jaco_loop_now(&raftd->node.daemon->loop), raftd->selfcheck.since) <
		       LEASE_MS;
}

static void selfcheck_restart(struct raftd *raftd, const struct jaco_addr *addr)
{
	struct jaco_err moved = JACO_ERR_INIT;
	char text[JACO_ADDR_TEXT_BYTES];

	jaco_addr_render_host(text, addr);
	jaco_err_set(&moved, JACO_UNAVAILABLE, "the address of this node changed to %s: restarting",
		     text);
	jaco_loop_fail(&raftd->node.daemon->loop, &moved);
}

/* Describe a lost address in @out.  Restarts raftd if the address has changed. */
static void selfcheck_address(struct raftd *raftd, struct jaco_err *out)
{
	bool is_chosen = face_is_chosen(&raftd->node.daemon->config, FACE_PEERS);
	char text[JACO_ADDR_TEXT_BYTES];
	struct jaco_addr addr, better;

	if (!raftd->node.peer_addr[0] || jaco_addr_parse(&addr, raftd->node.peer_addr, 0, NULL) < 0)
		return;
	if (face_has(&addr, raftd->selfcheck.iface)) {
		if (selfcheck_find_better_address(raftd, &better))
			selfcheck_restart(raftd, &better);
		return;
	}
	jaco_addr_render_host(text, &addr);
	if (is_chosen && raftd->selfcheck.iface[0] && face_look(raftd->selfcheck.iface, &addr)) {
		selfcheck_restart(raftd, &addr);
		return;
	}
	(void)jaco_faults_set(out,
			      is_chosen ? JACO_FAULTS_ADDRESS_CHANGES : JACO_FAULTS_ADDRESS_LOST,
			      JACO_VALUES("address", text));
}

/* Publish the second machine with this node's identity that members report, if there is one. */
static void selfcheck_duplicate(struct raftd *raftd)
{
	const char *addr = duplicate_find(&raftd->link, &raftd->link.duplicate);

	if (jaco_str_eq(raftd->node.duplicate, addr ? addr : ""))
		return;
	if (addr)
		jaco_log_warning("a second machine has the identity of this node",
				 KV_STR(address, addr));
	(void)jaco_str_copy(raftd->node.duplicate, sizeof(raftd->node.duplicate), addr ? addr : "");
	daemon_health_publish(raftd->daemon_health);
	gossip_published(&raftd->gossip);
}

static void selfcheck_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;
	const char *reported = raftd->selfcheck.trouble.text;
	struct jaco_err trouble = JACO_ERR_INIT;

	jaco_timer_arm(timer, CHECK_MS);
	selfcheck_duplicate(raftd);
	selfcheck_address(raftd, &trouble);
	if (!trouble.code)
		selfcheck_ports(raftd, &trouble);
	if (!trouble.code)
		selfcheck_disk(raftd, &trouble);
	if (jaco_str_eq(trouble.text, reported))
		return;
	raftd->selfcheck.trouble = trouble;
	if (trouble.code)
		jaco_log_warning("this node is degraded", KV_STR(reason, reported));
	else
		jaco_log_notice("this node is no longer degraded");
	daemon_health_publish(raftd->daemon_health);
}

void selfcheck_init(struct raftd *raftd,
		    int (*listen_api)(struct raftd *raftd, struct jaco_err *err))
{
	raftd->selfcheck.listen_api = listen_api;
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->selfcheck.timer, selfcheck_on_timer,
			raftd);
	raftd->selfcheck.since = jaco_loop_now(&raftd->node.daemon->loop);
	jaco_timer_arm(&raftd->selfcheck.timer,
		       0); /* learn the interface before it loses the address */
}
