/* SPDX-License-Identifier: Apache-2.0
 *
 * ticket.c - keeps the keys of TLS session tickets (RFC 5077 and RFC 8446 section 4.6.1).
 *
 * Nothing is stored per session.  The keys belong to the process, so sessions survive
 * certificate changes.  Keys rotate every 12 hours, and the previous key is still accepted. */
#include "daemons/proxyd/client/ticket.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/time.h"

#define TICKET_LIFE_MS (12 * 3600 * 1000LL)

struct ticket_key {
	uint8_t name[16], aes[32], mac[32];
	int64_t created_ms;
};

static struct {
	pthread_mutex_t lock;
	struct ticket_key keys[2]; /* current, previous */
} tickets = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void ticket_rotate_keys(void)
{
	if (tickets.keys[0].created_ms &&
	    jaco_time_now_ms() - tickets.keys[0].created_ms < TICKET_LIFE_MS)
		return;
	tickets.keys[1] = tickets.keys[0];
	jaco_random_bytes(&tickets.keys[0], sizeof(tickets.keys[0]));
	tickets.keys[0].created_ms = jaco_time_now_ms();
}

static bool ticket_init_crypto(const struct ticket_key *key, unsigned char *iv,
			       EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int encrypt)
{
	char digest[] = "SHA256";
	OSSL_PARAM params[] = {
		OSSL_PARAM_construct_octet_string(OSSL_MAC_PARAM_KEY, (void *)key->mac,
						  sizeof(key->mac)),
		OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
		OSSL_PARAM_construct_end(),
	};

	return EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), NULL, key->aes, iv, encrypt) == 1 &&
	       EVP_MAC_CTX_set_params(mac, params) == 1;
}

int ticket_protect(SSL *ssl, unsigned char name[16], unsigned char *iv, EVP_CIPHER_CTX *cipher,
		   EVP_MAC_CTX *mac, int encrypt)
{
	struct ticket_key key;
	int which = -1;

	pthread_mutex_lock(&tickets.lock);
	ticket_rotate_keys();
	for (int i = 0; i < 2 && which < 0; i++)
		if (encrypt || (tickets.keys[i].created_ms &&
				memcmp(name, tickets.keys[i].name, sizeof(key.name)) == 0))
			which = i;
	if (which >= 0)
		key = tickets.keys[which];
	pthread_mutex_unlock(&tickets.lock);
	if (which < 0)
		return 0;
	if (encrypt) {
		memcpy(name, key.name, sizeof(key.name));
		jaco_random_bytes(iv, 16);
	}
	if (!ticket_init_crypto(&key, iv, cipher, mac, encrypt))
		which = -2;
	jaco_wipe(&key, sizeof(key));
	if (which == -2)
		return -1;
	/* 2: accept and issue a new ticket.  TLS 1.3 clients use each only once (RFC 8446 C.4). */
	return !encrypt && (which > 0 || SSL_version(ssl) >= TLS1_3_VERSION) ? 2 : 1;
}
