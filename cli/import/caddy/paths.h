/* SPDX-License-Identifier: Apache-2.0
 *
 * paths.h - turns the path rules of one site of Caddy into routes.  Pure.
 *
 * Caddy tries its rules in order, and matches exact paths and prefixes of any length.  The ingress
 * takes the longest prefix of whole segments.  The patterns of a site divide all paths into a few
 * classes that both treat uniformly.  So one sample of each class shows whether the routes keep
 * every access rule. */
#pragma once

#include "cli/import/caddy/trail.h"

/* Returns an object that maps prefixes ("" is the root) to answers (answer.h), parents first.  It
 * is empty if the site serves nothing.  The caller releases it. */
json_t *paths_translate(struct trail *trail);
