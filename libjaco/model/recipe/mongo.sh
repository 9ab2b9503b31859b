# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2016
# MongoDB without a replica set.  The dump is the archive of mongodump, which includes users and roles.

# The scripts run in mongosh and in the shell of older images.  Both hide the password from the list of processes.
evaluate() {
	"$shell" --quiet --norc --host 127.0.0.1 --port "$port" ${user:+-u "$user" -p "$password"} admin --eval "
		function must(reply) { if (!reply.ok) throw new Error(reply.errmsg); return reply; }
		function databases() {
			return must(db.adminCommand({listDatabases: 1})).databases.map(d => db.getSiblingDB(d.name))
				.filter(d => d.getName() != 'local' && d.getName() != 'config');
		}
		function collections(d) {
			return d.getCollectionInfos({type: {\$ne: 'view'}}).map(c => c.name).filter(n => !/^system[.]/.test(n));
		}
		$1" </dev/null
}

# Print the last line that the script $1 prints.
query() {
	answer=$(evaluate "$1" 2>&1) || fail "$(echo "$answer" | grep -m 1 Error || echo "$answer")"
	echo "$answer" | tail -n 1
}

# The tools read the password from standard input, where other users cannot see it.
tool() {
	printf '%s\n' "$password" | "$@" --host 127.0.0.1 --port "$port" ${user:+-u "$user" --authenticationDatabase admin}
}

is_ready() {
	is_final_server && "$shell" --quiet --norc --host 127.0.0.1 --port "$port" --eval 'quit(0)'
}

# Use the variables that begin with $1, or else $2.  Unlike the list of databases, the query fails for a user who may
# see only some of them.
log_in() {
	user=$(setting "$1_INITDB_ROOT_USERNAME") password=$(setting "$1_INITDB_ROOT_PASSWORD")
	[ "$user" ] || user=$(setting "$2_INITDB_ROOT_USERNAME")
	[ "$password" ] || password=$(setting "$2_INITDB_ROOT_PASSWORD")
	kind=$(query 'must(db.adminCommand({getCmdLineOpts: 1})); var hello = db.isMaster();
		print(hello.setName || hello.isreplicaset ? "replica" : "single")' 2>&1)
}

# MongoDB's own image prefers the variables that begin with MONGODB, and Docker's ignores them.
connect() {
	find_program mongodump >/dev/null
	shell=$(find_program mongosh mongo)
	port=$(option port)
	port=${port:-27017}
	export HOME=/tmp # mongosh writes there
	await is_ready
	log_in MONGO MONGODB || log_in MONGODB MONGO || log_in MONGO MONGO ||
		fail "cannot log in with MONGO_INITDB_ROOT_USERNAME and MONGO_INITDB_ROOT_PASSWORD: $kind"
	[ "$kind" = single ] || fail "a replica set cannot be restored from a dump. Back up its volume with stop: auto"
}

# The server counts a write only when it has ended.
list_writes() {
	query 'var top = must(db.adminCommand({top: 1})).totals, own = /^(config|local)[.]/;
		print(JSON.stringify([databases().map(d => collections(d).sort()),
			Object.keys(top).sort().filter(n => !own.test(n) && top[n].writeLock && Number(top[n].writeLock.count))
				.map(n => n + " " + top[n].writeLock.count),
			must(db.currentOp({op: {$in: ["insert", "update", "remove"]}})).inprog.filter(o => !own.test(o.ns))
				.map(o => "" + o.microsecs_running)]))'
}

# The lock of fsyncLock() would stop the application, and outlive a dump that is killed.
dump() {
	dump_unless_written list_writes tool mongodump --archive
}

# mongorestore keeps documents and users that exist, so remove what the init scripts created.  The root user stays,
# with the password that the service sets now.
load() {
	data=$(query 'var storage = must(db.adminCommand({getCmdLineOpts: 1})).parsed.storage;
		print(storage && storage.dbPath || "/data/db")')
	require_volume "$data"
	query 'var me = must(db.adminCommand({connectionStatus: 1})).authInfo.authenticatedUsers[0] || {};
		databases().filter(d => d.getName() != "admin").forEach(d => must(d.dropDatabase()));
		collections(db).forEach(name => db.getCollection(name).drop());
		db.getCollection("system.users").find().toArray().filter(u => u.user != me.user || u.db != me.db)
			.forEach(u => must(db.getSiblingDB(u.db).runCommand({dropUser: u.user})));
		db.getCollection("system.roles").find().toArray()
			.forEach(r => must(db.getSiblingDB(r.db).runCommand({dropRole: r.role})))' >/dev/null
	# A user other than root may open only a pipe of its own by name.
	log=$(cat | tool mongorestore --archive=/dev/fd/3 --stopOnError --bypassDocumentValidation 3<&0 2>&1) ||
		fail "$(echo "$log" | grep -m 1 Failed: | cut -f 2- | grep . || echo "$log" | tail -n 1)"
	! echo "$log" | grep -E ' [1-9][0-9]* document.s. failed' >&2 || exit 1
	query 'must(db.adminCommand({fsync: 1}))' >/dev/null
}

check() {
	found=$(query 'var all = databases().filter(d => collections(d).length);
		print([all.length, all.reduce((n, d) => n + collections(d).length, 0),
			all.reduce((n, d) => n + Math.round(Number(must(d.stats()).dataSize)), 0)].join(" "))')
	# shellcheck disable=SC2086
	set -- $found
	report "$1" "$2" collection "$3"
}
