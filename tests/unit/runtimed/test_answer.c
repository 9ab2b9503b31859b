/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/answer.h"
#include "daemons/runtimed/backup/expired.h"

#include <stdio.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "tests/lib/test.h"

#define HOUR_MS INT64_C(3600000)
#define PAD     "00000000000000" /* completes an id of two digits */

/* A list has a word for each snapshot, and times in hours:
 *
 *   ID=TAG,HOUR,BYTES                                    a backup, a base backup or a mark
 *   ID:SERIES,TIMELINE,GROUP,SINCE-UNTIL,FIRST-LSN,BASE,FROM     a piece of the log */
#define WEEK_BASES "ba=db:base,0,1000 bb=db:base,3,1000 bc=db:base,9,1000 "
#define WEEK_A1    "a1:1,1,a1,0-1,0-100,ba,10 "
#define WEEK_A2    "a2:1,1,a2,1-2,100-200,ba,10 "
#define WEEK_REST                                                                                  \
	"a3:1,1,a3,2-3,200-300,ba,10 b0:1,1,b1,3-4,300-350,bb,250 b1:1,1,b1,3-5,300-400,bb,250 "   \
	"b2:1,1,b2,5-9,400-500,bb,250 "
#define WEEK     WEEK_BASES WEEK_A1 WEEK_A2 WEEK_REST
#define WEEK_GAP WEEK_BASES WEEK_A1 WEEK_REST
#define PROMOTED WEEK "c1:1,2,c1,7-8,420-460,bb,250"

static void add_snapshot(struct jaco_buf *json, const char *word)
{
	char id[3], tag[32], group[3], base[3], time[JACO_RFC3339_BYTES];
	int series, timeline, since, until, first, lsn, from, bytes = 10;

	if (sscanf(word, "%2s=%31[^,],%d,%d", id, tag, &until, &bytes) == 4) {
		jaco_buf_printf(json, "{\"tags\":[\"%s\"],", tag);
	} else {
		JT_EQ(sscanf(word, "%2s:%d,%d,%2s,%d-%d,%d-%d,%2s,%d", id, &series, &timeline,
			     group, &since, &until, &first, &lsn, base, &from),
		      10);
		jaco_buf_printf(
			json,
			"{\"tags\":[\"db:log\",\"position=%d:-7:0:%d:%d:5e:%lld:%lld:%s:%d:%s" PAD
			":%d:0:0\"],",
			series, timeline, lsn, (long long)(since * HOUR_MS),
			(long long)(until * HOUR_MS), group, first, base, from);
	}
	if (id[0] == '9') /* an hourly one */
		jaco_buf_add_str(json, "\"hostname\":\"jaco-hourly\",");
	jaco_rfc3339_render(time, until * HOUR_MS);
	jaco_buf_printf(json,
			"\"id\":\"%s" PAD "ffff\",\"time\":\"%s\",\"paths\":[\"/%s\"],"
			"\"summary\":{\"total_bytes_processed\":%d}}",
			id, time, id[0] == 'f' || id[0] == '9' ? "data" : "dump", bytes);
}

/* Remove every @part from @text. */
static void strip(char *text, const char *part)
{
	for (char *at; (at = strstr(text, part));)
		memmove(at, at + strlen(part), strlen(at + strlen(part)) + 1);
}

static const struct {
	const char *list, *question;
	int now_h;
	const char *answer;
} table[] = {
	{"", "find db latest", 0, ""},
	{"d1=db,1,5 f2=db,2,7 d3=other,3,9", "find db latest", 0, "f2000000 7 files"},
	{"d1=db,1,5 f2=db,2,7", "find db d1000000", 0, "d1000000 5 dump"},
	{"d1=db,1,5 d3=db2,3,9", "find db d3000000", 0, ""},
	{"f1=db,1,5 92=db,2,7", "find db latest", 0, "92000000 7 files"},
	{"d1=db,1,5", "find db d1", 0, ""},
	{WEEK "d1=db:copy,1,5", "find db latest", 0, ""},

	/* the data shrinks, until it grows back or a user confirms it */
	{"d1=db,1,100 d2=db,2,50", "old db", 3, "0 0"},
	{"d1=db,1,100 d2=db,2,2 d3=db,3,4", "old db", 3, "96 0"},
	{"d1=db,1,100 d2=db,2,2 d3=db,3,60", "old db", 3, "0 0"},
	{"d1=db,1,100 d2=db,2,2 c1=db.confirmed,3,1 d3=db,3,2", "old db", 3, "0 1"},
	{"f1=db,1,100 d2=db,2,2", "old db", 3, "0 0"},
	{"d1=db,1,100 f2=db,2,900 d3=db,3,2", "old db", 3, "98 0"},
	{"f1=db,1,100 92=db,2,60 f3=db,3,40", "old db", 3, "60 0"},
	/* an hourly backup counts, unless a small volume has only emptied a log */
	{"f1=db,1,30000000 92=db,2,14000000", "old db", 3, "53 0"},
	{"f1=db,1,5000000 92=db,2,1000000", "old db", 3, "0 0"},
	{"f1=db,1,5000000 92=db,2,1000", "old db", 3, "99 0"},
	{"f1=db,1,10 92=db,2,5000000 93=db,3,1000 94=db,4,1000", "old db", 5, "99 0"},
	{"f1=db,1,90000000 92=db,2,60000000 93=db,3,40000000", "old db", 5, "55 0"},
	/* a queue is emptied often, but data that had to be restored is none */
	{"f1=db,1,5000000 92=db,2,0 93=db,3,5000000 94=db,4,0 f5=db,5,0", "old db", 6, "0 0"},
	{"f1=db,1,5000000 92=db,2,0 c1=db.restored,2,1 93=db,3,5000000 94=db,4,0", "old db", 6,
	 "100 0"},
	{"f1=db,1,100 f2=db,2,0 c1=db.repaired,2,1 f3=db,3,100 f4=db,4,0", "old db", 6, "100 0"},
	{"f1=db,1,100 f2=db,2,0 f3=db,3,100 e1=jaco.pruned,90,1 f4=db,99,0", "old db", 99, "100 0"},
	{"e1=jaco.pruned,1,1 e2=jaco.pruned,25,1 d1=db,26,9", "hourly-old db", 26, "e1"},
	/* hourly backups go after two days, also if no more are made */
	{"f1=db,1,9 92=db,2,9 93=db,4,9 f4=db,51,9", "hourly-old db", 51, "92"},
	{"f1=db,1,9 92=db,2,9", "hourly-old db", 99, ""},
	/* a prune is due once a day */
	{"d1=db,1,9 d2=db,24,9", "old db", 24, "0 0"},
	{"d1=db,1,9 d2=db,25,9", "old db", 25, "0 1"},
	{"d1=db,1,9 e1=jaco.pruned,20,1 d2=db,25,9", "old db", 25, "0 0"},
	{"c1=db.confirmed,1,1 e1=jaco.pruned,2,1 d2=db,3,9", "old db", 3, "0 0"},
	{"d1=db,1,9 e1=jaco.pruned,900,1", "old db", 3, "0 1"},

	{"", "log-last db", 0, ""},
	{WEEK, "log-last db", 0, "1 1000 1 -7 0 1 500 5e 18000000 32400000 b2 400 bb 250 0 0"},
	{WEEK_A1, "log-last db", 0, "0 0 1 -7 0 1 100 5e 0 3600000 a1 0 ba 10 0 0"},

	{"", "log-spans db", 0, "[]"},
	{WEEK, "log-spans db", 0, "[{\"since\":0,\"until\":32400000}]"},
	{WEEK_GAP, "log-spans db", 0,
	 "[{\"since\":0,\"until\":3600000},{\"since\":10800000,\"until\":32400000}]"},

	{WEEK, "log-plan db 0 0", 0, "32400000 1 bb 1000 1030 b2 b1 a3"},
	{WEEK, "log-plan db 5400000 0", 0, "5400000 1 ba 1000 1020 a2 a1"},
	{WEEK_GAP, "log-plan db 9000000 0", 0, ""},
	/* a time after the last snapshot needs the word of the database */
	{WEEK, "log-plan db 34000000 0", 0, ""},
	{WEEK, "log-plan db 34000000 34000001", 0, "34000000 1 bb 1000 1030 b2 b1 a3"},
	/* a new timeline wins over a primary that was cut off */
	{PROMOTED, "log-plan db 21600000 0", 0, "21600000 1 bb 1000 1030 b2 b1 a3"},
	{PROMOTED, "log-plan db 27000000 0", 0, "27000000 2 bb 1000 1040 c1 b2 b1 a3"},

	{WEEK, "log-old db 72000", 10, "b0"},
	{WEEK, "log-old db 27000", 10, "b0"},
	/* bb needs a3, and bc may be about to count */
	{WEEK, "log-old db 21600", 10, "a2 a1 ba b0"},
	/* the last log that can be restored stays, whatever its age */
	{WEEK "e1:2,1,e1,9-10,0-50,00,0", "log-old db 1", 10, "a2 a1 ba b0"},
	{"d1=db,1,5 " WEEK_BASES, "log-old db 1", 10, ""},
};

JT_CASE(questions_get_the_answers_of_the_table)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(table); i++) {
		jaco_auto(jaco_buf) struct jaco_buf json = JACO_BUF_INIT, out = JACO_BUF_INIT;
		struct jaco_err err = JACO_ERR_INIT;
		char text[1024], *rest = text;

		JT_TRUE(jaco_str_copy(text, sizeof(text), table[i].list));
		jaco_buf_add_str(&json, "[ ");
		for (const char *word; (word = strsep(&rest, " ")) && *word;) {
			jaco_buf_add_str(&json, word == text ? "" : ",\n");
			add_snapshot(&json, word);
		}
		jaco_buf_add_str(&json, "]\n");
		JT_OK(answer_question(table[i].question, json.data, json.n,
				      table[i].now_h * HOUR_MS, &out, &err),
		      &err);
		JT_TRUE(jaco_str_copy(text, sizeof(text), jaco_buf_str(&out)));
		strip(text, PAD);
		strip(text, "\n");
		JT_STR(text, table[i].answer);
	}
}

JT_CASE(list_that_was_cut_off_decides_nothing)
{
	static const char *const lists[] = {"", "[", "[{}", "[{},", "[{} {}]", "{}"};
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(lists); i++) {
		JT_FAILS_WITH(
			answer_question("log-old db 1", lists[i], strlen(lists[i]), 0, &out, &err),
			VALIDATION_FAILED, "not valid", &err);
		jaco_err_clear(&err);
	}
	JT_FAILS_WITH(answer_question("log-old db", "[]", 2, 0, &out, &err), VALIDATION_FAILED,
		      "no answer", &err);
	JT_EQ(out.n, 0);
}

JT_CASE(only_the_ids_that_restic_would_remove_are_printed)
{
	static const char json[] =
		"[{\"keep\":[{\"id\":\"a1" PAD "\"}],\"remove\":[{\"id\":\"b2" PAD
		"ff\"},{\"id\":\"--all\"}]},{\"remove\":null}]";
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(answer_question("rejected", "", 0, 0, &out, &err), &err);
	JT_OK(answer_question("rejected", json, strlen(json), 0, &out, &err), &err);
	JT_STR(jaco_buf_str(&out), "b2" PAD "\n");
	JT_FAILS_WITH(answer_question("rejected", json, 20, 0, &out, &err), VALIDATION_FAILED,
		      "not valid", &err);
}

JT_CASE(list_of_expired_snapshots_has_each_id_once)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_strs ids = expired_read("aaaaaaaa\nlatest\n\nbbbbbbbb x\ncccccccc", &arena);
	struct wire_strs all =
		expired_add(ids, expired_read("cccccccc\ndddddddd\n", &arena), &arena);

	JT_EQ(ids.n, 2);
	JT_EQ(all.n, 3);
	all = expired_drop(all, ids, &arena);
	JT_EQ(all.n, 1);
	JT_STR(all.v[0], "dddddddd");
}

JT_MAIN(JT_RUN(only_the_ids_that_restic_would_remove_are_printed),
	JT_RUN(list_of_expired_snapshots_has_each_id_once),
	JT_RUN(questions_get_the_answers_of_the_table),
	JT_RUN(list_that_was_cut_off_decides_nothing))
