/* SPDX-License-Identifier: Apache-2.0
 *
 * The first byte chooses: a file with a key, or what a DNS server answers where a record is to be
 * set, under a key or not. */
#include <string.h>

#include <ldns/ldns.h>

#include "daemons/certd/dns/parent.h"
#include "daemons/certd/dns/tsig.h"
#include "daemons/certd/dns/update.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct update_peer who = {.server = "192.0.2.1", .key = "k", .file = "/key"};

static void try_key(const uint8_t *data, size_t size)
{
	char *text = jaco_strndup((const char *)data, size);
	struct jaco_err err = JACO_ERR_INIT;
	struct tsig_key key;

	JACO_ASSERT(tsig_parse(text, &key, &err) < 0 || (key.algorithm && key.secret[0]));
	jaco_free(text);
}

static void try_place(const ldns_pkt *pkt)
{
	struct update_place place;
	struct ldns_struct_pkt *change;
	unsigned n = 0;

	JACO_ASSERT(update_begin(&place, "*.example.com"));
	while (place.step != UPDATE_FOUND && place.step != UPDATE_NO_ZONE) {
		JACO_ASSERT(n++ < 300);
		update_advance(&place, pkt);
	}
	if (place.step == UPDATE_NO_ZONE)
		return;
	change = update_change(&place, "value", true);
	JACO_ASSERT(change);
	ldns_pkt_free(change);
}

static void try_parent(const ldns_pkt *pkt, enum parent_step first)
{
	static struct parent parent;

	parent_begin(&parent, "edge.example.com", false);
	parent_add_name(&parent, "n1-edge.example.com");
	parent.step = first;
	for (unsigned n = 0; parent_question(&parent).name; n++) {
		JACO_ASSERT(n < 100);
		parent_advance(&parent, pkt);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct tsig_key key = {.name = "k", .algorithm = "hmac-sha256.", .secret = "a2V5"};
	struct jaco_err err = JACO_ERR_INIT;
	char names[4][NAME_BYTES];
	ldns_pkt *pkt = NULL;

	if (size > 0 && data[0] % 2 == 0)
		try_key(data + 1, size - 1);
	if (size == 0 || data[0] % 2 == 0 ||
	    ldns_wire2pkt(&pkt, data + 1, size - 1) != LDNS_STATUS_OK)
		return 0;
	JACO_ASSERT(!tsig_verify(&key, pkt, data + 1, size - 1, NULL));
	(void)update_check_response(pkt, &who, "a.test", &err);
	(void)update_servers(pkt, "example.com", names, 4);
	(void)update_has(pkt, "value");
	try_place(pkt);
	try_parent(pkt, PARENT_ZONE);
	try_parent(pkt, PARENT_REFERRAL);
	ldns_pkt_free(pkt);
	return 0;
}
