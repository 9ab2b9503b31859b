/* SPDX-License-Identifier: Apache-2.0
 *
 * certs.h - fills the TLS store from certificate files named in a manifest or standalone file, and
 * from certificates that certd obtained.  Only changed certificates are loaded again. */
#pragma once

#include "daemons/proxyd/client/tls_store.h"
#include "daemons/proxyd/control/tables.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/wire/wire.h"

/* A zeroed struct is empty and valid. */
struct certs {
	struct tls_store *store; /* NULL: nothing to serve over HTTPS */
	bool is_filled;
	uint8_t digest[JACO_SHA256_BYTES]; /* of the store's inputs */
	uint64_t files_hash;               /* of the inodes, sizes and change times of the files */
	struct jaco_arena arena;           /* holds `refused` and `files` */
	struct wire_cert_wait *refused;    /* certificates that cannot be served, and why */
	size_t n_refused;
	struct wire_cert_wait *files; /* certificates that are served from files */
	size_t n_files;
};

void certs_fini(struct certs *certs);

/* Has a certificate or key file changed since certs_follow()? */
bool certs_have_changed(const struct certs *certs, const struct tables *tables);

/* Returns a new reference to the store for @tables, or NULL if there is nothing to serve.
 * @seal_key decrypts the private keys that certd stored; NULL if it is not known yet. */
struct tls_store *certs_follow(struct certs *certs, const struct tables *tables,
			       const uint8_t *seal_key);

/* Read @cert (leaf first, then its chain) and @key, both PEM, and add them to @store as @id.
 * Returns the index for tls_store_serve().  Reads only regular files, so it never blocks.
 * Errors: INTERNAL with sys_errno; VALIDATION_FAILED; LIMIT_EXCEEDED over 256 KiB. */
int certs_load(struct tls_store *store, const uint8_t id[JACO_SHA256_BYTES], const char *cert,
	       const char *key, struct jaco_err *err);
