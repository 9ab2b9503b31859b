/* SPDX-License-Identifier: Apache-2.0
 *
 * ticket.h - encrypts and authenticates the tickets with which clients resume TLS sessions. */
#pragma once

#include <openssl/ssl.h>

/* For SSL_CTX_set_tlsext_ticket_key_evp_cb(). */
int ticket_protect(SSL *ssl, unsigned char name[16], unsigned char *iv, EVP_CIPHER_CTX *cipher,
		   EVP_MAC_CTX *mac, int encrypt);
