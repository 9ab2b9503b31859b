# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2034
# The steps of single.sh for PostgreSQL.  A complete load and a copy are databases that allow no connections, so dumps
# leave them out.  The exchange renames two databases in one transaction.

has_database() {
	answer=$(echo "select 1 from pg_database where datname = :'name'" | catalog -v name="$1") || exit
	[ "$answer" ]
}

# The script of an earlier runtimed may still be running.  A lock of the server needs a session, and one in template1
# makes every CREATE DATABASE fail.  So lock a directory that each container has, until this shell ends.
run_step() {
	if [ "$step" != copies ] && command -v flock >/dev/null; then
		[ "$step" = exchange ] || disconnect_aside
		exec 9</
		flock 9
	fi
	"${step}_step"
}

disconnect_aside() {
	echo "select pg_terminate_backend(pid) from pg_stat_activity where datname = :'aside'" |
		catalog -v aside="$aside" >/dev/null
}

discard_step() {
	catalog -v aside="$aside" >/dev/null <<-'EOF'
		select format('alter database %I is_template false allow_connections false', datname),
			format('select pg_terminate_backend(pid) from pg_stat_activity where datid = %s', oid),
			format('drop database %I', datname)
			from pg_database where datname = :'aside' and datconnlimit <> -2 \gexec
		drop database if exists :"aside";
	EOF
}

# These belong to the old content.  Left there, they would keep WAL until a disk is full.
require_no_replication() {
	reason=$(catalog -v target="$target" <<-'EOF'
		select 'the replication slot ' || slot_name from pg_replication_slots where database = :'target';
		select exists (select from pg_class where relname = 'pg_subscription') as can_subscribe \gset
		\if :can_subscribe
		select 'the subscription ' || subname from pg_subscription
			join pg_database d on d.oid = subdbid where datname = :'target';
		\endif
	EOF
	)
	[ -z "$reason" ] || refuse "$(echo "$reason" | head -n 1) cannot follow the new content. Drop it first"
}

prepare_step() {
	if has_database "$copy"; then
		echo server
		return
	fi
	[ -z "$earlier" ] || has_database "$earlier" || refuse_without_copy
	require_no_replication
	discard_step
	if [ "$earlier" ]; then echo server; else echo dump; fi
}

# Only superusers can connect meanwhile.  The last commit flushes all earlier ones, and waits for a standby.
load_step() {
	IFS= read -r line || true
	[ "$line" = "$header" ] || fail "the dump is incomplete"
	roles='' preamble='' absent='' is_archive=false scratch=template1 data=/dev omissions=null options=$PGOPTIONS
	edits='1,/^CREATE DATABASE /s/^\(CREATE DATABASE .*\);$/\1 CONNECTION LIMIT 0;/
	'
	edit_restrictions
	read_roles ''
	PGOPTIONS="$options -c timescaledb.restoring=on -c synchronous_commit=off"
	run_script template1
	PGDATABASE=$aside
	finish_database
	finish_configuration
	PGDATABASE=template1 PGOPTIONS="$options -c synchronous_commit=on"
	catalog -v aside="$aside" <<-'EOF'
		select format('alter database %I allow_connections false connection limit %s', datname,
			case datconnlimit when 0 then -1 else datconnlimit end) from pg_database where datname = :'aside' \gexec
	EOF
	[ -z "$missing" ] || printf 'omitted %s\n' "$missing"
}

# A rename blocks new sessions, and then waits five seconds for the others to end.
rename_databases() {
	PGAPPNAME=$aside PGOPTIONS="$PGOPTIONS -c synchronous_commit=on -c lock_timeout=30s" \
		catalog -1 -f - -v target="$target" -v source="$source" -v copy="$copy" <<-'EOF' &
		select format('alter database %I rename to %I', datname, :'copy'),
			format('alter database %I allow_connections false', :'copy')
			from pg_database where datname = :'target' \gexec
		alter database :"source" rename to :"target";
		alter database :"target" allow_connections true;
	EOF
	while kill -0 $! 2>/dev/null; do
		catalog -v aside="$aside" >/dev/null 2>&1 <<-'EOF' || true
			select pg_terminate_backend(client.pid) from pg_stat_activity client
				join pg_locks on classid = 'pg_database'::regclass and objid = client.datid
				join pg_stat_activity own on own.pid = pg_locks.pid
				where own.application_name = :'aside' and mode = 'AccessExclusiveLock'
		EOF
		sleep 0.05 2>/dev/null || sleep 1
	done
	wait $!
}

exchange_step() {
	source=${earlier:-$aside}
	if has_database "$source"; then
		said=$(rename_databases 2>&1) || ! has_database "$source" ||
			refuse "$(printf '%s\n' "${said#*ERROR:  }" | tr '\n' ' ')"
	elif ! has_database "$copy"; then
		require_repetition
	fi
	! has_database "$copy" || echo kept
	# TimescaleDB does not restart the scheduler of a database by itself.
	PGDATABASE=$target catalog >/dev/null 2>&1 <<-'EOF' || true
		select format('select %s.timescaledb_post_restore()', extnamespace::regnamespace) from pg_extension
			where extname = 'timescaledb' \gexec
	EOF
}

copies_step() {
	case $PGUSER in *[!A-Za-z0-9_]*) user="\"$(printf %s "$PGUSER" | sed 's/[\\"$`]/\\&/g')\"" ;; *) user=$PGUSER ;; esac
	[ "${PGPORT:-5432}" = 5432 ] || user="$user -p $PGPORT"
	echo "select datname, 'sh', '-c', :'command' || datname from pg_database where datname like :'pattern' order by 1" |
		catalog -F '	' -v pattern="jaco-before-%-$suffix" \
			-v command="$(print_assignment PGPASSWORD POSTGRES_PASSWORD)dropdb ${PGHOST:+-h $PGHOST }-U $user "
}
