# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2015,SC2016,SC2034
# Reads and replays the binary log of MariaDB or MySQL.  It follows common.sh, log_stream.sh, mysql.sh and
# mysql_start.sh.  Its actions are those of postgres_log.sh, with these differences:
#
#   keep                    prints "obstacle REASON" if this server's log cannot be saved
#   base                    prints "BYTES NAME" of the data and of its log.  The base backup is a frozen copy of the files
#   lock SECONDS            waits that long for the lock that such a copy needs, and prints "locked" or "busy".  After
#                           the end of stdin, prints "held" if it has had the lock all the time
#
# A position is the number of a file times 2^36, plus an offset in it.  Times are milliseconds.
offset_bits=36 piece_max=268435456
relay=jaco-relay

# --- in the service's container ---

has_file() {
	as_server test -e "$home/$1" 2>/dev/null
}

log_in() {
	client=$(find_program mariadb mysql)
	await is_ready
	facts=$(sql -e 'select @@log_bin, @@global.binlog_format, @@innodb_flush_log_at_trx_commit, @@version;
		select @@datadir; select @@log_bin_basename' 2>&1) ||
		fail "cannot log in as jaco_log. Restart the database, which creates that account: ${facts#ERROR*: }"
	{ read -r has_log format flush version && read -r data && read -r path; } <<-EOF
		$facts
	EOF
	case $version in *MariaDB*) is_mariadb=1 ;; *) is_mariadb= ;; esac
	data=${data%/} name=${path##*/}
}

# Settings can be changed while the server runs.  A replica needs the log that JACO would purge.
print_current_obstacle() {
	if [ "$has_log$format" != 1ROW ] || [ "$flush" = 0 ]; then
		echo "it needs log_bin, binlog_format=ROW and an innodb_flush_log_at_trx_commit other than 0"
	elif [ "${path%/*}" != "$data" ] || ! printf '%s\n' "$volumes" | grep -qxF "$data"; then
		echo "the data and the binary log are not at the top of one volume"
	elif ! command -v tar >/dev/null; then
		echo "the image has no tar"
	elif [ "$(sql -e "show replica status; select 1 from information_schema.processlist where command like 'Binlog Dump%'
		and user <> 'jaco_standby';
		select 1 from mysql.user where Repl_slave_priv = 'Y' and Super_priv = 'N' and user <> 'jaco_standby'")" ]; then
		echo "the server has its own replication"
	elif [ -z "$is_mariadb" ]; then
		sql -e "select 'the binary log is encrypted' from dual where @@binlog_encryption"
		query_tables "concat('the table ', table_schema, '.', table_name, ' uses ', engine, ' instead of InnoDB')" \
			"$no_transactions limit 1"
	fi
}

# Print "NUMBER SIZE" for each file of the log among the lines of stdin.
number_files() {
	awk -F '\t' 'NF > 1 { sub(/.*\.0*/, "", $1); print $1, $2 }'
}

print_name() {
	printf '%s.%06d' "$name" "$1"
}

# Rule 11: the server keeps the file that a standby is reading.  One that commits wait for may be about to reconnect.
purge_before() {
	[ "$1" -gt "${files%% *}" ] || return 0
	if as_server test -e "$round_file"; then
		[ "$(sql -e "select 1 from information_schema.processlist where command like 'Binlog Dump%'")" ] || return 0
	fi
	sql -e "purge binary logs to '$(print_name "$1" | sed "s/['\\]/&&/g")'"
}

# The log may take half of the free space.  One that only JACO has turned on is useless unless it is being saved.
limit_log() {
	[ "$has_log" = 1 ] || return 0
	files=$(sql -e 'show binary logs' | number_files)
	free=$(as_server df -Pk "$data/" | awk 'END { printf "%.0f", $(NF - 2) }')
	used=$(echo "$files" | awk '{ kb += $2 / 1024 } END { printf "%.0f", kb }')
	if [ "$obstacle" ]; then
		[ "$name" = "$own_log" ] || return 0
	elif has_file series || [ "$name" != "$own_log" ]; then
		[ "$used" -gt "$free" ] || return 0
	fi
	purge_before "$(echo "$files" | sed -n '$s/ .*//p')"
}

# The container may have only just started.
has_options() {
	has_file my.cnf || has_file obstacle || is_final_server
}

find_obstacle() {
	obstacle=
	(await has_options) 2>/dev/null || true
	if has_file obstacle; then
		obstacle=$(as_server cat "$home/obstacle")
	elif ! has_file my.cnf; then
		obstacle="it needs the entry point of the official image, with gosu and a writable /dev/shm"
	else
		log_in
		obstacle=$(print_current_obstacle)
		[ "${is_urgent:-}" ] || limit_log
	fi
}

keep() {
	find_obstacle
	[ -z "$obstacle" ] || printf 'obstacle %s\n' "$obstacle" | head -n 1
}

# print_bytes NUMBER OFFSET LENGTH.  A file that was purged meanwhile fails.
print_bytes() {
	as_server sh -c 'exec <"$0" && dd bs=65536 skip="$1" count="$2" iflag=skip_bytes,count_bytes 2>/dev/null' \
		"$data/$(print_name "$1")" "$2" "$3"
}

# Set $number and $offset to those of position $1.
split_position() {
	number=$(($1 >> offset_bits)) offset=$(($1 - ($1 >> offset_bits << offset_bits)))
}

# A checksum of the bytes before position $1.  The server changes a flag in the first ones when it closes the file.
print_sum() {
	split_position "$1"
	begin=$((offset > 4128 ? offset - 4096 : 32))
	print_bytes $number $begin $((offset - begin)) | md5sum | cut -c 1-16
}

is_continuation() {
	split_position "$saved_lsn"
	size=$(echo "$files" | sed -n "s/^$number //p")
	[ "$size" ] && [ "$size" -ge "$offset" ] && [ "$(print_sum "$saved_lsn")" = "$saved_sum" ]
}

# What unpack and replay need to know.
print_settings() {
	echo "# data $data"
	echo "# owner $(as_server stat -c %u:%g "$data")"
	echo "# version $version"
	echo "# log $name"
	! can_application_log_in || echo "# has_login 1"
}

# Set $parts to lines "NUMBER OFFSET LENGTH" for the log after $from, and $end to where they end.
choose_parts() {
	room=$piece_max parts='' end=$from
	while read -r one size; do
		split_position "$from"
		[ "$one" -ge $number ] && [ $room -gt 0 ] || continue
		[ "$one" = $number ] || offset=0
		[ $((size - offset)) -le $piece_max ] || size=$((offset + piece_max)) room=0
		[ "$size" = $offset ] || parts="$parts$one $offset $((size - offset))
"
		room=$((room - size + offset)) end=$(((one << offset_bits) + size))
	done <<-EOF
		$files
	EOF
}

# The start of a file tells how to read the rest.
print_files() {
	print_text settings "$settings"
	printf %s "$parts" | while read -r number offset length; do
		if [ "$offset" != 0 ]; then
			printf '%08d.head %d\n' "$number" $((offset < 4096 ? offset : 4096))
			print_bytes "$number" 0 $((offset < 4096 ? offset : 4096))
		fi
		printf '%08d.%s %s\n' "$number" "$offset" "$length"
		print_bytes "$number" "$offset" "$length"
	done || fail "the server has purged its log before it was saved"
	echo end
}

# Return once no client can commit any more.  The container is stopped next; if not, the server resumes by itself.
stop_writes() {
	[ "$is_mariadb" ] && switch=read_only || switch=super_read_only
	answer=$({
		exec 2>/dev/null
		sql --unbuffered --force -e "set lock_wait_timeout = 20, @before = @@read_only; set global $switch = 1;
			flush local tables with read lock; select @@$switch, @@error_count;
			do sleep(90); unlock tables; set global read_only = @before" &
	} | head -n 1)
	[ "$answer" = "1	0" ] || fail "cannot stop the writes for the last piece of the log"
}

# The time is taken first, so every commit that was acknowledged by then is in the piece.
piece() {
	is_forced=$1
	read -r series saved_system gap _ saved_lsn saved_sum base_end saved_until <<-EOF
		$2
	EOF
	find_obstacle
	[ -z "$obstacle" ] || fail "$obstacle"
	run=$(as_server cat "$home/run")
	[ "$is_forced" != 2 ] || stop_writes
	facts=$(sql -e 'select floor(unix_timestamp(now(3)) * 1000) - 1; show binary logs')
	until=$(echo "$facts" | head -n 1) files=$(echo "$facts" | number_files) from=$saved_lsn
	last=$(echo "$files" | tail -n 1)
	lsn=$(((${last% *} << offset_bits) + ${last#* }))
	# A primary that was cut off must not start a series: it would be the newest, and restores would get its rows.
	[ "$run" = "$saved_system" ] || ! has_file series || [ "$series" -le "$(as_server cat "$home/series")" ] ||
		fail "another server has taken over from this database"
	is_other=
	[ "$run" = "$saved_system" ] && [ $((saved_until - until)) -lt 60000 ] || is_other=1
	if [ "$is_other" ] || ! is_continuation; then
		if [ "$is_other" ]; then gap=0; elif [ "$base_end" != 0 ]; then gap=1; fi
		series=$((until > series ? until : series + 1)) from=$((${last% *} << offset_bits))
	else
		echo "$series" | put series
		has_file keeps || purge_before $((from >> offset_bits))
		if [ "$from$is_forced" = "${lsn}0" ]; then
			echo "idle $until"
			return
		fi
	fi
	has_file series || echo "$series" | put series
	settings=$(print_settings)
	choose_parts
	[ "$end" = "$lsn" ] || until=0
	echo "piece $series $run $gap 1 $from $end $(print_sum "$end") $until"
	print_files
}

base() {
	log_in
	echo "$(($(as_server du -sk "$data" 2>/dev/null | cut -f 1) * 1024)) $name"
}

# Rule 4: MariaDB's DDL and accounts are not atomic with its log.  The server ends a session that holds the lock too long.
# A lock that waits blocks other writers, so it waits only briefly for a statement that may take hours.
lock() {
	if ! client=$(command -v mariadb) || ! has_file my.cnf; then
		echo locked && cat >/dev/null && echo held
		return
	fi
	{
		echo "set @is_long = exists(select 1 from information_schema.processlist
			where command in ('Query', 'Execute') and time > 10 and info not like 'select%');"
		echo "set wait_timeout = 3, max_statement_time = if(@is_long, 0.1, $1); flush local tables with read lock;"
		echo "set max_statement_time = 0; select 'locked';"
		cat >/dev/null
		echo "unlock tables; select 'held';"
	} | {
		said=$(sql --unbuffered --skip-reconnect 2>&1 >&3) && return
		printf '%s\n' "$said" | sed -n 's/^ERROR 1969.*/a long write is running/p
			s/^ERROR 1045.*/its account jaco_log is gone. Restart the database/p
			s/^ERROR[^:]*: //p' | tr -d '\n' >&2
		echo busy
	} 3>&1
}

# --- in an idle container with new volumes ---

find_data() {
	data=$(saved data)
	own=$data/jaco_replay.settings
}

unpack() {
	read -r _ && read -r _ size || fail "the backup is empty"
	settings=$(take "$size")
	find_data
	find_version "$(find_program mariadbd mysqld)"
	case $(saved version) in
	"$((version / 10000)).$((version / 100 % 100))."*) ;;
	*) fail "the log is of version $(saved version), and the image has another one. Choose a dump with --id" ;;
	esac
	require_volume "$data"
	while read -r name size && [ "$name" != end ]; do
		case $name in
		base.tar) take "$size" | { tar -x -C "$data" && cat >/dev/null; } ;;
		relay) take "$size" >>"$data/$relay.000001" || fail "cannot write the log. Check the free disk space" ;;
		last) printf '%s\n' "$settings" "# last $(take "$size")" >"$own" ;;
		*) fail "this log is not of MariaDB or MySQL. Choose a dump with --id" ;;
		esac
	done
	[ "$name" = end ] || fail "the backup is incomplete"
	rm -f "$round_file" "$series_file"
	if grep -qx '# last 0' "$own"; then rm "$data/$relay.000001"; else echo "./$relay.000001" >"$data/$relay.index"; fi
	chown -R "$(saved owner)" "$data" 2>/dev/null || true # the service's read-only mounts may be inside
	echo "$(saved owner) $data"
}

# start_server OPTION...  The service's options may be needed to read its files.  No job runs, and there is no network.
# Recovery needs $log, whose default name is that of the host.
start_server() {
	while IFS= read -r word; do
		[ -z "$word" ] || set -- "$@" "$word"
	done <<-EOF
		$(printf '%s\n' "$command_line" | sed '1{/^-/!d;}')
	EOF
	set -- "$(find_program mariadbd mysqld)" "$@"
	harmless='server-id|gtid-mode|own replication|flush-log' # to a replay
	prepare "$@" || fail "cannot replay the log: ${obstacle:-/dev/shm is not writable}"
	export MYSQL_HOME="$home"
	if [ "$is_mariadb" ]; then
		set -- "$@" --slave-skip-errors=OFF --slave-exec-mode=STRICT
	else # with the fewest workers that it allows
		set -- "$@" --replica-skip-errors=OFF --replica-exec-mode=STRICT --persisted-globals-load=OFF \
			--replica-parallel-workers=$((version >= 90000))
	fi
	"$@" ${log:+"--log-bin=$log"} --server-id=2 --relay-log=$relay --skip-slave-start --log-slave-updates=0 \
		--event-scheduler=off --sync-binlog=0 \
		--innodb-flush-log-at-trx-commit=2 --log-error="$home/errors.log" --pid-file="$home/pid" >>"$home/errors.log" 2>&1 &
	server=$! client=$(find_program mariadb mysql)
	until sql -e 'do 0' 2>/dev/null; do
		kill -0 $server 2>/dev/null ||
			fail "$({ sed -n 's/.*\[ERROR\] *//p' "$home/errors.log" && tail -n 1 "$home/errors.log"; } | head -n 1)"
		sleep 0.1 2>/dev/null || sleep 1
	done
}

# A MEMORY table is empty in a copy, so its rows could not be updated.  One that the log redefines may keep its rows.
list_ignored_tables() {
	tables=$(query_tables "concat(table_schema, '.', table_name)" "engine = 'MEMORY'")
	[ "$tables" ] || return 0
	definitions=$(tr '\t\n\r' '   ' <"$data/$relay.000001" | tr '\000-\037' '\n' |
		LC_ALL=C grep -aiE '(alter|create|drop|rename) [a-z ]*tables? ') || true
	printf '%s\n' "$tables" | grep -E '^[^.,`]+\.[^.,`]+$' | while IFS= read -r table; do
		printf '%s\n' "$definitions" | LC_ALL=C grep -aqiwF -e "${table#*.}" || printf '%s\n' "$table"
	done
}

# begin_replay OFFSET
begin_replay() {
	memory=$(list_ignored_tables)
	source="relay_log_file = '$relay.000001', relay_log_pos = $1" relay_bytes=$(stat -c %s "$data/$relay.000001")
	if [ "$is_mariadb" ]; then
		echo "change master to master_host = 'none', master_use_gtid = no, $source;"
		echo "set global replicate_ignore_table = '$(echo "$memory" | sed "s/['\\]/&&/g" | tr '\n' , | sed 's/,$//')';"
	else
		echo "change replication source to source_host = 'none', $source;"
		echo "change replication filter replicate_ignore_table = ($(echo "$memory" | sed 's/\(.*\)\.\(.*\)/`\1`.`\2`/' |
			tr '\n' , | sed 's/,$//'));"
	fi | { cat && echo 'start replica sql_thread;'; } | sql
}

# Print the field $1 of $status.
field() {
	printf '%s\n' "$status" | sed -n "s/^ *$1: //p"
}

# The server never skips an error.  It may continue with a relay log of its own.
await_replay() {
	while status=$(sql --column-names --vertical -e 'show replica status'); do
		[ "$(field Last_SQL_Errno)" = 0 ] || fail "cannot replay the log: $(field Last_SQL_Error)"
		case $(field Relay_Log_File) in
		"$relay.000001") [ "$(field Relay_Log_Pos)" -lt "$relay_bytes" ] || return 0 ;;
		"$relay".*) return ;;
		esac
		[ "$(field '[A-Za-z]*_SQL_Running')" = Yes ] || fail "the server has stopped replaying the log"
		sleep 0.1 2>/dev/null || sleep 1
	done
	fail "the server has exited while it replayed the log"
}

end_replay() {
	sql -e 'stop replica; reset replica all'
	[ -z "$is_mariadb" ] || sql -e "set global gtid_slave_pos = ''"
	notes=$(sql -e "select concat('; enable these events again: ', group_concat(event_schema, '.', event_name))
		from information_schema.events where status like '%SIDE_DISABLED' having count(*) > 0")
	[ -z "$memory" ] || notes="$notes; MEMORY tables are empty"
}

shut_down() {
	kill "$server"
	wait "$server" || fail "the server did not shut down after the replay: $(tail -n 1 "$home/errors.log")"
}

# As after a load, root has the password that the service sets now.
renew_passwords() {
	secret=$(image_setting ROOT_PASSWORD | sed "s/['\\]/&&/g")
	if [ "$secret" ] && [ -z "$own_login" ]; then
		sql -e "select quote(host) from mysql.user where user = 'root'" | while IFS= read -r host; do
			printf "alter user root@%s identified by '%s';\n" "$host" "$secret"
		done | sql
	fi
	[ -z "$(saved has_login)" ] || renew_application_password
}

replay() {
	settings=$(cat "$1/jaco_replay.settings")
	find_data
	log=$(saved log)
	start_server
	notes=
	if [ "$(saved last)" != 0 ]; then
		begin_replay 4
		await_replay
		end_replay
	fi
	renew_passwords
	[ -z "$own_check" ] || /bin/sh -c "$own_check" >/dev/null
	found=$(check)
	shut_down
	rm -f "$own" "$data/$relay".*
	[ "$(saved last)" = 0 ] || found="$found, last commit at $(date -u -d @$(($(saved last) / 1000)) '+%Y-%m-%d %H:%M:%S') UTC"
	echo "$found$notes"
}

case $action in
keep | piece | base | lock | unpack | replay) "$action" "$@" ;;
esac
