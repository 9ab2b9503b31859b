/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_signature - the key file, the signature and the checksums of a release. */
#include <stdlib.h>
#include <string.h>

#include "cli/fleet/signature.h"
#include "libjaco/base/buf.h"

#define KEY    "RWSAqclv9IIb4n12NhaatgtFJcO5qHeJYD67ql8HmNPGUTxflWME8OFa"
#define DIGEST "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct signature_key key, again;

	jaco_buf_add(&text, data, n);
	if (signature_parse_key(jaco_buf_str(&text), &key, &err) >= 0 &&
	    (signature_parse_key(key.text, &again, &err) < 0 ||
	     memcmp(&key, &again, sizeof(key)) != 0))
		abort();
	(void)signature_check_sum(jaco_buf_str(&text), "jaco_1~deb12_amd64.deb", DIGEST, &err);
	/* KEY has never signed this data */
	if (signature_parse_key(KEY, &key, &err) < 0 ||
	    signature_verify(&key, jaco_buf_str(&text), "data", 4, &err) >= 0)
		abort();
	return 0;
}
