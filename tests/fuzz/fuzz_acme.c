/* SPDX-License-Identifier: Apache-2.0
 *
 * The first byte chooses the parser, the rest is what an authority said. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <openssl/evp.h>

#include "daemons/certd/acme/answer.h"
#include "daemons/certd/acme/jose.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/time.h"
#include "libjaco/crypto/chain.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static EVP_PKEY *key;
	struct jaco_err err = JACO_ERR_INIT;
	struct answer_directory directory;
	struct answer_order order;
	struct answer_authorization authz;
	struct answer_problem problem;
	struct answer_renewal renewal;
	struct jaco_chain_life life;
	char *text;

	if (size == 0)
		return 0;
	if (!key)
		key = jose_key_new();
	size--;
	text = jaco_strndup((const char *)data + 1, size); /* replies end with a NUL */
	switch (data[0] % 6) {
	case 0:
		answer_read_directory(text, strlen(text), &directory, &err);
		break;
	case 1:
		answer_read_order(text, strlen(text), &order, &err);
		break;
	case 2:
		answer_read_authorization(text, strlen(text), &authz, &err);
		break;
	case 3:
		answer_read_problem(text, strlen(text), &problem);
		break;
	case 4:
		jaco_retry_after_parse(text, 0, 1000);
		answer_read_renewal(text, strlen(text), &renewal, &err);
		break;
	default:
		jaco_chain_check(text, key, "a.test", 0, &life, &err);
		break;
	}
	jaco_free(text);
	return 0;
}
