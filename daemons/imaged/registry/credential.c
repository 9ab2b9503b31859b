/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/registry/credential.h"

#include <string.h>

#include <jansson.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"
#include "libjaco/model/imageref.h"

static bool is_same_host(const char *a, const char *b)
{
	size_t n = strcspn(a, "/");

	return n == strcspn(b, "/") && !strncmp(a, b, n);
}

const struct wire_registry_secret *credential_choose(const struct wire_registry_secrets *secrets,
						     const char *image)
{
	const struct wire_registry_secret *best = NULL, *only = NULL;
	char repository[JACO_REGKEY_BYTES];
	size_t n_host = 0;

	if (!jaco_imageref_repository(image, repository) ||
	    !jaco_imageref_registry_key(repository, repository))
		return NULL;
	for (size_t i = 0; i < secrets->items.n; i++) {
		const struct wire_registry_secret *s = &secrets->items.v[i];

		if (is_same_host(s->registry, repository)) {
			n_host++;
			only = s;
		}
		if (jaco_path_is_below(repository, s->registry) &&
		    (!best || strlen(s->registry) > strlen(best->registry)))
			best = s;
	}
	return best ? best : n_host == 1 ? only : NULL;
}

void credential_header(const struct wire_registry_secret *secret, struct jaco_buf *out)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	size_t host = strcspn(secret->registry, "/");
	bool is_hub = host == 9 && !strncmp(secret->registry, "docker.io", 9);
	json_t *auth = json_pack("{s:s, s:s, s:o}", "username", secret->user, "password",
				 secret->password, "serveraddress",
				 is_hub ? json_string("https://index.docker.io/v1/")
					: json_stringn(secret->registry, host));
	char *encoded;

	json_out_dump(auth, false, &text);
	json_decref(auth);
	encoded = jaco_buf_reserve(out, JACO_BASE64_BYTES(text.n));
	jaco_base64url_encode(encoded, (const uint8_t *)text.data, text.n);
	out->n += strlen(encoded);
	/* The engine wants RFC 4648 section 5 with its padding. */
	while (out->n % 4)
		jaco_buf_add_char(out, '=');
}

uint64_t credential_hash(const struct wire_registry_secret *secret)
{
	jaco_auto(jaco_buf) struct jaco_buf header = JACO_BUF_SECRET(0);

	if (!secret)
		return 0;
	credential_header(secret, &header);
	return jaco_hash(JACO_HASH_START, header.data, header.n);
}
