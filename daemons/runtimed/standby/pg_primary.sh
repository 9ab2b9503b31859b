# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2016
# Runs in the container of a PostgreSQL service, after the recipe's common.sh and postgres.sh.
# usage: sh -c SCRIPT sh ACTION MOUNTS NAME [ARGUMENT]
#
# NAME identifies a standby: it is its application_name and its slot.  The primary waits for it while
# synchronous_standby_names is "NAME, jaco_round_N".  No standby has the second name: it stores the round, in the same
# durable write that starts the waiting.
action=$1 volumes=$2 name=$3 argument=${4:-}
follow_volumes
role=jaco_standby
rule="host replication $role all scram-sha-256"

# A session in template1 would block CREATE DATABASE.  Without the logs, no password gets into them.
login() {
	connect
	[ "$(sql -c 'show server_version_num')" -ge 130000 ] ||
		fail "a standby needs PostgreSQL 13 or later. Upgrade the database"
	[ "$(sql -c 'select pg_is_in_recovery()')" = f ] ||
		fail "the database is a replica of another server, so it cannot have a standby"
	PGDATABASE=$(sql -c "select datname from pg_database where datallowconn and datconnlimit <> -2
		order by datname <> 'postgres', datname = 'template1', oid limit 1")
	for setting in search_path=pg_catalog standard_conforming_strings=on lock_timeout=5s log_statement=none \
		log_duration=off log_min_duration_statement=-1 log_min_duration_sample=-1 log_transaction_sample_rate=0 \
		log_min_error_statement=panic track_activities=off pg_stat_statements.track=none pgaudit.log=none; do
		PGOPTIONS="$PGOPTIONS -c $setting"
	done
	export PGDATABASE PGAPPNAME="$1"
}

# The statements that drop the slots for which the condition $1 holds.
print_drop() {
	echo "select pg_terminate_backend(active_pid), pg_sleep(0.3) from pg_replication_slots where active and $1;"
	echo "select pg_drop_replication_slot(slot_name) from pg_replication_slots where $1 ${2:-};"
}

# Run the script $2 as the owner of the file $1, which is its $0.  With cap_drop, root may only be able to step down.
as_owner() {
	if [ "$(id -u)" = 0 ] && program=$(command -v gosu || command -v su-exec); then
		"$program" "$(stat -c %u:%g "$1")" sh -c "$2" "$1"
	else
		sh -c "$2" "$1"
	fi
}

# Replace the file $1 with stdin, and keep its owner and mode.
replace() {
	as_owner "$1" 'cp -p "$0" "$0.jaco" && cat >"$0.jaco" && sync "$0.jaco" && mv "$0.jaco" "$0" ||
		{ rm -f "$0.jaco"; exit 1; }'
}

rewrite() {
	replace "$1" && sql -c 'select pg_reload_conf()' >/dev/null
}

# --- watch: one session, which takes a command on each line of stdin ---

# Print the line that pg_sample_parse() reads.  $1: free kB of the disk.
print_sample() {
	cat <<-EOF
		select 'sample', (select system_identifier from pg_control_system()), flushed - '0/0',
			coalesce(slot.wal_status <> 'lost', false)::int, coalesce(greatest(flushed - slot.restart_lsn, 0), 0),
			coalesce(sender.flush_lsn - '0/0', 0), coalesce(extract(epoch from sender.reply_time) * 1000, 0)::bigint,
			coalesce(sender.sync_state = 'sync', false)::int,
			(names.source <> 'command line' and (names.setting = '' or names.setting ~ '^$name,')
				and coalesce(current_setting('allow_alter_system', true), 'on') = 'on'
				and current_setting('synchronous_commit') in ('on', 'remote_apply')
				and not exists (select from pg_db_role_setting, unnest(setconfig) one
					where one ~* '^synchronous_commit=(?!(on|true|yes|1|remote_apply)\$)'))::int,
			coalesce(substring(names.setting from '^$name, jaco_round_([0-9]+)\$'), '0'),
			(extract(epoch from pg_conf_load_time()) * 1000)::bigint, $1::bigint * 1024,
			(select count(*) from pg_replication_slots where slot_type = 'logical' and not temporary)
		from pg_current_wal_flush_lsn() flushed
			join pg_settings names on names.name = 'synchronous_standby_names'
			left join pg_replication_slots slot on slot.slot_name = '$name'
			left join pg_stat_replication sender on sender.pid = slot.active_pid
				and sender.application_name = '$name' and sender.state = 'streaming';
	EOF
}

watch() {
	login jaco
	wal=$(sql -c 'show data_directory')/pg_wal/
	sample=$(print_sample 0)
	while read -r command round; do
		case $command in
		ping) echo ;; # ends this loop if psql has exited
		sample) printf '%s\n' "$sample" ;;
		measure) print_sample "$(df -Pk "$wal" | awk 'END { printf "%.0f", $(NF - 2) + 1 }')" ;;
		wait) echo "alter system set synchronous_standby_names = '$name, jaco_round_$round'; select pg_reload_conf();" ;;
		release) echo "alter system reset synchronous_standby_names; select pg_reload_conf();" ;;
		drop) print_drop "slot_name in ('$name', '${name}0')" 'and not active' ;;
		esac
	done | sql -F ' '
}

# Commits start to wait when the checkpointer has read the setting, which it does before a checkpoint at the latest.
checkpoint() {
	login jaco
	sql -c checkpoint
}

# Like release, for a server that accepts no login, if it waits in a round before the argument.
unblock() {
	printf '%s\n' "$volumes" | while IFS= read -r mount; do
		for data in "$mount" "$mount"/* "$mount"/*/*; do
			file=$data/postgresql.auto.conf
			[ -f "$file" ] || continue
			round=$(sed -n "s/^synchronous_standby_names = '$name, jaco_round_\([0-9]*\)'\$/\1/p" "$file")
			if [ "$round" ] && [ "$round" -lt "$argument" ]; then
				sed '/^synchronous_standby_names = /d' "$file" | replace "$file"
			fi
			[ ! -f "$data/postmaster.pid" ] || as_owner "$data/postmaster.pid" 'kill -HUP "$(head -n 1 "$0")"'
		done
	done
}

# --- offer: let the standby log in, and print what it needs to know ---

check_settings() {
	[ "$(sql -c 'show wal_level')" != minimal ] ||
		fail "a standby cannot follow a database with wal_level=minimal. Remove that setting and max_wal_senders=0"
	[ "$(sql -c 'show max_wal_senders')" -ge 2 ] || fail "a standby needs max_wal_senders=2 or more. Remove that setting"
	[ "$(sql -c 'show max_replication_slots')" -ge 1 ] ||
		fail "a standby needs a replication slot. Remove the setting max_replication_slots=0"
}

# The password comes from stdin.  It is set if the argument says that it is new.
add_role() {
	read -r secret
	PGOPTIONS="$PGOPTIONS -c synchronous_commit=local -c password_encryption=scram-sha-256" sql <<-EOF
		select case when known then 'alter' else 'create' end || ' role $role login replication password ''$secret'''
			from (select exists (select from pg_roles where rolname = '$role')) role(known)
			where not known or '$argument' = 'new' \\gexec
	EOF
}

# pg_rewind needs hints in the WAL, and the WAL since the last checkpoint that the standby has; the slot NAME0 keeps it.
# The spelling "yes" tells clean whose setting it is.
prepare_rewind() {
	sql -v ON_ERROR_STOP=0 -o /dev/null 2>/dev/null <<-EOF || true
		select 'alter system set wal_log_hints = yes' where current_setting('data_checksums') = 'off'
			and current_setting('wal_log_hints') = 'off'
			and not exists (select from pg_file_settings where name = 'wal_log_hints') \\gexec
		select pg_create_physical_replication_slot('${name}0', true) from pg_replication_slots having count(*) + 2 <
			current_setting('max_replication_slots')::int and bool_or(slot_name = '$name' and active)
			and not bool_or(slot_name = '${name}0')
			and 'on' in (current_setting('data_checksums'), current_setting('wal_log_hints'));
		select pg_replication_slot_advance(kept.slot_name, redo_lsn)
			from pg_control_checkpoint(), pg_replication_slots kept, pg_replication_slots main
			where kept.slot_name = '${name}0' and main.slot_name = '$name'
			and kept.restart_lsn < redo_lsn and checkpoint_lsn < main.restart_lsn;
	EOF
}

# A file that is not part of the data belongs to the user.
add_rule() {
	hba=$(sql -c 'show hba_file')
	! grep -qxF "$rule # JACO" "$hba" || return 0
	case $hba in
	"$1"/*) ! { echo "$rule # JACO" && cat "$hba"; } | rewrite "$hba" 2>/dev/null || return 0 ;;
	esac
	[ "$(sql -c "select count(*) from pg_hba_file_rules where type <> 'local' and 'replication' = any(database)
		and user_name && '{all,$role}' and address not in ('127.0.0.1', '::1', 'localhost')")" != 0 ] ||
		fail "the standby cannot log in, and JACO does not change $hba. Add this line to it: $rule"
}

print_directories() {
	data=$(cd "$1" && pwd -P) mount=$(cd "$volumes" && pwd -P)
	case ${data#"$mount"} in
	/*/*/*) fail "the data in $data is more than two directories below its volume. Change PGDATA" ;;
	esac
	echo "owner $(stat -c %u:%g "$data/postmaster.pid")"
	echo "data $data"
	[ -z "$(find "$mount" -xdev -path "$data" -prune -o -type f ! -name '.*' -print 2>/dev/null | head -n 1)" ] ||
		echo "others yes"
	while [ ${#data} -ge ${#mount} ]; do
		echo "directory $(stat -c '%u:%g %a' "$data") $data"
		data=${data%/*}
	done
}

# The configuration, and the files that it names in the volume: without them, the service would not start on the copy.
# Names in the data directory $1 are relative.  A file that the server cannot read is left out.
print_files() {
	sql -F ' ' -v ON_ERROR_STOP=0 -v data="$1/" -v mount="${volumes%/}/" <<-'EOF'
		with named(path) as (select path from pg_ls_dir('.') path where path ~ '\.conf$'
				union select sourcefile from pg_file_settings
				union select setting from pg_file_settings where name ~ '^ssl_.*_file$'
				union select setting from pg_settings where name ~ '^(hba|ident|ssl_.*)_file$'),
			files(name) as (select distinct substr(path, starts_with(path, :'data')::int * length(:'data') + 1)
				from named where path !~ '^$|\n'
				and (path !~ '^/' or starts_with(path, :'data') or starts_with(path, :'mount')))
		select format($$select 'file', '=' || translate(encode(pg_read_binary_file(%L), 'base64'), E'\n', ''), %1$L$$, name)
			from (select name, sum(size) over (order by name !~ '\.conf$', size, name) total
				from files, pg_stat_file(name, true) where not isdir) sized
			where total <= 160000 order by name ~ '\.conf$', name \gexec
	EOF
}

# The standby gets only the settings that matter for replaying WAL, and those of the libraries that it loads.
offer() {
	login jaco
	prepare_rewind
	directory=$(sql -c 'show data_directory')
	require_volume "$directory"
	check_settings
	add_rule "$directory"
	add_role
	print_directories "$directory"
	echo "machine $(uname -m)"
	sql -F ' ' <<-'EOF'
		select 'port', current_setting('port');
		-- After a promotion, point_in_time continues from the copy's WAL.
		select 'setting wal_keep_size =', max(setting::int) || 'MB' from pg_settings, pg_replication_slots
			where name in ('max_wal_size', 'wal_keep_size') and slot_name = 'jaco_log' group by slot_name;
		select 'setting', name, '=', '''' || replace(replace(setting, '\', '\\'), '''', '''''') || ''''
			from pg_settings where setting !~ '\n' and (name like '%.%' and source in ('configuration file', 'command line')
			or name in ('checkpoint_timeout', 'dynamic_library_path', 'dynamic_shared_memory_type', 'fsync',
				'full_page_writes', 'huge_pages', 'max_active_replication_origins', 'max_connections',
				'max_locks_per_transaction', 'max_prepared_transactions', 'max_replication_slots', 'max_wal_size',
				'min_wal_size', 'shared_buffers', 'shared_preload_libraries', 'track_commit_timestamp', 'wal_level',
				'wal_log_hints', 'wal_sync_method'));
	EOF
	print_files "$directory"
}

# --- clean: remove what other standbys than NAME have left; without a NAME, the login too ---
# Unless the argument is "log", also remove what postgres_log.sh has left.

# Most databases never had a standby, and are left alone.
has_traces() {
	printf '%s\n' "$volumes" | while IFS= read -r mount; do
		for data in "$mount" "$mount"/* "$mount"/*/*; do
			[ -f "$data/postgresql.auto.conf" ] || continue
			grep -hs -e jaco_round_ -e "^$rule # JACO" "$data/postgresql.auto.conf" "$data/pg_hba.conf" || true
			ls -d "$data"/pg_replslot/jaco_[0-9]* "$data/jaco_standby" 2>/dev/null || true
			[ "$argument" = log ] || ls -d "$data/pg_replslot/jaco_log" 2>/dev/null ||
				grep -s "^wal_keep_size = '+" "$data/postgresql.auto.conf" || true
		done
	done | grep -q .
}

clean() {
	has_traces || return 0
	login jaco_clean
	sql -o /dev/null <<-EOF
		select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'jaco';
		select 'alter system reset synchronous_standby_names', 'select pg_reload_conf()'
			from (select current_setting('synchronous_standby_names') union
				select setting from pg_file_settings where name = 'synchronous_standby_names') names(value)
			where value ~ '^jaco_[0-9_]+, jaco_round_' and value !~ '^$name,' limit 1 \\gexec
		$(print_drop "slot_name ~ '^jaco_[0-9]+_[0-9]+\$' and slot_name not in ('$name', '${name}0')")
	EOF
	[ "$argument" = log ] || sql -o /dev/null <<-EOF
		select 'alter system reset ' || name, 'select pg_reload_conf()'
			from pg_file_settings where name ~ 'wal_keep_size\$' and setting ~ '^[+]' \\gexec
		$(print_drop "slot_name = 'jaco_log'")
	EOF
	directory=$(sql -c 'show data_directory') hba=$(sql -c 'show hba_file')
	if [ -z "$name" ]; then
		sql -c 'set synchronous_commit = local' -c "drop role if exists $role"
		[ -z "$(sql -c "select 1 from pg_file_settings where name = 'wal_log_hints' and setting = 'yes'
			and sourcefile ~ '/postgresql.auto.conf\$'")" ] || sql -c 'alter system reset wal_log_hints'
		! grep -qxF "$rule # JACO" "$hba" || grep -vxF "$rule # JACO" "$hba" | rewrite "$hba"
	fi
	as_owner "$directory" 'rm -rf "$0/jaco_standby"' || true # root may lack the right
}

case $action in
watch | checkpoint | unblock | offer | clean) "$action" ;;
esac
