/* SPDX-License-Identifier: Apache-2.0
 *
 * What docker service inspect says of a stack, as a compose file. */
#include "cli/import/stack_file.h"

#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

/* With ' for ". */
static json_t *read_json(const char *text)
{
	char *quoted = strdup(text);
	json_error_t error;
	json_t *json;

	for (char *at = quoted; *at; at++)
		*at = *at == '\'' ? '"' : *at;
	json = json_loads(quoted, 0, &error);
	free(quoted);
	if (!json)
		fail_msg("%s at %d", error.text, error.position);
	return json;
}

/* Of stack shop, whose deployment is @deployment. */
static char *render(const char *deployment, const char *services)
{
	json_t *networks = read_json("[{'Id': 'n1', 'Name': 'shop_default'},"
				     " {'Id': 'n2', 'Name': 'shop_back', 'Internal': true},"
				     " {'Id': 'n4', 'Name': 'proxy'},"
				     " {'Id': 'n5', 'Name': 'data',"
				     "  'Labels': {'com.docker.stack.namespace': 'shop'}},"
				     " {'Id': 'n3', 'Name': 'host'}]");
	json_t *all = read_json("[{}, {}, {}, {}, {}, {}]"), *list = read_json(services);
	struct stack_file stack = {.name = "shop",
				   .deployment = deployment,
				   .networks = networks,
				   .services = json_array_get(all, 0),
				   .volumes = json_array_get(all, 1),
				   .configs = json_array_get(all, 2),
				   .secrets = json_array_get(all, 3),
				   .others = json_array_get(all, 4),
				   .names = json_array_get(all, 5)};
	json_t *document = stack_file_render(&stack, list);
	char *text = json_dumps(document, JSON_COMPACT);

	json_decref(document);
	json_decref(networks);
	json_decref(all);
	json_decref(list);
	return text;
}

static void check(const char *deployment, const char *services, const char *expected)
{
	char *text = render(deployment, services);
	json_t *wanted = read_json(expected);
	char *wanted_text = json_dumps(wanted, JSON_COMPACT);

	JT_STR(text, wanted_text);
	free(text);
	free(wanted_text);
	json_decref(wanted);
}

JT_CASE(service_spec_is_converted_to_compose)
{
	check("shop",
	      "[{'Spec': {'Name': 'shop_web', 'Labels': {'com.docker.stack.image': 'web:1'},"
	      "  'TaskTemplate': {'ContainerSpec': {'Image': 'web:1@sha256:0',"
	      "    'Args': ['run', '$HOME'], 'Hosts': ['10.0.0.1 db'],"
	      "    'Healthcheck': {'Test': ['CMD', 'true'], 'Interval': 1500000000}},"
	      "   'Resources': {'Limits': {'NanoCPUs': 500000000, 'MemoryBytes': 268435456}},"
	      "   'Placement': {'Constraints': ['node.labels.disk==ssd']},"
	      "   'Networks': [{'Target': 'n2', 'Aliases': ['web', 'www']}]},"
	      "  'UpdateConfig': {'Parallelism': 0, 'Order': 'start-first'},"
	      "  'Mode': {'Replicated': {'Replicas': 0}}}}]",
	      "{'services':{'web':{'image':'web:1','command':['run','$$HOME'],"
	      "'healthcheck':{'test':['CMD','true'],'interval':'1500000us'},"
	      "'deploy':{'replicas':0,'resources':{'limits':{'cpus':'0.5',"
	      "'memory':'256M'}},'placement':{'constraints':['node.labels.disk==ssd']},"
	      "'update_config':{'parallelism':0,'order':'start-first'}},"
	      "'extra_hosts':['db:10.0.0.1'],'networks':{'back':{'aliases':['www']}}}},"
	      "'networks':{'back':{'internal':true}}}");
}

JT_CASE(network_without_the_stacks_prefix_is_shared)
{
	check("shop",
	      "[{'Spec': {'Name': 'shop_web', 'TaskTemplate': {'ContainerSpec': {'Image': 'web:1'},"
	      "   'Networks': [{'Target': 'n4'}, {'Target': 'n5'}]}, 'Mode': {'Global': {}}}}]",
	      "{'services':{'web':{'image':'web:1','networks':{'proxy':{},'data':{}},"
	      "'deploy':{'mode':'global'}}},"
	      "'networks':{'proxy':{'external':true,'name':'proxy'},'data':{'name':'data'}}}");
}

#define MOUNTS                                                                                     \
	"[{'Spec': {'Name': 'shop_db', 'TaskTemplate': {'ContainerSpec': {"                        \
	"'Image': 'db@sha256:0', 'Mounts': ["                                                      \
	"{'Type': 'volume', 'Source': 'shop_data', 'Target': '/data', 'VolumeOptions': "           \
	"{'Subpath': 'pg', 'Labels': {'com.docker.stack.namespace': 'shop'}}},"                    \
	"{'Type': 'volume', 'Source': 'old', 'Target': '/old', 'ReadOnly': true}]}},"              \
	"'Mode': {'Global': {}}}}]"

JT_CASE(volumes_are_adopted_or_named_explicitly)
{
	static const char services[] =
		"{'services':{'db':{'image':'db','volumes':["
		"{'type':'volume','source':'data','target':'/data','volume':{'subpath':'pg'}},"
		"{'type':'volume','source':'old','target':'/old','read_only':true}],"
		"'deploy':{'mode':'global'}}},'volumes':{'data':";
	static const char old[] = ",'old':{'external':true,'name':'old'}}}";
	char expected[1024];

	(void)snprintf(expected, sizeof(expected), "%s{}%s", services, old);
	check("shop", MOUNTS, expected);
	(void)snprintf(expected, sizeof(expected), "%s{'name':'shop_data'}%s", services, old);
	check("my-shop", MOUNTS, expected);
}

JT_CASE(start_interval_and_image_subpath_are_imported)
{
	check("shop",
	      "[{'Spec': {'Name': 'shop_web', 'TaskTemplate': {'ContainerSpec': {"
	      "'Image': 'web', 'Healthcheck': {'StartInterval': 2000000000}, 'Mounts': ["
	      "{'Type': 'image', 'Source': 'assets:1', 'Target': '/css', 'ImageOptions': "
	      "{'Subpath': 'css'}}]}}, 'Mode': {'Replicated': {}}}}]",
	      "{'services':{'web':{'image':'web','healthcheck':{'start_interval':'2s'},'volumes':["
	      "{'type':'image','source':'assets:1','target':'/css','image':{'subpath':'css'}}]}}}");
}

JT_CASE(short_name_strips_only_the_exact_stack_prefix)
{
	JT_STR(stack_file_short("shop", "shop_db"), "db");
	JT_STR(stack_file_short("shop", "shopping_db"), "shopping_db");
	JT_STR(stack_file_short("shop", "shop_"), "shop_");
}

JT_MAIN(JT_RUN(network_without_the_stacks_prefix_is_shared),
	JT_RUN(service_spec_is_converted_to_compose),
	JT_RUN(volumes_are_adopted_or_named_explicitly),
	JT_RUN(start_interval_and_image_subpath_are_imported),
	JT_RUN(short_name_strips_only_the_exact_stack_prefix))
