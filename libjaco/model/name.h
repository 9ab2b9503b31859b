/* SPDX-License-Identifier: Apache-2.0
 *
 * name.h - which texts may name what.
 *
 * Pure.  Every check answers 0 or VALIDATION_FAILED with a sentence that quotes the name and says
 * the rule; the predicates below them say only yes or no. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/err.h"
#include "libjaco/base/limits.h"

/* [a-z0-9]([a-z0-9-]*[a-z0-9])?, at most JACO_DEPLOYMENT_MAX. */
int jaco_name_check_deployment(const char *name, struct jaco_err *err);

/* A deployment name for any @text, always the same: "shop-Feature/Login" gives
 * "shop-feature-login".  A valid name stays as it is.  If @text is too long or not ASCII, the name
 * ends with a hash of it.  The result is empty if nothing is left. */
void jaco_name_derive_deployment(const char *text, char out[static JACO_DEPLOYMENT_MAX + 1]);

/* Is @deployment among the @n names of a token's @scope?  "shop-pr-*" stands for every longer name
 * that begins so. */
bool jaco_name_is_in_scope(const char *const *scope, size_t n, const char *deployment);

/* [a-zA-Z0-9._-], 1..JACO_NAME_MAX, beginning with a letter, digit or underscore. */
int jaco_name_check_service(const char *name, struct jaco_err *err);
int jaco_name_check_network(const char *name, struct jaco_err *err);

/* The same, but not the name of an engine's own network: bridge, host or none. */
int jaco_name_check_shared_network(const char *name, struct jaco_err *err);

/* Named volume, config, secret: the same alphabet as a service. */
int jaco_name_check_volume(const char *name, struct jaco_err *err);

/* Do engines accept @name as the name of a volume? */
bool jaco_name_is_engine_volume(const char *name);

/* A member of the cluster: [a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?, at most JACO_HOST_MAX. */
int jaco_name_check_host(const char *name, struct jaco_err *err);

/* Fully qualified name of at least two labels (RFC 1123 section 2.1), lower case after
 * jaco_name_fold_domain(); with @allow_wildcard also "*.example.com".  No trailing dot. */
int jaco_name_check_domain(const char *name, bool allow_wildcard, struct jaco_err *err);

/* Would a request for some name be for both?  Each is a name or "*.example.com", which stands for
 * one label (RFC 9525 section 6.3). */
bool jaco_name_domains_overlap(const char *a, const char *b);

/* Can the internet know @domain?  Not what RFC 6761, 6762, 8375 and ICANN keep for private use,
 * tests and documents. */
bool jaco_name_is_public(const char *domain);

/* A name a container may look up or be known by: labels of [a-zA-Z0-9_-] joined by dots. */
bool jaco_name_is_dns(const char *name);

/* Lower-case @name in place and drop one trailing dot. */
void jaco_name_fold_domain(char *name);

/* Has the copy @name a word such as staging or test that its @original lacks? */
bool jaco_name_is_staging(const char *name, const char *original);
