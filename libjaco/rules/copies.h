/* SPDX-License-Identifier: Apache-2.0
 *
 * copies.h - knows which node has which data of a deployment, and who may start on what it finds.
 *
 * Pure over a view.  The deployment's record lists its pieces of data, nodes report what they have,
 * and /expected/<deployment>/- remembers each copy, the services that have used it, and the last
 * node of each stateful service.  The rule: a service never starts without a copy that it has used.
 * schedd keeps the record current, runtimed enforces the rule, and deployd changes the record when
 * a person replaces or gives up data. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/data.h"
#include "libjaco/wire/wire.h"

#define JACO_COPIES_PART "-"

struct jaco_copies_member {
	const struct wire_node *node;
	bool is_lost;
	const struct wire_obs_volumes *volumes; /* its last reports; NULL: none */
	const struct wire_obs_places *places;
};

/* Borrows from the view.  A set of members is a mask of their indices. */
struct jaco_copies {
	const struct jaco_view *view;
	const struct wire_deployment *deployment;
	struct jaco_arena *arena;
	struct jaco_data data;
	struct wire_copy *v;
	size_t n;
	struct jaco_copies_member *members; /* by name; read only if there is any data */
	size_t n_members;
	struct wire_dict homes; /* expected.homes */
};

/* What a node has at a place. */
struct jaco_copies_found {
	enum jaco_content content; /* a named volume that exists counts as filled */
	uint64_t id;
	bool is_pending; /* with unknown: a report is on its way */
	bool is_given;   /* a path, or a volume that the deployment did not create */
	bool is_shared;  /* on a network file system */
	bool is_file;    /* even an empty one counts, or the engine would make a directory of it */
};

enum jaco_copy_state {
	JACO_COPY_PRESENT,
	JACO_COPY_BARRED, /* it exists, but a service that needs it is placed on another node */
	JACO_COPY_AWAY,   /* on a member that is unreachable */
	JACO_COPY_UNSURE, /* a node has yet to report */
	JACO_COPY_MISSING,
};

/* The stored copies of @deployment. */
struct jaco_copies jaco_copies_read(const struct jaco_view *view,
				    const struct wire_deployment *deployment,
				    struct jaco_arena *arena);

/* The same with all members, and brought up to date. */
struct jaco_copies jaco_copies_read_current(const struct jaco_view *view,
					    const struct wire_deployment *deployment,
					    struct jaco_arena *arena);

/* Fill @copies->members, if that has not happened yet. */
void jaco_copies_read_members(struct jaco_copies *copies);

/* NULL if @host, which may be NULL, is no member. */
const struct jaco_copies_member *jaco_copies_member(const struct jaco_copies *copies,
						    const char *host);

/* The member that @copy is on; NULL if that server was removed, even if another has its name. */
const struct jaco_copies_member *jaco_copies_home(const struct jaco_copies *copies,
						  const struct wire_copy *copy);

/* Does the listing @seen have the volume @name? */
bool jaco_copies_is_listed(const struct wire_obs_volumes *seen, const char *name);

/* The entry for @place in the report of @member, or NULL. */
const struct wire_obs_place *jaco_copies_find_place(const struct jaco_copies_member *member,
						    const char *place);

/* What the last reports of @member say of @place. */
struct jaco_copies_found jaco_copies_look(const struct jaco_copies *copies,
					  const struct jaco_copies_member *member,
					  const char *place);

/* Is @copy an anonymous volume, and not a piece that the files name? */
bool jaco_copies_is_anonymous(const struct jaco_copies *copies, const struct wire_copy *copy);

/* Has @service used an anonymous volume, which ties it to its node? */
bool jaco_copies_is_bound(const struct jaco_copies *copies, const char *service);

/* The backup job that saves the data at @place, or NULL. */
const struct wire_service *jaco_copies_find_backup(const struct jaco_copies *copies,
						   const char *place);

/* The members that have the data that @service needs at @place: the copies that it has used, else
 * any copy.  @service may be NULL.  0: no member has one. */
uint64_t jaco_copies_locate(const struct jaco_copies *copies, const char *service,
			    const char *place);

/* The same, but for a volume of which there is no record, the members that report it. */
uint64_t jaco_copies_find(const struct jaco_copies *copies, const char *service, const char *place);

/* The name of the first member in @nodes, or NULL. */
const char *jaco_copies_name_first(const struct jaco_copies *copies, uint64_t nodes);

/* Is there a record of a copy at @place?  With @as_written, of one that a service has written. */
bool jaco_copies_is_recorded(const struct jaco_copies *copies, const char *place, bool as_written);

/* The members whose reports have @content at @place.  With @must_be_given, only given data. */
uint64_t jaco_copies_list_reporters(const struct jaco_copies *copies, const char *place,
				    enum jaco_content content, bool must_be_given);

/* The members that have files at @place, or a single one of any size. */
uint64_t jaco_copies_list_providers(const struct jaco_copies *copies, const char *place);

/* Has @service, or any service if that is NULL, used a copy at @place? */
bool jaco_copies_is_used(const struct jaco_copies *copies, const char *service, const char *place);

/* May @service start on @host, which has @found at @place? */
bool jaco_copies_admits(const struct jaco_copies *copies, const char *service, const char *place,
			const char *host, struct jaco_copies_found found);

enum jaco_copy_state jaco_copies_check(const struct jaco_copies *copies,
				       const struct wire_copy *copy);

/* The name of @copy in messages and for jaco start --empty: the part that backs it up, else its
 * volume or directory, else a service that has used it. */
const char *jaco_copies_name(const struct jaco_copies *copies, const struct wire_copy *copy);

/* Is @name any of those three for @copy? */
bool jaco_copies_has_name(const struct jaco_copies *copies, const struct wire_copy *copy,
			  const char *name);

/* Does @name, which a user typed, mean @copy?  A name from a message means only that data. */
bool jaco_copies_is_meant(const struct jaco_copies *copies, const struct wire_copy *copy,
			  const char *name);

/* The prefix of the keys of the replicas of @service, or of all services if that is NULL. */
const char *jaco_copies_replicas(const struct jaco_copies *copies, const char *service);

/* The newest generation of @replica, or NULL.  *@out_seen is its node's report, or NULL. */
const struct wire_replica_gen *jaco_copies_find_container(const struct jaco_view *view,
							  const struct wire_replica *replica,
							  const struct wire_obs_gen **out_seen);

/* Has the program of this container ever been started? */
bool jaco_copies_has_run(const struct wire_obs_gen *seen);

/* Add @copy.  NULL if the record is full. */
struct wire_copy *jaco_copies_add(struct jaco_copies *copies, struct wire_copy copy);

/* Bring @copies up to date with the containers and the reports (copies_update.c). */
void jaco_copies_update(struct jaco_copies *copies);

/* The node of the first replica of @service, or else of the last one that left data behind; NULL if
 * it was never placed (copies_update.c). */
const char *jaco_copies_find_last(const struct jaco_copies *copies, const char *service);

/* Bring @copies->homes up to date with the replicas (copies_update.c). */
void jaco_copies_update_homes(struct jaco_copies *copies);

/* The record that stores @copies. */
struct wire_expected jaco_copies_record(const struct jaco_copies *copies);

/* Do the replicas of a service write to separate copies of @place?  A backup has only one. */
bool jaco_copies_is_split(const struct jaco_copies *copies, const char *place);
