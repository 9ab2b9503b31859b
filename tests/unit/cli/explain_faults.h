/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_faults.h - clusters with one fault each, and what `jaco explain` says of it. */
#pragma once

/* Records as "KEY {...}", with ' for " in the JSON. */
/* clang-format off */
#define SINCE "'since':'2026-01-01T00:00:00Z'"

#define NODE(name, more) "/node/" name " {'host':'" name "','raft_id':1,'arch':'amd64'," more "}"
#define LIVE(name, state) "/obs/node/" name "/liveness {'state':'" state "'," SINCE "}"
#define ENGINE(name, more) "/obs/node/" name "/engine {" more "}"
#define FIREWALL(name, more) "/obs/node/" name "/firewall {'generation':9," more "}"
#define GEN(node, spec) "{'generation':1,'host':'" node "','revision':3,'spec_hash':'" spec "','image':'reg.example/shop/web:3','intent':'run'}"
#define PLACED(service, index, node)                                                               \
	"/replica/shop/" service "/" index " {'id':'shop-" service "-" index      \
	"','deployment':'shop','service':'" service "','generations':[" GEN(node, "s") "]}"
#define UNPLACED(service, index, more)                                                             \
	"/replica/shop/" service "/" index " {'id':'shop-" service "-" index      \
	"','deployment':'shop','service':'" service "','generations':[]," SINCE "," more "}"
#define SEEN(service, index, node, more)                                                           \
	"/obs/replica/shop-" service "-" index "@" node " {'id':'shop-" service "-" index          \
	"','deployment':'shop','service':'" service "','host':'" node                              \
	"','generations':[{'generation':1," SINCE "," more "}]}"
#define RUNS "'state':'running','healthy':true"
#define WEB(more) SEEN("web", "0", "n1", more)
#define STUCK(code, message) "'state':'pending','code':'" code "','message':'" message "'"
#define DOWN(code, message) "'state':'degraded','code':'" code "','message':'" message "'"
#define ROUTE(more)                                                                                \
	"/route/shop.example.com/ {'deployment':'shop','domain':'shop.example.com','path':'/'," more "}"
#define CERT(state, message)                                                                       \
	"/obs/node/n1/certs {'waiting':[{'domain':'shop.example.com','state':'" state              \
	"','message':'" message "'," SINCE ",'next':'2026-01-01T01:00:00Z'}]}"
#define PAUSED(reason)                                                                             \
	"/rollout/shop/web {'deployment':'shop','service':'web','state':'paused','to_revision':3," \
	"'done':0,'total':1,'started':'2026-01-01T00:00:00Z','updated':'2026-01-01T00:00:00Z',"    \
	"'code':'health_gate_failed','reason':'" reason "'}"
#define SHOP(more)                                                                                 \
	"/deployment/shop {'name':'shop','revision':3,'previous':2,'updated':'2026-01-01T00:00:00Z'," \
	more "'services':["                                                                        \
	"{'name':'db','spec_hash':'s','replicas':1,'placement':'spread','stateful':true},"         \
	"{'name':'migrate','spec_hash':'s','replicas':1,'placement':'spread','one_shot':true,"     \
	"'depends_on':[{'service':'db','condition':'service_healthy'}]},"                          \
	"{'name':'web','spec_hash':'s','replicas':1,'placement':'spread','depends_on':["           \
	"{'service':'migrate','condition':'service_completed_successfully'}]}]}"
#define SHOP_BUILT                                                                                 \
	"/deployment/shop {'name':'shop','revision':3,'updated':'2026-01-01T00:00:00Z','services':[" \
	"{'name':'web','image':'web','spec_hash':'s','replicas':1,'placement':'spread','built':true," \
	"'platform':'linux/arm64'}]}"

/* clang-format on */

static const char *const well[] = {
	NODE("n1", "'intent':'active'"),
	NODE("n2", "'intent':'active'"),
	NODE("n3", "'intent':'active'"),
	LIVE("n1", "alive"),
	LIVE("n2", "alive"),
	LIVE("n3", "alive"),
	ENGINE("n1", "'state':'ready','kind':'docker','version':'24.0'"),
	ENGINE("n2", "'state':'ready','kind':'docker','version':'24.0'"),
	ENGINE("n3", "'state':'ready','kind':'docker','version':'24.0'"),
	FIREWALL("n1", "'ready':true"),
	FIREWALL("n2", "'ready':true"),
	FIREWALL("n3", "'ready':true"),
	SHOP(""),
	PLACED("db", "0", "n3"),
	SEEN("db", "0", "n3", RUNS),
	PLACED("migrate", "0", "n2"),
	SEEN("migrate", "0", "n2", "'state':'completed'"),
	PLACED("web", "0", "n1"),
	WEB(RUNS),
	ROUTE("'service':'web','port':8080,'tls':'auto'"),
};

struct fault {
	const char *what;
	const char *state[4];
	const char *name;                 /* asked for */
	const char *code, *root, *remedy; /* @remedy NULL: it passes by itself */
};

/* clang-format off */
#define LOGS "fix the error that `jaco logs shop-web-0` shows, then run `jaco apply` in the directory of shop"
static const struct fault faults[] = {
	/* images */
	{"image missing, never pulled", {WEB(STUCK("image_not_found", "the image is not on this node and pull_policy is never"))}, "shop",
	 "image_not_found", "shop-web-0 is pending: the image is not on this node and pull_policy is never", "run `jaco image push reg.example/shop/web:3` on a machine that has the image"},
	{"image nowhere", {WEB(STUCK("image_not_found", "web:3 is not on this node: no other member has it"))}, "shop",
	 "image_not_found", "shop-web-0 is pending: web:3 is not on this node: no other member has it", "run `jaco image push reg.example/shop/web:3` on a machine that has the image"},
	{"built image nowhere", {WEB(STUCK("image_not_found", "jaco.local/shop-web:3f is not on this node: no other member has it"))}, "shop",
	 "image_not_found", "shop-web-0 is pending: jaco.local/shop-web:3f is not on this node: no other member has it", "run `jaco apply --build` in the directory of shop"},
	{"image for others", {WEB(STUCK("image_not_found", "web:3 is built for linux/arm64, and this node runs linux/amd64"))}, "shop",
	 "image_not_found", "shop-web-0 is pending: web:3 is built for linux/arm64, and this node runs linux/amd64", "build reg.example/shop/web:3 for the platform of n1, push it to its registry or run `jaco image push reg.example/shop/web:3`, then run `jaco apply` in the directory of shop"},
	{"image that was not built", {SHOP_BUILT, WEB(STUCK("image_not_found", "manifest unknown"))}, "shop",
	 "image_not_found", "shop-web-0 is pending: manifest unknown", "run `jaco apply --build` in the directory of shop"},
	{"wrong tag", {WEB(STUCK("image_not_found", "manifest unknown"))}, "shop/web",
	 "image_not_found", "shop-web-0 is pending: manifest unknown", "push reg.example/shop/web:3 to its registry, or correct the image of web, then run `jaco apply` in the directory of shop"},
	{"image of another platform", {WEB(STUCK("image_not_found", "no matching manifest for linux/arm64"))}, "shop",
	 "image_not_found", "shop-web-0 is pending: no matching manifest for linux/arm64", "build reg.example/shop/web:3 for the platform of n1, push it to its registry or run `jaco image push reg.example/shop/web:3`, then run `jaco apply` in the directory of shop"},
	{"registry wants a password", {WEB(STUCK("image_pull_failed", "Get https://reg.example/v2/: unauthorized"))}, "shop-web-0",
	 "image_pull_failed", "shop-web-0 is pending: Get https://reg.example/v2/: unauthorized", "run `jaco registry login reg.example`"},
	{"registry counts", {WEB(STUCK("image_pull_failed", "toomanyrequests: You have reached your limit"))}, "shop",
	 "image_pull_failed", "shop-web-0 is pending: toomanyrequests: You have reached your limit", "run `jaco registry login reg.example`, since anonymous pulls share one limit"},
	{"registry without a name", {WEB(STUCK("image_pull_failed", "dial tcp: lookup reg.example: no such host"))}, "shop",
	 "image_pull_failed", "shop-web-0 is pending: dial tcp: lookup reg.example: no such host", "fix DNS on n1, or correct the image of web, then run `jaco apply` in the directory of shop"},
	{"registry with a foreign certificate", {WEB(STUCK("image_pull_failed", "x509: certificate signed by unknown authority"))}, "shop",
	 "image_pull_failed", "shop-web-0 is pending: x509: certificate signed by unknown authority", "make the engine of n1 trust the certificate of reg.example: /etc/docker/certs.d/reg.example/ca.crt"},
	{"registry without HTTPS", {WEB(STUCK("image_pull_failed", "http: server gave HTTP response to HTTPS client"))}, "shop",
	 "image_pull_failed", "shop-web-0 is pending: http: server gave HTTP response to HTTPS client", "serve reg.example over HTTPS, or add it to insecure-registries of the engine of n1"},
	{"registry out of reach", {WEB(STUCK("image_pull_failed", "dial tcp 192.0.2.9:443: i/o timeout"))}, "shop",
	 "image_pull_failed", "shop-web-0 is pending: dial tcp 192.0.2.9:443: i/o timeout", "check that n1 reaches reg.example (the pull is retried), or run `jaco image push reg.example/shop/web:3`"},
	{"image on a node with a full disk", {WEB(STUCK("docker_error", "web:3 is not on this node: n2: write /tmp/x: no space left on device"))}, "shop",
	 "docker_error", "shop-web-0 is pending: web:3 is not on this node: n2: write /tmp/x: no space left on device", "fix this error, or run `jaco image push reg.example/shop/web:3` on a machine that has the image"},
	{"being pulled", {WEB("'state':'pulling'")}, "shop",
	 "pulling", "shop-web-0 is pulling: reg.example/shop/web:3", NULL},
	/* containers */
	{"ends at once", {WEB(DOWN("container_exited", "exited with status 1: no DATABASE_URL"))}, "shop",
	 "container_exited", "shop-web-0 is degraded: exited with status 1: no DATABASE_URL", "fix the error that `jaco logs shop-web-0` shows, then run `jaco apply` in the directory of shop"},
	{"says what an engine says too", {WEB(DOWN("container_exited", "exited with status 1: listen tcp :8080: bind: address already in use"))}, "shop",
	 "container_exited", "shop-web-0 is degraded: exited with status 1: listen tcp :8080: bind: address already in use", "fix the error that `jaco logs shop-web-0` shows, then run `jaco apply` in the directory of shop"},
	{"given up", {WEB("'state':'failed','code':'restart_exhausted','message':'exited with status 2'")}, "shop",
	 "restart_exhausted", "shop-web-0 has failed: exited with status 2", "fix the error that `jaco logs shop-web-0` shows, then run `jaco apply` in the directory of shop, or `jaco restart shop/web` if its files did not change"},
	{"out of memory", {WEB(DOWN("container_exited", "ran out of memory and was killed by the kernel"))}, "shop",
	 "container_exited", "shop-web-0 is degraded: ran out of memory and was killed by the kernel", "raise the memory limit of web, then run `jaco apply` in the directory of shop"},
	{"a worker process out of memory", {WEB(RUNS ",'oom_kills':3,'oom_killed':'2126-01-01T00:00:00Z'")}, "shop",
	 "out_of_memory", "processes of shop-web-0 are killed: out of memory 3 times", "raise the memory limit of its service, then run `jaco apply` in the directory of shop"},
	{"a newer image that cannot be pulled", {WEB(RUNS ",'not_pulled':'cannot pull web:3: unauthorized'")}, "shop",
	 "image_pull_failed", "shop-web-0 still runs its old image: cannot pull web:3: unauthorized", "fix this, for example with `jaco registry login reg.example`, then run `jaco apply` in the directory of shop"},
	{"no such program", {WEB(DOWN("docker_error", "exec: \\'sreve\\': executable file not found in $PATH"))}, "shop",
	 "docker_error", "shop-web-0 is degraded: exec: \"sreve\": executable file not found in $PATH", "correct the command, entrypoint or healthcheck of web, whose image has no such program, then run `jaco apply` in the directory of shop"},
	{"no such file in the image", {WEB(DOWN("docker_error", "unable to start container process: exec: \\'/bin/sreve\\': stat /bin/sreve: no such file or directory"))}, "shop",
	 "docker_error", "shop-web-0 is degraded: unable to start container process: exec: \"/bin/sreve\": stat /bin/sreve: no such file or directory", "correct the command or entrypoint of web, whose image cannot run that program, then run `jaco apply` in the directory of shop"},
	{"host port of a stranger", {WEB(STUCK("docker_error", "Bind for 0.0.0.0:8080 failed: port is already allocated"))}, "shop",
	 "docker_error", "shop-web-0 is pending: Bind for 0.0.0.0:8080 failed: port is already allocated", "stop what uses the port on n1, or publish another port, then run `jaco apply` in the directory of shop"},
	{"directory missing", {WEB(STUCK("docker_error", "invalid mount config: bind source path does not exist: /srv/x"))}, "shop",
	 "docker_error", "shop-web-0 is pending: invalid mount config: bind source path does not exist: /srv/x", "create that directory on n1, or correct the volumes of web, then run `jaco apply` in the directory of shop"},
	{"no such device", {WEB(STUCK("docker_error", "could not select device driver nvidia"))}, "shop",
	 "docker_error", "shop-web-0 is pending: could not select device driver nvidia", "install the driver of that device on n1"},
	{"paused", {WEB(DOWN("docker_error", "paused by docker pause; unpause it to continue"))}, "shop",
	 "docker_error", "shop-web-0 is degraded: paused by docker pause; unpause it to continue", "run `docker unpause shop-web-0` on n1"},
	{"name taken in the engine", {WEB(STUCK("docker_error", "the engine has another container named shop-web-0"))}, "shop",
	 "docker_error", "shop-web-0 is pending: the engine has another container named shop-web-0", "run `docker rename shop-web-0 shop-web-0-other` on n1"},
	{"network taken in the engine", {WEB(STUCK("docker_error", "engine network shop_default was not created by JACO. Remove it"))}, "shop",
	 "docker_error", "shop-web-0 is pending: engine network shop_default was not created by JACO. Remove it", "if nothing needs that network, run `docker network rm shop_default` on n1; otherwise rename the deployment"},
	{"taken out of its network", {WEB(DOWN("docker_error", "it was disconnected from its network default"))}, "shop",
	 "docker_error", "shop-web-0 is degraded: it was disconnected from its network default", NULL},
	{"the engine refuses", {WEB(STUCK("docker_error", "invalid reference format"))}, "shop",
	 "docker_error", "shop-web-0 is pending: invalid reference format", "correct the setting that the engine of n1 rejects, then run `jaco apply` in the directory of shop"},
	{"no free subnet", {WEB(STUCK("subnet_pool_exhausted", "no free subnet is left"))}, "shop",
	 "subnet_pool_exhausted", "shop-web-0 is pending: no free subnet is left", "delete a deployment that is not needed, or enlarge ipam_pool in jacod.yaml"},
	{"no free address", {WEB(STUCK("address_pool_exhausted", "no free address is left"))}, "shop",
	 "address_pool_exhausted", "shop-web-0 is pending: no free address is left", "run fewer replicas of web (`jaco scale shop/web N`), or add a node (`jaco server add HOST`); a small subnet is replaced with a larger one after `jaco stop shop --wait` and `jaco start shop`"},
	/* health */
	{"health check fails", {WEB(DOWN("health_gate_failed", "unhealthy: HTTP 500"))}, "shop",
	 "health_gate_failed", "shop-web-0 is degraded: unhealthy: HTTP 500", "fix what the healthcheck of web reports, or fix the healthcheck itself, then run `jaco apply` in the directory of shop"},
	{"health check fails again and again", {WEB("'state':'starting','failures':3,'code':'health_gate_failed','message':'unhealthy: HTTP 500'")}, "shop",
	 "health_gate_failed", "shop-web-0 is starting: unhealthy: HTTP 500 (failed 3 times in a row)", "fix what the healthcheck of web reports, or fix the healthcheck itself, then run `jaco apply` in the directory of shop"},
	{"listens elsewhere", {WEB(DOWN("health_gate_failed", "unhealthy: connect to port 8080: Connection refused"))}, "shop",
	 "health_gate_failed", "shop-web-0 is degraded: unhealthy: connect to port 8080: Connection refused", "make web listen on the port of its routes, ports and healthcheck, then run `jaco apply` in the directory of shop"},
	{"does not answer", {WEB(DOWN("health_gate_failed", "unhealthy: no connection to port 8080 within 2000 ms"))}, "shop",
	 "health_gate_failed", "shop-web-0 is degraded: unhealthy: no connection to port 8080 within 2000 ms", "`jaco logs shop-web-0` may show why it hangs; to start it again, run `jaco restart shop/web`"},
	{"listens on localhost", {WEB("'state':'starting','message':'not healthy yet: port 8080: Connection refused (the program listens on 127.0.0.1:8080 only)'")}, "shop",
	 "health_gate_failed", "shop-web-0 is starting: not healthy yet: port 8080: Connection refused (the program listens on 127.0.0.1:8080 only)", "make web listen on 0.0.0.0, then run `jaco apply` in the directory of shop"},
	{"listens on another port", {WEB(DOWN("health_gate_failed", "unhealthy: port 8080: Connection refused (the program listens on 0.0.0.0:9090, not on port 8080)"))}, "shop",
	 "health_gate_failed", "shop-web-0 is degraded: unhealthy: port 8080: Connection refused (the program listens on 0.0.0.0:9090, not on port 8080)", "correct the port in the route, the healthcheck or under ports:, or make web listen on that port, then run `jaco apply` in the directory of shop"},
	{"nothing listens for long", {WEB("'state':'starting','message':'not healthy yet: port 8080: Connection refused'")}, "shop",
	 "health_gate_failed", "shop-web-0 is starting: not healthy yet: port 8080: Connection refused", "make web listen on the port of its routes, ports and healthcheck, then run `jaco apply` in the directory of shop"},
	{"just placed", {SEEN("web", "0", "n2", RUNS), PLACED("web", "0", "n3")}, "shop",
	 "pending", "shop-web-0 is pending: waits for n3 to take it up", NULL},
	{"addresses and networks come first", {WEB("'state':'pending'")}, "shop",
	 "pending", "shop-web-0 is pending: waits for its container to be created", NULL},
	{"started just now", {WEB("'state':'starting'")}, "shop",
	 "starting", "shop-web-0 is starting: waits for its first successful healthcheck", NULL},
	{"not healthy yet", {WEB("'state':'starting','since':'2126-01-01T00:00:00Z','message':'not healthy yet: HTTP 503'")}, "shop",
	 "starting", "shop-web-0 is starting: not healthy yet: HTTP 503", NULL},
	/* dependencies */
	{"dependency not healthy", {SEEN("db", "0", "n3", DOWN("health_gate_failed", "unhealthy: starting up")),
	  SEEN("migrate", "0", "n2", "'state':'pending','code':'depends_on_unmet','waits_for':'db (service_healthy)'")}, "shop/migrate",
	 "health_gate_failed", "shop-db-0 is degraded: unhealthy: starting up", "fix what the healthcheck of db reports, or fix the healthcheck itself, then run `jaco apply` in the directory of shop"},
	{"migration failed", {SEEN("migrate", "0", "n2", "'state':'failed','code':'restart_exhausted','message':'exited with status 3: no such table'"),
	  WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'")}, "shop/web",
	 "restart_exhausted", "shop-migrate-0 has failed: exited with status 3: no such table", "fix the error that `jaco logs shop-migrate-0` shows, then run `jaco apply` in the directory of shop, or `jaco restart shop/migrate` if its files did not change"},
	{"ends for want of its dependency", {SEEN("migrate", "0", "n2", STUCK("image_not_found", "manifest unknown")),
	  WEB(DOWN("container_exited", "exited with status 1: no such table"))}, "shop",
	 "image_not_found", "shop-migrate-0 is pending: manifest unknown", "push reg.example/shop/web:3 to its registry, or correct the image of migrate, then run `jaco apply` in the directory of shop"},
	{"waits for the end of what never ends", {SEEN("migrate", "0", "n2", RUNS),
	  WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'")}, "shop/web",
	 "depends_on_unmet", "shop/migrate is still running and has not exited", "set condition: service_healthy where web depends on migrate, then run `jaco apply` in the directory of shop"},
	{"back at a revision whose job has not run", {WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'"),
	  PAUSED("exec: no such program")}, "shop-web-0",
	 "health_gate_failed", "shop/web: the rollout of revision 3 is paused: exec: no such program", "fix this and run `jaco apply` again in the directory of shop, or run `jaco rollback shop` to return to revision 2"},
	{"a job that is done for the next revision", {WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'")}, "shop-web-0",
	 "depends_on_unmet", "shop/migrate has completed, but for a different revision", NULL},
	{"the one before it ends first", {WEB("'state':'pending','code':'prepared','message':'ready; waiting for the previous container to stop','waits_for':'its turn'")}, "shop",
	 "prepared", "shop-web-0 is pending: ready; waiting for the previous container to stop", NULL},
	/* placement */
	{"constraint that no node meets", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3: 3 excluded by a constraint','near':'n1','hurdle':'constraint','unmet':'node.labels.disk == ssd'")}, "shop",
	 "constraint", "n1 could run it, but does not meet node.labels.disk == ssd", "run `jaco node label n1 disk=ssd`"},
	{"platform that no node has", {SHOP_BUILT, UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n1','hurdle':'constraint','unmet':'node.platform.arch == arm64'")}, "shop",
	 "platform", "shop-web-0 is pending: no eligible node of 3", "build web for the platform of n1, set that as platform: of web, then run `jaco apply` in the directory of shop"},
	{"constraint that a label breaks", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node','near':'n1','hurdle':'constraint','unmet':'node.labels.old!=yes'")}, "shop",
	 "constraint", "n1 could run it, but does not meet node.labels.old!=yes", "run `jaco node label n1 old-`"},
	{"constraint on a name", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node','near':'n1','hurdle':'constraint','unmet':'node.hostname==n9'")}, "shop",
	 "constraint", "n1 could run it, but does not meet node.hostname==n9", "correct the constraints of web, then run `jaco apply` in the directory of shop"},
	{"all nodes cordoned", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3: 3 cordoned','near':'n2','hurdle':'cordoned'")}, "shop",
	 "cordoned", "n2 could run it, but is cordoned", "run `jaco node uncordon n2`"},
	{"reservations too large", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'reservation'")}, "shop",
	 "reservation", "shop-web-0 is pending: no eligible node of 3", "lower the reservations of web until they fit on n2, then run `jaco apply` in the directory of shop"},
	{"reservations too large for a node whose DNS fails", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'reservation'"),
	  "/obs/node/n2/dns {'generation':1,'message':'port 53 is in use'}"}, "shop",
	 "reservation", "shop-web-0 is pending: no eligible node of 3", "lower the reservations of web until they fit on n2, then run `jaco apply` in the directory of shop"},
	{"host port on every node taken", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'host_port'")}, "shop",
	 "host_port", "shop-web-0 is pending: no eligible node of 3", "add a node with `jaco server add HOST`, or publish another port of web, since a container on n2 has it"},
	{"one of each node at most", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'max_per_node'")}, "shop",
	 "max_per_node", "shop-web-0 is pending: no eligible node of 3", "add a node with `jaco server add HOST`, or run `jaco scale shop/web N`"},
	{"listed host is away", {UNPLACED("web", "0", "'code':'cannot_satisfy_host_placement','message':'hosts that cannot take it: n2','near':'n2','hurdle':'unreachable'"), LIVE("n2", "unreachable")}, "shop",
	 "node_unreachable", "n2 is unreachable: it sends no heartbeats", "start it or fix its network; if it is gone for good, run `jaco node remove n2 --force`"},
	{"nothing fits", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3'")}, "shop",
	 "no_eligible_node", "shop-web-0 is pending: no eligible node of 3", "add a node that can run it: `jaco server add HOST`"},
	/* nodes */
	{"node lost", {LIVE("n1", "unreachable")}, "shop",
	 "node_unreachable", "n1 is unreachable: it sends no heartbeats", "start it or fix its network; if it is gone for good, run `jaco node remove n1 --force`"},
	{"volume on a dead node", {LIVE("n3", "unreachable"), "/replica/shop/db/0 {'id':'shop-db-0','deployment':'shop','service':'db','phase':'pending',"
	  SINCE ",'code':'home_unreachable','message':'its data is on n3, which is unreachable','generations':[" GEN("n3", "s") "]}"}, "shop/db",
	 "node_unreachable", "n3 is unreachable: it sends no heartbeats", "start it or fix its network; if it is gone for good, run `jaco node remove n3 --force`"},
	{"engine stopped", {ENGINE("n1", "'state':'engine_unavailable','message':'no such socket'"),
	  WEB("'state':'degraded','code':'docker_error','message':'engine unavailable: no such socket','waits_for':'engine'")}, "shop",
	 "engine_unavailable", "containers on n1 are not managed: its container engine is not responding (no such socket)", "start it on n1: `systemctl start docker`, or `systemctl start podman.socket`"},
	{"disk full", {ENGINE("n1", "'state':'disk_full','message':'3 MiB are left'"),
	  WEB("'state':'pending','code':'image_pull_failed','message':'3 MiB are left','waits_for':'disk space'")}, "shop",
	 "disk_full", "n1 starts no new containers: 3 MiB are left", "free space on n1: `docker builder prune` deletes the build cache, and `docker system df` shows what else uses it"},
	{"engine with a stuck volume", {ENGINE("n2", "'state':'ready','message':'docker info fails there; look for a stuck volume'")}, "n2",
	 "engine_mute", "containers may fail to start on n2: docker info fails there", "look for a stuck volume"},
	{"log lines that do not arrive", {ENGINE("n2", "'state':'ready','logs':'log lines are delayed: http://10.0.0.9:4318/...: connection refused'")}, "n2",
	 "logs_failing", "n2: log lines are delayed: http://10.0.0.9:4318/...: connection refused",
	 "check the receiver, or correct otlp_endpoint in jacod.yaml of n2 and run `systemctl reload jaco-hookd jaco-runtimed` there"},
	{"firewall not in force", {FIREWALL("n1", "'ready':false,'code':'isolation_unavailable','message':'nf_tables: not permitted'"),
	  WEB("'state':'pending','code':'isolation_pending','message':'firewall has not applied its subnet','waits_for':'firewall'")}, "shop",
	 "isolation_unavailable", "n1 starts no new containers: its firewall rules cannot be loaded (nf_tables: not permitted)", "on n1, run `modprobe nf_tables`; if it is loaded, `nft list tables` shows whether another program owns table inet jaco"},
	{"node without mesh", {"/obs/node/n2/mesh {'state':'unavailable','message':'no WireGuard'}"}, "n2",
	 "mesh_unavailable", "containers on n2 cannot reach other nodes: no WireGuard", "on n2, run `modprobe wireguard`, or `apt-get install wireguard-go` if the kernel has no WireGuard"},
	{"UDP is blocked since the node joined", {"/obs/node/n2/mesh {'state':'ready','peers':[{'host':'n1','endpoint':'192.0.2.1:51820','hears':false,'silent':'2026-01-01T00:00:00Z'}]}"}, "n2",
	 "mesh_lost", "containers on n1 cannot reach those on n2: no mesh packets arrive", "allow UDP port 51820 from n1 to n2 in the firewalls between them; `jaco mesh` lists all paths"},
	{"UDP is blocked", {"/obs/node/n2/mesh {'state':'ready','peers':[{'host':'n1','hears':false}]}"}, "n2",
	 "mesh_lost", "containers on n1 cannot reach those on n2: no mesh packets arrive", "allow UDP packets from n1 to n2 in the firewalls between them; `jaco mesh` lists all paths"},
	{"drain given up", {NODE("n2", "'intent':'cordoned','drain_code':'drain_timeout','drain_message':'shop-db-0 is still there'")}, "n2",
	 "drain_timeout", "n2 could not be drained: shop-db-0 is still there", "let another node run them, then run `jaco node drain n2`; to use n2 again, run `jaco node uncordon n2`"},
	{"being drained", {NODE("n2", "'intent':'draining','drain_left':2")}, "n2",
	 "draining", "n2 accepts no new replicas: it is being drained", NULL},
	{"cordoned", {NODE("n2", "'intent':'cordoned'")}, "n2", "cordoned", "n2 accepts no new replicas: it is cordoned", "run `jaco node uncordon n2`"},
	{"DNS cannot listen", {"/obs/node/n2/dns {'generation':1,'message':'port 53 is in use'}"}, "n2",
	 "dns_degraded", "DNS on n2: port 53 is in use", "fix this on n2; `jaco daemons` there shows the details"},
	{"host network where users are remapped", {WEB("'state':'pending','code':'docker_error','message':'engine: cannot share the host’s network namespace when user namespaces are enabled'")}, "shop",
	 "docker_error", "shop-web-0 is pending: engine: cannot share the host’s network namespace when user namespaces are enabled",
	 "set userns_mode: host for web, since the engine of n1 uses userns-remap, then run `jaco apply` in the directory of shop"},
	{"another DNS server has the address", {"/obs/node/n1/dns {'generation':1,'message':'another program has 10.244.0.1:53; let it listen elsewhere'}",
	  WEB("'state':'pending','code':'isolation_pending','message':'dns has not applied its subnet','waits_for':'dns'")}, "shop",
	 "dns_degraded", "DNS on n1: another program has 10.244.0.1:53", "let it listen elsewhere"},
	/* the ways in */
	{"domain leads elsewhere", {CERT("waiting", "shop.example.com resolves to 192.0.2.7, where another server responds; create an A record with 203.0.113.10")}, "shop.example.com",
	 "cert_waiting", "shop.example.com gets no new certificate: shop.example.com resolves to 192.0.2.7, where another server responds", "create an A record with 203.0.113.10"},
	{"authority refuses", {CERT("failed", "too many certificates already issued")}, "shop",
	 "cert_failed", "shop.example.com gets no new certificate: too many certificates already issued (next attempt: 2026-01-01T01:00:00Z)",
	 "fix this, then run `jaco cert renew shop.example.com`"},
	{"a certificate that a node cannot serve", {"/obs/node/n1/ingress {'generation':1,'refused':[{'domain':'shop.example.com','state':'refused',"
	  SINCE ",'message':'its key does not fit'}]}"}, "shop.example.com",
	 "cert_refused", "n1 does not serve shop.example.com over HTTPS: its key does not fit", "run `jaco cert renew shop.example.com`"},
	{"a certificate whose file is missing", {ROUTE("'service':'web','port':8080,'tls':'cert','cert':'/etc/c.pem','key':'/etc/k.pem'"),
	  "/obs/node/n1/ingress {'generation':1,'refused':[{'domain':'shop.example.com','state':'refused'," SINCE ",'message':'/etc/c.pem: No such file'}]}"}, "shop",
	 "cert_refused", "n1 does not serve shop.example.com over HTTPS: /etc/c.pem: No such file", "put the certificate and its key on n1: /etc/c.pem and /etc/k.pem"},
	{"a certificate whose key was not replaced", {ROUTE("'service':'web','port':8080,'tls':'cert','cert':'/etc/c.pem','key':'/etc/k.pem'"),
	  "/obs/node/n1/ingress {'generation':1,'refused':[{'domain':'shop.example.com','state':'outdated'," SINCE ",'message':'key mismatch'}]}"}, "shop",
	 "cert_outdated", "n1 still serves the previous certificate of shop.example.com: key mismatch", "put the certificate and its key on n1: /etc/c.pem and /etc/k.pem"},
	{"host firewall shuts the web out", {FIREWALL("n1", "'ready':true,'closed':[{'port':443,'protocol':'tcp','code':'host_firewall','message':'ufw drops it'}]")}, "shop.example.com",
	 "host_firewall", "clients cannot reach TCP port 443 of n1: ufw drops it", "open it on n1: `jaco doctor --fix`"},
	{"another web server", {"/obs/node/n1/ingress {'generation':1,'problems':[{'port':80,'protocol':'tcp','code':'port_in_use','message':'address in use'}]}"}, "shop.example.com",
	 "port_in_use", "n1 serves no requests on port 80: another program uses it", "stop the other program on n1 (`ss -ltnp 'sport = :80'` shows it), or change ingress in its jacod.yaml"},
	{"route in maintenance", {ROUTE("'service':'web','port':8080,'tls':'auto','maintenance':true")}, "shop.example.com",
	 "maintenance", "shop.example.com serves its maintenance page", "remove maintenance: from the route in jaco.yaml, then run `jaco apply` in the directory of shop"},
	{"route to what does not run", {WEB(STUCK("image_not_found", "manifest unknown"))}, "shop.example.com/cart",
	 "image_not_found", "shop-web-0 is pending: manifest unknown", "push reg.example/shop/web:3 to its registry, or correct the image of web, then run `jaco apply` in the directory of shop"},
	{"published port taken", {"/tcproute/5432/tcp {'port':5432,'protocol':'tcp','deployment':'shop','service':'db','target_port':5432}",
	  "/obs/node/n1/ingress {'generation':1,'problems':[{'port':5432,'protocol':'tcp','code':'port_in_use'}]}"}, "shop",
	 "port_in_use", "port 5432/tcp is not served by n1: port_in_use, another program uses it; to see which, run ss -lp 'sport = :5432' there",
	 "stop the program that uses port 5432 on the node, or publish another port, then run `jaco apply` in the directory of shop"},
	{"a port of a range taken", {"/tcproute/10000-20000/udp {'port':0,'first':10000,'last':20000,'protocol':'udp','deployment':'shop','service':'db','target_port':1}",
	  "/obs/node/n1/ingress {'generation':1,'problems':[{'port':10005,'partial':true,'protocol':'udp','code':'port_in_use'}]}"}, "shop",
	 "port_in_use", "port 10005/udp is not served by n1: port_in_use, another program uses it; to see which, run ss -lp 'sport = :10005' there; the others of 10000-20000 are served",
	 "stop the program that uses port 10005 on the node, or publish another port, then run `jaco apply` in the directory of shop"},
	{"more ports than descriptors", {"/tcproute/10000-20000/udp {'port':0,'first':10000,'last':20000,'protocol':'udp','deployment':'shop','service':'db','target_port':1}",
	  "/obs/node/n1/ingress {'generation':1,'problems':[{'port':10000,'last':20000,'protocol':'udp','code':'port_unavailable','message':'too many for 1024 descriptors'}]}"}, "shop",
	 "port_unavailable", "port 10000-20000/udp is not served by n1: too many for 1024 descriptors", "fix this on the node, or publish a port other than 10000, then run `jaco apply` in the directory of shop"},
	/* revisions */
	{"revision taken back", {SHOP("'undoes':2,"), "/rollout/shop/web {'deployment':'shop','service':'web','state':'rolled_back','to_revision':2,'done':0,'total':1,"
	  "'started':'2026-01-01T00:00:00Z','updated':'2026-01-01T00:00:00Z','code':'health_gate_failed','reason':'shop-web-0: unhealthy'}"}, "shop",
	 "health_gate_failed", "shop/web: revision 2 failed and was rolled back: shop-web-0: unhealthy", "fix this and run `jaco apply` again in the directory of shop; the previous revision keeps running"},
	{"rollout paused", {PAUSED("shop-web-0: unhealthy")}, "shop",
	 "health_gate_failed", "shop/web: the rollout of revision 3 is paused: shop-web-0: unhealthy", "fix this and run `jaco apply` again in the directory of shop, or run `jaco rollback shop` to return to revision 2"},
	{"crashes again and again", {WEB(RUNS ",'crashes':3")}, "shop",
	 "crash_loop", "shop-web-0 keeps failing: it exited or became unhealthy 3 times, and was restarted", "fix the error that `jaco logs shop-web-0` shows, then run `jaco apply` in the directory of shop"},
	{"loses packets", {"/obs/node/n2/mesh {'state':'ready','peers':[{'host':'n1','hears':true,'lossy':true,'loss_permille':400}]}"}, "n2",
	 "mesh_lossy", "connections between n2 and n1 are slow or fail: 40 % packet loss", "check the network between them; `jaco mesh` lists all paths"},
	{"a typo in jacod.yaml", {"/obs/node/n2/daemons {'config':'jacod.yaml:3:1: unknown key a; did you mean b?'}"}, "n2",
	 "config_invalid", "no daemon can start on n2, since its jacod.yaml is invalid: jacod.yaml:3:1: unknown key a, did you mean b?", "correct it before the next restart; `jaco doctor` on n2 checks it"},
	{"a daemon restarts", {"/obs/node/n2/daemons {'faults':[{'name':'dnsd','message':'jaco-dnsd keeps restarting: 5 times so far'}]}"}, "n2",
	 "daemon_fault", "n2: jaco-dnsd keeps restarting: 5 times so far", "see `journalctl -u jaco-dnsd` on n2"},
	{"a node comes and goes", {"/obs/node/n2/liveness {'state':'alive','outages':5}"}, "n2",
	 "node_flaps", "n2 keeps disconnecting: it was unreachable 5 times", "check its network and load; `journalctl -u jaco-raftd` on n2 shows whether it restarted"},
	{"a wrong clock", {"/obs/node/n2/liveness {'state':'alive','skew_ms':-90000}"}, "n2",
	 "clock_skew", "the time on n2 differs: its clock is 90 s behind this node's", "install an NTP client on both; `timedatectl` shows whether a clock is synchronized"},
	{"a certificate from files has expired", {ROUTE("'service':'web','port':80,'tls':'cert','cert':'/c.pem','key':'/k.pem'"),
	  "/obs/node/n1/ingress {'generation':9,'files':[{'domain':'shop.example.com','state':'file'," SINCE ",'ends':'2026-01-02T00:00:00Z'}]}"}, "shop",
	 "cert_expiring", "the certificate of shop.example.com expired on 2026-01-02: n1 reads it from files, which JACO does not renew", "replace /c.pem and /k.pem on n1"},
	{"being deleted", {SHOP("'deleting':true,")}, "shop", "deleting", "shop is being deleted", NULL},
};
/* clang-format on */
