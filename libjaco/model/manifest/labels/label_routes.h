/* SPDX-License-Identifier: Apache-2.0
 *
 * label_routes.h - translates a compose file's settings for other reverse proxies into routes.
 *
 * Traefik and caddy-docker-proxy read labels, and nginx-proxy reads VIRTUAL_HOST.  JACO ignores
 * these at run time, so that a deployment has one source of routes.  `jaco routes` translates them
 * into jaco.yaml once. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/yaml.h"

struct jaco_label_routes {
	struct jaco_yaml_node *routes; /* in jaco.yaml format, with their labels' positions */
	struct jaco_strings sources;   /* one per route: "Traefik labels" */
	struct jaco_strings left_out;  /* "web: traefik.tcp.routers.db.rule: what to do" */
	struct jaco_strings proxies;   /* services that are such a proxy; JACO replaces them */
	struct jaco_strings ruled;     /* services whose labels have access rules for tinyauth */
};

/* Translate the resolved document @compose of @manifest.  Routes that are already in @routes (from
 * jaco.yaml; may be NULL) are skipped silently. */
struct jaco_label_routes jaco_label_routes(const struct jaco_manifest *manifest,
					   const struct jaco_yaml_node *compose,
					   const struct jaco_yaml_node *routes,
					   struct jaco_arena *arena);
