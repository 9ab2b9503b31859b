/* SPDX-License-Identifier: Apache-2.0
 *
 * simulator DIRECTORY - a cluster of n1, n2 and n3.  It answers each line of its input:
 *
 *   ["jaco", WORD...]         run that command
 *   ["at", NODE, WORD...]     the same on that node
 *   ["pasted", WORD...]       the same with compose.yaml as input and jaco.yaml as /dev/fd/3
 *   ["env", NAME, VALUE]      for later commands; null removes it
 *   ["wait", SECONDS]
 *   ["write"]                 every running container writes a mark
 *   ["password", "gen/db", VARIABLE, VALUE]   the database accepts another password
 *   ["sql", DEPLOYMENT, {NAME: WORD}]   writes these databases of its MariaDB, and prints all
 *   ["lock"]                  the next look at a schema fails
 *   ["visitors", true or false]   they send requests to every route, which write marks
 *   ["store", KEY, RECORD]    writes to the store, as an earlier release did; null deletes
 *   ["push"]                  every tag of the registry moves to a new version
 *   ["images", NODE]          the status is 1 if it has pulled any
 *   ["prune", NODE]           it loses the images that it has pulled
 *   ["input", PATH]           the next commands read that file as their standard input
 *   ["off", NODE], ["on", NODE]
 *   ["cut", NODE], ["connect", NODE]
 *   ["fill", NODE], ["free", NODE]
 *   ["low", NODE]             it reports a disk that is nearly full
 *   ["stall", NODE], ["flow", NODE]   copies to that node stand still, or continue
 *   ["share", NODE, PATH]     it mounts that path of a file server
 *   ["files", NODE, PATH]     the user puts the mark 0 into that directory, or plugs in that device
 *
 * These are for a node that is off:
 *
 *   ["install", NODE]         a node that was removed joins with an empty disk
 *   ["hostname", NODE, NAME]
 *   ["unmount", NODE, "engine" or "directories"], ["mount", NODE]
 *
 * An answer has the command's status and output, the time, and what has happened meanwhile. */
#include <execinfo.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/simulator.h"

#define WORDS_MAX 32

const char *sim_directory;
static const char *hostname_now = "laptop"; /* of the daemon that is starting, or of the user */
static json_t *events;
static int errors = STDERR_FILENO;

int jaco_main(int argc, char **argv);

static void sim_on_crash(int signo)
{
	void *frames[32];

	/* NOLINTNEXTLINE(bugprone-signal-handler): the process is dying anyway */
	backtrace_symbols_fd(frames, backtrace(frames, JACO_ARRAY_SIZE(frames)), errors);
	_exit(1);
}

void sim_die(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vdprintf(errors, format, args);
	va_end(args);
	(void)dprintf(errors, "\n");
	abort();
}

const char *sim_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

int64_t sim_number(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

int64_t sim_parse(const json_t *object, const char *key)
{
	uint64_t number = 0;

	return jaco_str_to_u64(sim_text(object, key), INT64_MAX, &number) ? (int64_t)number : 0;
}

void sim_set(json_t *object, const char *key, int64_t number)
{
	json_object_set_new(object, key, json_integer(number));
}

double sim_now_s(void)
{
	return (double)jaco_time_now().ns / 1e9;
}

void sim_record(const char *what, const json_t *container, json_t *take_details)
{
	static const char *const keys[] = {"id",      "node",    "env",       "mounts",
					   "devices", "version", "image_name"};

	json_object_update_new(take_details,
			       json_pack("{s:s, s:f}", "event", what, "time", sim_now_s()));
	for (size_t i = 0; container && i < JACO_ARRAY_SIZE(keys); i++)
		json_object_set(take_details, keys[i], json_object_get(container, keys[i]));
	json_array_append_new(events, take_details);
}

int gethostname(char *name, size_t bytes)
{
	return jaco_str_copy(name, bytes, hostname_now) ? 0 : -1;
}

void sim_begin_daemon(struct jaco_daemon *daemon, const char *root, const char *hostname)
{
	char *argv[] = {"daemon", "--root", jaco_strdup(root), "--log-level",
			getenv("JACO_LOG") ? getenv("JACO_LOG") : "error"};
	const char *before = hostname_now;

	hostname_now = hostname;
	SIM_MUST(jaco_daemon_begin(daemon, JACO_ARRAY_SIZE(argv), argv, &err));
	hostname_now = before;
}

/* @node: where it runs; NULL: on the leader. */
static int sim_run_jaco(const json_t *words, const struct sim_node *node)
{
	char *argv[WORDS_MAX + 3] = {"jaco", "--root", (char *)sim_directory};
	int argc = 3;

	for (size_t i = node ? 2 : 1; i < json_array_size(words) && i < WORDS_MAX; i++)
		argv[argc++] = (char *)json_string_value(json_array_get(words, i));
	control_set_caller(node ? node->name : NULL);
	return jaco_main(argc, argv);
}

/* Make @fd read the file @path.  Returns a copy of what it was. */
static int sim_redirect(int fd, const char *path)
{
	int before = dup(fd), file = open(path, O_RDONLY | O_CLOEXEC);

	SIM_MUST(dup2(file, fd));
	(void)close(file);
	return before;
}

static int sim_run_pasted(const json_t *words)
{
	int input = sim_redirect(STDIN_FILENO, "compose.yaml");
	int third = sim_redirect(3, "jaco.yaml");
	int status = sim_run_jaco(words, NULL);

	SIM_MUST(dup2(input, STDIN_FILENO));
	SIM_MUST(dup2(third, 3));
	(void)close(input);
	(void)close(third);
	clearerr(stdin);
	return status;
}

static bool sim_change_running(const char *verb, struct sim_node *node)
{
	if (jaco_str_eq(verb, "off"))
		node_power_off(node);
	else if (jaco_str_eq(verb, "cut") || jaco_str_eq(verb, "connect"))
		network_set_cut(node, jaco_str_eq(verb, "cut"));
	else if (jaco_str_eq(verb, "fill") || jaco_str_eq(verb, "free"))
		disk_set_full(node, jaco_str_eq(verb, "fill"));
	else if (jaco_str_eq(verb, "kill-imaged"))
		node_kill_imaged(node);
	else if (jaco_str_eq(verb, "start-imaged"))
		node_start_imaged(node);
	else if (jaco_str_eq(verb, "prune"))
		json_object_clear(node->images);
	else if (jaco_str_eq(verb, "low"))
		disk_report_low(node);
	else if (jaco_str_eq(verb, "stall") || jaco_str_eq(verb, "flow"))
		node->is_stalled = jaco_str_eq(verb, "stall");
	else
		return false;
	return true;
}

static bool sim_change_stopped(const char *verb, struct sim_node *node, const char *word)
{
	if (jaco_str_eq(verb, "on"))
		node_power_on(node);
	else if (jaco_str_eq(verb, "install"))
		node_install(node);
	else if (jaco_str_eq(verb, "hostname") && word)
		(void)jaco_str_copy(node->hostname, sizeof(node->hostname), word);
	else if (jaco_str_eq(verb, "unmount") && word && !node->unmounted)
		disk_unmount(node, jaco_str_eq(word, "engine"));
	else if (jaco_str_eq(verb, "mount") && node->unmounted)
		disk_remount(node);
	else
		return false;
	return true;
}

static int sim_obey(const json_t *words)
{
	const char *verb = json_string_value(json_array_get(words, 0));
	const char *word = json_string_value(json_array_get(words, 2));
	struct sim_node *node = node_find(json_string_value(json_array_get(words, 1)));

	if (jaco_str_eq(verb, "jaco"))
		return sim_run_jaco(words, NULL);
	if (jaco_str_eq(verb, "at") && node)
		return sim_run_jaco(words, node);
	if (jaco_str_eq(verb, "pasted"))
		return sim_run_pasted(words);
	if (jaco_str_eq(verb, "env")) {
		const char *name = json_string_value(json_array_get(words, 1));

		return word ? setenv(name, word, 1) : unsetenv(name);
	}
	if (jaco_str_eq(verb, "password") && word)
		return database_set_password(json_string_value(json_array_get(words, 1)), word,
					     json_string_value(json_array_get(words, 3)));
	if (jaco_str_eq(verb, "sql"))
		return single_query(json_string_value(json_array_get(words, 1)),
				    json_array_get(words, 2));
	if (jaco_str_eq(verb, "lock")) {
		database_lock();
		return 0;
	}
	if (jaco_str_eq(verb, "images") && node)
		return json_object_size(node->images) > 0;
	if (jaco_str_eq(verb, "wait"))
		sim_wait(1000 * json_integer_value(json_array_get(words, 1)));
	else if (jaco_str_eq(verb, "write"))
		for (size_t i = 0; i < SIM_NODES; i++)
			program_write_all(&sim_nodes[i]);
	else if (jaco_str_eq(verb, "visitors"))
		visitors_set_present(json_is_true(json_array_get(words, 1)));
	else if (jaco_str_eq(verb, "backups"))
		program_set_backups(json_integer_value(json_array_get(words, 1)),
				    1000 * json_integer_value(json_array_get(words, 2)));
	else if (jaco_str_eq(verb, "input"))
		return !freopen(json_string_value(json_array_get(words, 1)), "r", stdin);
	else if (jaco_str_eq(verb, "store"))
		return control_store(json_string_value(json_array_get(words, 1)),
				     json_array_get(words, 2));
	else if (jaco_str_eq(verb, "doom"))
		decider_doom();
	else if (jaco_str_eq(verb, "quiet"))
		ingress_report_quiet();
	else if (jaco_str_eq(verb, "push"))
		image_model_push();
	else if (jaco_str_eq(verb, "share") && node && word)
		disk_share(node, word);
	else if (jaco_str_eq(verb, "files") && node && word)
		json_array_append_new(json_object_get(disk_ensure(node, word, NULL), "marks"),
				      json_integer(0));
	else if (!node || !(node->is_on ? sim_change_running(verb, node)
					: sim_change_stopped(verb, node, word)))
		sim_die("cannot obey: %s", json_dumps(words, 0));
	return 0;
}

/* What was written to @fd since the last call. */
static json_t *sim_take_output(int fd)
{
	size_t n = (size_t)lseek(fd, 0, SEEK_CUR);
	jaco_auto(jaco_ptr) char *text = jaco_alloc(n + 1);

	SIM_MUST(pread(fd, text, n, 0));
	(void)lseek(fd, 0, SEEK_SET);
	jaco_str_make_utf8(text);
	return json_string(text);
}

int main(int argc, char **argv)
{
	FILE *commands = fdopen(dup(STDIN_FILENO), "r"), *answers = fdopen(dup(STDOUT_FILENO), "w");
	size_t capacity = 0;
	char *line = NULL;

	if (argc != 2)
		sim_die("usage: simulator DIRECTORY");
	sim_directory = argv[1];
	errors = dup(STDERR_FILENO);
	(void)signal(SIGABRT, sim_on_crash);
	(void)signal(SIGSEGV, sim_on_crash);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		SIM_MUST(dup2(memfd_create("stream", 0), fd));
	events = json_array();
	control_open();
	ingress_open();
	for (size_t i = 0; i < SIM_NODES; i++) {
		node_install(&sim_nodes[i]);
		node_power_on(&sim_nodes[i]);
	}
	sim_wait(1000);
	while (getline(&line, &capacity, commands) > 0) {
		json_t *words = json_loads(line, 0, NULL);
		int status = sim_obey(words);
		json_t *answer = json_pack("{s:i, s:o, s:o, s:f, s:o}", "status", status, "output",
					   sim_take_output(STDOUT_FILENO), "errors",
					   sim_take_output(STDERR_FILENO), "time", sim_now_s(),
					   "events", events);

		(void)json_dumpf(answer, answers, JSON_COMPACT);
		(void)fputc('\n', answers);
		(void)fflush(answers);
		json_decref(answer);
		json_decref(words);
		events = json_array();
	}
	_exit(0);
}
