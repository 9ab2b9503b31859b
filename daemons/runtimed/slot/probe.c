/* SPDX-License-Identifier: Apache-2.0
 *
 * probe.c - runs one health probe at a time per slot: the container's own check, or a TCP connect
 * or HTTP GET from this process, which needs no tools in the image.
 *
 * A command in a container cannot be killed, so a hung check blocks the next probe.  The engine
 * keeps running its own checks.
 *
 * An inferred check never completes its handshake: it answers the SYN-ACK with a reset, so the
 * program has no connection to accept or to log.  Reading /proc/PID/net/tcp instead would miss a
 * broken network, and make the kernel scan the connection table of the whole host each time.
 *
 * But many servers open their port before they have loaded the application.  So while a predecessor
 * serves the route, the first check completes, sends nothing, and waits for the hang-up. */
#include "daemons/runtimed/slot/probe.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/runtimed/slot/diagnose.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/pressure.h"
#include "daemons/runtimed/slot/quote.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/http.h"
#include "libjaco/io/life.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/ingress.h"

#define REPLY_MAX  (64u * 1024)
#define EXTRA_PART 4    /* one check may be extended by excuse_ms / EXTRA_PART */
#define TIMER_MS   1000 /* margin, so that our own timer fires before the HTTP client's */
#define START_MS   2000 /* a closed port is not examined earlier: most programs are starting */
#define BATCH_MS   250  /* probes of healthy containers are sent together, to wake up less often */
#define ACCEPT_MS  15000 /* a program that never hangs up is delayed by this */
#define STALL_MS   100  /* a reading of the stall time serves all probes that begin this soon */

struct probe_stall {
	int64_t ms, read_ms; /* pressure_waited_ms(), and when it was read */
};

struct probe {
	struct jaco_life life;
	struct slot *slot;
	struct jaco_io io;
	struct jaco_timer timer, accept_timer;
	int fd;         /* TCP socket, or -1 */
	uint16_t port;  /* that it connects to */
	size_t n_tried; /* ports */
	bool is_refused;
	bool has_waited; /* for the program to accept it */
	struct jaco_http_call *http;
	struct engine_call *check;
	int64_t sent_ms;
	int64_t waited_ms;       /* pressure_waited_ms() at the start */
	char words[LAST_OUTPUT_BYTES]; /* last output of the check */
};

static void on_probe_over(struct jaco_life *life)
{
	struct probe *probe = JACO_CONTAINER_OF(life, struct probe, life);

	jaco_fd_close(&probe->fd);
	jaco_http_cancel(probe->http);
	jaco_free(probe);
}

void probe_cancel(struct slot *slot)
{
	struct probe *probe = slot->probe;

	slot->probe = NULL;
	if (!probe)
		return;
	engine_cancel(probe->check);
	probe->check = NULL;
	jaco_life_end(&probe->life);
}

/* The timeout is extended by the node's stall time during the probe, up to this limit. */
static int64_t probe_max_extra_ms(const struct probe *probe)
{
	return probe->slot->rule.excuse_ms / EXTRA_PART;
}

static int64_t probe_timeout_ms(const struct probe *probe)
{
	int64_t extra_ms = pressure_waited_ms() - probe->waited_ms;

	return probe->slot->rule.timeout_ms + JACO_MIN(extra_ms, probe_max_extra_ms(probe));
}

void probe_schedule(struct slot *slot)
{
	struct health *health = &slot->r.health;

	if (health->next_ms == INT64_MAX)
		return;
	if (!slot->is_awake && health->fails == 0 && slot->rule.interval_ms >= HEALTH_INTERVAL_MS)
		health->next_ms -= health->next_ms % BATCH_MS;
	jaco_timer_arm(&slot->probe_timer, JACO_MAX(health->next_ms - runtimed_now(slot->rt), 1));
}

static int64_t probe_read_stall_ms(struct runtimed *rt, int64_t now_ms)
{
	if (now_ms - rt->parts.probe->read_ms >= STALL_MS) {
		rt->parts.probe->ms = pressure_waited_ms();
		rt->parts.probe->read_ms = now_ms;
	}
	return rt->parts.probe->ms;
}

/* Nobody needs to know why a healthy container leaves the ports of its image closed. */
static bool probe_may_diagnose(const struct slot *slot)
{
	const struct health *health = &slot->r.health;

	return slot->rule.kind != HEALTH_ENGINE &&
	       runtimed_now(slot->rt) - health->started_ms >= START_MS &&
	       !(health->verdict == HEALTH_GOOD && health_is_unchecked(health, &slot->rule));
}

/* @found: what its sockets show.  A port that has been open before is not a wrong one. */
static enum jaco_faults_id probe_refusal_fault(const struct slot *slot, enum jaco_faults_id found)
{
	if (!slot->rule.is_inferred || found == JACO_FAULTS_LOOPBACK_ONLY)
		return found;
	if (slot->r.health.verdict != HEALTH_UNKNOWN)
		return JACO_FAULTS_PORT_CLOSED;
	return slot->rule.exposed.n > 0 ? JACO_FAULTS_IMAGE_PORT : found;
}

/* @is_late: the probe timed out. */
static void probe_finish(struct slot *slot, bool is_ok, bool is_late, const char *output)
{
	enum jaco_faults_id fault = is_late && slot->rule.kind == HEALTH_TCP
					    ? JACO_FAULTS_NO_CONNECTION
					    : JACO_FAULTS_NONE;
	struct health *health = &slot->r.health;
	enum health_verdict before = health->verdict;
	enum health_result result = is_ok                           ? HEALTH_PASSED
				    : is_late && pressure_is_high() ? HEALTH_EXCUSED
								    : HEALTH_FAILED;
	char was[ENGINE_TEXT_BYTES], why[128], explained[ENGINE_TEXT_BYTES];
	bool was_awaiting = health_awaits_load(health);
	uint16_t open_port = is_ok ? slot->probe->port : 0;
	bool is_refused = slot->probe->is_refused, was_unproven = health->is_unproven, has_learned;

	if (!is_ok && !is_late && probe_may_diagnose(slot) &&
	    (fault = diagnose_port(slot, slot->rule.port, why, sizeof(why)))) {
		(void)jaco_str_format(explained, sizeof(explained), "%.120s (%s)", output, why);
		output = explained;
	}
	if (slot->watcher)
		slot->watcher->after_check(slot, runtimed_now(slot->rt) - slot->probe->sent_ms,
					   is_late);
	health->is_late = is_late || (!is_ok && health->took_ms >= ENGINE_CHECK_LATE_MS);
	probe_cancel(slot);
	jaco_str_copy(was, sizeof(was), health->output);
	if (slot->rule.exposed.n == 0 ||
	    !health_on_exposed(health, &slot->rule, open_port, fault == JACO_FAULTS_WRONG_PORT,
			       runtimed_now(slot->rt)))
		health_on_probe(health, &slot->rule, result, output, runtimed_now(slot->rt));
	if (jaco_str_eq(health->output, output))
		health->fault = is_refused ? probe_refusal_fault(slot, fault) : fault;
	if (before == HEALTH_GOOD && health->fails == 1)
		slot->needs_inspect = true;
	has_learned =
		health->image_port.is_known &&
		(!slot->image_port.is_known || slot->image_port.port != health->image_port.port);
	if (has_learned)
		slot->image_port = health->image_port;
	if (slot->needs_inspect || has_learned || was_unproven || before != health->verdict ||
	    was_awaiting != health_awaits_load(health) || !jaco_str_eq(was, health->output)) {
		slot_poke(slot);
		memory_note(slot);
		return;
	}
	probe_schedule(slot);
}

static void probe_send_tcp(struct probe *probe);

static bool probe_may_await_accept(const struct probe *probe)
{
	const struct slot *slot = probe->slot;

	if (probe->has_waited || !slot->rule.is_inferred || slot->rule.expects_proxy ||
	    slot->rule.exposed.n > 0 || slot->r.health.verdict != HEALTH_UNKNOWN ||
	    !slot->service || !slot->service->is_routed)
		return false;
	for (const struct slot *old = slot_first(slot->rt, slot->id); old; old = old->sibling)
		if (old->generation < slot->generation && old->r.state == JACO_REPLICA_RUNNING)
			return true;
	return false;
}

/* A program that fails to load resets the connection, but so do some that work.  The port tells. */
static void probe_on_accepted(struct jaco_io *io, unsigned events, void *ctx)
{
	struct probe *probe = ctx;

	jaco_io_stop(io);
	jaco_timer_disarm(&probe->accept_timer);
	probe->sent_ms = runtimed_now(probe->slot->rt);
	probe_send_tcp(probe);
}

static void probe_on_not_accepted(struct jaco_timer *timer, void *ctx)
{
	probe_on_accepted(&((struct probe *)ctx)->io, 0, ctx);
}

static void probe_finish_tcp(struct probe *probe, int error)
{
	const struct health_rule *rule = &probe->slot->rule;
	char text[ENGINE_TEXT_BYTES] = "";

	if (!error && probe_may_await_accept(probe) && shutdown(probe->fd, SHUT_WR) == 0) {
		probe->has_waited = true;
		jaco_timer_disarm(&probe->timer);
		jaco_timer_arm(&probe->accept_timer, ACCEPT_MS);
		jaco_life_watch(&probe->life, &probe->io, probe->fd, JACO_IO_READ,
				probe_on_accepted, probe);
		return;
	}
	/* A failed send does not fail the probe. */
	if (!error && rule->expects_proxy && !rule->is_inferred)
		(void)send(probe->fd, JACO_INGRESS_LOCAL, JACO_INGRESS_LOCAL_BYTES, MSG_NOSIGNAL);
	probe->is_refused = error == ECONNREFUSED;
	jaco_fd_close(&probe->fd); /* before the kernel sends the delayed ACK */
	if (error)
		jaco_str_format(text, sizeof(text), "port %u: %s", rule->port, strerror(error));
	probe_finish(probe->slot, !error, false, text);
}

static void probe_on_connected(struct jaco_io *io, unsigned events, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct probe *probe = ctx;
	int error = jaco_sock_error(io->fd, &err) == 0 ? 0 : err.sys_errno;

	jaco_io_stop(io);
	if (error == ECONNREFUSED && probe->n_tried < probe->slot->rule.exposed.n)
		probe_send_tcp(probe);
	else
		probe_finish_tcp(probe, error);
}

static void probe_on_timeout(struct jaco_timer *timer, void *ctx)
{
	struct probe *probe = ctx;
	int64_t left_ms = probe->sent_ms + probe_timeout_ms(probe) - runtimed_now(probe->slot->rt);
	char text[ENGINE_TEXT_BYTES];

	if (left_ms > 0) {
		jaco_timer_arm(timer, left_ms);
		return;
	}
	if (health_on_status(&probe->slot->r.health, 0, runtimed_now(probe->slot->rt)))
		slot_poke(probe->slot);
	jaco_str_format(text, sizeof(text), "no %s port %u within %lld ms",
			probe->http ? "answer from" : "connection to", probe->slot->rule.port,
			(long long)probe->slot->rule.timeout_ms);
	probe_finish(probe->slot, false, true, text);
}

/* Returns 0, EINPROGRESS or the error.  The handshake with a local container is usually over when
 * connect(2) returns, which spares the watch and the timer.  Without quick ACKs, its last packet is
 * also the one that closes; without lingering, that is a reset. */
static int probe_connect(struct probe *probe, uint32_t address, uint16_t port)
{
	static const struct linger reset = {.l_onoff = 1};
	struct jaco_addr addr = jaco_addr_ipv4(address, port);
	struct jaco_err err = JACO_ERR_INIT;
	struct pollfd state = {.events = POLLOUT};
	const int off = 0;

	jaco_fd_close(&probe->fd);
	probe->port = port;
	state.fd = probe->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (probe->fd < 0)
		return errno;
	(void)setsockopt(probe->fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof(off));
	if (probe->slot->rule.is_inferred)
		(void)setsockopt(probe->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
	if (connect(probe->fd, &addr.sa, addr.n) < 0 && errno != EINPROGRESS)
		return errno;
	if (poll(&state, 1, 0) != 1)
		return EINPROGRESS;
	return jaco_sock_error(probe->fd, &err) == 0 ? 0 : err.sys_errno;
}

/* Try the rule's port and, while they are refused, the other ports of the image. */
static void probe_send_tcp(struct probe *probe)
{
	const struct health_rule *rule = &probe->slot->rule;
	int error;

	do
		error = probe_connect(probe, slot_address(probe->slot),
				      rule->exposed.n ? rule->exposed.v[probe->n_tried]
						      : rule->port);
	while (++probe->n_tried < rule->exposed.n && error == ECONNREFUSED);
	if (error != EINPROGRESS) {
		probe_finish_tcp(probe, error);
		return;
	}
	jaco_timer_arm(&probe->timer, rule->timeout_ms);
	jaco_life_watch(&probe->life, &probe->io, probe->fd, JACO_IO_WRITE, probe_on_connected,
			probe);
}

static void probe_on_http_reply(void *ctx, const struct jaco_http_reply *reply,
				const struct jaco_err *err)
{
	struct probe *probe = ctx;
	struct slot *slot = probe->slot;
	char text[ENGINE_TEXT_BYTES] = "";
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	/* the start of an HTML page says nothing */
	int n_quoted = err || strchr("<", reply->body[strspn(reply->body, " \t\r\n")]) ? 0 : 80;
	bool is_ok;

	probe->http = NULL;
	if (jaco_life_is_over(&probe->life))
		return;
	is_ok = !err && reply->status >= slot->rule.expect_min &&
		reply->status <= slot->rule.expect_max;
	if (err)
		jaco_str_format(text, sizeof(text), "%.250s", err->text);
	else if (!is_ok) /* read-only tokens see this text, but not the query (reach.def) */
		jaco_str_format(text, sizeof(text), "GET %.*s: HTTP %d, expected %u-%u%s%.*s",
				(int)JACO_MIN(strcspn(slot->rule.path, "?"), (size_t)100),
				slot->rule.path, reply->status, slot->rule.expect_min,
				slot->rule.expect_max, n_quoted ? ": " : "", n_quoted,
				quote_copy(slot->rt, slot->deployment, reply->body,
					   n_quoted ? reply->body_bytes : 0, &body));
	if (health_on_status(&slot->r.health, err || is_ok ? 0 : reply->status,
			     runtimed_now(slot->rt)))
		slot_poke(slot);
	probe_finish(slot, is_ok, err && err->code == JACO_TIMEOUT, text);
}

static void probe_send_http(struct probe *probe, uint32_t address)
{
	struct slot *slot = probe->slot;
	char name[JACO_DOMAIN_MAX + 16];
	const char *preface = slot->rule.expects_proxy ? JACO_INGRESS_LOCAL : NULL;
	int64_t most_ms = slot->rule.timeout_ms + probe_max_extra_ms(probe) + TIMER_MS;
	const char *const headers[] = {"User-Agent: jaco-probe", "Connection: close",
				       slot->rule.host[0] ? name : NULL, NULL};
	char url[JACO_PATH_MAX + 64], host[JACO_IPV4_TEXT_BYTES];

	jaco_ipv4_render(host, address);
	jaco_str_format(name, sizeof(name), "Host: %s", slot->rule.host);
	jaco_str_format(url, sizeof(url), "http://%s:%u%s%s", host, slot->rule.port,
			slot->rule.path[0] == '/' ? "" : "/", slot->rule.path);
	probe->http = jaco_http_start(slot->rt->http,
				      &(struct jaco_http_request){
					      .url = url,
					      .headers = headers,
					      .connect_timeout_ms = most_ms,
					      .timeout_ms = most_ms,
					      .body_max = REPLY_MAX,
					      .preface = preface,
					      .preface_bytes = JACO_INGRESS_LOCAL_BYTES,
				      },
				      probe_on_http_reply, probe);
}

static void probe_on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct probe *probe = ctx;

	quote_add(probe->slot->rt, probe->slot->deployment, probe->words, text, n);
}

static void probe_on_check_done(void *ctx, const struct jaco_err *err)
{
	struct probe *probe = ctx;
	struct slot *slot = probe->slot;
	bool is_late = runtimed_now(slot->rt) - probe->sent_ms > probe_timeout_ms(probe);
	char text[ENGINE_TEXT_BYTES] = "";

	slot->r.health.took_ms = runtimed_now(slot->rt) - probe->sent_ms;
	probe->check = NULL;
	if (is_late)
		jaco_str_format(text, sizeof(text), "no answer within %lld ms",
				(long long)slot->rule.timeout_ms);
	else if (err && *probe->words)
		jaco_str_copy(text, sizeof(text), probe->words);
	else if (err)
		jaco_str_format(text, sizeof(text), "%s%s",
				err->code == JACO_CONTAINER_EXITED ? "the check " : "", err->text);
	probe_finish(slot, !err && !is_late, is_late, text);
}

void probe_send(struct slot *slot)
{
	uint32_t address = slot_address(slot);
	struct probe *probe;

	if (slot->probe || (address == 0 && slot->rule.kind != HEALTH_ENGINE))
		return;
	if (slot->watcher)
		slot->watcher->before_check(slot);
	probe = jaco_alloc(sizeof(*probe));
	probe->slot = slot;
	probe->fd = -1;
	probe->io.fd = -1;
	jaco_life_begin(&probe->life, slot->rt->loop, on_probe_over);
	jaco_life_timer(&probe->life, &probe->timer, probe_on_timeout, probe);
	jaco_life_timer(&probe->life, &probe->accept_timer, probe_on_not_accepted, probe);
	slot->probe = probe;
	probe->sent_ms = runtimed_now(slot->rt);
	probe->waited_ms = probe_read_stall_ms(slot->rt, probe->sent_ms);
	if (slot->rule.kind == HEALTH_HTTP)
		jaco_timer_arm(&probe->timer, slot->rule.timeout_ms);
	if (slot->rule.kind == HEALTH_ENGINE)
		probe->check = engine_check(slot->rt->engine, slot->c.id, probe_on_line,
					    probe_on_check_done, probe);
	else if (slot->rule.kind == HEALTH_HTTP)
		probe_send_http(probe, address);
	else
		probe_send_tcp(probe);
}

/* A slot that rests is unchanged since its last visit, so its next probe needs no pass. */
void probe_on_due(struct jaco_timer *timer, void *ctx)
{
	struct slot *slot = ctx;

	if (!slot->is_awake && slot->has_health_begun &&
	    health_is_probe_due(&slot->r.health, &slot->rule, runtimed_now(slot->rt)))
		probe_send(slot);
	else
		slot_poke(slot);
}

const struct part probe_part = {.size = sizeof(struct probe_stall)};
