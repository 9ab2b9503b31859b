/* SPDX-License-Identifier: Apache-2.0
 *
 * domain.c - authenticates requests for dashboard.domain and hands them to session processes.
 *
 * This process has no rights in the cluster.  Signing in exchanges the user's token for a session
 * token (daemons/raftd/access/session.c), which becomes the cookie.  All nodes accept it until the
 * session ends.  Each session has its own `jaco dashboard` process, which connects to the API of
 * this node with the session token and so has the rights of the user's token.
 *
 * jaco-proxyd sends one request per connection.  This process peeks at the request head and passes
 * the connection to the session's process.  Clients without a session get the sign-in page. */
#include "cli/dashboard/domain.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/dashboard/guard.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/httpd.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/life.h"
#include "libjaco/io/notify.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

#define COOKIE_S          (12 * 3600) /* the cluster's session lifetime */
#define SESSIONS_MAX      64
#define CHECKS_MAX        16 /* concurrent token checks; a wrong token takes a second */
#define CLIENT_CHECKS_MAX 2  /* per client address */
#define WAITING_MAX       32 /* requests queued while a session starts */
#define HEAD_MS           10000
#define POLL_MS           10 /* poll interval for an incomplete request head */
#define TOKEN_CHARS       64 /* every token has this length */
#define TOKEN_BYTES       (TOKEN_CHARS + 1)
#define CLIENT_BYTES      64
#define COOKIE            "__Host-jaco"
#define COOKIE_RULES      "; Path=/; Secure; HttpOnly; SameSite=Lax"
#define API_MAX           65536
#define TEXT              "Content-Type: text/plain; charset=utf-8\r\n" GUARD_FIELDS

static const char unavailable_text[] =
	"This node of the cluster is busy or not responding. Reload the page to try again.\n";

struct domain {
	struct cli *cli;
	struct jaco_io listener;
	struct jaco_httpd anonymous; /* serves clients without a session */
	struct jaco_httpd unavailable;
	TAILQ_HEAD(, session) sessions; /* least recently used first */
	TAILQ_HEAD(, exchange) exchanges;
};

/* A connection whose request head has not arrived yet. */
struct incoming {
	struct jaco_life life;
	struct domain *domain;
	int fd;
	struct jaco_io io;
	struct jaco_timer poll_timer, deadline;
};

struct session {
	TAILQ_ENTRY(session) link;
	struct domain *domain;
	char token[TOKEN_BYTES]; /* the session token, not the user's */
	char client[CLIENT_BYTES];
	struct jaco_proc proc;
	int fd;
	struct jaco_io io;
	bool is_ready;
	int waiting[WAITING_MAX];
	size_t n_waiting;
};

/* A sign-in or sign-out in progress: a call to the cluster with the user's token. */
struct exchange {
	TAILQ_ENTRY(exchange) link;
	struct domain *domain;
	struct jaco_httpd_call *http;
	char client[CLIENT_BYTES];
	char token[TOKEN_BYTES]; /* of the session to end; "" at sign-in */
	struct jaco_proc proc;
	int out_fd; /* the cluster's reply */
};

/* --- client identity --- */

static bool domain_is_token(const char *text)
{
	return strlen(text) == TOKEN_CHARS && strspn(text, "0123456789abcdef") == TOKEN_CHARS;
}

/* The session token in a Cookie header; "" if it is missing or malformed. */
static void domain_parse_cookie(const char *cookies, char out[static TOKEN_BYTES])
{
	size_t n = strlen(COOKIE "=");

	while (*cookies && strncmp(cookies, COOKIE "=", n) != 0) {
		cookies += strcspn(cookies, ";");
		cookies += strspn(cookies, "; ");
	}
	if (!*cookies ||
	    !jaco_str_format(out, TOKEN_BYTES, "%.*s", (int)strcspn(cookies + n, "; "),
			     cookies + n) ||
	    !domain_is_token(out))
		*out = '\0';
}

/* An IPv6 client controls many addresses, so identify it by the first 48 bits. */
static void domain_client_key(const char *fields, char out[static CLIENT_BYTES])
{
	char *colon;

	(void)jaco_httpd_field(fields, "X-Real-IP", out, CLIENT_BYTES);
	colon = strchr(out, ':');
	for (int i = 0; colon && i < 2; i++)
		colon = strchr(colon + 1, ':');
	if (colon)
		*colon = '\0';
}

/* --- sessions --- */

static void session_pass_connection(struct session *session, int take_fd)
{
	(void)jaco_fd_pass(session->fd, "+", take_fd); /* on failure, the client retries */
	jaco_fd_close(&take_fd);
}

static void session_end(struct session *session, struct jaco_httpd *rest)
{
	for (size_t i = 0; i < session->n_waiting; i++)
		jaco_httpd_take(rest, session->waiting[i]);
	TAILQ_REMOVE(&session->domain->sessions, session, link);
	jaco_proc_fini(&session->proc);
	jaco_io_stop(&session->io);
	jaco_fd_close(&session->fd);
	jaco_wipe(session->token, sizeof(session->token));
	jaco_free(session);
}

/* The process sends one byte once its token is accepted.  On EOF, its exit status says why not. */
static void session_on_ready(struct jaco_io *io, unsigned events, void *ctx)
{
	struct session *session = ctx;
	char word;
	ssize_t n = recv(session->fd, &word, 1, MSG_DONTWAIT);

	jaco_io_stop(io);
	if (n != 1)
		return;
	session->is_ready = true;
	for (size_t i = 0; i < session->n_waiting; i++)
		session_pass_connection(session, session->waiting[i]);
	session->n_waiting = 0;
}

/* True if the exit status means that the cluster rejected the token. */
static bool domain_token_is_rejected(int status)
{
	return WIFEXITED(status) && WEXITSTATUS(status) == jaco_code_exit(JACO_TOKEN_INVALID);
}

static void session_on_exit(struct jaco_proc *proc, int status, void *ctx)
{
	struct session *session = ctx;

	session_end(session, domain_token_is_rejected(status) ? &session->domain->anonymous
							      : &session->domain->unavailable);
}

/* Run jaco with @words and @token.  raftd's api file has the API address on its first line,
 * followed by the CA certificate. */
static int domain_start_jaco(struct domain *domain, const char *token, const char *const words[2],
			     struct jaco_proc_options *options, struct jaco_proc *proc,
			     jaco_proc_fn *fn, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf api = JACO_BUF_INIT;
	const char *slash = strrchr(domain->cli->socket, '/');
	char path[160], address[JACO_ADDR_MAX + 1], variable[TOKEN_BYTES + 16];
	const char *const env[] = {variable, "JACO_NO_FILES=1", NULL};
	int rc;

	(void)jaco_str_format(path, sizeof(path), "%.*s/raftd/api",
			      (int)(slash ? slash - domain->cli->socket : 0), domain->cli->socket);
	if (jaco_fs_read(path, API_MAX, &api, err) < 0)
		return -(int)err->code;
	(void)jaco_str_format(address, sizeof(address), "%.*s",
			      (int)strcspn(jaco_buf_str(&api), "\n"), jaco_buf_str(&api));
	(void)jaco_str_format(variable, sizeof(variable), "JACO_TOKEN=%s", token);
	options->argv = (const char *const[]){
		"/proc/self/exe", "--server", address, "--ca-cert", path, words[0], words[1], NULL};
	options->env = env;
	options->die_with_parent = true;
	rc = jaco_proc_start(&domain->cli->loop, proc, options, fn, ctx, err);
	jaco_wipe(variable, sizeof(variable));
	return rc;
}

static int session_start(struct session *session, struct jaco_err *err)
{
	static const char *const words[] = {"dashboard", NULL};
	jaco_auto(jaco_fd) int child_fd = -1;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0)
		return jaco_err_errno(err, "socketpair");
	session->fd = ends[0];
	child_fd = ends[1];
	jaco_io_start(&session->domain->cli->loop, &session->io, session->fd, JACO_IO_READ,
		      session_on_ready, session);
	return domain_start_jaco(
		session->domain, session->token, words,
		&(struct jaco_proc_options){
			.out_fd = -1, .fds = &child_fd, .n_fds = 1, .fd_names = DOMAIN_HANDOFF},
		&session->proc, session_on_exit, session, err);
}

/* True if the limits allow another token check for @client. */
static bool domain_can_check_token(const struct domain *domain, const char *client)
{
	const struct session *session;
	const struct exchange *exchange;
	size_t n = 0, n_of_client = 0;

	TAILQ_FOREACH(session, &domain->sessions, link) {
		n += !session->is_ready;
		n_of_client += !session->is_ready && jaco_str_eq(session->client, client);
	}
	TAILQ_FOREACH(exchange, &domain->exchanges, link) {
		n++;
		n_of_client += jaco_str_eq(exchange->client, client);
	}
	return n < CHECKS_MAX && n_of_client < CLIENT_CHECKS_MAX;
}

/* NULL if too many checks are running or the process cannot be started. */
static struct session *session_new(struct domain *domain, const char *token, const char *client)
{
	struct session *session, *first = TAILQ_FIRST(&domain->sessions);
	struct jaco_err err = JACO_ERR_INIT;
	size_t n = 0;

	if (!domain_can_check_token(domain, client))
		return NULL;
	TAILQ_FOREACH(session, &domain->sessions, link)
		n++;
	if (n >= SESSIONS_MAX) /* the evicted session gets a new process on its next request */
		session_end(first, &domain->unavailable);
	session = jaco_alloc(sizeof(*session));
	*session = (struct session){.domain = domain, .proc = JACO_PROC_INIT, .fd = -1};
	(void)jaco_str_copy(session->token, sizeof(session->token), token);
	(void)jaco_str_copy(session->client, sizeof(session->client), client);
	TAILQ_INSERT_TAIL(&domain->sessions, session, link);
	if (session_start(session, &err) >= 0)
		return session;
	JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot start a session", &err);
	session_end(session, &domain->unavailable);
	return NULL;
}

static struct session *session_find(struct domain *domain, const char *token)
{
	struct session *session;

	TAILQ_FOREACH(session, &domain->sessions, link)
		if (jaco_secret_eq(session->token, token, TOKEN_CHARS))
			return session;
	return NULL;
}

/* --- incoming connections --- */

static void incoming_free(struct jaco_life *life)
{
	struct incoming *incoming = JACO_CONTAINER_OF(life, struct incoming, life);

	jaco_fd_close(&incoming->fd);
	jaco_free(incoming);
}

static void incoming_on_deadline(struct jaco_timer *timer, void *ctx)
{
	jaco_life_end(&((struct incoming *)ctx)->life);
}

static void domain_dispatch(struct domain *domain, const char *head, int take_fd)
{
	char cookies[JACO_HTTPD_REQUEST_MAX], token[TOKEN_BYTES], client[CLIENT_BYTES];
	struct session *session = NULL;

	(void)jaco_httpd_field(head, "Cookie", cookies, sizeof(cookies));
	domain_parse_cookie(cookies, token);
	domain_client_key(head, client);
	if (!jaco_str_starts(head, "POST /sign-") && *token) {
		session = session_find(domain, token);
		if (!session)
			session = session_new(domain, token, client);
		if (!session) {
			jaco_httpd_take(&domain->unavailable, take_fd);
			return;
		}
	}
	jaco_wipe(token, sizeof(token));
	jaco_wipe(cookies, sizeof(cookies));
	if (!session) {
		jaco_httpd_take(&domain->anonymous, take_fd);
		return;
	}
	TAILQ_REMOVE(&domain->sessions, session, link);
	TAILQ_INSERT_TAIL(&domain->sessions, session, link);
	if (session->is_ready)
		session_pass_connection(session, take_fd);
	else if (session->n_waiting < WAITING_MAX)
		session->waiting[session->n_waiting++] = take_fd;
	else
		jaco_httpd_take(&domain->unavailable, take_fd);
}

static void incoming_on_head(struct jaco_io *io, unsigned events, void *ctx)
{
	char head[JACO_HTTPD_REQUEST_MAX + 1], *end;
	struct incoming *incoming = ctx;
	ssize_t n = recv(io->fd, head, sizeof(head) - 1, MSG_PEEK | MSG_DONTWAIT);

	if (n <= 0 && (n == 0 || errno != EAGAIN)) {
		jaco_life_end(&incoming->life);
		return;
	}
	head[JACO_MAX(n, 0)] = '\0';
	end = strstr(head, "\r\n\r\n");
	if (!end && n < (ssize_t)sizeof(head) - 1) {
		jaco_io_set(io, 0); /* peeked data keeps it readable, so poll on a timer */
		jaco_timer_arm(&incoming->poll_timer, POLL_MS);
		return;
	}
	if (end)
		*end = '\0';
	jaco_io_stop(io);
	domain_dispatch(incoming->domain, head, jaco_fd_take(&incoming->fd));
	jaco_wipe(head, sizeof(head));
	jaco_life_end(&incoming->life);
}

static void incoming_on_poll(struct jaco_timer *timer, void *ctx)
{
	jaco_io_set(&((struct incoming *)ctx)->io, JACO_IO_READ);
}

static void domain_on_accept(struct jaco_io *io, unsigned events, void *ctx)
{
	struct domain *domain = ctx;
	struct incoming *incoming;
	struct jaco_addr peer;
	int fd;

	while ((fd = jaco_sock_accept(io->fd, &peer)) >= 0) {
		incoming = jaco_alloc(sizeof(*incoming));
		incoming->domain = domain;
		incoming->fd = fd;
		jaco_life_begin(&incoming->life, &domain->cli->loop, incoming_free);
		jaco_life_timer(&incoming->life, &incoming->poll_timer, incoming_on_poll, incoming);
		jaco_life_timer(&incoming->life, &incoming->deadline, incoming_on_deadline,
				incoming);
		jaco_timer_arm(&incoming->deadline, HEAD_MS);
		jaco_life_watch(&incoming->life, &incoming->io, fd, JACO_IO_READ, incoming_on_head,
				incoming);
	}
}

/* --- signing in and out --- */

static void exchange_end(struct exchange *exchange)
{
	TAILQ_REMOVE(&exchange->domain->exchanges, exchange, link);
	jaco_proc_fini(&exchange->proc);
	jaco_fd_close(&exchange->out_fd);
	jaco_wipe(exchange->token, sizeof(exchange->token));
	jaco_free(exchange);
}

static void exchange_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	exchange_end(ctx);
}

/* Write the Set-Cookie header for the new session to @fields. */
static bool exchange_read_cookie(const struct exchange *exchange, char *fields, size_t size)
{
	char text[1024];
	ssize_t n = pread(exchange->out_fd, text, sizeof(text), 0);
	json_auto_t *answer = json_loadb(text, n > 0 ? (size_t)n : 0, 0, NULL);
	const char *token = json_string_value(json_object_get(answer, "token"));
	bool is_valid = token && domain_is_token(token);

	if (is_valid)
		(void)jaco_str_format(fields, size,
				      "Set-Cookie: " COOKIE "=%s" COOKIE_RULES
				      "; Max-Age=%d\r\n" TEXT,
				      token, COOKIE_S);
	jaco_wipe(text, sizeof(text));
	return is_valid;
}

static void exchange_on_exit(struct jaco_proc *proc, int status, void *ctx)
{
	static const char refused[] =
		"This token is not valid. It may have expired or been revoked.";
	static const char signed_out[] =
		"Set-Cookie: " COOKIE "=" COOKIE_RULES "; Max-Age=0\r\n" TEXT;
	struct exchange *exchange = ctx;
	struct jaco_httpd_call *http = exchange->http;
	bool is_end = *exchange->token;
	struct session *session = is_end ? session_find(exchange->domain, exchange->token) : NULL;
	char fields[1024];

	jaco_httpd_on_gone(http, NULL, NULL);
	if (is_end && (status == 0 || domain_token_is_rejected(status))) {
		if (session)
			session_end(session, &exchange->domain->anonymous);
		jaco_httpd_reply(http, 200, signed_out, NULL, 0);
	} else if (!is_end && status == 0 &&
		   exchange_read_cookie(exchange, fields, sizeof(fields))) {
		jaco_httpd_reply(http, 200, fields, NULL, 0);
		jaco_wipe(fields, sizeof(fields));
	} else if (domain_token_is_rejected(status)) {
		jaco_httpd_reply(http, 403, TEXT, refused, strlen(refused));
	} else {
		jaco_httpd_reply(http, 503, TEXT, unavailable_text, strlen(unavailable_text));
	}
	exchange_end(exchange);
}

/* Call session.begin or session.end, the @method, with @token. */
static void exchange_start(struct domain *domain, struct jaco_httpd_call *http, const char *method,
			   const char *token)
{
	static const char busy[] = "Too many users are signing in. Try again in a second.";
	struct jaco_err err = JACO_ERR_INIT;
	struct exchange *exchange;
	char client[CLIENT_BYTES];

	domain_client_key(jaco_httpd_fields(http), client);
	if (!domain_can_check_token(domain, client)) {
		jaco_httpd_reply(http, 503, TEXT, busy, strlen(busy));
		return;
	}
	exchange = jaco_alloc(sizeof(*exchange));
	*exchange = (struct exchange){.domain = domain,
				      .http = http,
				      .proc = JACO_PROC_INIT,
				      .out_fd = memfd_create("answer", MFD_CLOEXEC)};
	(void)jaco_str_copy(exchange->client, sizeof(exchange->client), client);
	if (jaco_str_eq(method, "session.end"))
		(void)jaco_str_copy(exchange->token, sizeof(exchange->token), token);
	TAILQ_INSERT_TAIL(&domain->exchanges, exchange, link);
	if (exchange->out_fd >= 0 &&
	    domain_start_jaco(domain, token, (const char *const[]){"rpc", method},
			      &(struct jaco_proc_options){.out_fd = exchange->out_fd, .err_fd = 2},
			      &exchange->proc, exchange_on_exit, exchange, &err) >= 0) {
		jaco_httpd_on_gone(http, exchange_on_disconnect, exchange);
		return;
	}
	JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot sign a user in or out", &err);
	exchange_end(exchange);
	jaco_httpd_reply(http, 503, TEXT, unavailable_text, strlen(unavailable_text));
}

static void domain_sign_in(struct domain *domain, struct jaco_httpd_call *http, const char *token)
{
	static const char malformed[] = "This is not a token. A token has 64 digits and letters. "
					"To create one, run: jaco token issue";

	if (domain_is_token(token))
		exchange_start(domain, http, "session.begin", token);
	else
		jaco_httpd_reply(http, 400, TEXT, malformed, strlen(malformed));
}

static void domain_sign_out(struct domain *domain, struct jaco_httpd_call *http)
{
	char cookies[JACO_HTTPD_REQUEST_MAX], token[TOKEN_BYTES];

	(void)jaco_httpd_header(http, "Cookie", cookies, sizeof(cookies));
	domain_parse_cookie(cookies, token);
	if (*token)
		exchange_start(domain, http, "session.end", token);
	else
		jaco_httpd_reply(http, 200, TEXT, NULL, 0);
	jaco_wipe(token, sizeof(token));
	jaco_wipe(cookies, sizeof(cookies));
}

static void domain_handle_post(struct domain *domain, struct jaco_httpd_call *http,
			       const char *body)
{
	char token[8]; /* a cross-site form cannot send this header */
	bool has_header = jaco_httpd_header(http, "Jaco-Token", token, sizeof(token));

	if (has_header && jaco_str_eq(jaco_httpd_path(http), "/sign-in"))
		domain_sign_in(domain, http, body);
	else if (has_header && jaco_str_eq(jaco_httpd_path(http), "/sign-out"))
		domain_sign_out(domain, http);
	else
		jaco_httpd_reply(http, 403, TEXT, NULL, 0);
}

static void domain_on_anonymous(struct jaco_httpd_call *http, void *ctx)
{
	static const char plain[] =
		"This page is available over HTTPS only. If its certificate is missing, "
		"jaco status shows why.\n";
	static const char signed_out[] = "event: signed-out\ndata: -\n\n";
	const char *path = jaco_httpd_path(http);
	char scheme[16];
	size_t n;

	if (!jaco_httpd_header(http, "X-Forwarded-Proto", scheme, sizeof(scheme)) ||
	    !jaco_str_eq(scheme, "https"))
		jaco_httpd_reply(http, 403, TEXT, plain, strlen(plain));
	else if (!guard_is_own_page(http, "https://"))
		jaco_httpd_reply(http, 403, TEXT, NULL, 0);
	else if (jaco_httpd_body(http, &n))
		domain_handle_post(ctx, http, jaco_httpd_body(http, &n));
	else if (jaco_str_eq(path, "/news")) /* notify a page that is still open */
		jaco_httpd_reply(http, 200, "Content-Type: text/event-stream\r\n" GUARD_FIELDS,
				 signed_out, strlen(signed_out));
	else if (!guard_send_page(http, jaco_str_eq(path, "/") ? "sign_in.html" : path + 1))
		jaco_httpd_reply(http, 404, TEXT, NULL, 0);
}

static void domain_on_unavailable(struct jaco_httpd_call *http, void *ctx)
{
	jaco_httpd_reply(http, 503, TEXT, unavailable_text, strlen(unavailable_text));
}

int domain_run(struct cli *cli, int listen_fd, struct jaco_err *err)
{
	struct domain domain = {.cli = cli};
	struct session *session;
	int rc;

	if (jaco_fd_set_nonblock(listen_fd, true, err) < 0 || jaco_loop_open(&cli->loop, err) < 0)
		return -(int)err->code;
	cli->has_loop = true;
	jaco_log_open("dashboard", JACO_LOG_TEXT, JACO_LOG_INFO);
	TAILQ_INIT(&domain.sessions);
	TAILQ_INIT(&domain.exchanges);
	jaco_httpd_init(&domain.anonymous, &cli->loop, domain_on_anonymous, &domain);
	domain.anonymous.body_max = TOKEN_CHARS;
	jaco_httpd_init(&domain.unavailable, &cli->loop, domain_on_unavailable, &domain);
	domain.unavailable.body_max = JACO_HTTPD_REQUEST_MAX;
	jaco_io_start(&cli->loop, &domain.listener, listen_fd, JACO_IO_READ, domain_on_accept,
		      &domain);
	jaco_notify("READY=1");
	rc = jaco_loop_run(&cli->loop, err);
	jaco_io_stop(&domain.listener);
	while ((session = TAILQ_FIRST(&domain.sessions)))
		session_end(session, &domain.unavailable);
	jaco_httpd_close(&domain.anonymous);
	jaco_httpd_close(&domain.unavailable);
	jaco_life_settle(&cli->loop);
	return rc;
}
