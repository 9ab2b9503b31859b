/* SPDX-License-Identifier: Apache-2.0
 *
 * cli.h - what every command of jaco(1) gets: parsed words, a connection, a way to print.
 *
 * A command returns its exit status (0 or more) or a negative code with the error filled; main()
 * prints errors, once.  The functions that call the cluster or open a view accept NULL for @err. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/daemon/view.h"
#include "libjaco/io/loop.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/rpc.h"

#define CLI_ARGS_MAX    64
#define CLI_OPTIONS_MAX 64
#define CLI_CALL_MS     30000
#define CLI_PULL_MS     7200000 /* instead, for an apply that pulls images */
#define CLI_RUN_DIR  "/run/jaco"
#define CLI_SOCKET   CLI_RUN_DIR "/jaco.sock" /* of the raftd that systemd runs */

enum cli_format { CLI_TABLE, CLI_JSON, CLI_YAML, CLI_NAME };

struct cli_option {
	const char *name;  /* without dashes; NULL ends a table */
	char letter;       /* 0: none */
	const char *value; /* placeholder; NULL: a flag */
	const char *doc;
};

struct cli;
/* The sections of jaco help and of jaco(1), in their order. */
enum cli_group {
	CLI_DEPLOY,
	CLI_INSPECT,
	CLI_RUN,
	CLI_DATA,
	CLI_IMAGES,
	CLI_SERVERS,
	CLI_ACCESS,
	CLI_MACHINE,
	CLI_SCRIPTS,
};

struct cli_command {
	const char *words; /* "cluster init" */
	enum cli_group group;
	const char *args;  /* "DEPLOYMENT[/SERVICE]" or "" */
	size_t min_args;
	size_t max_args;
	const char *doc;
	const char *example; /* without "jaco " */
	const struct cli_option *options;
	int (*run)(struct cli *cli, struct jaco_err *err);
	bool is_local; /* about this machine, never about a cluster far away */
};

/* What is known of the versions of the cluster. */
enum cli_release { CLI_RELEASE_UNKNOWN, CLI_RELEASE_OLDER, CLI_RELEASE_FITS };

struct cli {
	const struct cli_command *commands;      /* all there are, ended by words NULL */
	const struct cli_option *global_options; /* of all of them */
	struct jaco_arena arena; /* lives as long as the command */
	struct jaco_loop loop;
	struct jaco_client client;
	bool has_loop;
	bool is_connected;
	enum cli_release release;
	bool is_chosen;            /* target.c has decided */
	struct jaco_err refused;   /* why it could not, or why a cluster far away was not reached */
	struct jaco_err lost;      /* why a connection ended that stood */
	size_t n_lost;             /* such connections */
	uint64_t revision;         /* the store's newest that this command has written or awaited */
	bool is_remote;            /* so; else the socket */
	const char *context;       /* that was in use, if nothing else chose the cluster */
	struct jaco_remote remote; /* by TLS; or: */
	const char *const *ssh_hosts; /* NULL: not by ssh(1) */
	size_t n_ssh_hosts;
	struct dial *dial; /* the tunnel, once cli_connect() has opened it */
	char socket[108];
	enum cli_format format;
	bool is_quiet;
	struct jaco_time channel_deadline; /* after which channels fail; zero: never */
	bool is_pulling; /* its applies wait for images to be pulled */
	bool is_tty;    /* standard output */
	size_t width;   /* of the terminal; 0: do not shorten tables */
	bool has_color;
	const struct cli_command *command;
	const char *noun; /* "cluster", when that was all: its commands are listed */
	const char *args[CLI_ARGS_MAX];
	size_t n_args;
	struct {
		const char *name;
		const char *value;
		bool is_own; /* of the command; a global one may have the same name */
	} options[CLI_OPTIONS_MAX];
	size_t n_options;
	const struct cli_file *files;   /* that were read (manifest.c) */
	struct bundle *bundles;         /* mounted files that were read, image/bundle.h */
	int bundle_mode;                /* of the current reading: enum bundle_mode */
	const struct wire_cluster_info *cluster; /* cli_cluster() */
	const struct wire_variables *variables;  /* deploy/variables.c */
	bool has_read_deployed;
	const struct jaco_manifest *deployed; /* mounted.c */
	struct jaco_findings deployed_warnings;
};

/* The n-th positional argument, NULL beyond. */
const char *cli_arg(const struct cli *cli, size_t n);

/* The last value of an option ("" for a flag), NULL when absent. */
const char *cli_opt(const struct cli *cli, const char *name);

/* The same of the command's own (or else of the global) option only, where both have the name. */
const char *cli_opt_of(const struct cli *cli, const char *name, bool is_own);

/* All values of a repeated option. */
struct jaco_strings cli_opts(struct cli *cli, const char *name);

/* Find the command in argv and parse everything.  Errors: VALIDATION_FAILED with a suggestion. */
int cli_parse(struct cli *cli, int argc, char **argv, struct jaco_err *err);
void cli_print_help(const struct cli *cli);

/* Is it "node drain" for @noun "node"? */
bool cli_is_of_noun(const struct cli_command *command, const char *noun);

/* Set the width again, as the window may have changed. */
void cli_measure(struct cli *cli);

/* Connect to the control socket or, see target.h, to a cluster far away. */
int cli_connect(struct cli *cli, struct jaco_err *err);

/* One more connection there, whose reading can be held back without that of the first; close it
 * also when this fails. */
int cli_connect_separate(struct cli *cli, struct jaco_client *client, struct jaco_err *err);

/* The connection has ended, as cli->client.is_up tells: the error that says why. */
int cli_lost(const struct cli *cli, struct jaco_err *err);

/* Is @client down because of its token, which every other server would reject too? */
bool cli_is_rejected(const struct jaco_client *client);

/* Add what to do to an error that comes from a lost connection. */
void cli_explain_lost(const struct cli *cli, struct jaco_err *err);

/* One call; @out_msg is filled unless it is NULL, memory from the command's arena. */
int cli_call(struct cli *cli, const struct jaco_method *method, const void *req, void *out_msg,
	     struct jaco_err *err);

/* The answer to cluster.status, which is requested only until it has succeeded once.  A command
 * that waits for a change of the cluster must use cli_call().  NULL: @err. */
const struct wire_cluster_info *cli_cluster(struct cli *cli, struct jaco_err *err);

/* Read the record of @key into @out, which may be NULL.  @is_latest: linearizable.  Returns 1, or 0
 * if there is none. */
int cli_get(struct cli *cli, const char *key, bool is_latest, void *out, struct jaco_err *err);

/* The path of a daemon's own socket, beside the control socket's directory. */
void cli_daemon_socket(const struct cli *cli, const char *name, char out[static 108]);

/* Like cli_call(), printing the reply when -o json or yaml, else nothing. */
int cli_call_print(struct cli *cli, const struct jaco_method *method, const void *req,
		   void *out_msg, struct jaco_err *err);

/* Follow a streaming method until it ends or the loop is stopped. */
int cli_stream(struct cli *cli, const struct jaco_method *method, const void *req,
	       jaco_event_fn *on_event, void *ctx, struct jaco_err *err);

/* Open a view over the control socket and wait until it is current.  Close it with
 * jaco_view_close().  To be called when it changes, set its on_change and ctx. */
int cli_view(struct cli *cli, struct jaco_view *view, const char *const *prefixes,
	     struct jaco_err *err);

/* The same; the routes of deployments other than @routes_of may be missing. */
int cli_view_routes_of(struct cli *cli, struct jaco_view *view, const char *const *prefixes,
		       const char *routes_of, struct jaco_err *err);

/* The same for a report (jaco_report_prefixes) that is made once. */
int cli_view_report(struct cli *cli, struct jaco_view *view, struct jaco_err *err);

/* "shop/web" into its halves (arena); service NULL when absent. */
int cli_split_ref(struct cli *cli, const char *text, const char **out_deployment,
		  const char **out_service, struct jaco_err *err);

/* The text of a file of at most @max bytes, maybe secret; NULL: @err. */
const char *cli_read_file(struct cli *cli, const char *path, size_t max, struct jaco_err *err);

/* Parse the option --@name, a duration above 0, into @ms, which stays unchanged if it is absent.
 * Errors: VALIDATION_FAILED, which names @example unless that is NULL. */
int cli_duration(const struct cli *cli, const char *name, const char *example, uint64_t *ms,
		 struct jaco_err *err);

/* Ask on the terminal; without one fail naming @flag.  1 yes, 0 no. */
int cli_confirm(struct cli *cli, const char *question, const char *flag, struct jaco_err *err);

void cli_fini(struct cli *cli);
