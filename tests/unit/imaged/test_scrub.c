/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/scrub.h"

#include "tests/lib/test.h"

static bool is_damage(enum jaco_code code, const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, code, "engine: %s (HTTP 500)", text);
	return scrub_is_damage(&err);
}

JT_CASE(empty_files_and_metadata_are_damage)
{
	JT_TRUE(is_damage(JACO_DOCKER_ERROR, "file integrity checksum failed for \"www/a\""));
	JT_TRUE(is_damage(JACO_DOCKER_ERROR,
			  "error creating overlay mount to /d/merged: invalid argument"));
}

JT_CASE(faults_of_the_engine_are_not)
{
	JT_TRUE(!is_damage(JACO_UNAVAILABLE, "unexpected EOF"));
	JT_TRUE(!is_damage(JACO_DOCKER_ERROR, "unexpected EOF: no space left on device"));
	JT_TRUE(!is_damage(JACO_DOCKER_ERROR, "stat /d/tmp: no such file or directory"));
	JT_TRUE(!is_damage(JACO_DOCKER_ERROR,
			   "error creating overlay mount to /d/merged: device or resource busy"));
}

JT_MAIN(JT_RUN(empty_files_and_metadata_are_damage), JT_RUN(faults_of_the_engine_are_not))
