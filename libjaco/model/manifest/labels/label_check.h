/* SPDX-License-Identifier: Apache-2.0
 *
 * label_check.h - holds translated routes to the rules of jaco.yaml, so that `jaco apply` accepts
 * them.
 *
 * Internal to label_*.c. */
#pragma once

#include "libjaco/model/manifest/labels/label_reader.h"

/* Drop @route, and say why, if the reader of jaco.yaml refuses it. */
void label_check_route(struct label_reader *reader, struct jaco_yaml_node *route);

/* Give each route the tls of the first route of its domain, in jaco.yaml or among the new ones. */
void label_check_tls(struct label_reader *reader);
