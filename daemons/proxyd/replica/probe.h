/* SPDX-License-Identifier: Apache-2.0
 *
 * probe.h - sends a GET request to a replica, and returns only the status.
 *
 * Embedded in the caller's struct; belongs to its worker's thread. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "daemons/proxyd/decide/http1.h"

struct uconn;
struct upstream;

struct probe {
	/* @status is 0 if no response arrived.  The callback may restart or cancel the probe. */
	void (*on_status)(struct probe *probe, int status);
	const char *host;    /* for the Host field */
	const char *path;    /* including the query */
	const char *server_name; /* as in struct route */
	bool h2c;            /* the replica speaks HTTP/2 */
	bool send_proxy;     /* the replica expects a PROXY header */
	struct uconn *uconn; /* NULL unless a request is in flight */
	struct http1_scan scan;
};

/* Send the request; `on_status` may run before this returns.  The caller enforces a timeout. */
void probe_start(struct probe *probe, struct upstream *upstream);

/* Cancel the request; does nothing if none is in flight. */
void probe_cancel(struct probe *probe);
