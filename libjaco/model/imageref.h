/* SPDX-License-Identifier: Apache-2.0
 *
 * imageref.h - image references and registry credentials.
 *
 * Pure.  References as in the distribution specification: [host[:port]/]path[:tag][@digest], where
 * the first part is a host only when it holds a dot or a colon or is "localhost".  Without a host
 * it is docker.io, and a single-part path there lives under library/. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "libjaco/base/limits.h"

#define JACO_REGKEY_BYTES (JACO_IMAGE_MAX + 32)

/* Images that `jaco apply --build` makes are JACO_BUILT DEPLOYMENT/SERVICE:DIGEST.  No registry has
 * that name (RFC 6762 section 3). */
#define JACO_BUILT       "jaco.local/"
#define JACO_BUILT_DIGITS 24 /* of the id of the image */

/* The client sends mounted files as an image, JACO_BUILT DEPLOYMENT/KIND/CONTENT:DIGEST.
 * KIND is "files" for a directory and "file" for one file.  CONTENT depends only on the files, and
 * DIGEST also on the layers that they were sent in. */
#define JACO_SENT_DIGITS 16      /* of CONTENT */
#define JACO_SENT_ROOT   "files" /* the directory of the image that has them */
#define JACO_SENT_FILE   "file"  /* the name of a single file in it */
#define JACO_SENT_SEED   "seed"  /* the name of a directory's first files in it */

enum jaco_sent { JACO_SENT_NOTHING, JACO_SENT_DIRECTORY, JACO_SENT_ONE_FILE };

enum jaco_sent jaco_imageref_sent(const char *image);

/* "CONTENT:DIGEST" of an image with mounted files; borrowed. */
const char *jaco_imageref_content(const char *image);

/* Do two images with mounted files have the same files?  NULL has none. */
bool jaco_imageref_is_same_content(const char *a, const char *b);

/* Could an engine accept @image? */
bool jaco_imageref_is_valid(const char *image);

/* True for a tag, as opposed to a digest or an id. */
bool jaco_imageref_is_tag(const char *image);

/* "docker.io/library/nginx" of "nginx:1.25": canonical host and path without tag and digest.  False
 * when it is no reference. */
bool jaco_imageref_repository(const char *image, char out[static JACO_REGKEY_BYTES]);

/* Do @a and @b name the same tag of the same repository?  Digests are ignored. */
bool jaco_imageref_is_same_tag(const char *a, const char *b);

/* Canonical HOST[:PORT][/NAMESPACE] of a registry as typed at login: lower case, without scheme,
 * query, fragment, trailing slashes and default port; Docker Hub's other names become docker.io.
 * False: not a valid registry. */
bool jaco_imageref_registry_key(const char *text, char out[static JACO_REGKEY_BYTES]);
