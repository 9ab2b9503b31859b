/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_faults.h - clusters with one fault each, its code, and the commands for it. */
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
	const char *code, *commands;      /* @commands NULL: it passes by itself */
};

/* clang-format off */
static const struct fault faults[] = {
	/* images */
	{"image missing, never pulled", {WEB(STUCK("image_not_found", "the image is not on this node and pull_policy is never"))}, "shop",
	 "image_not_found", "jaco image push reg.example/shop/web:3"},
	{"image nowhere", {WEB(STUCK("image_not_found", "web:3 is not on this node: no other member has it"))}, "shop",
	 "image_not_found", "jaco image push reg.example/shop/web:3"},
	{"built image nowhere", {WEB(STUCK("image_not_found", "jaco.local/shop-web:3f is not on this node: no other member has it"))}, "shop",
	 "image_not_found", "jaco apply --build"},
	{"image for others", {WEB(STUCK("image_not_found", "web:3 is built for linux/arm64, and this node runs linux/amd64"))}, "shop",
	 "image_not_found", "jaco image push reg.example/shop/web:3; jaco apply"},
	{"image that was not built", {SHOP_BUILT, WEB(STUCK("image_not_found", "manifest unknown"))}, "shop",
	 "image_not_found", "jaco apply --build"},
	{"wrong tag", {WEB(STUCK("image_not_found", "manifest unknown"))}, "shop/web",
	 "image_not_found", "jaco apply"},
	{"image of another platform", {WEB(STUCK("image_not_found", "no matching manifest for linux/arm64"))}, "shop",
	 "image_not_found", "jaco image push reg.example/shop/web:3; jaco apply"},
	{"registry wants a password", {WEB(STUCK("image_pull_failed", "Get https://reg.example/v2/: unauthorized"))}, "shop-web-0",
	 "image_pull_failed", "jaco registry login reg.example"},
	{"registry counts", {WEB(STUCK("image_pull_failed", "toomanyrequests: You have reached your limit"))}, "shop",
	 "image_pull_failed", "jaco registry login reg.example"},
	{"registry without a name", {WEB(STUCK("image_pull_failed", "dial tcp: lookup reg.example: no such host"))}, "shop",
	 "image_pull_failed", "jaco apply"},
	{"registry with a foreign certificate", {WEB(STUCK("image_pull_failed", "x509: certificate signed by unknown authority"))}, "shop",
	 "image_pull_failed", ""},
	{"registry without HTTPS", {WEB(STUCK("image_pull_failed", "http: server gave HTTP response to HTTPS client"))}, "shop",
	 "image_pull_failed", ""},
	{"registry out of reach", {WEB(STUCK("image_pull_failed", "dial tcp 192.0.2.9:443: i/o timeout"))}, "shop",
	 "image_pull_failed", "jaco image push reg.example/shop/web:3"},
	{"image on a node with a full disk", {WEB(STUCK("docker_error", "web:3 is not on this node: n2: write /tmp/x: no space left on device"))}, "shop",
	 "docker_error", "jaco image push reg.example/shop/web:3"},
	{"being pulled", {WEB("'state':'pulling'")}, "shop",
	 "pulling", NULL},
	/* containers */
	{"stopped for its backup", {WEB(DOWN("data_in_use", "stopped while its data is copied"))}, "shop",
	 "data_in_use", NULL},
	{"ends at once", {WEB(DOWN("container_exited", "exited with status 1: no DATABASE_URL"))}, "shop",
	 "container_exited", "jaco logs shop-web-0; jaco apply"},
	{"says what an engine says too", {WEB(DOWN("container_exited", "exited with status 1: listen tcp :8080: bind: address already in use"))}, "shop",
	 "container_exited", "jaco logs shop-web-0; jaco apply"},
	{"given up", {WEB("'state':'failed','code':'restart_exhausted','message':'exited with status 2'")}, "shop",
	 "restart_exhausted", "jaco logs shop-web-0; jaco apply; jaco restart shop/web"},
	{"out of memory", {WEB(DOWN("container_exited", "ran out of memory and was killed by the kernel"))}, "shop",
	 "container_exited", "jaco apply"},
	{"a worker process out of memory", {WEB(RUNS ",'oom_kills':3,'oom_killed':'2126-01-01T00:00:00Z'")}, "shop",
	 "out_of_memory", "jaco apply"},
	{"no such program", {WEB(DOWN("docker_error", "exec: \\'sreve\\': executable file not found in $PATH"))}, "shop",
	 "docker_error", "jaco apply"},
	{"no such file in the image", {WEB(DOWN("docker_error", "unable to start container process: exec: \\'/bin/sreve\\': stat /bin/sreve: no such file or directory"))}, "shop",
	 "docker_error", "jaco apply"},
	{"host port of a stranger", {WEB(STUCK("docker_error", "Bind for 0.0.0.0:8080 failed: port is already allocated"))}, "shop",
	 "docker_error", "jaco apply"},
	{"directory missing", {WEB(STUCK("docker_error", "invalid mount config: bind source path does not exist: /srv/x"))}, "shop",
	 "docker_error", "jaco apply"},
	{"no such device", {WEB(STUCK("docker_error", "could not select device driver nvidia"))}, "shop",
	 "docker_error", ""},
	{"paused", {WEB(DOWN("docker_error", "paused by docker pause; unpause it to continue"))}, "shop",
	 "docker_error", "docker unpause shop-web-0"},
	{"name taken in the engine", {WEB(STUCK("docker_error", "the engine has another container named shop-web-0"))}, "shop",
	 "docker_error", "docker rename shop-web-0 shop-web-0-other"},
	{"network taken in the engine", {WEB(STUCK("docker_error", "engine network shop_default was not created by JACO. Remove it"))}, "shop",
	 "docker_error", "docker network rm shop_default"},
	{"taken out of its network", {WEB(DOWN("docker_error", "it was disconnected from its network default"))}, "shop",
	 "docker_error", NULL},
	{"the engine refuses", {WEB(STUCK("docker_error", "invalid reference format"))}, "shop",
	 "docker_error", "jaco apply"},
	{"no free subnet", {WEB(STUCK("subnet_pool_exhausted", "no free subnet is left"))}, "shop",
	 "subnet_pool_exhausted", ""},
	{"no free address", {WEB(STUCK("address_pool_exhausted", "no free address is left"))}, "shop",
	 "address_pool_exhausted", "jaco scale shop/web N; jaco server add HOST; jaco stop shop --wait; jaco start shop --wait"},
	/* health */
	{"health check fails", {WEB(DOWN("health_gate_failed", "unhealthy: HTTP 500"))}, "shop",
	 "health_gate_failed", "jaco apply"},
	{"health check fails again and again", {WEB("'state':'starting','failures':3,'code':'health_gate_failed','message':'unhealthy: HTTP 500'")}, "shop",
	 "health_gate_failed", "jaco apply"},
	{"listens elsewhere", {WEB(DOWN("health_gate_failed", "unhealthy: connect to port 8080: Connection refused"))}, "shop",
	 "health_gate_failed", "jaco apply"},
	{"does not answer", {WEB(DOWN("health_gate_failed", "unhealthy: no connection to port 8080 within 2000 ms"))}, "shop",
	 "health_gate_failed", "jaco logs shop-web-0; jaco restart shop/web"},
	{"listens on localhost", {WEB("'state':'starting','message':'not healthy yet: port 8080: Connection refused (the program listens on 127.0.0.1:8080 only)'")}, "shop",
	 "health_gate_failed", "jaco apply"},
	{"listens on another port", {WEB(DOWN("health_gate_failed", "unhealthy: port 8080: Connection refused (the program listens on 0.0.0.0:9090, not on port 8080)"))}, "shop",
	 "health_gate_failed", "jaco apply"},
	{"nothing listens for long", {WEB("'state':'starting','message':'not healthy yet: port 8080: Connection refused'")}, "shop",
	 "health_gate_failed", "jaco apply"},
	{"just placed", {SEEN("web", "0", "n2", RUNS), PLACED("web", "0", "n3")}, "shop",
	 "pending", NULL},
	{"addresses and networks come first", {WEB("'state':'pending'")}, "shop",
	 "pending", NULL},
	{"started just now", {WEB("'state':'starting'")}, "shop",
	 "starting", NULL},
	{"not healthy yet", {WEB("'state':'starting','since':'2126-01-01T00:00:00Z','message':'not healthy yet: HTTP 503'")}, "shop",
	 "starting", NULL},
	/* dependencies */
	{"dependency not healthy", {SEEN("db", "0", "n3", DOWN("health_gate_failed", "unhealthy: starting up")),
	  SEEN("migrate", "0", "n2", "'state':'pending','code':'depends_on_unmet','waits_for':'db (service_healthy)'")}, "shop/migrate",
	 "health_gate_failed", "jaco apply"},
	{"migration failed", {SEEN("migrate", "0", "n2", "'state':'failed','code':'restart_exhausted','message':'exited with status 3: no such table'"),
	  WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'")}, "shop/web",
	 "restart_exhausted", "jaco logs shop-migrate-0; jaco apply; jaco restart shop/migrate"},
	{"ends for want of its dependency", {SEEN("migrate", "0", "n2", STUCK("image_not_found", "manifest unknown")),
	  WEB(DOWN("container_exited", "exited with status 1: no such table"))}, "shop",
	 "image_not_found", "jaco apply"},
	{"waits for the end of what never ends", {SEEN("migrate", "0", "n2", RUNS),
	  WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'")}, "shop/web",
	 "depends_on_unmet", "jaco apply"},
	{"back at a revision whose job has not run", {WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'"),
	  PAUSED("exec: no such program")}, "shop-web-0",
	 "health_gate_failed", "jaco rollback shop --to 2; jaco apply"},
	{"a job that is done for the next revision", {WEB("'state':'pending','code':'depends_on_unmet','waits_for':'migrate (service_completed_successfully)'")}, "shop-web-0",
	 "depends_on_unmet", NULL},
	{"the one before it ends first", {WEB("'state':'pending','code':'prepared','message':'ready; waiting for the previous container to stop','waits_for':'its turn'")}, "shop",
	 "prepared", NULL},
	/* placement */
	{"constraint that no node meets", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3: 3 excluded by a constraint','near':'n1','hurdle':'constraint','unmet':'node.labels.disk == ssd'")}, "shop",
	 "constraint", "jaco node label n1 disk=ssd"},
	{"platform that no node has", {SHOP_BUILT, UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n1','hurdle':'constraint','unmet':'node.platform.arch == arm64'")}, "shop",
	 "platform", "jaco apply"},
	{"constraint that a label breaks", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node','near':'n1','hurdle':'constraint','unmet':'node.labels.old!=yes'")}, "shop",
	 "constraint", "jaco node label n1 old-"},
	{"constraint on a name", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node','near':'n1','hurdle':'constraint','unmet':'node.hostname==n9'")}, "shop",
	 "constraint", "jaco apply"},
	{"all nodes cordoned", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3: 3 cordoned','near':'n2','hurdle':'cordoned'")}, "shop",
	 "cordoned", "jaco node uncordon n2"},
	{"reservations too large", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'reservation'")}, "shop",
	 "reservation", "jaco apply"},
	{"reservations too large for a node whose DNS fails", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'reservation'"),
	  "/obs/node/n2/dns {'generation':1,'message':'port 53 is in use'}"}, "shop",
	 "reservation", "jaco apply"},
	{"host port on every node taken", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'host_port'")}, "shop",
	 "host_port", "jaco server add HOST"},
	{"one of each node at most", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3','near':'n2','hurdle':'max_per_node'")}, "shop",
	 "max_per_node", "jaco server add HOST; jaco scale shop/web N"},
	{"listed host is away", {UNPLACED("web", "0", "'code':'cannot_satisfy_host_placement','message':'hosts that cannot take it: n2','near':'n2','hurdle':'unreachable'"), LIVE("n2", "unreachable")}, "shop",
	 "node_unreachable", "jaco node remove n2 --force; jaco server replace n2 root@HOST"},
	{"nothing fits", {UNPLACED("web", "0", "'code':'no_eligible_node','message':'no eligible node of 3'")}, "shop",
	 "no_eligible_node", "jaco server add HOST"},
	/* nodes */
	{"node lost", {LIVE("n1", "unreachable")}, "shop",
	 "node_unreachable", "jaco node remove n1 --force; jaco server replace n1 root@HOST"},
	{"volume on a dead node", {LIVE("n3", "unreachable"), "/replica/shop/db/0 {'id':'shop-db-0','deployment':'shop','service':'db','phase':'pending',"
	  SINCE ",'code':'home_unreachable','message':'its data is on n3, which is unreachable','generations':[" GEN("n3", "s") "]}"}, "shop/db",
	 "node_unreachable", "jaco node remove n3 --force; jaco server replace n3 root@HOST"},
	{"engine stopped", {ENGINE("n1", "'state':'engine_unavailable','message':'no such socket'"),
	  WEB("'state':'degraded','code':'docker_error','message':'engine unavailable: no such socket','waits_for':'engine'")}, "shop",
	 "engine_unavailable", "systemctl start docker; systemctl start podman.socket"},
	{"disk full", {ENGINE("n1", "'state':'disk_full','message':'3 MiB are left'"),
	  WEB("'state':'pending','code':'image_pull_failed','message':'3 MiB are left','waits_for':'disk space'")}, "shop",
	 "disk_full", "jaco node disk n1"},
	{"disk full of build cache", {ENGINE("n1", "'state':'disk_full','message':'full','fault':{'code':'full_of_cache','values':{'node':'n1','mib':'900'}}")}, "n1",
	 "disk_full", "docker builder prune -af"},
	{"engine with a stuck volume", {ENGINE("n2", "'state':'ready','message':'docker info fails there; look for a stuck volume'")}, "n2",
	 "engine_mute", ""},
	{"log lines that do not arrive", {ENGINE("n2", "'state':'ready','logs':'log lines are delayed: http://10.0.0.9:4318/...: connection refused'")}, "n2",
	 "logs_failing", "systemctl reload jaco-hookd jaco-runtimed"},
	{"firewall not in force", {FIREWALL("n1", "'ready':false,'code':'isolation_unavailable','message':'nf_tables: not permitted'"),
	  WEB("'state':'pending','code':'isolation_pending','message':'firewall has not applied its subnet','waits_for':'firewall'")}, "shop",
	 "isolation_unavailable", "modprobe nf_tables; nft list tables"},
	{"node without mesh", {"/obs/node/n2/mesh {'state':'unavailable','message':'no WireGuard'}"}, "n2",
	 "mesh_unavailable", "modprobe wireguard; apt-get install wireguard-go"},
	{"UDP is blocked since the node joined", {"/obs/node/n2/mesh {'state':'ready','peers':[{'host':'n1','endpoint':'192.0.2.1:51820','hears':false,'silent':'2026-01-01T00:00:00Z'}]}"}, "n2",
	 "mesh_lost", "jaco mesh"},
	{"UDP is blocked", {"/obs/node/n2/mesh {'state':'ready','peers':[{'host':'n1','hears':false}]}"}, "n2",
	 "mesh_lost", "jaco mesh"},
	{"drain given up", {NODE("n2", "'intent':'cordoned','drain_code':'drain_timeout','drain_message':'shop-db-0 is still there'")}, "n2",
	 "drain_timeout", "jaco node drain n2; jaco node uncordon n2"},
	{"being drained", {NODE("n2", "'intent':'draining','drain_left':2")}, "n2",
	 "draining", NULL},
	{"cordoned", {NODE("n2", "'intent':'cordoned'")}, "n2",
	 "cordoned", "jaco node uncordon n2"},
	{"DNS cannot listen", {"/obs/node/n2/dns {'generation':1,'message':'port 53 is in use'}"}, "n2",
	 "dns_degraded", "jaco daemons"},
	{"host network where users are remapped", {WEB("'state':'pending','code':'docker_error','message':'engine: cannot share the host’s network namespace when user namespaces are enabled'")}, "shop",
	 "docker_error", "jaco apply"},
	{"another DNS server has the address", {"/obs/node/n1/dns {'generation':1,'message':'another program has 10.244.0.1:53; let it listen elsewhere'}",
	  WEB("'state':'pending','code':'isolation_pending','message':'dns has not applied its subnet','waits_for':'dns'")}, "shop",
	 "dns_degraded", ""},
	/* the ways in */
	{"domain leads elsewhere", {CERT("waiting", "shop.example.com resolves to 192.0.2.7, where another server responds; create an A record with 203.0.113.10")}, "shop.example.com",
	 "cert_waiting", ""},
	{"authority refuses", {CERT("failed", "too many certificates already issued")}, "shop",
	 "cert_failed", "jaco cert renew shop.example.com"},
	{"a certificate that a node cannot serve", {"/obs/node/n1/ingress {'generation':1,'refused':[{'domain':'shop.example.com','state':'refused',"
	  SINCE ",'message':'its key does not fit'}]}"}, "shop.example.com",
	 "cert_refused", "jaco cert renew shop.example.com"},
	{"a certificate whose file is missing", {ROUTE("'service':'web','port':8080,'tls':'cert','cert':'/etc/c.pem','key':'/etc/k.pem'"),
	  "/obs/node/n1/ingress {'generation':1,'refused':[{'domain':'shop.example.com','state':'refused'," SINCE ",'message':'/etc/c.pem: No such file'}]}"}, "shop",
	 "cert_refused", ""},
	{"a certificate whose key was not replaced", {ROUTE("'service':'web','port':8080,'tls':'cert','cert':'/etc/c.pem','key':'/etc/k.pem'"),
	  "/obs/node/n1/ingress {'generation':1,'refused':[{'domain':'shop.example.com','state':'outdated'," SINCE ",'message':'key mismatch'}]}"}, "shop",
	 "cert_outdated", ""},
	{"host firewall shuts the web out", {FIREWALL("n1", "'ready':true,'closed':[{'port':443,'protocol':'tcp','code':'host_firewall','message':'ufw drops it'}]")}, "shop.example.com",
	 "host_firewall", "jaco doctor --fix"},
	{"another web server", {"/obs/node/n1/ingress {'generation':1,'problems':[{'port':80,'protocol':'tcp','code':'port_in_use','message':'address in use'}]}"}, "shop.example.com",
	 "port_in_use", "ss -ltnp sport = :80; jaco node take-ports n1"},
	{"route in maintenance", {ROUTE("'service':'web','port':8080,'tls':'auto','maintenance':true")}, "shop.example.com",
	 "maintenance", "jaco maintenance shop off; jaco apply"},
	{"route to what does not run", {WEB(STUCK("image_not_found", "manifest unknown"))}, "shop.example.com/cart",
	 "image_not_found", "jaco apply"},
	{"published port taken", {"/tcproute/5432/tcp {'port':5432,'protocol':'tcp','deployment':'shop','service':'db','target_port':5432}",
	  "/obs/node/n1/ingress {'generation':1,'problems':[{'port':5432,'protocol':'tcp','code':'port_in_use'}]}"}, "shop",
	 "port_in_use", "jaco apply"},
	{"a port of a range taken", {"/tcproute/10000-20000/udp {'port':0,'first':10000,'last':20000,'protocol':'udp','deployment':'shop','service':'db','target_port':1}",
	  "/obs/node/n1/ingress {'generation':1,'problems':[{'port':10005,'partial':true,'protocol':'udp','code':'port_in_use'}]}"}, "shop",
	 "port_in_use", "jaco apply"},
	{"more ports than descriptors", {"/tcproute/10000-20000/udp {'port':0,'first':10000,'last':20000,'protocol':'udp','deployment':'shop','service':'db','target_port':1}",
	  "/obs/node/n1/ingress {'generation':1,'problems':[{'port':10000,'last':20000,'protocol':'udp','code':'port_unavailable','message':'too many for 1024 descriptors'}]}"}, "shop",
	 "port_unavailable", "jaco apply"},
	/* revisions */
	{"revision taken back", {SHOP("'undoes':2,"), "/rollout/shop/web {'deployment':'shop','service':'web','state':'rolled_back','to_revision':2,'done':0,'total':1,"
	  "'started':'2026-01-01T00:00:00Z','updated':'2026-01-01T00:00:00Z','code':'health_gate_failed','reason':'shop-web-0: unhealthy'}"}, "shop",
	 "health_gate_failed", "jaco apply"},
	{"rollout paused", {PAUSED("shop-web-0: unhealthy")}, "shop",
	 "health_gate_failed", "jaco rollback shop --to 2; jaco apply"},
	{"crashes again and again", {WEB(RUNS ",'crashes':3")}, "shop",
	 "crash_loop", "jaco logs shop-web-0; jaco apply"},
	{"loses packets", {"/obs/node/n2/mesh {'state':'ready','peers':[{'host':'n1','hears':true,'lossy':true,'loss_permille':400}]}"}, "n2",
	 "mesh_lossy", "jaco mesh"},
	{"a typo in jacod.yaml", {"/obs/node/n2/daemons {'config':'jacod.yaml:3:1: unknown key a; did you mean b?'}"}, "n2",
	 "config_invalid", "jaco doctor"},
	{"a daemon restarts", {"/obs/node/n2/daemons {'faults':[{'name':'dnsd','message':'jaco-dnsd keeps restarting: 5 times so far'}]}"}, "n2",
	 "daemon_fault", "journalctl -u jaco-dnsd"},
	{"a node comes and goes", {"/obs/node/n2/liveness {'state':'alive','outages':5}"}, "n2",
	 "node_flaps", "journalctl -u jaco-raftd"},
	{"a wrong clock", {"/obs/node/n2/liveness {'state':'alive','skew_ms':-90000}"}, "n2",
	 "clock_skew", "timedatectl"},
	{"a certificate from files has expired", {ROUTE("'service':'web','port':80,'tls':'cert','cert':'/c.pem','key':'/k.pem'"),
	  "/obs/node/n1/ingress {'generation':9,'files':[{'domain':'shop.example.com','state':'file'," SINCE ",'ends':'2026-01-02T00:00:00Z'}]}"}, "shop",
	 "cert_expiring", ""},
	{"being deleted", {SHOP("'deleting':true,")}, "shop",
	 "deleting", NULL},
};
/* clang-format on */
