# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# PostgreSQL and its variants.  The dump is a script for psql: the roles, then each database with its CREATE DATABASE.
# pg_dumpall would leave out the settings of the database "postgres", or drop the role that loads it.
# section.c reads the dump too.
header='-- JACO dump of PostgreSQL, format 1'
end_of_roles='-- JACO: end of roles'
extension='-- JACO: extension' # before the roles: the number of its database, its name and its version
scratch=jaco_restore           # the database that load connects to while it replaces all others
omissions=jaco-not-restored.txt

sql() {
	psql -X -w -qAt -v ON_ERROR_STOP=1 "$@"
}

# Run a query.  The empty path keeps the superuser from calling a function or an operator of the application.
query_catalog() {
	sql -F ' ' -c "set search_path = ''; $1"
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

# Run the command once for each database, which is then in PGDATABASE.  One that single.sh loads does not count.
for_each_database() {
	names=$(query_catalog "select datname from pg_database where datallowconn and datconnlimit <> -2
		and datname <> 'template0' and datname !~ '^jaco_load_[0-9_]+\$' order by 1")
	printf '%s\n' "$names" | while IFS= read -r PGDATABASE; do
		"$@" </dev/null || exit
	done
}

# A minimal image may lack pg_dumpall, which is only needed for roles and tablespaces.
dump_roles() {
	if command -v pg_dumpall >/dev/null; then
		pg_dumpall -w --globals-only -l template1
	elif [ "$(query_catalog "select count(*) from (select oid from pg_roles where rolname <> 'jaco_standby'
		union all select oid from pg_tablespace) own where oid >= 16384")" != 0 ]; then
		fail "the image has no pg_dumpall, so the roles cannot be saved"
	fi
}

dump_extensions() {
	number=$((number + 1))
	query_catalog "select '$extension $number', extname, extversion from pg_extension
		where extname || extversion ~ '^[A-Za-z0-9_.+-]+\$' order by 2"
}

# pg_dump leaves them out, and no statement sets them.  An application's migration may drop or update its extension.
dump_extension_owners() {
	query_catalog "select format('WITH e AS (UPDATE pg_extension e SET extowner = r.oid FROM pg_roles r '
		'WHERE extname = %L AND rolname = %L RETURNING e.tableoid AS class, e.oid AS id, extowner), '
		'o AS (DELETE FROM pg_shdepend USING e, pg_database d WHERE datname = current_database() '
		'AND (dbid, classid, objid, deptype) = (d.oid, class, id, ''o'')) '
		'INSERT INTO pg_shdepend SELECT d.oid, class, id, 0, ''pg_authid''::regclass, extowner, ''o'' '
		'FROM e, pg_database d WHERE datname = current_database();', extname, rolname)
		from pg_extension join pg_roles r on r.oid = extowner where not rolsuper order by 1"
}

# No row can look like the line with the number, because COPY doubles a backslash.  A later version may reserve a name.
dump_database() {
	number=$((number + 1))
	printf '%s\n' "\\set jaco_database $number"
	pg_dump -w --create --quote-all-identifiers && dump_extension_owners
}

# $1, if given, prints more lines for the preamble.
dump() {
	number=0
	preamble=$(print_preamble)
	more=$("${1:-true}")
	echo "$header"
	printf '%s\n' "$preamble" "$more" | sed -n "/./s/^/$own_line/p"
	for_each_database dump_extensions
	dump_roles
	echo "$end_of_roles"
	for_each_database dump_database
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

# pg_dump creates an extension in its default version.  Add a command to $edits that asks for the dumped one, or add
# that to $absent.  The rows of TimescaleDB's catalog fit only the version that wrote them.
choose_version() { # number of the database, name, version
	case $1$2$3 in *[!A-Za-z0-9_.+-]*) return ;; esac
	case $(sql -d $scratch -c "select version = default_version from pg_available_extension_versions
		join pg_available_extensions using (name) where name = '$2' and version = '$3'" </dev/null) in
	t) ;;
	f) edits="$edits
		/^\\\\set jaco_database $1\$/,/^CREATE [FPTV]/s/^\\(CREATE EXTENSION IF NOT EXISTS \"*$2\"* .*\\);\$/\\1 VERSION '$3';/
		" ;;
	*)
		[ "$2" != timescaledb ] || fail "the backup needs $2 $3, which the image lacks. Use an image that has it"
		case $absent in *" $2 $3"*) ;; *) absent="${absent:+$absent,} $2 $3" ;; esac
		;;
	esac
}

# Read the dump up to the end of the roles, into $preamble and $roles.  The superuser $1 exists already, and keeps the
# password that the service sets now.  The role of a standby belongs to the data that was dumped.  Since version 16,
# which writes INHERIT in every grant of a role, the grantor must itself be a member of that role.
read_roles() {
	while IFS= read -r line && [ "$line" != "$end_of_roles" ]; do
		case $line in
		"$extension "*" "*" "*)
			line=${line#"$extension "} name=${line#* }
			choose_version "${line%% *}" "${name%% *}" "${line##* }"
			continue
			;;
		"$own_line"*)
			preamble="$preamble${line#"$own_line"}
"
			continue
			;;
		"CREATE ROLE $1;" | "CREATE ROLE jaco_standby;" | "ALTER ROLE jaco_standby "*) continue ;;
		"ALTER ROLE $1 WITH "*" PASSWORD '"*) [ -z "$password" ] || line="${line%% PASSWORD \'*};" ;;
		"GRANT "*" INHERIT "*) ;;
		"GRANT "*" GRANTED BY "*";") line="${line% GRANTED BY *};" ;;
		esac
		roles="$roles$line
"
	done
}

# A dump runs with an empty search_path, and since version 17 so does every CREATE INDEX.  A function that names
# something without its schema then fails in an index, a view or a constraint.  So each function gets a path of its
# own until the end of the load.  The dump's own statements keep the empty one, so nobody can redirect their names.
lend_paths=$(tr '\n\t' '  ' <<'SQL'
drop schema if exists jaco_restore cascade; create schema jaco_restore;
create function jaco_restore.lend() returns event_trigger language plpgsql set search_path = pg_catalog as $$
declare f record; begin
	for f in select p.oid::regprocedure::text as name, concat_ws(', ', pronamespace::regnamespace,
			(select nullif(reset_val, '') from pg_settings where name = 'search_path'),
			(select string_agg(substr(s, 13), ', ') from pg_db_role_setting, unnest(setconfig) s
				where s like 'search_path=_%' and setdatabase in
					(0, (select oid from pg_database where datname = current_database()))),
			(select string_agg(distinct extnamespace::regnamespace::text, ', ') from pg_extension
				where extnamespace >= 16384), 'public, jaco_restore') as path
		from pg_proc p join pg_language l on l.oid = prolang
		where lanname not in ('c', 'internal') and prokind = 'f'
			and coalesce(proconfig::text, '') not like '%search_path=%' and p.oid in (
			select objid from pg_event_trigger_ddl_commands()
				where classid = 'pg_proc'::regclass and not in_extension
			union all select d.objid from pg_event_trigger_ddl_commands() c
				join pg_depend d on (d.refclassid, d.refobjid) = (c.classid, c.objid)
				where d.classid = 'pg_proc'::regclass and deptype = 'e')
	loop
		execute format('select set_config(%L, %L, true); alter function %s set search_path from current;
			set local search_path = pg_catalog', 'search_path', f.path, f.name);
	end loop;
end $$;
create event trigger jaco_restore on ddl_command_end when tag in ('CREATE FUNCTION', 'CREATE EXTENSION')
	execute procedure jaco_restore.lend();
SQL
)

# ANALYZE calls the functions of indexes too.  The event triggers of the application must not see the changes.
finish_database() {
	sql -c analyze >/dev/null 2>&1 || true
	sql <<-'EOF'
		set session_replication_role = replica; set search_path = '';
		drop schema if exists jaco_restore cascade;
		select format('alter function %s reset search_path', oid::regprocedure) from pg_proc
			where proconfig::text like '%public, jaco_restore"%' \gexec
	EOF
}

# Print what the failed statement $1 makes, or fail if rows may depend on it.
name_omission() {
	set -f
	# shellcheck disable=SC2086
	set -- $(printf %s "$1" | tr -d '"')
	case $* in
	'CREATE EXTENSION IF NOT EXISTS '*) echo "extension $6" ;;
	'CREATE INDEX '*) echo "index $3" ;;
	'CREATE UNIQUE INDEX '*) echo "unique index $4" ;;
	'CREATE VIEW '*) echo "view $3" ;;
	'CREATE OR REPLACE VIEW '*) echo "view $5" ;;
	'CREATE MATERIALIZED VIEW '* | 'REFRESH MATERIALIZED VIEW '*) echo "view ${4%;}" ;;
	'CREATE FUNCTION '* | 'CREATE TRIGGER '* | 'CREATE RULE '* | 'CREATE STATISTICS '*)
		echo "$(echo "$2" | tr '[:upper:]' '[:lower:]') ${3%%\(*}"
		;;
	'ALTER TABLE '*' ADD CONSTRAINT '*) set -- "$*" && set -- "${1#* ADD CONSTRAINT }" && echo "constraint ${1%% *}" ;;
	'GRANT '*' ON '* | 'REVOKE '*' ON '*) set -- "$*" && set -- "${1#* ON * }" && echo "grants on ${1%%[ (]*}" ;;
	'ALTER DEFAULT PRIVILEGES '*) echo 'default privileges' ;;
	'ALTER '*' OWNER TO '* | 'ALTER INDEX '* | 'ALTER TABLE '*' CLUSTER ON '* | 'COMMENT ON '*) ;;
	*) return 1 ;;
	esac
}

# Print the reason, and end psql, which would take the rows of a missing table for statements.
abort_load() {
	kill -PIPE "$psql" 2>/dev/null || true # the shell would report any other signal
	printf '%s\n' "${absent:+the image lacks$absent (if unused, DROP EXTENSION in the source): }$1"
	exit 1
}

# Decide about the error that psql has reported last.  A lack of memory or disk space is no property of the backup.
judge_error() {
	[ "$error" ] || return 0
	case $is_archive$error in
	true'42704: role "'*) ;; # an archive has no roles
	*'42704: unrecognized configuration parameter "transaction_timeout"') ;; # dumps set it since version 17
	*)
		case $error in 5[378]* | XX*) abort_load "${error#*: }" ;; esac
		name=$(name_omission "$statement") || abort_load "${error#*: }"
		printf '%s\n' "-- ${error#*: }" "$statement" '' >>"$data/$omissions"
		if printf '%s\n' "$accepted" | grep -qxF -e "${name:-owners or comments}"; then
			has_accepted=1
		elif [ "$name" ] || [ -z "$has_accepted" ]; then # else it belongs to what was accepted
			reason=${reason:-${error#*: }}
			case ", $names, " in *", $name, "*) ;; *) names=${names:+$names${name:+, }}$name ;; esac
		fi
		;;
	esac
	error='' statement=
}

# Read the process id and the output of psql.  Print what is missing; or fail, and print why.
judge_load() {
	read -r psql
	error='' statement='' names='' reason='' has_accepted='' last=
	while IFS= read -r line; do
		case $line in
		psql:*': ERROR:  '*) judge_error && error=${line#*: ERROR:  } ;;
		psql:*': STATEMENT:  '*) statement=${line#*: STATEMENT:  } ;;
		psql:*': FATAL:  '* | psql:*': PANIC:  '* | psql:*': error: '*) judge_error && abort_load "${line#psql:*: }" ;;
		'end of dump') judge_error ;;
		*) [ -z "$statement" ] || statement="$statement
$line" ;;
		esac
		case $statement in COPY* | CREATE*' TABLE '*'(') judge_error ;; esac
		last=$line
	done
	judge_error
	[ "$last" = 'end of dump' ] || abort_load "the dump is incomplete"
	[ "$reason" ] || return 0
	[ ${#names} -le 110 ] || names="$(printf %.110s "$names" | sed 's/, [^,]*$//') and more"
	printf '%s (%.80s)\n' "cannot make ${names:-owners or comments}" "${absent:+the image lacks$absent: }$reason"
}

# Run the script on standard input in the database $1, and set $missing.
run_script() {
	# shellcheck disable=SC2016
	missing=$({ printf %s "$roles" && cat; } | LC_ALL=C sed "$edits"'
		/^\\connect /,/^SELECT pg_catalog.set_config(.search_path/{
			/^SELECT pg_catalog.set_config(.search_path/a\
'"$lend_paths
		}" | LC_ALL=C PGOPTIONS="$PGOPTIONS -c lc_messages=C" sh -c 'echo $$ && exec "$@" 2>&1' sh \
		psql -X -w -qb -v VERBOSITY=verbose -o /dev/null -f - -d "$1" | judge_load) || fail "$missing"
}

load_script() {
	clear_server >/dev/null
	read_roles "$(sql -d $scratch -c 'select quote_ident(user)')"
	run_script $scratch
	sql -c "drop database $scratch"
}

# The archive of pg_dump -Fc has one database and no roles.
load_archive() {
	is_archive=true
	missing=$({ printf PGDMP && cat; } | { pg_restore --clean --if-exists --create -f - && printf '%s\n' '\echo end of dump'; } |
		{ run_script template1 && printf %s "$missing"; })
}

# pg_dump writes these lines since August 2025.  Add a command to $edits that removes them for an older psql.
edit_restrictions() {
	printf '%s\n' '\restrict a' | sql >/dev/null 2>&1 ||
		edits=$edits'/^\\\(un\)\{0,1\}restrict [A-Za-z0-9]\{63\}$/d
		'
}

# With timescaledb.restoring, TimescaleDB neither runs its jobs nor intercepts commands.  Other servers ignore it.
load() {
	data=$(sql -c 'show data_directory')
	require_volume "$data"
	start=$(dd bs=1 count=5 2>/dev/null)
	[ "$start" = PGDMP ] || { IFS= read -r line && [ "$start$line" = "$header" ]; } || fail_format PostgreSQL
	roles='' preamble='' edits='' absent='' is_archive=false
	PGOPTIONS="$PGOPTIONS -c synchronous_commit=off" # the load ends with a checkpoint
	edit_restrictions
	rm -f "$data/$omissions"
	sql -c 'set timescaledb.restoring = on; alter role all set timescaledb.restoring = on'
	if [ "$start" = PGDMP ]; then load_archive; else load_script; fi
	for_each_database finish_database
	sql -c 'alter role all reset timescaledb.restoring'
	finish_configuration
	sql -c checkpoint
	[ -z "$lost" ] || { echo "--$lost" >>"$data/$omissions"; } 2>/dev/null || true
	[ ! -e "$data/$omissions" ] || chown "$(stat -c %u:%g "$data")" "$data/$omissions" || true
	[ -z "$missing" ] || fail_partly "$missing"
}

# Tables of extensions do not count, nor do the default databases while they are empty.
check() {
	sizes=$(for_each_database query_catalog "select count(*), coalesce(sum(pg_total_relation_size(oid)), 0)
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
	lost=$(sed -n '$s/^--\(; not carried over:\)/\1/p' "$(sql -c 'show data_directory')/$omissions" 2>/dev/null) || true
	echo "$(report $databases $tables table $bytes)$lost"
}
