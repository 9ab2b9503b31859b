/* SPDX-License-Identifier: Apache-2.0
 *
 * procfs.c - see procfs.h. */
#include "daemons/runtimed/decide/procfs.h"

#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

#define EPHEMERAL_MIN   32768
#define STATE_OPEN      "01"
#define STATE_SYN_SENT  "02"
#define STATE_LISTEN    "0A"
#define DOCKER_RESOLVER "127.0.0.11"
#define WORD_BYTES      1100

/* Copy word @index of the line at @line; "" if it has no such word, or that is too long. */
static char *procfs_word(const char *line, unsigned index, char out[static WORD_BYTES])
{
	size_t n;

	for (;; index--) {
		line += strspn(line, " ");
		n = strcspn(line, " \n");
		if (index == 0 || n == 0)
			break;
		line += n;
	}
	n = n < WORD_BYTES ? n : 0;
	memcpy(out, line, n);
	out[n] = '\0';
	return out;
}

/* "0100007F:1F90": the kernel prints each 32-bit word of the address as a number. */
static bool procfs_parse_address(char *word, struct jaco_netmatch_ip *ip, unsigned *port)
{
	char *colon = strchr(word, ':');
	size_t n = colon ? (size_t)(colon - word) / 2 : 0;
	uint8_t raw[16], number[2];

	if ((n != 4 && n != 16) || strlen(colon + 1) != 4)
		return false;
	*colon = '\0';
	for (char *at = word; at <= colon + 4; at++)
		*at = jaco_ascii_lower(*at);
	if (!jaco_hex_decode(word, raw, n) || !jaco_hex_decode(colon + 1, number, 2))
		return false;
	*ip = (struct jaco_netmatch_ip){.b = {[10] = 0xff, [11] = 0xff}};
	for (size_t i = 0; i < n; i += 4) {
		uint32_t value = (uint32_t)raw[i] << 24 | (uint32_t)raw[i + 1] << 16 |
				 (uint32_t)raw[i + 2] << 8 | raw[i + 3];

		memcpy(ip->b + 16 - n + i, &value, sizeof(value));
	}
	*port = (unsigned)number[0] << 8 | number[1];
	return true;
}

static void procfs_add_listener(struct procfs_listeners *listeners, const char *line)
{
	char word[WORD_BYTES], host[JACO_NETMATCH_TEXT_BYTES], address[PROCFS_ADDRESS_BYTES];
	struct jaco_netmatch_ip ip;
	unsigned port;

	if (!jaco_str_eq(procfs_word(line, 3, word), STATE_LISTEN) ||
	    !procfs_parse_address(procfs_word(line, 1, word), &ip, &port))
		return;
	host[jaco_netmatch_ip_render(host, &ip)] = '\0';
	if (jaco_str_eq(host, DOCKER_RESOLVER))
		return;
	(void)jaco_str_format(address, sizeof(address), strchr(host, ':') ? "[%s]:%u" : "%s:%u",
			      host, port);
	for (size_t i = 0; i < listeners->n; i++)
		if (jaco_str_eq(listeners->v[i], address)) /* SO_REUSEPORT */
			return;
	if (listeners->n == PROCFS_LISTENERS_MAX)
		listeners->has_more = true;
	else
		(void)jaco_str_copy(listeners->v[listeners->n++], PROCFS_ADDRESS_BYTES, address);
}

void procfs_add_listeners(struct procfs_listeners *listeners, const char *text)
{
	for (const char *end; (end = strchr(text, '\n')); text = end + 1)
		procfs_add_listener(listeners, text);
}

static bool procfs_is_loopback(const char *address)
{
	return jaco_str_starts(address, "127.") || jaco_str_starts(address, "[::1]");
}

/* ":80"; NULL if other hosts cannot reach @address, or the kernel may have chosen its port. */
static const char *procfs_find_fixed_port(const char *address)
{
	const char *end = strrchr(address, ':');
	uint64_t port;

	return !procfs_is_loopback(address) && jaco_str_to_u64(end + 1, EPHEMERAL_MIN - 1, &port)
		       ? end
		       : NULL;
}

static bool procfs_has_port(const struct procfs_listeners *listeners, const char *end,
			    bool is_local)
{
	for (size_t i = 0; i < listeners->n; i++)
		if (jaco_str_ends(listeners->v[i], end) &&
		    procfs_is_loopback(listeners->v[i]) == is_local)
			return true;
	return false;
}

enum procfs_move procfs_compare_listeners(const struct procfs_listeners *before,
					  const struct procfs_listeners *now)
{
	bool lacks_one = false, has_other = false;

	for (size_t i = 0; i < before->n; i++) {
		const char *end = procfs_find_fixed_port(before->v[i]);

		if (!end || procfs_has_port(now, end, false))
			continue;
		lacks_one = true;
		has_other |= procfs_has_port(now, end, true) && !procfs_has_port(before, end, true);
	}
	for (size_t i = 0; i < now->n; i++) {
		const char *end = procfs_find_fixed_port(now->v[i]);

		has_other |= end && !procfs_has_port(before, end, false);
	}
	return !lacks_one ? PROCFS_SAME : has_other ? PROCFS_MOVED : PROCFS_FEWER;
}

/* "00000000:00000A00": the second number. */
static uint32_t procfs_parse_queue(char *word)
{
	uint8_t raw[4];

	for (char *at = word; *at; at++)
		*at = jaco_ascii_lower(*at);
	if (strlen(word) != 17 || !jaco_hex_decode(word + 9, raw, sizeof(raw)))
		return 0;
	return (uint32_t)raw[0] << 24 | (uint32_t)raw[1] << 16 | (uint32_t)raw[2] << 8 | raw[3];
}

void procfs_add_port(struct procfs_port *sum, const char *text, bool is_udp, unsigned port)
{
	char word[WORD_BYTES], host[JACO_NETMATCH_TEXT_BYTES];

	for (const char *end; (end = strchr(text, '\n')); text = end + 1) {
		struct jaco_netmatch_ip ip;
		uint64_t drops;
		unsigned own;

		if ((!is_udp && !jaco_str_eq(procfs_word(text, 3, word), STATE_LISTEN)) ||
		    !procfs_parse_address(procfs_word(text, 1, word), &ip, &own) || own != port)
			continue;
		host[jaco_netmatch_ip_render(host, &ip)] = '\0';
		if (procfs_is_loopback(host) || jaco_str_eq(host, "::1"))
			continue;
		sum->is_open = true;
		sum->backlog += procfs_parse_queue(procfs_word(text, 4, word));
		if (is_udp && jaco_str_to_u64(procfs_word(text, 12, word), UINT32_MAX, &drops))
			sum->drops += drops;
	}
}

uint64_t procfs_count_unread(const char *text)
{
	char word[WORD_BYTES];
	uint64_t n = 0;

	for (const char *end; (end = strchr(text, '\n')); text = end + 1)
		n += procfs_parse_queue(procfs_word(text, 4, word));
	return n;
}

enum jaco_faults_id procfs_explain_port(const struct procfs_listeners *listeners, unsigned port,
					char *out, size_t size)
{
	const char *local = NULL, *other = NULL;
	char end[16];

	if (!listeners->n || listeners->has_more)
		return JACO_FAULTS_NONE;
	(void)jaco_str_format(end, sizeof(end), ":%u", port);
	for (size_t i = 0; i < listeners->n; i++) {
		const char *address = listeners->v[i];

		if (jaco_str_ends(address, end) && !procfs_is_loopback(address))
			return JACO_FAULTS_NONE;
		if (jaco_str_ends(address, end))
			local = local ? local : address;
		else if (!other || (procfs_is_loopback(other) && !procfs_is_loopback(address)))
			other = address;
	}
	if (local)
		(void)jaco_str_format(out, size, "the program listens on %s only", local);
	else
		(void)jaco_str_format(out, size, "the program listens on %s, not on port %u", other,
				      port);
	return local ? JACO_FAULTS_LOOPBACK_ONLY : JACO_FAULTS_WRONG_PORT;
}

static bool procfs_parse_connection(const char *line, struct procfs_connection *out)
{
	char word[WORD_BYTES], host[JACO_NETMATCH_TEXT_BYTES];

	out->is_open = jaco_str_eq(procfs_word(line, 3, word), STATE_OPEN);
	if (jaco_str_eq(word, STATE_LISTEN) || jaco_str_eq(word, STATE_SYN_SENT) ||
	    !procfs_parse_address(procfs_word(line, 1, word), &out->ip, &out->local_port) ||
	    !procfs_parse_address(procfs_word(line, 2, word), &out->ip, &out->port))
		return false;
	host[jaco_netmatch_ip_render(host, &out->ip)] = '\0';
	return !procfs_is_loopback(host) && !jaco_str_eq(host, "::1");
}

bool procfs_next_connection(const char **text, struct procfs_connection *out)
{
	for (const char *line = *text, *end; (end = strchr(line, '\n')); line = end + 1) {
		*text = end + 1;
		if (procfs_parse_connection(line, out))
			return true;
	}
	return false;
}

/* A process chooses its own name, which may contain spaces and parentheses. */
bool procfs_parse_process(const char *text, struct procfs_process *out)
{
	const char *rest = strrchr(text, ')');
	char word[WORD_BYTES];
	uint64_t ticks;

	if (!rest || !jaco_str_to_u64(procfs_word(text, 0, word), INT32_MAX, &out->pid) ||
	    !jaco_str_to_u64(procfs_word(rest, 2, word), INT32_MAX, &out->parent))
		return false;
	out->ticks = 0;
	for (unsigned i = 12; i <= 15; i++) { /* utime, stime, cutime, cstime */
		if (!jaco_str_to_u64(procfs_word(rest, i, word), UINT64_C(1) << 40, &ticks))
			return false;
		out->ticks += ticks;
	}
	return true;
}

/* Moves the tree to the front of @all, level by level. */
uint64_t procfs_sum_ticks(struct procfs_process *all, size_t n, uint64_t pid)
{
	uint64_t sum = 0;

	for (size_t done = 0, found = 0; done <= found; done++)
		for (size_t i = found; i < n; i++) {
			struct procfs_process one = all[i];

			if (done == 0 ? one.pid != pid : one.parent != all[done - 1].pid)
				continue;
			all[i] = all[found];
			all[found++] = one;
			sum += one.ticks;
		}
	return sum;
}

static bool procfs_is_read_only(const char *options)
{
	return jaco_str_eq(options, "ro") || jaco_str_starts(options, "ro,") ||
	       strstr(options, ",emergency_ro");
}

static bool procfs_is_local(const char *type)
{
	static const char *const local[] = {"ext2",  "ext3", "ext4", "xfs",
					    "btrfs", "zfs",  "f2fs", "tmpfs"};

	return jaco_str_is_in(type, local, JACO_ARRAY_SIZE(local));
}

bool procfs_find_mount(const char *mountinfo, const char *target, struct procfs_mount *out)
{
	char word[WORD_BYTES];
	bool is_found = false;

	for (const char *line = mountinfo, *end; (end = strchr(line, '\n')); line = end + 1) {
		const char *tail = memmem(line, (size_t)(end - line), " - ", 3);

		if (!tail || !jaco_str_eq(procfs_word(line, 4, word), target))
			continue;
		out->is_local = procfs_is_local(procfs_word(tail, 1, word));
		out->is_read_only = procfs_is_read_only(procfs_word(line, 5, word)) ||
				    procfs_is_read_only(procfs_word(tail, 3, word));
		is_found = true;
	}
	return is_found;
}
