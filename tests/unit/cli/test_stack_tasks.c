/* SPDX-License-Identifier: Apache-2.0
 *
 * What docker service ps says of the tasks of a stack, and which machines the cluster knows. */
#include "cli/import/stack_tasks.h"

#include <string.h>

#include "tests/lib/test.h"

JT_CASE(tasks_that_may_still_write_are_listed)
{
	char lines[] = "Running 5 minutes ago|Remove|shop_db.1|w1\n"
		       "Shutdown 1 second ago|Shutdown|shop_db.1|w1\n"
		       "Failed 2 hours ago|Shutdown|shop_db.1|w2\n"
		       "Preparing 2 seconds ago|Shutdown|shop_db.2|w2\n"
		       "Pending 2 seconds ago|Running|shop_db.3|\n"
		       "Pending 2 seconds ago|Remove|shop_db.4|\n"
		       "strange\n";
	struct stack_task task;
	char *at = lines;

	JT_TRUE(stack_tasks_next(&at, &task));
	JT_STR(task.name, "shop_db.1");
	JT_STR(task.node, "w1");
	JT_TRUE(stack_tasks_next(&at, &task));
	JT_STR(task.name, "shop_db.2");
	JT_TRUE(stack_tasks_next(&at, &task));
	JT_STR(task.name, "shop_db.3");
	JT_STR(task.node, "");
	JT_FALSE(stack_tasks_next(&at, &task));
}

JT_CASE(members_are_known_by_address_or_name)
{
	const struct wire_node node = {
		.host = "w1", .peer_addr = "10.0.0.1:7000", .api_addr = "[fd00::1]:7001"};

	JT_TRUE(stack_tasks_is_member(&node, "", "10.0.0.1"));
	JT_TRUE(stack_tasks_is_member(&node, "other", "fd00::1"));
	JT_TRUE(stack_tasks_is_member(&node, "W1", "192.0.2.1"));
	JT_FALSE(stack_tasks_is_member(&node, "w2", "10.0.0.10"));
	JT_FALSE(stack_tasks_is_member(&node, "", "10.0.0"));
	JT_FALSE(stack_tasks_is_member(&node, "", ""));
}

JT_CASE(volumes_of_the_stack_are_named)
{
	json_t *services = json_loads(
		"[{\"Spec\": {\"TaskTemplate\": {\"ContainerSpec\": {\"Mounts\": ["
		" {\"Type\": \"volume\", \"Source\": \"shop_data\", \"VolumeOptions\":"
		"  {\"Labels\": {\"com.docker.stack.namespace\": \"shop\"}}},"
		" {\"Type\": \"volume\", \"Source\": \"notes\"},"
		" {\"Type\": \"bind\", \"Source\": \"/srv\"}, {\"Type\": \"volume\"}]}}}}]",
		0, NULL);
	struct jaco_buf text = JACO_BUF_INIT;

	JT_NOT_NULL(services);
	stack_tasks_volumes(services, &text);
	JT_STR(jaco_buf_str(&text), "shop_data\n");
	jaco_buf_fini(&text);
	json_decref(services);
}

JT_MAIN(JT_RUN(tasks_that_may_still_write_are_listed), JT_RUN(members_are_known_by_address_or_name),
	JT_RUN(volumes_of_the_stack_are_named))
