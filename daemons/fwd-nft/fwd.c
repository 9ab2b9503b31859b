/* SPDX-License-Identifier: Apache-2.0
 *
 * fwd.c - one pass: collect, build, apply, read back, publish.
 *
 * The generation published is the store revision the view was true at, and only after the kernel
 * was read back: runtimed's ready gate waits for it, so no container starts before its rules.  A
 * failure withdraws nothing from the kernel - what is loaded goes on protecting - and is tried
 * again. */
#include "daemons/fwd-nft/fwd.h"
#include "daemons/fwd-nft/kernel/clients.h"

#include <netinet/in.h>
#include <errno.h>
#include <string.h>

#include "daemons/fwd-nft/host/foreign.h"
#include "daemons/fwd-nft/host/host.h"
#include "daemons/fwd-nft/kernel/selftest.h"
#include "daemons/fwd-nft/rules/build.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/metrics.h"
#include "libjaco/wire/faults.h"

#define RETRY_MIN_MS  200
#define RETRY_MAX_MS  10000
#define CHECK_MS      20    /* gather the events of one foreign transaction; repair is due in 1 s */
#define FOREIGN_MS    50    /* engines and firewalls rewrite their chains in many small steps */
#define FULL_CHECK_MS 25000 /* less than the view's pass of 30 s */
#define BUSY_MS       100   /* nftables did not stand still long enough to be read */
#define BUSY_MAX      50    /* then it is a failure */
#define LOST_MAX      256   /* addresses flushed in one pass */
#define AUDIT_MS      10000 /* deadline of the audit record */
#define DIFF_MAX      480

/* ---- what is told ---- */

/* Room for @monitor->n_ports of them in @out; texts in @arena. */
static size_t list_closed(const struct port_monitor *monitor, bool is_limited,
			  struct wire_port_problem *out, struct jaco_arena *arena)
{
	size_t n = 0;

	for (size_t i = 0; i < monitor->n_ports; i++) {
		const struct probed_port *port = &monitor->ports[i];
		struct jaco_err why;

		if (is_limited ? !port->is_limited || port->is_for_nodes
			       : !port->is_closed || port->is_partly)
			continue;
		(void)jaco_faults_set(
			&why, is_limited ? JACO_FAULTS_PORT_LIMITED : JACO_FAULTS_PORT_DROPPED,
			JACO_VALUES("chain", port->by.chain, "table", port->by.table, "script",
				    port->remedy));
		out[n] = (struct wire_port_problem){
			.port = port->port,
			.last = port->more ? (uint32_t)port->port + port->more : 0,
			.protocol = port->protocol == IPPROTO_UDP ? JACO_PROTOCOL_UDP
								  : JACO_PROTOCOL_TCP,
			.code = "host_firewall"};
		out[n].message = jaco_faults_export(&why, &out[n].fault, arena);
		n++;
	}
	return n;
}

static void publish(struct fwd *fwd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_port_problem closed[PORT_PROBE_MAX], limited[PORT_PROBE_MAX];
	struct wire_obs_firewall out = {
		.generation = fwd->told,
		.ready = fwd->is_applied,
		.code = fwd->is_applied ? NULL : jaco_code_name(fwd->code),
		.message = fwd->is_applied ? NULL : fwd->message,
		.repairs = fwd->repairs,
		.since = fwd->since,
		.clients = fwd->serves_clients,
		.substitutes = fwd->serves_clients,
		.flushed = fwd->is_flushed,
	};
	struct jaco_err err = JACO_ERR_INIT;

	JACO_SET(&out, obs_firewall, ready, fwd->is_applied);
	out.refusal = jaco_faults_export(&fwd->refusal, &out.refusal_fault, &arena);
	out.obstacle = jaco_faults_export(&fwd->obstacle, &out.obstacle_fault, &arena);
	out.closed.v = closed;
	out.closed.n = list_closed(&fwd->monitor, false, closed, &arena);
	out.limited.v = limited;
	out.limited.n = list_closed(&fwd->monitor, true, limited, &arena);
	if (jaco_daemon_publish_topic(fwd->daemon, "firewall", &wire_obs_firewall_desc, &out,
				      &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
}

static void on_audited(void *ctx, const void *out, const struct jaco_err *err)
{
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot write to the audit log", err);
}

static void audit(struct fwd *fwd, enum jaco_audit_type type, const char *what)
{
	char diff[DIFF_MAX];
	struct wire_pair payload[] = {{"host", fwd->daemon->host}, {"diff", diff}};
	struct wire_audit event = {
		.type = type,
		.identity = "system:fwd-nft", /* raftd knows better */
		.time = (uint64_t)jaco_time_wall_ms(),
		.payload = {payload, JACO_ARRAY_SIZE(payload)},
	};
	struct wire_txn txn = {.audit = &event};

	(void)jaco_str_copy(diff, sizeof(diff), what); /* cut, for people */
	if (fwd->daemon->has_client)
		(void)jaco_client_call(&fwd->daemon->raftd, &wire_raftd_kv_txn, &txn, AUDIT_MS,
				       on_audited, NULL);
}

static void succeeded(struct fwd *fwd, uint64_t revision)
{
	if (!fwd->is_applied) {
		fwd->since = (uint64_t)jaco_time_wall_ms();
		jaco_log_info("firewall is active", KV_INT(generation, revision),
			      KV_INT(count, fwd->n_subnets));
	}
	fwd->is_applied = true;
	fwd->has_failed = false;
	fwd->generation = revision;
	fwd->told = fwd->daemon->view.generation;
	fwd->retry_ms = RETRY_MIN_MS;
	jaco_timer_disarm(&fwd->retry);
	jaco_daemon_set_status(fwd->daemon, "ready",
			       "%zu subnets, %zu on this host, generation %llu", fwd->n_subnets,
			       fwd->n_local, (unsigned long long)revision);
	publish(fwd);
}

static void failed(struct fwd *fwd, const struct jaco_err *err)
{
	enum jaco_code code = err->code == JACO_ISOLATION_SELF_TEST_FAILED ?
				      err->code : JACO_ISOLATION_UNAVAILABLE;

	if (!fwd->has_failed || fwd->code != code) {
		fwd->since = (uint64_t)jaco_time_wall_ms();
		JACO_LOG_FAILURE(
			JACO_LOG_ERR,
			"the firewall rules are not loaded, so no container starts on this node",
			err);
		audit(fwd, JACO_AUDIT_ISOLATION_UNAVAILABLE, err->text);
	}
	fwd->is_applied = false;
	fwd->has_failed = true;
	fwd->code = code;
	(void)jaco_str_copy(fwd->message, sizeof(fwd->message), err->text); /* same size */
	jaco_daemon_set_status(fwd->daemon, "degraded", "%s: %s", jaco_code_name(code), err->text);
	publish(fwd);
	jaco_timer_arm(&fwd->retry, fwd->retry_ms);
	fwd->retry_ms = jaco_time_backoff(fwd->retry_ms, RETRY_MAX_MS);
}

/* ---- a pass ---- */

/* firewalld 2 owns its table unless it is told not to, and the kernel then keeps others out. */
static void note_refusal(struct fwd *fwd, const struct jaco_err *err)
{
	struct jaco_err fault = JACO_ERR_INIT;

	if (err && err->sys_errno == EPERM &&
	    jaco_str_eq(jaco_err_get_detail(err, "table"), "firewalld"))
		(void)jaco_faults_set(&fault, JACO_FAULTS_FIREWALLD_OWNS, JACO_VALUES(NULL));
	else if (err)
		(void)jaco_faults_set(&fault, JACO_FAULTS_RULES_REJECTED,
				      JACO_VALUES("output", err->text));
	if (jaco_str_eq(fault.text, fwd->refusal.text))
		return;
	fwd->refusal = fault;
	publish(fwd);
}

static void check_unmanaged(struct fwd *fwd)
{
	bool is_flushed = unmanaged_lack_rules(&fwd->unmanaged, &fwd->nft.nl);

	if (is_flushed == fwd->is_flushed)
		return;
	fwd->is_flushed = is_flushed;
	publish(fwd);
}

static void keep_chains(struct fwd *fwd)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct chains_made made = {.n = 0};
	int rc = chains_keep(&fwd->chains, &fwd->nft.nl, jaco_loop_now(&fwd->daemon->loop), &made,
			     &err);

	if (rc < 0 && err.code != JACO_CONFLICT)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot maintain the engine's chains", &err);
	else if (rc != 0)
		jaco_timer_arm_if_idle(&fwd->again, CHAINS_WAIT_MS);
	if (made.n)
		jaco_log_notice("restored missing chains of the engine", KV_INT(count, made.n));
	if (made.is_nat) {
		unmanaged_note_flush(&fwd->unmanaged, &fwd->nft.nl);
		jaco_log_warning("the host's firewall was flushed. JACO restored the engine's "
				 "chains without their rules: containers that JACO did not start "
				 "have no network access until the engine restarts");
	}
	check_unmanaged(fwd);
}

static void keep_foreign(struct fwd *fwd, const struct input *input)
{
	struct foreign_want want = {
		.pool = jaco_netmatch_of_cidr(jaco_cidr_network(input->ruleset.pool)),
		.pool6 = input->ruleset.pool6,
		.crosses_bridges = input->crosses_bridges,
		.mesh = fwd->daemon->config.wg_interface};
	struct jaco_err err = JACO_ERR_INIT;
	unsigned changed = 0;

	if (foreign_assert(&fwd->nft.nl, &want, &changed, &err) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot maintain JACO's rules in other chains",
				 &err);
		if (err.code != JACO_CONFLICT) /* else they could only not be read */
			note_refusal(fwd, &err);
		jaco_timer_arm_if_idle(&fwd->keep, RETRY_MAX_MS);
		return;
	}
	note_refusal(fwd, NULL);
	fwd->engine_repairs += changed;
	if (changed)
		jaco_log_notice("installed JACO's rules in other chains", KV_INT(count, changed));
}

/* Published with what comes after it in the pass. */
static void look_at_host(struct fwd *fwd)
{
	/* IPv4 comes first */
	bool has_ipv6 =
		fwd->n_addresses && !jaco_netmatch_ip_is_v4(&fwd->addresses[fwd->n_addresses - 1]);
	struct jaco_err err = JACO_ERR_INIT, fault = JACO_ERR_INIT;
	struct host_facts facts;

	if (host_query(&facts, has_ipv6, &err) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_DEBUG, "cannot read the host's settings", &err);
		return;
	}
	host_diagnose(&facts, fwd->is_conntrack_full, &fault, &fwd->is_conntrack_full);
	if (!fault.code)
		fault = fwd->bridges.fault.code ? fwd->bridges.fault : fwd->paths.fault;
	if (fwd->n_local == 0) /* nobody is there to notice */
		jaco_err_clear(&fault);
	if (!jaco_str_eq(fault.text, fwd->obstacle.text))
		jaco_log_notice(fault.code ? "the host blocks container traffic"
					   : "the host no longer blocks container traffic",
				KV_STR(reason, &fault.text[0]));
	fwd->obstacle = fault;
}

/* Only where ports are published: who has none keeps his rules as they are. */
static void keep_clients(struct fwd *fwd)
{
	struct jaco_err err = JACO_ERR_INIT;
	bool is_wanted = jaco_view_count(&fwd->daemon->view, "/tcproute/") > 0, has_ipv6 = false;

	JACO_VIEW_FOREACH_RECORD(&fwd->daemon->view, "/subnet/", wire_subnet, subnet)
		has_ipv6 |= subnet->cidr6 && strcmp(subnet->host, fwd->daemon->host) == 0;
	if (clients_assert(&fwd->nft.nl, is_wanted ? fwd->daemon->config.wg_interface : NULL,
			   has_ipv6, &err) == 0) {
		fwd->serves_clients = is_wanted;
		return;
	}
	if (fwd->serves_clients || !fwd->is_applied)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "containers do not see clients' addresses",
				 &err);
	fwd->serves_clients = false;
}

static void forget_lost(struct fwd *fwd, const struct input *input)
{
	struct jaco_netmatch_ip lost[LOST_MAX];
	size_t n = input_lost(fwd->addresses, fwd->n_addresses, input->addresses,
			      input->n_addresses, lost, LOST_MAX);
	struct jaco_err err = JACO_ERR_INIT;

	if (n > 0 && fwd_forget(fwd, lost, n, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot flush old connections", &err);
	jaco_free(fwd->addresses);
	fwd->n_addresses = input->n_addresses;
	fwd->addresses = input->n_addresses == 0 ? NULL :
		jaco_memdup(input->addresses, input->n_addresses * sizeof(fwd->addresses[0]));
}

/* Compare the kernel with @meant, which is what was applied already: any difference is somebody
 * else's. */
static int look_for_drift(struct fwd *fwd, const struct ruleset *meant, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf why = JACO_BUF_BOUND(4 * DIFF_MAX);
	size_t n = 0;

	if (nft_check(&fwd->nft, meant, &why, &n, err) < 0)
		return -(int)err->code;
	if (n == 0)
		return 0;
	fwd->repairs++;
	jaco_log_warning("another program changed table inet jaco; restoring it",
			 KV_STR(reason, jaco_buf_str(&why)));
	audit(fwd, JACO_AUDIT_ISOLATION_RULESET_RECONCILED, jaco_buf_str(&why));
	return 0;
}

static int apply(struct fwd *fwd, const struct input *input, bool look, struct jaco_err *err)
{
	jaco_auto(ruleset) struct ruleset desired = RULESET_INIT;
	bool was_known = fwd->nft.has_table, is_same;
	uint8_t digest[JACO_SHA256_BYTES];

	input_digest(&input->ruleset, digest);
	is_same = fwd->is_applied && memcmp(digest, fwd->digest, sizeof(digest)) == 0;
	if (!look && was_known && is_same && !fwd->retry.is_armed)
		return 0;
	if (!is_same) /* after a failure, the kernel may hold either */
		memset(fwd->digest, 0, sizeof(fwd->digest));
	if (!was_known && nft_refresh(&fwd->nft, err) < 0)
		return -(int)err->code;
	if (build_ruleset(&desired, &input->ruleset, fwd->nft.has_table ? &fwd->nft.present : NULL,
			  err) < 0)
		return -(int)err->code;
	if (look) {
		fwd->checked = jaco_loop_now(&fwd->daemon->loop);
		if (is_same) {
			if (look_for_drift(fwd, &desired, err) < 0)
				return -(int)err->code;
		} else if (nft_refresh(&fwd->nft, err) < 0) {
			return -(int)err->code;
		}
	}
	if (nft_apply(&fwd->nft, &desired, err) < 0)
		return jaco_err_pass(err);
	memcpy(fwd->digest, digest, sizeof(digest));
	return 0;
}

static int load(struct fwd *fwd, const struct ruleset_input *input, struct jaco_err *err)
{
	jaco_auto(ruleset) struct ruleset desired = RULESET_INIT;

	if (build_ruleset(&desired, input, &fwd->nft.present, err) < 0)
		return -(int)err->code;
	return nft_apply(&fwd->nft, &desired, err);
}

/* Once after a start, with what is loaded and two scopes of the test beside it. */
static int test_packets(struct fwd *fwd, const struct input *input, struct jaco_arena *arena,
			struct jaco_err *err)
{
	struct jaco_err undo = JACO_ERR_INIT;
	struct selftest test;
	bool has_ipv6 = input->ruleset.pool6.bits;
	int rc;

	if (!selftest_plan(&test, &input->ruleset, arena)) {
		jaco_log_warning("self-test skipped: the pool has no free addresses for it");
		fwd->is_test_due = false;
		return 0;
	}
	if (has_ipv6 && host_query_forwarding(AF_INET6, &has_ipv6, err) < 0)
		return -(int)err->code;
	if (input->ruleset.pool6.bits && !has_ipv6)
		jaco_log_notice("self-test without IPv6: this host does not forward it");
	rc = load(fwd, &test.input, err);
	if (rc >= 0)
		rc = selftest_run(&test, true, err);
	if (rc >= 0 && has_ipv6)
		rc = selftest_run(&test, false, err);
	if (load(fwd, &input->ruleset, &undo) < 0 && rc >= 0) {
		*err = undo;
		return -(int)err->code;
	}
	return rc;
}

/* The rest of the self-test.  The host's own filters are no reason to start no containers. */
static void fwd_test_paths(struct fwd *fwd)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct paths_result result;

	if (path_monitor_test(&fwd->paths, &result, &err) < 0 || result.fault.code)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "self-test failed",
				 err.code ? &err : &result.fault);
	else if (result.bridge[0])
		jaco_log_info("self-test passed");
	else
		jaco_log_info("self-test passed for the table; the host's filters are tested with "
			      "the first container");
}

/* @look: read the whole table first instead of trusting what we know of it. */
static void pass(struct fwd *fwd, bool look)
{
	struct jaco_view *view = &fwd->daemon->view;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	uint64_t revision = view->revision;
	struct input input;

	if (!view->is_loaded)
		return;
	if (input_collect(&input, view, fwd->daemon->host, &fwd->daemon->config, &arena, &err) <
		    0 ||
	    apply(fwd, &input, look, &err) < 0 ||
	    (fwd->is_test_due && test_packets(fwd, &input, &arena, &err) < 0)) {
		/* an engine that starts containers changes nftables all the time; what is in force
		 * stays in force, and a new generation is published only once it was read back */
		if (err.code == JACO_CONFLICT && fwd->n_busy++ < BUSY_MAX)
			jaco_timer_arm(&fwd->retry, BUSY_MS);
		else
			failed(fwd, &err);
		return;
	}
	fwd->n_busy = 0;
	fwd->n_subnets = input.ruleset.n_subnets;
	fwd->n_local = input.n_local;
	keep_chains(fwd);
	keep_foreign(fwd, &input);
	keep_clients(fwd);
	forget_lost(fwd, &input);
	reset_sync(&fwd->reset, &input);
	if (redirect_sync(&fwd->redirects, &input, &arena, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot redirect remembered addresses", &err);
	if (fwd->is_test_due)
		fwd_test_paths(fwd);
	fwd->is_test_due = false;
	if (input.n_addresses)
		path_monitor_schedule(&fwd->paths, false);
	look_at_host(fwd);
	succeeded(fwd, revision);
}

void fwd_on_view(struct jaco_view *view, void *ctx)
{
	struct fwd *fwd = ctx;
	struct jaco_time now = jaco_loop_now(&fwd->daemon->loop);
	bool is_unchanged = jaco_changes_is_empty(&view->changes);

	jaco_changes_fini(&view->changes);
	/* A retry has the last change yet to apply. */
	if (is_unchanged && fwd->is_applied && !fwd->retry.is_armed) {
		succeeded(fwd, view->revision);
		return;
	}
	pass(fwd, jaco_time_diff_ms(now, fwd->checked) >= FULL_CHECK_MS);
	port_monitor_on_view(&fwd->monitor, view);
}

static void on_check(struct jaco_timer *timer, void *ctx)
{
	pass(ctx, true);
}

static void on_keep(struct jaco_timer *timer, void *ctx)
{
	pass(ctx, false);
}

/* The engine creates a bridge after the report of its container, so no record announces it. */
static void fwd_on_link(void *ctx)
{
	struct fwd *fwd = ctx;

	if (fwd->redirects.is_local)
		jaco_timer_arm_if_idle(&fwd->keep, FOREIGN_MS);
	if (fwd->n_addresses)
		path_monitor_schedule(&fwd->paths, false);
}

/* systemd-networkd deletes the routing rules of other programs when it restarts. */
static void fwd_on_rule(void *ctx)
{
	struct fwd *fwd = ctx;

	if (fwd->serves_clients)
		jaco_timer_arm_if_idle(&fwd->keep, FOREIGN_MS);
}

static void fwd_on_paths(void *ctx)
{
	struct fwd *fwd = ctx;

	jaco_timer_arm_if_idle(&fwd->keep, 0);
}

static void on_ports_probed(void *ctx)
{
	publish(ctx);
}

/* ---- foreign changes ---- */

static void on_news(struct jaco_io *io, unsigned events, void *ctx)
{
	struct fwd *fwd = ctx;
	struct watch_news news = {0};
	struct jaco_err err = JACO_ERR_INIT;

	if (watch_drain(&fwd->watch, &news, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "nftables monitor", &err);
	if (news.ours || news.lost)
		jaco_timer_arm_if_idle(&fwd->check, CHECK_MS);
	if (!news.foreign && !news.lost)
		return;
	jaco_timer_arm_if_idle(&fwd->keep, FOREIGN_MS);
	port_monitor_schedule(&fwd->monitor);
	path_monitor_schedule(&fwd->paths, true);
}

int fwd_open(struct fwd *fwd, struct jaco_daemon *daemon, struct jaco_err *err)
{
	const char *selftest = jaco_daemon_option(daemon, "selftest");
	char dir[sizeof(daemon->run_dir) + 64];

	if (selftest && !jaco_str_eq(selftest, "packets") && !jaco_str_eq(selftest, "table"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--selftest=%s: use table or packets", selftest);
	fwd->daemon = daemon;
	fwd->is_test_due = jaco_str_eq(selftest, "packets");
	fwd->retry_ms = RETRY_MIN_MS;
	fwd->checked = jaco_loop_now(&daemon->loop);
	jaco_timer_init(&daemon->loop, &fwd->retry, on_check, fwd);
	jaco_timer_init(&daemon->loop, &fwd->check, on_check, fwd);
	jaco_timer_init(&daemon->loop, &fwd->keep, on_keep, fwd);
	jaco_timer_init(&daemon->loop, &fwd->again, on_keep, fwd);
	reset_open(&fwd->reset, &daemon->loop, &fwd->nft.nl);
	port_monitor_open(&fwd->monitor, daemon, on_ports_probed, fwd);
	path_monitor_open(&fwd->paths, daemon, fwd_on_paths, fwd);
	if (nft_open(&fwd->nft, err) < 0 || watch_open(&fwd->watch, fwd->nft.nl.port, err) < 0)
		return jaco_err_wrap(err, "nftables");
	(void)jaco_str_format(dir, sizeof(dir), "%s/%s", daemon->run_dir, daemon->spec->name);
	chains_open(&fwd->chains, dir, jaco_loop_now(&daemon->loop));
	unmanaged_open(&fwd->unmanaged, dir);
	jaco_io_start(&daemon->loop, &fwd->watch_io, fwd->watch.fd, JACO_IO_READ, on_news, fwd);
	return bridges_open(&fwd->bridges, daemon, fwd_on_link, fwd_on_rule, fwd, err);
}

void fwd_cleanup(struct fwd *fwd)
{
	if (!fwd)
		return;
	jaco_io_stop(&fwd->watch_io);
	jaco_timer_fini(&fwd->retry);
	jaco_timer_fini(&fwd->check);
	jaco_timer_fini(&fwd->keep);
	jaco_timer_fini(&fwd->again);
	bridges_close(&fwd->bridges);
	chains_fini(&fwd->chains);
	reset_close(&fwd->reset);
	redirect_fini(&fwd->redirects);
	port_monitor_close(&fwd->monitor);
	path_monitor_close(&fwd->paths);
	jaco_netlink_close(&fwd->watch);
	nft_close(&fwd->nft);
	jaco_free(fwd->addresses);
	*fwd = FWD_INIT;
}

int fwd_remove(struct fwd *fwd, struct jaco_err *err)
{
	struct foreign_want want = {.mesh = NULL};
	unsigned changed = 0;

	if (foreign_assert(&fwd->nft.nl, &want, &changed, err) < 0 ||
	    clients_assert(&fwd->nft.nl, NULL, false, err) < 0)
		return -(int)err->code;
	return nft_remove(&fwd->nft, err);
}
