/* SPDX-License-Identifier: Apache-2.0
 *
 * resolv.h - generates the resolv.conf(5) of containers in JACO networks.
 *
 * The engine's own resolver would answer for the host names of local containers, healthy or not,
 * before dnsd sees the query.  So containers query dnsd directly, at their gateways.
 *
 * Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/model/manifest/service.h"

#define RESOLV_CONF         "/etc/resolv.conf"
#define RESOLV_SERVERS_MAX  3   /* every libc ignores further ones (resolv.conf(5), MAXNS) */
#define RESOLV_SEARCH_BYTES 256 /* also a libc limit */

/* Copy the search list of the host's file: its last "search" or "domain" line, or "". */
void resolv_host_search(const char *text, char out_search[static RESOLV_SEARCH_BYTES]);

/* Append the resolv.conf for @service.
 *
 * @servers      gateways, host byte order
 * @host_search  used if the service has no dns_search, as in docker compose
 *
 * A name without a dot is first looked up as written, so "web" always resolves to the service. Only
 * ndots in the service's dns_opt changes that; the host's setting is ignored. */
void resolv_render(struct jaco_buf *out, const uint32_t *servers, size_t n,
		   const struct jaco_service *service, const char *host_search);
