/* SPDX-License-Identifier: Apache-2.0
 *
 * ship.h - reads a bind mount, and puts its source into the compose document if that is small. */
#pragma once

#include "libjaco/model/manifest/client/client.h"

struct jaco_ship_source {
	const char *path, *target;
	bool is_read_only; /* as written */
	bool is_script;    /* for an empty database, whose image runs it and writes nothing there */
};

/* @item is an entry of volumes:, in either syntax. */
struct jaco_ship_source jaco_ship_read_source(struct jaco_client *client,
					      const struct jaco_yaml_node *item);
const char *jaco_ship_read_target(struct jaco_client *client, const struct jaco_yaml_node *item);
bool jaco_ship_is_true(const char *text);

/* An entry of volumes: in the long syntax. */
struct jaco_yaml_node *jaco_ship_make_mount(struct jaco_client *client, struct jaco_pos pos,
					    const char *type, const char *target);

/* Does another mount, below the directory that is sent, hide @path of it? */
bool jaco_ship_is_hidden(struct jaco_client *client, const struct jaco_yaml_node *volumes,
			 const char *dir, const char *path);

/* Has the document room for @source? */
bool jaco_ship_fits(struct jaco_client *client, const struct jaco_ship_source *source);

/* Put what is sent in the place of its mount, if that is @is_read_only.  A directory hides what the
 * image has there: an empty one is mounted below its files. */
bool jaco_ship_mount(struct jaco_client *client, const struct jaco_yaml_entry *service, size_t at,
		     bool is_read_only);
