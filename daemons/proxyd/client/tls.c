/* SPDX-License-Identifier: Apache-2.0
 *
 * tls.c - see tls.h.
 *
 * One SSL_CTX serves all connections.  The callback for the ClientHello chooses the certificate, or
 * ends the connection with unrecognized_name (RFC 6066 section 3); only a handshake that does not
 * resume a session has to load it.  Read-ahead saves one recv per record. */
#include "daemons/proxyd/client/tls.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "daemons/proxyd/client/ticket.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define NAME_BYTES   256
#define GATHER_BYTES (16 * 1024) /* one record's payload */
#define UNSENT_MAX   (64 * 1024) /* one record, plus protocol messages queued behind it */

/* P-384 is only for clients that support neither group.  A P-384 handshake takes four times the CPU
 * time of one that offers P-384 first and is redirected to another group (HelloRetryRequest). */
#define GROUPS "X25519:P-256"
enum { GROUP_P256 = 23, GROUP_X25519 = 29 };

struct tls_conn {
	SSL *ssl;
	struct tls_store *store;
	const struct tls_certificate *certificate; /* NULL until it is chosen */
	int fd;
	bool may_have_more; /* the socket is not known to be empty */
	bool is_hung_up;
	bool is_failed;
	char *early;           /* bytes read before TLS began, then NULL */
	size_t early_off, early_n;
	struct jaco_buf unsent; /* records not yet written to the socket */
	size_t unfinished;      /* payload bytes in `unsent` of a write that must be repeated */
	struct jaco_buf seen;   /* input while is_watched; OpenSSL limits a hello to 128 KiB */
	bool is_watched;
	bool is_rejected; /* the client has sent an alert about the certificate */
	char *refused;    /* server name for which the handshake was refused, or NULL */
	char *unclaimed; /* server name without a certificate, or NULL */
};

/* --- certificate selection --- */

/* Read the SNI host name (RFC 6066 section 3) in lower case. */
static bool tls_read_server_name(SSL *ssl, char out[NAME_BYTES])
{
	const unsigned char *p;
	size_t n, len;

	if (!SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_server_name, &p, &n) || n < 5)
		return false;
	len = (size_t)p[3] << 8 | p[4];
	if (((size_t)p[0] << 8 | p[1]) + 2 != n || p[2] != TLSEXT_NAMETYPE_host_name ||
	    len + 5 > n || len == 0 || len >= NAME_BYTES || memchr(p + 5, '\0', len))
		return false;
	for (size_t i = 0; i < len; i++)
		out[i] = jaco_ascii_lower((char)p[5 + i]);
	if (out[len - 1] == '.')
		len--;
	out[len] = '\0';
	return true;
}

static void tls_unwatch(struct tls_conn *conn)
{
	conn->is_watched = false;
	jaco_buf_fini(&conn->seen);
	jaco_free(conn->unclaimed);
	conn->unclaimed = NULL;
}

/* A client of https://192.0.2.1/ sends no server name (RFC 6066 section 3).  Look up the local
 * address; if NAT has changed it, fall back to the default certificate. */
static const struct tls_certificate *tls_find_by_address(const struct tls_conn *conn)
{
	struct jaco_addr local = {.n = sizeof(local.storage)};
	char text[JACO_ADDR_TEXT_BYTES] = "";
	const struct tls_certificate *found;

	if (getsockname(conn->fd, &local.sa, &local.n) == 0)
		jaco_addr_render_host(text, &local);
	found = tls_store_find(conn->store, text);
	return found || conn->is_watched ? found : tls_store_default(conn->store);
}

/* Does the client support one of GROUPS (RFC 8446 section 4.2.7)?  No extension means any group. */
static bool tls_supports_groups(SSL *ssl)
{
	const unsigned char *p;
	size_t n;

	if (!SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_supported_groups, &p, &n))
		return true;
	for (size_t i = 2; i + 1 < n; i += 2)
		if (p[i] == 0 && (p[i + 1] == GROUP_X25519 || p[i + 1] == GROUP_P256))
			return true;
	return false;
}

static int tls_on_client_hello(SSL *ssl, int *alert, void *arg)
{
	struct tls_conn *conn = SSL_get_app_data(ssl);
	char name[NAME_BYTES] = "";

	if (!tls_read_server_name(ssl, name))
		name[0] = '\0';
	conn->certificate = *name ? tls_store_find(conn->store, name) : tls_find_by_address(conn);
	if (!conn->certificate && conn->is_watched) {
		jaco_free(conn->unclaimed);
		conn->unclaimed = jaco_strdup(name);
		return SSL_CLIENT_HELLO_RETRY;
	}
	tls_unwatch(conn);
	if (!conn->certificate) {
		jaco_free(conn->refused);
		conn->refused = jaco_strdup(name);
		*alert = SSL_AD_UNRECOGNIZED_NAME;
		return SSL_CLIENT_HELLO_ERROR;
	}
	if (!tls_supports_groups(ssl))
		JACO_ASSERT(SSL_set1_groups_list(ssl, "P-384") == 1);
	return SSL_CLIENT_HELLO_SUCCESS;
}

static int tls_on_certificate(SSL *ssl, void *arg)
{
	const struct tls_conn *conn = SSL_get_app_data(ssl);

	tls_certificate_use(conn->certificate, ssl);
	return 1;
}

static int tls_on_alpn(SSL *ssl, const unsigned char **out, unsigned char *out_n,
		       const unsigned char *in, unsigned in_n, void *arg)
{
	static const unsigned char ours[] = "\x02h2\x08http/1.1";

	if (SSL_select_next_proto((unsigned char **)out, out_n, ours, sizeof(ours) - 1, in, in_n) !=
	    OPENSSL_NPN_NEGOTIATED)
		return SSL_TLSEXT_ERR_ALERT_FATAL; /* RFC 7301 section 3.2 */
	return SSL_TLSEXT_ERR_OK;
}

static SSL_CTX *context;

static void tls_init_context(void)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

	JACO_ASSERT(ctx);
	SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
	SSL_CTX_set_options(ctx, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION |
				 SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_PRIORITIZE_CHACHA |
				 SSL_OP_CIPHER_SERVER_PREFERENCE);
	SSL_CTX_set_mode(ctx, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
			      SSL_MODE_RELEASE_BUFFERS);
	JACO_ASSERT(SSL_CTX_set_ciphersuites(ctx, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:"
					     "TLS_CHACHA20_POLY1305_SHA256") == 1);
	JACO_ASSERT(SSL_CTX_set_cipher_list(ctx, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1);
	JACO_ASSERT(SSL_CTX_set1_groups_list(ctx, GROUPS) == 1);
	SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	JACO_ASSERT(SSL_CTX_set_session_id_context(ctx, (const unsigned char *)"jaco", 4) == 1);
	/* The ticket is sent immediately and carries the ACK for the end of the handshake.  Clients
	 * that use Nagle's algorithm delay their first request until that ACK. */
	SSL_CTX_set_num_tickets(ctx, 1);
	SSL_CTX_set_tlsext_ticket_key_evp_cb(ctx, ticket_protect);
	SSL_CTX_set_read_ahead(ctx, 1);
	SSL_CTX_set_alpn_select_cb(ctx, tls_on_alpn, NULL);
	SSL_CTX_set_client_hello_cb(ctx, tls_on_client_hello, NULL);
	SSL_CTX_set_cert_cb(ctx, tls_on_certificate, NULL);
	context = ctx;
}

/* --- socket BIO: sends without SIGPIPE, reads early bytes first --- */

static int tls_bio_read(BIO *bio, char *out, int n)
{
	struct tls_conn *conn = BIO_get_data(bio);
	ssize_t got;

	BIO_clear_retry_flags(bio);
	if (conn->early) {
		size_t k = JACO_MIN((size_t)n, conn->early_n - conn->early_off);

		memcpy(out, conn->early + conn->early_off, k);
		if (conn->is_watched)
			jaco_buf_add(&conn->seen, out, k);
		conn->early_off += k;
		if (conn->early_off == conn->early_n) {
			jaco_free(conn->early);
			conn->early = NULL;
		}
		return (int)k;
	}
	if (!conn->may_have_more) {
		BIO_set_retry_read(bio);
		return -1;
	}
	got = recv(conn->fd, out, (size_t)n, 0);
	if (got > 0 && conn->is_watched)
		jaco_buf_add(&conn->seen, out, (size_t)got);
	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		BIO_set_retry_read(bio);
	if (got > 0 ? got < n && !conn->is_hung_up : got < 0 && errno == EAGAIN)
		conn->may_have_more = false;
	return (int)got;
}

/* Always accepts all data.  With a partly written record, OpenSSL could not answer a KeyUpdate and
 * would close the connection, and reads would have to wait for writes. */
static int tls_bio_write(BIO *bio, const char *data, int n)
{
	struct tls_conn *conn = BIO_get_data(bio);
	ssize_t sent = conn->unsent.n ? 0 : send(conn->fd, data, (size_t)n, MSG_NOSIGNAL);

	BIO_clear_retry_flags(bio);
	if (sent < 0 && errno != EAGAIN && errno != EINTR)
		return -1;
	sent = JACO_MAX(sent, (ssize_t)0);
	if (sent < n)
		jaco_buf_add(&conn->unsent, data + sent, (size_t)(n - sent));
	return conn->unsent.overflow ? -1 : n;
}

static long tls_bio_ctrl(BIO *bio, int cmd, long arg, void *ptr)
{
	return cmd == BIO_CTRL_FLUSH ? 1 : 0;
}

static BIO_METHOD *method;

__attribute__((constructor)) static void tls_init_bio_method(void)
{
	method = BIO_meth_new(BIO_TYPE_SOURCE_SINK | 0x6a, "jaco socket");
	BIO_meth_set_read(method, tls_bio_read);
	BIO_meth_set_write(method, tls_bio_write);
	BIO_meth_set_ctrl(method, tls_bio_ctrl);
}

/* --- connections --- */

struct tls_conn *tls_conn_new(struct tls_store *store, int fd, const char *early, size_t n)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct tls_conn *conn = jaco_alloc(sizeof(*conn));
	BIO *bio = BIO_new(method);

	JACO_ASSERT(bio);
	conn->store = tls_store_ref(store);
	conn->fd = fd;
	conn->unsent = JACO_BUF_BOUND(UNSENT_MAX);
	(void)pthread_once(&once, tls_init_context);
	conn->ssl = SSL_new(context);
	JACO_ASSERT(conn->ssl);
	BIO_set_data(bio, conn);
	BIO_set_init(bio, 1);
	SSL_set_bio(conn->ssl, bio, bio);
	SSL_set_app_data(conn->ssl, conn);
	SSL_set_accept_state(conn->ssl);
	if (n) {
		conn->early = jaco_memdup(early, n);
		conn->early_n = n;
	}
	return conn;
}

void tls_conn_free(struct tls_conn *take_conn)
{
	if (!take_conn)
		return;
	SSL_free(take_conn->ssl);
	tls_unwatch(take_conn);
	tls_store_unref(take_conn->store);
	jaco_free(take_conn->refused);
	jaco_free(take_conn->early);
	jaco_buf_fini(&take_conn->unsent);
	jaco_free(take_conn);
}

void tls_conn_ready(struct tls_conn *conn, bool is_hung_up)
{
	conn->may_have_more = true;
	conn->is_hung_up = is_hung_up;
}

bool tls_conn_flush(struct tls_conn *conn)
{
	while (conn->unsent.n) {
		ssize_t sent = send(conn->fd, conn->unsent.data, conn->unsent.n, MSG_NOSIGNAL);

		if (sent < 0)
			return false;
		jaco_buf_consume(&conn->unsent, (size_t)sent);
		if (conn->unsent.n == 0)
			jaco_buf_fini(&conn->unsent);
	}
	return true;
}

void tls_conn_watch(struct tls_conn *conn)
{
	conn->is_watched = true;
}

const char *tls_unclaimed(const struct tls_conn *conn, const char **out_seen, size_t *out_n)
{
	*out_seen = conn->seen.data;
	*out_n = conn->seen.n;
	return conn->unclaimed;
}

void tls_conn_renew(struct tls_conn *conn, struct tls_store *store)
{
	tls_store_unref(conn->store);
	conn->store = tls_store_ref(store);
}

void tls_refuse(struct tls_conn *conn)
{
	tls_unwatch(conn);
}

enum tls_failure tls_failure(const struct tls_conn *conn)
{
	return conn->refused       ? TLS_NO_CERTIFICATE
	       : conn->is_rejected ? TLS_REJECTED
				   : TLS_NO_FAILURE;
}

const char *tls_server_name(const struct tls_conn *conn)
{
	return conn->refused ? conn->refused
			     : SSL_get_servername(conn->ssl, TLSEXT_NAMETYPE_host_name);
}

/* RFC 8446 section 6.2. */
static bool tls_is_certificate_alert(unsigned long error)
{
	int alert = ERR_GET_REASON(error) - SSL_AD_REASON_OFFSET;

	return ERR_GET_LIB(error) == ERR_LIB_SSL &&
	       (alert == SSL_AD_UNKNOWN_CA ||
		(alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_CERTIFICATE_UNKNOWN));
}

/* Convert a failed SSL_read() or SSL_write() to 0 for end-of-file, or to -1 and errno. */
static ssize_t tls_map_error(struct tls_conn *conn, int rc)
{
	int why = SSL_get_error(conn->ssl, rc);

	if (why == SSL_ERROR_ZERO_RETURN)
		return 0;
	if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_CLIENT_HELLO_CB) {
		errno = EAGAIN;
		return -1;
	}
	conn->is_failed = true;
	conn->is_rejected = tls_is_certificate_alert(ERR_peek_error());
	ERR_clear_error();
	errno = EPROTO;
	return -1;
}

ssize_t tls_read(struct tls_conn *conn, char *out, size_t n)
{
	int rc;

	if (conn->is_failed) {
		errno = EPROTO;
		return -1;
	}
	rc = SSL_read(conn->ssl, out, (int)JACO_MIN(n, (size_t)1 << 20));
	return rc > 0 ? rc : tls_map_error(conn, rc);
}

ssize_t tls_write(struct tls_conn *conn, const struct iovec *iov, int n)
{
	static thread_local char gather[GATHER_BYTES];
	const char *from = iov[0].iov_base;
	size_t bytes = iov[0].iov_len;
	int rc;

	if (conn->is_failed) {
		errno = EPIPE;
		return -1;
	}
	if (n > 1 && bytes < GATHER_BYTES) { /* head and body in one record */
		bytes = 0;
		for (int i = 0; i < n && bytes < GATHER_BYTES; i++) {
			size_t k = JACO_MIN(iov[i].iov_len, GATHER_BYTES - bytes);

			memcpy(gather + bytes, iov[i].iov_base, k);
			bytes += k;
		}
		from = gather;
	}
	bytes = JACO_MIN(bytes, (size_t)GATHER_BYTES);
	/* The caller repeats a blocked write with the same bytes and possibly more, because it only
	 * appends to its output. */
	JACO_ASSERT(bytes >= conn->unfinished);
	rc = conn->unfinished ? (int)conn->unfinished : SSL_write(conn->ssl, from, (int)bytes);
	conn->unfinished = 0;
	if (rc <= 0) {
		if (tls_map_error(conn, rc) == 0 || errno != EAGAIN)
			errno = EPIPE;
		return -1;
	}
	if (tls_conn_flush(conn))
		return rc;
	conn->unfinished = (size_t)rc;
	return -1;
}

void tls_close_notify(struct tls_conn *conn)
{
	if (!conn->is_failed && SSL_is_init_finished(conn->ssl)) {
		SSL_shutdown(conn->ssl);
		ERR_clear_error();
	}
}

enum tls_protocol tls_protocol(const struct tls_conn *conn)
{
	const unsigned char *name;
	unsigned n;

	if (!SSL_is_init_finished(conn->ssl))
		return TLS_UNKNOWN;
	SSL_get0_alpn_selected(conn->ssl, &name, &n);
	return n == 2 && memcmp(name, "h2", 2) == 0 ? TLS_HTTP2 : TLS_HTTP1;
}
