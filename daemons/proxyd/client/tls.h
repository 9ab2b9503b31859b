/* SPDX-License-Identifier: Apache-2.0
 *
 * tls.h - TLS 1.2 and 1.3 from clients, certificates chosen by server name. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "daemons/proxyd/client/tls_store.h"

struct tls_conn;

/* Server side of a new connection on @fd, of which @n bytes have been read already. */
struct tls_conn *tls_conn_new(struct tls_store *store, int fd, const char *early, size_t n);
void tls_conn_free(struct tls_conn *take_conn);

/* Something may have come to the socket: before the first read, and after one that emptied it, none
 * is tried without this.  @is_hung_up: nothing more will be told. */
void tls_conn_ready(struct tls_conn *conn, bool is_hung_up);

/* Send what the socket did not take; to be called when it takes more.  False: errno says why there
 * is something left. */
bool tls_conn_flush(struct tls_conn *conn);

/* Keep what is read until a certificate is found, so that the connection can go to somebody else;
 * to be called before the first read. */
void tls_conn_watch(struct tls_conn *conn);

/* The name a watched connection asks for, "" when it names none, and what was read of it, both
 * borrowed; NULL while that is open, or when there is a certificate.  Nothing has been answered. */
const char *tls_unclaimed(const struct tls_conn *conn, const char **out_seen, size_t *out_n);

/* Certificates have come since: the next read looks for one in @store. */
void tls_conn_renew(struct tls_conn *conn, struct tls_store *store);

/* Nobody else takes it: the next read answers with unrecognized_name (RFC 6066 section 3). */
void tls_refuse(struct tls_conn *conn);

/* recv(2) and writev(2) with EAGAIN, through the handshake too.  0: the peer closed. */
ssize_t tls_read(struct tls_conn *conn, char *out, size_t n);
ssize_t tls_write(struct tls_conn *conn, const struct iovec *iov, int n);

void tls_close_notify(struct tls_conn *conn);

enum tls_protocol { TLS_UNKNOWN, TLS_HTTP1, TLS_HTTP2 };
/* What was agreed by ALPN (RFC 7301); UNKNOWN until the handshake is over. */
enum tls_protocol tls_protocol(const struct tls_conn *conn);

/* Has the handshake failed because there is no certificate, or because the client rejects it? */
enum tls_failure { TLS_NO_FAILURE, TLS_NO_CERTIFICATE, TLS_REJECTED };
enum tls_failure tls_failure(const struct tls_conn *conn);

/* The name that the client has asked for; NULL or "": none. */
const char *tls_server_name(const struct tls_conn *conn);
