# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2015,SC2016
# Reads and replays the write-ahead log of PostgreSQL.  It follows common.sh, log_stream.sh and postgres.sh; its
# counterpart at the storage is runtimed's backup/log.sh, which describes the streams.
#
#   keep                    make the server keep its log until it is saved, within a limit
#   piece FORCE POSITION    the same; then print the log after POSITION, the last one that the storage has.  FORCE 1:
#                           even if nothing was written; 2: the last piece, for which the server shuts down
#   base                    print a base backup
#   unpack                  as root in an idle container: write the files from stdin, and print OWNER DIRECTORY
#   replay DIRECTORY        as that owner: replay the log, and run the check.  is_copy is set for a restore with --as
#
# The log is read from pg_wal up to the flushed position.  Unlike archive_command, that needs no restart, no switch of
# segments, and no setting that the user may need for another tool.  Positions are bytes, times are milliseconds.
slot=jaco_log
piece_max=268435456
restored='# restored by JACO at' # in the history of a timeline

# --- in the service's container ---

# With cap_drop, root may only be able to step down.
as_server() {
	if [ "$(id -u)" = 0 ] && program=$(command -v gosu || command -v su-exec); then
		"$program" "$(stat -c %u:%g "$data")" "$@"
	else
		"$@"
	fi
}

log_in() {
	connect
	PGOPTIONS="$PGOPTIONS -c search_path=pg_catalog -c synchronous_commit=local -c log_statement=none"
	facts=$(sql -F ' ' -c "select current_setting('server_version_num'), current_setting('wal_level'),
		pg_is_in_recovery(), system_identifier, bytes_per_wal_segment, current_setting('data_directory')
		from pg_control_system(), pg_control_init()")
	read -r version level is_replica system segment data <<-EOF
		$facts
	EOF
	[ "$version" -ge 130000 ] || fail "point_in_time needs PostgreSQL 13 or later. Upgrade the database"
	[ "$level" != minimal ] || fail "point_in_time does not work with wal_level=minimal. Remove that setting"
	[ "$is_replica" = f ] || fail "the database is a replica of another server. Remove point_in_time"
	for program in pg_basebackup pg_waldump tar; do
		find_program $program >/dev/null
	done
}

# The server enforces the limit itself, even if JACO is down.  The plus sign marks the setting as JACO's.
keep() {
	log_in
	free=$(as_server df -Pk "$data/pg_wal/" | awk 'END { printf "%.0f", $(NF - 2) }')
	[ "$(sql -c "select setting || source from pg_settings where name = 'max_slot_wal_keep_size'")" != '-1command line' ] ||
		fail "the log could fill the disk. Remove max_slot_wal_keep_size=-1 from the command"
	sql -o /dev/null <<-EOF
		select format('alter system set max_slot_wal_keep_size = ''+%sMB''', room), 'select pg_reload_conf()'
			from pg_settings, (select least(($free + sum(size) / 1024) / 2048, 1e9)::int from pg_ls_waldir()) half(room)
			where name = 'max_slot_wal_keep_size' and setting::int not between room * 0.75 and room * 1.1
			and (setting = '-1' or exists (select from pg_file_settings own
				where own.name = 'max_slot_wal_keep_size' and own.setting ~ '^[+]')) \\gexec
		select pg_drop_replication_slot(slot_name) from pg_replication_slots
			where slot_name = '$slot' and wal_status = 'lost';
		select pg_create_physical_replication_slot('$slot', true)
			where not exists (select from pg_replication_slots where slot_name = '$slot');
	EOF
}

# Print "TIMELINE END" for each ancestor in $history.
print_forks() {
	printf '%s\n' "$history" | while read -r ancestor end _; do
		case $ancestor in [0-9]*) echo "$ancestor $(((0x${end%/*} << 32) + 0x${end#*/}))" ;; esac
	done
}

# Set $file to the segment with position $1, and $file_timeline.  A timeline begins with a copy of its first segment.
find_file() {
	file_timeline=$timeline
	while read -r ancestor end; do
		[ -z "$end" ] || [ $((end / segment)) -le $(($1 / segment)) ] || { file_timeline=$ancestor && break; }
	done <<-EOF
		$forks
	EOF
	file=$(printf %08X%08X%08X "$file_timeline" $(($1 >> 32)) $((($1 & 0xFFFFFFFF) / segment)))
}

# Print $2 bytes of $file from offset $1.  A segment that was recycled meanwhile has another name.
print_bytes() {
	copy='dd if="$0" bs=65536 skip=$(($1 / 65536)) 2>/dev/null | tail -c +$(($1 % 65536 + 1)) | head -c "$2"'
	[ "$2" != "$segment" ] || copy='cat "$0"'
	as_server sh -c "$copy"' && [ -e "$0" ]' "$data/pg_wal/$file" "$1" "$2"
}

# A checksum of the bytes before position $1.  It tells this log from that of a copy which has diverged.
print_sum() {
	find_file $(($1 - 1))
	length=$((($1 - 1) % 8192 + 1))
	print_bytes $((($1 - 1) % segment + 1 - length)) $length | md5sum | cut -c 1-16
}

# Set $from to the position at which this server continues the saved log; fail if it does not.
find_continuation() {
	from=$saved_lsn
	if [ "$saved_timeline" != "$timeline" ]; then
		fork=$(echo "$forks" | sed -n "s/^$saved_timeline //p")
		[ "$fork" ] && [ "$fork" -ge "$base_end" ] || return 1
		[ "$fork" -ge "$from" ] || from=$fork
	fi
	[ "$from" -le "$lsn" ] || return 1
	[ "$from" != "$saved_lsn" ] || [ "$(print_sum "$from")" = "$saved_sum" ] || return 1
	find_file "$from"
	[ "$file_timeline" = "$saved_timeline" ] || from=$((from - from % segment))
	[ "$from" = "$lsn" ] || as_server test -e "$data/pg_wal/$file"
}

# What unpack and replay need to know.  The settings are those that matter for replaying, and those of libraries.
print_settings() {
	echo "# data $([ "$data" = "${PGDATA:-}" ] || echo "$data")"
	echo "# owner $(stat -c %u:%g "$data")"
	echo "# machine $(uname -m)"
	echo "# segment $segment"
	sql -F ' ' <<-'EOF'
		select name, '=', '''' || replace(replace(setting, '\', '\\'), '''', '''''') || ''''
			from pg_settings where setting !~ '\n' and (name like '%.%' and source in ('configuration file', 'command line')
			or name in ('dynamic_library_path', 'dynamic_shared_memory_type', 'fsync', 'huge_pages',
				'max_active_replication_origins', 'max_connections', 'max_locks_per_transaction',
				'max_prepared_transactions', 'max_replication_slots', 'max_wal_size', 'port', 'shared_buffers',
				'shared_preload_libraries', 'track_commit_timestamp', 'unix_socket_directories', 'wal_level',
				'wal_log_hints'));
	EOF
}

print_files() {
	print_text settings "$settings"
	[ -z "$history" ] || print_text "$history_file" "$history"
	while [ "$from" -lt "$lsn" ]; do
		find_file "$from"
		offset=$((from % segment)) length=$((segment - from % segment))
		[ $((from + length)) -le "$lsn" ] || length=$((lsn - from))
		echo "$file.$offset $length"
		print_bytes $offset $length || fail "the server has removed $file before it was saved"
		from=$((from + length))
	done
	echo end
}

# Let the server remove its log before position $1.  After a promotion, wal_keep_size keeps what precedes the slot.
release_log() {
	kept=$(printf %X/%X $(($1 >> 32)) $(($1 & 0xFFFFFFFF)))
	sql -o /dev/null <<-EOF
		select pg_replication_slot_advance(slot_name, '$kept') from pg_replication_slots
			where slot_name = '$slot' and restart_lsn < '$kept'
			and not exists (select from pg_stat_activity where application_name = 'jaco_base_fetch');
		select 'alter system reset wal_keep_size', 'select pg_reload_conf()' from pg_file_settings, pg_replication_slots
			where name = 'wal_keep_size' and setting ~ '^[+]' and slot_name = '$slot' and restart_lsn <= '$kept' \\gexec
	EOF
}

# Run the query $1 once no client can commit any more.  A smart shutdown refuses new connections, and waits for this
# session, which lasts as long as the script.
query_last() {
	{
		cat <<-EOF
			copy (select where false) to program 'kill -TERM $(as_server head -n 1 "$data/postmaster.pid")';
			do \$\$ begin loop
				perform pg_sleep(0.05), pg_stat_clear_snapshot();
				perform pg_terminate_backend(pid) from pg_stat_activity
					where backend_type = 'client backend' and pid <> pg_backend_pid();
				exit when not found;
			end loop; end \$\$;
			checkpoint;
			$1;
		EOF
		while kill -0 $$ && echo; do sleep 0.2 || sleep 1; done
	} 2>/dev/null | sql -F ' ' 2>/dev/null &
}

# The time is taken first, so every commit that was acknowledged by then is in the piece.
piece() {
	is_forced=$1
	read -r series saved_system gap saved_timeline saved_lsn saved_sum base_end saved_until <<-EOF
		$2
	EOF
	keep
	settings=$(print_settings)
	query="select (extract(epoch from now()) * 1000)::bigint - 1, pg_current_wal_flush_lsn() - '0/0',
		('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::int,
		(extract(epoch from pg_postmaster_start_time()) * 1000)::bigint"
	if [ "$is_forced" = 2 ]; then facts=$(query_last "$query" | head -n 1); else facts=$(sql -F ' ' -c "$query"); fi
	[ "$facts" ] || fail "cannot shut the server down for the last piece of its log"
	read -r until lsn timeline started <<-EOF
		$facts
	EOF
	history_file=$(printf %08X.history "$timeline") history=
	[ "$timeline" = 1 ] || history=$(as_server cat "$data/pg_wal/$history_file")
	forks=$(print_forks) restored_at=$(printf '%s\n' "$history" | sed -n "s/^$restored //p" | tail -n 1)
	is_other=
	[ "$system" = "$saved_system" ] && [ "${restored_at:-0}" -lt "$series" ] || is_other=1
	[ $((saved_until - until)) -lt 60000 ] || is_other=1 # the clock was set back, and a series has each time once
	# A primary that was cut off must not start a series: it would be the newest, and restores would get its rows.
	[ "$is_other" ] || [ "$timeline" -ge "$saved_timeline" ] || [ "$started" -ge "$saved_until" ] ||
		fail "another server has taken over from this database"
	if [ "$is_other" ] || ! find_continuation; then
		if [ "$is_other" ]; then gap=0; elif [ "$base_end" != 0 ]; then gap=1; fi
		series=$(printf '%s\n' "$until" $((series + 1)) $((${restored_at:-0} + 1)) | sort -n | tail -n 1)
		from=$((lsn - 1 - (lsn - 1) % segment))
	elif [ "$from$timeline$is_forced" = "$lsn${saved_timeline}0" ]; then
		is_idle=1
	fi
	[ "$is_forced" = 2 ] || release_log $((from - 1))
	if [ "${is_idle:-}" ]; then
		echo "idle $until"
		return
	fi
	last_fork=$(echo "$forks" | sed -n '$s/.* //p') end=$((from - from % segment + piece_max + segment))
	[ "$end" -ge "$lsn" ] || [ "$end" -le "${last_fork:-0}" ] || lsn=$end until=0
	echo "piece $series $system $gap $timeline $from $lsn $(print_sum "$lsn") $until"
	print_files
}

# A replay stops after a commit, so one must follow the backup.  tar ignores the last line.
# Unless it fetches the log, pg_basebackup waits for the user's archive command.  So it fetches, and the slot keeps
# that log meanwhile, unless the command is known to work.
base() {
	log_in
	method=$(sql -c "select case when current_setting('archive_mode') = 'off'
		or last_archived_time > greatest(last_failed_time, pg_conf_load_time()) then 'none' else 'fetch' end
		from pg_stat_archiver")
	PGAPPNAME=jaco_base_$method pg_basebackup -w -D - -F tar -X $method --checkpoint fast --no-manifest --label jaco
	sql -o /dev/null -c 'select txid_current()'
	printf '\n'
	sql -c "select 'complete ' || (extract(epoch from now()) * 1000)::bigint"
}

# --- in an idle container with new volumes ---

find_data() {
	data=$(saved data)
	data=${data:-${PGDATA:-/var/lib/postgresql/data}} segment=$(saved segment)
	own=$data/jaco_replay
}

# The owner gets the directories between the volume and the data too.
make_directory() {
	mkdir -p "$data"
	require_volume "$data"
	while [ ${#directory} -ge ${#holder} ]; do
		chown "$(saved owner)" "$directory"
		directory=${directory%/*}
	done
	mkdir -p "$own/wal"
}

unpack() {
	read -r at timeline && read -r _ size || fail "the backup is empty"
	settings=$(take "$size")
	[ "$(saved machine)" = "$(uname -m)" ] ||
		fail "the log was written on $(saved machine). Choose such a node with --node, or a dump with --id"
	find_data
	make_directory
	printf '%s\n' "$settings" "# at $at" "# timeline $timeline" >"$own/server.conf"
	while read -r name size && [ "$name" != end ]; do
		case $name in
		base.tar)
			take "$size" | { tar -x -C "$data" && cat >/dev/null; }
			major=$(postgres -V | sed 's/^[^0-9]*\([0-9]*\).*/\1/')
			[ "$major" = "$(cat "$data/PG_VERSION")" ] ||
				fail "the log is of PostgreSQL $(cat "$data/PG_VERSION"), and the image has $major. Choose a dump with --id"
			;;
		*.history) take "$size" >"$own/wal/$name" ;;
		*) take "$size" | dd of="$own/wal/${name%.*}" bs=65536 seek="${name#*.}" oflag=seek_bytes conv=notrunc 2>/dev/null ||
			fail "cannot write the log. Check the free disk space" ;;
		esac
	done
	[ "$name" = end ] || fail "the backup is incomplete"
	rm -rf "$data/jaco_standby"
	chmod 700 "$data"
	chown -R "$(saved owner)" "$data" 2>/dev/null || true # the service's read-only mounts may be inside
	echo "$(saved owner) $data"
}

# Print the position and the time of the last commit up to the requested time.  With recovery_target_time, the server
# would replay up to the next commit, and DROP DATABASE removes the files before its commit.
find_last_commit() {
	start=$(sed -n 's/^START WAL LOCATION: \([^ ]*\) .*/\1/p' "$data/backup_label")
	position=$(((0x${start%/*} << 32) + 0x${start#*/}))
	mkdir "$own/line"
	while find_file $position && [ -e "$own/wal/$file" ]; do # pg_waldump reads only one timeline
		dd if=/dev/null of="$own/wal/$file" bs=1 seek="$segment" 2>/dev/null
		ln -s "../wal/$file" "$own/line/00000001${file#????????}"
		position=$((position + segment))
	done
	at=$(saved at)
	TZ=UTC LC_ALL=C pg_waldump -p "$own/line" -s "$start" -r Transaction 2>/dev/null |
		awk -v at="$(date -u -d @$((at / 1000)) '+%Y-%m-%d %H:%M:%S').$(printf %03d $((at % 1000)))999" '
		!/ desc: COMMIT/ { next }
		{ match($0, /[0-9]+-[0-9]+-[0-9]+ [0-9:.]+/); time = substr($0, RSTART, RLENGTH) }
		time > at { exit }
		{ match($0, /lsn: [0-9A-F\/]+/); last = substr($0, RSTART + 5, RLENGTH - 5) " " substr(time, 1, 19) }
		END { print last }'
}

# The entry point does not run here, and it may be what creates the directory of the socket.
choose_socket() {
	for directory in $(printf '%s\n' "$settings" | sed -n "s/^unix_socket_directories = //p" | tr ",'" '  '); do
		[ ! -w "$directory" ] || continue
		echo "unix_socket_directories = '$own'" >>"$own/server.conf"
		export PGHOST="$own"
	done
}

# The server reads none of the service's configuration, so it cannot archive or run jobs.
start_server() {
	printf '%s\n' 'local all all trust' 'host all all all trust' >"$own/hba.conf"
	cat >>"$own/server.conf" <<-EOF
		hba_file = '$own/hba.conf'
		ident_file = '/dev/null'
		listen_addresses = '*'
		hot_standby = off
		autovacuum = off
		max_worker_processes = 0
		restore_command = 'cp jaco_replay/wal/%f %p'
		recovery_target_lsn = '$1'
		recovery_target_timeline = '$timeline'
		recovery_target_action = promote
	EOF
	: >"$data/recovery.signal"
	LC_ALL=C postgres -D "$data" -c config_file="$own/server.conf" >"$own/output" 2>&1 &
	until [ "$(sed -n '8s/ *$//p' "$data/postmaster.pid" 2>/dev/null)" = ready ]; do
		kill -0 $! 2>/dev/null ||
			fail "$({ sed -n 's/.*\(FATAL\|PANIC\):  //p' "$own/output" && tail -n 1 "$own/output"; } | head -n 1)"
		sleep 0.1 2>/dev/null || sleep 1
	done
}

# A subscription would take changes from the slot of the original, or miss those that the slot has passed.
disable_subscriptions() {
	sql <<-'EOF'
		set session_replication_role = replica; set search_path = '';
		select format('alter subscription %I disable', subname) from pg_subscription
			where subenabled and subdbid = (select oid from pg_database where datname = current_database()) \gexec
	EOF
}

# As after a load, the superuser has the password that the service sets now.
check_server() {
	export PGDATA="$data"
	[ -z "$own_check" ] || /bin/sh -c "$own_check" >/dev/null
	connect
	[ -z "$password" ] || echo "alter role current_user password :'password'" | sql -v password="$password"
	for_each_database disable_subscriptions
	check
}

replay() {
	settings=$(cat "$1/jaco_replay/server.conf")
	find_data
	timeline=$(saved timeline)
	history=$(cat "$own/wal/$(printf %08X.history "$timeline")" 2>/dev/null) || true
	forks=$(print_forks)
	last=$(find_last_commit)
	[ "$last" ] || fail "the log does not reach the end of its base backup"
	touch "$data/postgresql.auto.conf"
	sed "/^synchronous_standby_names = 'jaco_/d; /^[a-z_]*wal_keep_size = '+/d" "$data/postgresql.auto.conf" >"$own/auto"
	[ -z "${is_copy:-}" ] || echo "archive_mode = 'off'" >>"$own/auto" # the archive belongs to the original
	rm "$data/postgresql.auto.conf"
	choose_socket
	start_server "${last%% *}"
	found=$(check_server)
	kill -INT $!
	wait $!
	for file in "$data"/pg_wal/*.history; do :; done
	echo "$restored $(date +%s)000" >>"$file"
	mv "$own/auto" "$data/postgresql.auto.conf"
	rm -rf "$own" "$data/backup_label.old"
	echo "$(echo "$found" | tail -n 1), last commit at ${last#* } UTC"
}

case $action in
keep | piece | base | unpack | replay) "$action" "$@" ;;
esac
