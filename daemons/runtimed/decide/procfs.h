/* SPDX-License-Identifier: Apache-2.0
 *
 * procfs.h - parses the sockets, processes and mounts of a container, as proc(5) lists them.
 *
 * Pure.  Lines that are malformed or cut off are skipped. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/model/faults.h"
#include "libjaco/model/netmatch.h"

#define PROCFS_LISTENERS_MAX 16 /* limit of diagnosis.listeners */
#define PROCFS_ADDRESS_BYTES 56

struct procfs_listeners {
	char v[PROCFS_LISTENERS_MAX][PROCFS_ADDRESS_BYTES]; /* "127.0.0.1:80", "[::]:80" */
	size_t n;
	bool has_more;
};

/* Add the listening sockets in @text, from net/tcp or net/tcp6, except Docker's resolver. */
void procfs_add_listeners(struct procfs_listeners *listeners, const char *text);

/* Say why nobody can connect to @port: "the program listens on 127.0.0.1:80 only".  NONE if the
 * sockets do not explain it. */
enum jaco_faults_id procfs_explain_port(const struct procfs_listeners *listeners, unsigned port,
					char *out, size_t size);

enum procfs_move {
	PROCFS_SAME,  /* other hosts can reach each port that they could before */
	PROCFS_FEWER, /* one is missing, so far */
	PROCFS_MOVED, /* and there is a new port, or the missing one is on a loopback address */
};

/* Ports that the kernel may have chosen do not count. */
enum procfs_move procfs_compare_listeners(const struct procfs_listeners *before,
					  const struct procfs_listeners *now);

/* The sum of the sockets that receive from other hosts on one port. */
struct procfs_port {
	bool is_open;
	uint64_t backlog; /* connections that wait; for UDP, bytes that wait */
	uint64_t drops;   /* of datagrams */
};

/* Add the sockets of @port in @text, from net/tcp and net/tcp6, or net/udp and net/udp6. */
void procfs_add_port(struct procfs_port *sum, const char *text, bool is_udp, unsigned port);

/* The connections and bytes in @text, from net/tcp and net/tcp6, that wait for the program. */
uint64_t procfs_count_unread(const char *text);

/* A connection to another host. */
struct procfs_connection {
	struct jaco_netmatch_ip ip;
	unsigned port, local_port;
	bool is_open; /* else it has been closed */
};

/* Read the next one in *@text, from net/tcp and net/tcp6, and advance that.  False: none is left.
 * Attempts that have had no answer do not count. */
bool procfs_next_connection(const char **text, struct procfs_connection *out);

struct procfs_process {
	uint64_t pid, parent;
	uint64_t ticks; /* of CPU time, with that of the children that it has waited for */
};

/* @text is /proc/PID/stat. */
bool procfs_parse_process(const char *text, struct procfs_process *out);

/* The ticks of @pid and all its descendants.  Reorders @all. */
uint64_t procfs_sum_ticks(struct procfs_process *all, size_t n, uint64_t pid);

struct procfs_mount {
	bool is_read_only; /* the mount or its file system */
	bool is_local;     /* statvfs(3) does not depend on a server, so it cannot hang */
};

/* Find the topmost mount at @target in @mountinfo.  False: there is none. */
bool procfs_find_mount(const char *mountinfo, const char *target, struct procfs_mount *out);
