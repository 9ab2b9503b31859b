# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2016
# Answers database.check; it follows common.sh and the recipe.  Each line of an answer is a field of database_state.
#
#   JACO_USER, JACO_PASSWORD  the login to try
#   JACO_ADDRESS              that of this container: the images trust connections from loopback addresses
#   JACO_CLIENTS              the addresses of the container whose activity counts, separated by commas
[ -z "${PG_MAJOR:-}" ] || PATH=/usr/lib/postgresql/$PG_MAJOR/bin:$PATH
long_seconds=5
recent_seconds=10
reading='select|show|set|reset|discard|rollback'

await() {
	"$@" >/dev/null 2>&1 </dev/null || fail "the server does not accept connections"
}

# The server looks for the database only after it has accepted the password.
login_postgres() {
	await is_ready
	unset PGHOSTADDR PGSERVICE PGSSLMODE PGOPTIONS
	export PGHOST="$JACO_ADDRESS" PGUSER="$JACO_USER" PGPASSWORD="$JACO_PASSWORD" PGPASSFILE=/nonexistent
	export PGDATABASE="${POSTGRES_DB:-$JACO_USER}" PGCONNECT_TIMEOUT=4 LC_ALL=C
	case $(sql -c '' 2>&1 && echo accepted) in
	*'password authentication failed'* | *'no password supplied'*) echo refused ;;
	*accepted | *'FATAL:  database "'*'" does not exist'* | *'permission denied for database'*) echo accepted ;;
	esac
}

# A password in a file of options would take precedence.
login_mysql() {
	client=$(find_program mariadb mysql) port=$(option port)
	case $(MYSQL_PWD=$JACO_PASSWORD "$client" --no-defaults --protocol=tcp --connect-timeout=4 --host="$JACO_ADDRESS" \
		${port:+"--port=$port"} --user="$JACO_USER" -e 'do 0' 2>&1 && echo accepted) in
	*accepted) echo accepted ;;
	*'ERROR 1045 '*) echo refused ;;
	esac
}

login_mongo() {
	shell=$(find_program mongosh mongo) port=$(option port)
	case $(HOME=/tmp "$shell" --quiet --norc --host "$JACO_ADDRESS" --port "${port:-27017}" admin --eval '
		function variable(name) { return typeof process == "object" ? process.env[name] : _getEnv(name); }
		if (db.auth(variable("JACO_USER"), variable("JACO_PASSWORD"))) print("accepted");' 2>&1 </dev/null) in
	*'Authentication failed'*) echo refused ;;
	*accepted) echo accepted ;;
	esac
}

# Only transactions that write get an id.  Behind a pooler, a statement has another address than its container.
activity_postgres() {
	connect
	sql <<-EOF
		set search_path = ''; set statement_timeout = '4s';
		with sessions as (
			select *, host(client_addr) = any(string_to_array('$JACO_CLIENTS', ',')) as is_own,
				query !~* '^\s*(;?\s*\$|($reading)\M)' as may_write
			from pg_stat_activity where pid <> pg_backend_pid() and backend_type = 'client backend'
		)
		select 'writes ' || txid_snapshot_xmax(txid_current_snapshot())
		union select 'open' from sessions where is_own and xact_start is not null
			or state = 'active' and query_start < now() - interval '$long_seconds s'
			and (backend_xid is not null or may_write and query !~* '^\s*copy\M.*\mto stdout')
		union select 'recent' from sessions where is_own and may_write
			and state_change > now() - interval '$recent_seconds s'
	EOF
}

# The server does not keep a session's last statement.  A host that has a name may be the container.
activity_mysql() {
	connect
	address="replace(substring(host, 1, length(host) - locate(':', reverse(host))), 'localhost', '127.0.0.1')"
	is_own="(host like '%:%' and (find_in_set($address, '$JACO_CLIENTS') or $address regexp '[g-z]'))"
	counters=$(sql -e "show global status where variable_name regexp
		'^Com_(insert|update|delete|replace|load|truncate|alter|create|drop|rename|optimize)'")
	sql -e "select concat('writes ', $(printf '%s\n' "$counters" | cut -f 2 | tr '\n' +) 0);
		select 'open' from information_schema.processlist
			left join information_schema.innodb_trx on trx_mysql_thread_id = id
			where id <> connection_id() and ($is_own and (trx_id is not null or info is not null)
			or command in ('Query', 'Execute') and time >= $long_seconds
			and lower(info) not regexp '^[[:space:]]*($reading)') limit 1;
		select 'recent' from information_schema.processlist where $is_own and time < $recent_seconds limit 1"
}
