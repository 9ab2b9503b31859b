/* SPDX-License-Identifier: Apache-2.0
 *
 * tls_client.h - TLS on a connection to a replica.
 *
 * The certificate is not verified.  Such replicas have self-signed ones, and the address comes from
 * the cluster's own state. */
#pragma once

#include <stdbool.h>
#include <sys/types.h>
#include <sys/uio.h>

struct tls_client;

/* @fd is non-blocking, and stays the caller's.  @server_name may be "". */
struct tls_client *tls_client_new(int fd, const char *server_name);
/* Accepts NULL. */
void tls_client_free(struct tls_client *take_tls);

/* Was it opened with this name? */
bool tls_client_is_for(const struct tls_client *tls, const char *server_name);

/* Continue the handshake.  Returns 0 once it is complete, EAGAIN, EPROTO if the replica does not
 * speak TLS, or the errno of a broken connection. */
int tls_client_handshake(struct tls_client *tls);

/* Like recv(2) and writev(2).  After EAGAIN, a write must be repeated with at least its bytes. */
ssize_t tls_client_read(struct tls_client *tls, char *out, size_t n);
ssize_t tls_client_write(struct tls_client *tls, const struct iovec *iov, int n);

/* Is the connection open, with nothing to read? */
bool tls_client_is_idle(struct tls_client *tls);
