/* SPDX-License-Identifier: Apache-2.0
 *
 * fwd.h - the acting half: view to kernel, kernel to observed plane. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "daemons/fwd-nft/host/bridges.h"
#include "daemons/fwd-nft/host/chains.h"
#include "daemons/fwd-nft/host/path_monitor.h"
#include "daemons/fwd-nft/host/port_monitor.h"
#include "daemons/fwd-nft/host/unmanaged.h"
#include "daemons/fwd-nft/input.h"
#include "daemons/fwd-nft/kernel/flush.h"
#include "daemons/fwd-nft/kernel/nft.h"
#include "daemons/fwd-nft/kernel/watch.h"
#include "daemons/fwd-nft/redirect.h"
#include "daemons/fwd-nft/reset.h"
#include "libjaco/daemon/daemon.h"

struct fwd {
	struct jaco_daemon *daemon;
	struct nft nft;
	struct port_monitor monitor;
	struct path_monitor paths;
	struct bridges bridges;
	struct chains chains;
	struct unmanaged unmanaged;
	struct redirects redirects;
	struct reset reset;
	struct jaco_netlink watch;
	struct jaco_io watch_io;
	struct jaco_timer retry; /* after a failure: look and apply again */
	struct jaco_timer check; /* after a foreign change: compare and repair */
	struct jaco_timer keep;  /* after a change of an engine's chains */
	struct jaco_timer again; /* chains of an engine are missing */
	int64_t retry_ms;
	unsigned n_busy;          /* passes in a row that could not read a quiet table */
	struct jaco_time checked; /* last full comparison */
	bool is_applied;          /* the kernel holds what the view at @generation asks for */
	bool has_failed;
	bool is_flushed;          /* unmanaged.h: containers of others are without their rules */
	bool serves_clients;      /* clients.h is in force */
	bool is_test_due;         /* packets are to be sent before anything is published */
	uint8_t digest[JACO_SHA256_BYTES]; /* of the input of the rules that were last applied */
	uint64_t generation;
	uint64_t told;       /* jaco_view.generation of then: what others wait for */
	struct jaco_netmatch_ip *addresses; /* of local containers at the last pass, sorted */
	size_t n_addresses;
	size_t n_subnets;
	size_t n_local;
	enum jaco_code code; /* why not applied */
	char message[JACO_ERR_TEXT_MAX];
	struct jaco_err refusal;  /* of a foreign chain */
	struct jaco_err obstacle; /* host.h */
	bool is_conntrack_full;
	uint64_t since; /* of this state, ms since the epoch */
	uint64_t repairs;
	uint64_t engine_repairs;
	struct flush_count flushed;
};

#define FWD_INIT ((struct fwd){.nft = NFT_INIT, .watch = JACO_NETLINK_INIT})

extern const struct jaco_service_row fwd_methods[];

/* Open the netlink sockets and see what the kernel holds.  Nothing is changed yet. */
int fwd_open(struct fwd *fwd, struct jaco_daemon *daemon, struct jaco_err *err);
void fwd_cleanup(struct fwd *fwd);

/* A change of the view, or 30 s passed. */
void fwd_on_view(struct jaco_view *view, void *ctx);

/* Take everything of ours out of the kernel: the table and the rules in engine chains. */
int fwd_remove(struct fwd *fwd, struct jaco_err *err);

void fwd_metrics(void *self, struct jaco_buf *out);
void fwd_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status);

/* answer.c */
int fwd_forget(struct fwd *fwd, const struct jaco_netmatch_ip *addresses, size_t n,
	       struct jaco_err *err);
