/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/public/reply.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"

#define TYPE_TXT      16
#define POINTER       0xc000
#define ADDRESSES_MAX 8 /* in one reply, which then fits in 512 bytes */
#define SERVERS_TTL_S 3600
#define ANSWERS_AT    6 /* counts in the header */
#define AUTHORITY_AT  8

/* --- the zone --- */

void reply_zone_init(struct reply_zone *zone, const char *name, uint32_t serial)
{
	zone->name_n = packet_name_from_text(name, zone->name);
	zone->serial = serial;
	zone->n_servers = zone->n_addresses = zone->n_texts = 0;
}

void reply_add_server(struct reply_zone *zone, const char *name)
{
	uint8_t wire[PACKET_NAME_MAX + PACKET_SLACK];

	if (zone->n_servers < JACO_DOMAIN_SERVERS && packet_name_from_text(name, wire))
		memcpy(zone->servers[zone->n_servers++], wire, wire[0] + 1u);
}

void reply_add_address(struct reply_zone *zone, const char *address)
{
	if (zone->n_addresses < JACO_ARRAY_SIZE(zone->addresses) &&
	    jaco_netmatch_ip_parse(address, &zone->addresses[zone->n_addresses]))
		zone->n_addresses++;
}

/* Where the zone's name begins in the @n bytes of @name; SIZE_MAX if that is in another zone. */
static size_t reply_find_zone(const struct reply_zone *zone, const uint8_t *name, size_t n)
{
	size_t at = 0;

	while (n - at > zone->name_n && name[at])
		at += name[at] + 1u;
	return n - at == zone->name_n && packet_name_equals(zone->name, name + at, zone->name_n)
		       ? at
		       : SIZE_MAX;
}

void reply_add_challenge(struct reply_zone *zone, const char *name, const char *authorization)
{
	uint8_t wire[PACKET_NAME_MAX + PACKET_SLACK], digest[JACO_SHA256_BYTES];
	size_t n = packet_name_from_text(name, wire), at = reply_find_zone(zone, wire, n);

	if (zone->n_texts == REPLY_TEXTS_MAX || at == 0 || at > REPLY_LABELS_BYTES)
		return;
	zone->texts[zone->n_texts].n = at;
	memcpy(zone->texts[zone->n_texts].labels, wire, at);
	jaco_sha256(authorization, strlen(authorization), digest);
	jaco_base64url_encode(zone->texts[zone->n_texts++].value, digest, sizeof(digest));
}

bool reply_admit(struct reply_limit *limit, const struct jaco_netmatch_ip *source, int64_t now_ms)
{
	const int64_t one_ms = 1000 / REPLY_PER_SECOND;
	uint64_t hash = jaco_hash(limit->seed, source->b, jaco_netmatch_ip_is_v4(source) ? 15 : 7);
	int64_t *full_at_ms = &limit->full_at_ms[jaco_prng_next(&hash) % REPLY_SOURCES];

	if (*full_at_ms - now_ms >= REPLY_BURST * one_ms)
		return false;
	*full_at_ms = JACO_MAX(*full_at_ms, now_ms) + one_ms;
	return true;
}

/* --- records --- */

struct reply {
	const struct reply_zone *zone;
	uint8_t *msg;
	size_t n, max;
	size_t zone_at; /* of the zone's name, inside the question */
	bool is_truncated;
};

static void reply_put(struct reply *reply, size_t count_at, unsigned type, uint32_t ttl,
		      const uint8_t *data, size_t n)
{
	uint8_t *at = reply->msg + reply->n;

	if (reply->n + 12 + n > reply->max) {
		reply->is_truncated = true;
		return;
	}
	packet_put16(at, POINTER | (count_at == ANSWERS_AT ? PACKET_HEADER_BYTES
							   : (unsigned)reply->zone_at));
	packet_put16(at + 2, type);
	packet_put16(at + 4, PACKET_CLASS_IN);
	packet_put32(at + 6, ttl);
	packet_put16(at + 10, (unsigned)n);
	memcpy(at + 12, data, n);
	reply->n += 12 + n;
	packet_put16(reply->msg + count_at, packet_get16(reply->msg + count_at) + 1u);
}

/* Write @label and a pointer to the parent of the zone.  Returns the length. */
static size_t reply_write_sibling(const struct reply *reply, const uint8_t *label, uint8_t *out)
{
	memcpy(out, label, label[0] + 1u);
	packet_put16(out + label[0] + 1,
		     POINTER | (unsigned)(reply->zone_at + reply->zone->name[0] + 1));
	return label[0] + 3u;
}

static void reply_put_soa(struct reply *reply, size_t count_at)
{
	const struct reply_zone *zone = reply->zone;
	const uint32_t numbers[] = {zone->serial, 14400, 3600, 1209600, JACO_DOMAIN_TTL_S};
	uint8_t data[128];
	size_t n =
		reply_write_sibling(reply, zone->n_servers ? zone->servers[0] : zone->name, data);

	n += reply_write_sibling(reply, (const uint8_t *)"\012hostmaster", data + n);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(numbers); i++, n += 4)
		packet_put32(data + n, numbers[i]);
	reply_put(reply, count_at, PACKET_TYPE_SOA, JACO_DOMAIN_TTL_S, data, n);
}

static void reply_put_addresses(struct reply *reply, unsigned type, uint32_t turn)
{
	const uint8_t *found[JACO_ARRAY_SIZE(reply->zone->addresses)];
	size_t n = 0, bytes = type == PACKET_TYPE_A ? 4 : 16;

	for (size_t i = 0; i < reply->zone->n_addresses; i++)
		if (jaco_netmatch_ip_is_v4(&reply->zone->addresses[i]) == (type == PACKET_TYPE_A))
			found[n++] = reply->zone->addresses[i].b + 16 - bytes;
	for (size_t i = 0; i < n && i < ADDRESSES_MAX; i++)
		reply_put(reply, ANSWERS_AT, type, JACO_DOMAIN_TTL_S, found[(turn + i) % n], bytes);
}

/* ANY gets one record (RFC 8482 section 4.1). */
static void reply_put_apex(struct reply *reply, unsigned type)
{
	uint8_t data[66];

	if (type == PACKET_TYPE_SOA || type == PACKET_TYPE_ANY)
		reply_put_soa(reply, ANSWERS_AT);
	for (size_t i = 0; type == PACKET_TYPE_NS && i < reply->zone->n_servers; i++)
		reply_put(reply, ANSWERS_AT, type, SERVERS_TTL_S, data,
			  reply_write_sibling(reply, reply->zone->servers[i], data));
}

/* The TTL is 0, since the next order has another value. */
static void reply_put_texts(struct reply *reply, unsigned type)
{
	size_t n = reply->zone_at - PACKET_HEADER_BYTES;

	for (size_t i = 0; i < reply->zone->n_texts; i++) {
		const struct reply_text *text = &reply->zone->texts[i];
		uint8_t data[1 + sizeof(text->value)];

		if (text->n != n ||
		    !packet_name_equals(text->labels, reply->msg + PACKET_HEADER_BYTES, n))
			continue;
		data[0] = (uint8_t)strlen(text->value);
		memcpy(data + 1, text->value, sizeof(text->value));
		if (type == TYPE_TXT || type == PACKET_TYPE_ANY)
			reply_put(reply, ANSWERS_AT, TYPE_TXT, 0, data, data[0] + 1u);
	}
}

/* --- queries --- */

/* Every name in the zone has the nodes' addresses, so any route below it resolves at once. */
static size_t reply_answer(struct reply *reply, const struct packet_query *query, uint32_t turn)
{
	uint8_t *msg = reply->msg;
	size_t at = reply_find_zone(reply->zone, msg + PACKET_HEADER_BYTES, query->name_n);

	if (query->has_edns && query->edns_version)
		return packet_error(msg, query, PACKET_BADVERS);
	if (at == SIZE_MAX || query->class != PACKET_CLASS_IN || query->type == PACKET_TYPE_AXFR ||
	    query->type == PACKET_TYPE_IXFR)
		return packet_error(msg, query, PACKET_REFUSED);
	packet_reply_header(msg, PACKET_NOERROR, true, 1);
	reply->zone_at = PACKET_HEADER_BYTES + at;
	if (query->type == PACKET_TYPE_A || query->type == PACKET_TYPE_AAAA)
		reply_put_addresses(reply, query->type, turn);
	else if (at == 0)
		reply_put_apex(reply, query->type);
	else
		reply_put_texts(reply, query->type);
	if (packet_get16(msg + ANSWERS_AT) == 0)
		reply_put_soa(reply, AUTHORITY_AT);
	if (reply->is_truncated) {
		packet_reply_header(msg, PACKET_NOERROR, true, 1);
		msg[2] |= PACKET_TC;
		reply->n = query->question_end;
	}
	return query->has_edns ? packet_put_opt(msg, reply->n, query->dnssec_ok, PACKET_NOERROR)
			       : reply->n;
}

size_t reply_build(const struct reply_zone *zone, enum reply_mode mode, uint32_t turn,
		   uint8_t msg[static REPLY_BYTES], size_t n)
{
	static const size_t limits[] = {[REPLY_TCP] = PACKET_UDP_LIMIT - PACKET_OPT_BYTES,
					[REPLY_UDP] = PACKET_UDP_PLAIN - PACKET_OPT_BYTES,
					[REPLY_LIMITED] = 0};
	struct packet_query query;
	enum packet_verdict verdict = packet_parse(msg, n, &query);
	struct reply reply = {
		.zone = zone, .msg = msg, .n = query.question_end, .max = limits[mode]};

	if (verdict == PACKET_SILENT)
		return 0;
	n = verdict == PACKET_OK
		    ? reply_answer(&reply, &query, turn)
		    : packet_error(msg, &query,
				   verdict == PACKET_IS_NOTIMP ? PACKET_NOTIMP : PACKET_FORMERR);
	msg[3] &= (uint8_t)~PACKET_RA;
	return n;
}
