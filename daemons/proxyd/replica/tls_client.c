/* SPDX-License-Identifier: Apache-2.0
 *
 * tls_client.c - see tls_client.h. */
#include "daemons/proxyd/replica/tls_client.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

#define RECORD_BYTES ((size_t)16 * 1024)

struct tls_client {
	SSL *ssl;
	char *server_name;
};

static SSL_CTX *context;

static void tls_client_init_context(void)
{
	context = SSL_CTX_new(TLS_client_method());
	JACO_ASSERT(context);
	SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
	SSL_CTX_set_options(context, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION |
					     SSL_OP_IGNORE_UNEXPECTED_EOF);
	SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE |
					  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
					  SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_read_ahead(context, 1);
}

struct tls_client *tls_client_new(int fd, const char *server_name)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct tls_client *tls = jaco_alloc(sizeof(*tls));

	(void)pthread_once(&once, tls_client_init_context);
	tls->server_name = jaco_strdup(server_name);
	tls->ssl = SSL_new(context);
	JACO_ASSERT(tls->ssl);
	JACO_ASSERT(SSL_set_fd(tls->ssl, fd) == 1);
	if (*server_name && SSL_set_tlsext_host_name(tls->ssl, tls->server_name) != 1)
		ERR_clear_error(); /* too long: continue without it */
	SSL_set_connect_state(tls->ssl);
	return tls;
}

void tls_client_free(struct tls_client *take_tls)
{
	if (!take_tls)
		return;
	SSL_free(take_tls->ssl);
	jaco_free(take_tls->server_name);
	jaco_free(take_tls);
}

bool tls_client_is_for(const struct tls_client *tls, const char *server_name)
{
	return strcmp(tls->server_name, server_name) == 0;
}

/* The errno for a call that returned @rc, 0 or less; 0 for the end of the connection. */
static int tls_client_errno(const struct tls_client *tls, int rc)
{
	int error = errno, why = SSL_get_error(tls->ssl, rc);

	if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE)
		return EAGAIN;
	ERR_clear_error();
	if (why == SSL_ERROR_SYSCALL)
		return error && error != EAGAIN ? error : ECONNRESET;
	return why == SSL_ERROR_ZERO_RETURN ? 0 : EPROTO;
}

int tls_client_handshake(struct tls_client *tls)
{
	int rc = SSL_do_handshake(tls->ssl), error;

	if (rc == 1)
		return 0;
	error = tls_client_errno(tls, rc);
	return error ? error : ECONNRESET;
}

ssize_t tls_client_read(struct tls_client *tls, char *out, size_t n)
{
	int rc = SSL_read(tls->ssl, out, (int)JACO_MIN(n, RECORD_BYTES));

	if (rc > 0)
		return rc;
	errno = tls_client_errno(tls, rc);
	return errno ? -1 : 0;
}

ssize_t tls_client_write(struct tls_client *tls, const struct iovec *iov, int n)
{
	char record[RECORD_BYTES];
	size_t bytes = 0;
	int rc, error;

	for (int i = 0; i < n && bytes < RECORD_BYTES; i++) {
		size_t k = JACO_MIN(iov[i].iov_len, RECORD_BYTES - bytes);

		memcpy(record + bytes, iov[i].iov_base, k);
		bytes += k;
	}
	if (bytes == 0)
		return 0;
	rc = SSL_write(tls->ssl, record, (int)bytes);
	if (rc > 0)
		return rc;
	error = tls_client_errno(tls, rc);
	errno = error ? error : EPIPE;
	return -1;
}

bool tls_client_is_idle(struct tls_client *tls)
{
	char byte;
	int rc = SSL_peek(tls->ssl, &byte, 1);

	return rc <= 0 && tls_client_errno(tls, rc) == EAGAIN;
}
