# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# PostgreSQL and its variants.  The dump is a script for psql: the roles, then each database with its CREATE DATABASE.
# pg_dumpall would leave out the settings of the database "postgres", or drop the role that loads it.
header='-- JACO dump of PostgreSQL, format 1'
end_of_roles='-- JACO: end of roles'
scratch=jaco_restore # the database that load connects to while it replaces all others

sql() {
	psql -X -w -qAt -v ON_ERROR_STOP=1 "$@"
}

is_ready() {
	is_final_server || return 1
	if lock=$(cat "${PGDATA:-/var/lib/postgresql/data}/postmaster.pid"); then
		PGPORT=$(echo "$lock" | sed -n 4p) PGHOST=$(echo "$lock" | sed -n 5p)
		export PGPORT PGHOST
	fi
	pg_isready -U postgres
}

# Variables for clients may come from a file that the application shares, and name another server or user.
connect() {
	find_program pg_dump >/dev/null
	client_user=${PGUSER:-} password=$(setting POSTGRES_PASSWORD)
	unset PGHOST PGHOSTADDR PGSERVICE PGSSLMODE PGCLIENTENCODING
	export PGDATABASE=template1 PGPASSWORD="${password:-${PGPASSWORD:-}}"
	export PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0 -c client_min_messages=error'
	await is_ready
	reason=
	for host in "${PGHOST:-}" 127.0.0.1; do
		for user in "$(setting POSTGRES_USER)" postgres "$client_user"; do
			[ "$user" ] || continue
			export PGHOST="$host" PGUSER="$user"
			answer=$(sql -c 'show is_superuser' 2>&1) && [ "${answer##*[!a-z]}" = on ] && return
			reason=${reason:-${answer##*FATAL:  }}
		done
	done
	fail "cannot log in as a superuser with POSTGRES_USER and POSTGRES_PASSWORD: ${reason#off}"
}

# Run the command once for each database, which is then in PGDATABASE.
for_each_database() {
	names=$(sql -c "select datname from pg_database where datallowconn and datconnlimit <> -2
		and datname <> 'template0' order by 1")
	printf '%s\n' "$names" | while IFS= read -r PGDATABASE; do
		"$@" </dev/null || exit
	done
}

# A minimal image may lack pg_dumpall, which is only needed for roles and tablespaces.
dump_roles() {
	if command -v pg_dumpall >/dev/null; then
		pg_dumpall -w --globals-only -l template1
	elif [ "$(sql -c "select count(*) from (select oid from pg_roles where rolname <> 'jaco_standby'
		union all select oid from pg_tablespace) own where oid >= 16384")" != 0 ]; then
		fail "the image has no pg_dumpall, so the roles cannot be saved"
	fi
}

dump() {
	echo "$header"
	dump_roles
	echo "$end_of_roles"
	for_each_database pg_dump -w --create
	printf '%s\n' '\echo end of dump'
}

# Remove the databases, tablespaces and roles that the entry point and the init scripts created.
clear_server() {
	sql -c "create database $scratch template template0"
	sql -d $scratch <<-'EOF'
		select format('alter database %I is_template false allow_connections false', datname),
			format('select pg_terminate_backend(pid) from pg_stat_activity where datid = %s', oid),
			format('drop database %I', datname)
			from pg_database where datname not in ('template0', current_database()) \gexec
		select format('drop tablespace %I', spcname) from pg_tablespace where oid >= 16384 \gexec
		select format('drop owned by %I', rolname) from pg_roles where oid >= 16384 and rolname <> user \gexec
		select format('drop role %I', rolname) from pg_roles where oid >= 16384 and rolname <> user \gexec
	EOF
}

# Copy the roles from the dump.  The superuser exists already, and keeps the password that the service sets now.
# The role of a standby belongs to the data that was dumped.
copy_roles() {
	while IFS= read -r line && [ "$line" != "$end_of_roles" ]; do
		case $line in
		"CREATE ROLE $1;" | "CREATE ROLE jaco_standby;" | "ALTER ROLE jaco_standby "*) continue ;;
		"ALTER ROLE $1 WITH "*" PASSWORD '"*) [ -z "$password" ] || line="${line%% PASSWORD \'*};" ;;
		esac
		printf '%s\n' "$line"
	done
}

load_script() {
	clear_server >/dev/null
	superuser=$(sql -d $scratch -c 'select quote_ident(user)')
	last=$({ copy_roles "$superuser" && cat; } | sql -d $scratch -o /dev/null)
	[ "$last" = 'end of dump' ] || fail "the dump is incomplete"
	sql -c "drop database $scratch"
}

# The archive of pg_dump -Fc has one database and no roles, so it may name roles that do not exist.
load_archive() {
	errors=$({ printf PGDMP && cat; } | LC_ALL=C PGOPTIONS="$PGOPTIONS -c lc_messages=C" \
		pg_restore -w --clean --if-exists --create -d template1 2>&1) && return
	missing='ERROR:  role ".*" does not exist$'
	! echo "$errors" | grep -E '^pg_restore: (error:|\[)' | grep -vE "$missing|Error (while|from TOC)" >&2 || exit 1
	echo "$errors" | grep -q 'errors ignored on restore' || fail "$errors"
	echo "$errors" | grep -o "$missing" | sort -u | sed 's/^ERROR: /warning:/' >&2
}

# With timescaledb.restoring, TimescaleDB neither runs its jobs nor intercepts commands.  Other servers ignore it.
load() {
	require_volume "$(sql -c 'show data_directory')"
	start=$(dd bs=1 count=5 2>/dev/null)
	[ "$start" = PGDMP ] || { IFS= read -r line && [ "$start$line" = "$header" ]; } || fail_format PostgreSQL
	sql -c 'set timescaledb.restoring = on; alter role all set timescaledb.restoring = on'
	if [ "$start" = PGDMP ]; then load_archive; else load_script; fi
	sql -c 'alter role all reset timescaledb.restoring'
	for_each_database sql -c analyze
	sql -c checkpoint
}

# Tables of extensions do not count, nor do the default databases while they are empty.
check() {
	sizes=$(for_each_database sql -F ' ' -c "select count(*), coalesce(sum(pg_total_relation_size(oid)), 0)
		from pg_class where relkind = 'r' and oid >= 16384
		and oid not in (select objid from pg_depend where classid = 'pg_class'::regclass and deptype = 'e')
		having count(*) > 0 or current_database() not in ('postgres', 'template1')")
	databases=0 tables=0 bytes=0
	# shellcheck disable=SC2086
	set -- $sizes
	while [ $# -gt 0 ]; do
		databases=$((databases + 1)) tables=$((tables + $1)) bytes=$((bytes + $2))
		shift 2
	done
	report $databases $tables table $bytes
}
