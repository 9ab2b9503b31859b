# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2034,SC2229,SC2015
# The part of script.sh that stores the log of a database, which the recipe's postgres_log.sh or mysql_log.sh prints.
# For the second, $BINARY_LOG is set, and binary_log.sh has the rest.
#
#   log-open           print the position of the log, and keep the container running for the next two actions
#   log-save SECONDS   save the piece on stdin, remove what is older than SECONDS, and print the state as JSON
#   log-base           save the base backup on stdin
#   log-spans          print the spans of time that can be restored, as JSON
#   log-fetch AT SAVED write the base backup and the log for the time AT to /jaco/dump, as `fetch` does.  The database
#                      reports that the storage has all commits up to SAVED
#
# A series is a log without gaps, named after the time at which it began.  Its snapshots have the tag PART:base or
# PART:log, so they are never taken for backups of PART.  The pieces of an hour form a group.  Each snapshot has all
# pieces of its group so far, so only the last one is needed.  Its tag position= has these fields:
#
#   series system gap   the series, what identifies the server, and 1 if it began because some log was lost
#   timeline lsn sum    where the log ends, and a checksum of the bytes before that
#   since until         the times that the snapshot restores
#   group first         the group, and where its log begins
#   base base_from base_end base_time   the base backup for these times (0: none yet), the log that it needs, its time
#
# Positions are bytes, times are milliseconds.  A stream has files, each after a line "NAME SIZE", and then "end".
fields='series system gap timeline lsn sum since until group first base base_from base_end base_time'
piece_name='[0-9A-F]{24}\.[0-9]{1,10}|[0-9]{8}\.(head|[0-9]{1,11})'
group_seconds=3600 group_kb=131072
base_ms=86400000 base_bytes=2000000000 # a new base backup is due after this much time, or log

# --- what the storage has ---

# log_ask QUESTION [NUMBER...]
log_ask() {
	tagged :log tagged :base restic snapshots --no-lock --json >/tmp/list || exit
	question=$1
	shift
	ask "log-$question" "$all_names" "$@" || exit
}

log_spans() {
	log_ask spans
}

# --- saving ---

log_load() {
	# shellcheck disable=SC2086
	read -r $fields </tmp/position
}

log_store() {
	for field in $fields; do eval "printf '%s ' \"\$$field\""; done | sed 's/ $/\n/' >/tmp/position.new
	mv /tmp/position.new /tmp/position
}

# runtimed passes this to the database.
log_position() {
	echo "$series $system $gap $timeline $lsn $sum $base_end $until"
}

# log_report SAVED WANTS_BASE HAS_MORE
log_report() {
	[ "$base" != 0 ] || set -- 0 "$2" "$3"
	printf '{"position":"%s","saved":%s,"gap":%s,"base":%s,"more":%s}\n' "$(log_position)" "$1" "$gap" "$2" "$3"
}

# If the last snapshot lacks its base backup or a part of its log, a new base backup is due.
log_open() {
	log_ask last >/tmp/last
	# shellcheck disable=SC2086
	read -r is_whole size $fields </tmp/last || for field in is_whole size $fields; do eval "$field=0"; done
	echo "$size" >/tmp/base.size
	[ "$is_whole" = 1 ] || [ "$base" = 0 ] || base=0 gap=1
	log_store
	log_position
	kill "$watcher"
	while sleep 86400; do :; done
}

log_snapshot() {
	log_store
	restic backup "$wait" --quiet --no-scan --host jaco --group-by paths,host --tag "$part$trial:log" \
		--tag "series=$series" --tag "position=$(tr ' ' : </tmp/position)" /log >/dev/null
}

log_begin_group() {
	group=$(head -c 16 /dev/urandom | md5sum | cut -c 1-16) since=$until
	date +%s >/tmp/group
}

log_is_group_open() {
	[ -d /log ] && [ $(($(date +%s) - $(cat /tmp/group))) -lt $group_seconds ] &&
		[ "$(du -sk /log | cut -f 1)" -lt $group_kb ]
}

# The database's container may send anything.
log_receive() {
	total=0
	while read -r name size && [ "$name" != end ]; do
		echo "$name $size" | grep -qxE '(settings|[0-9A-F]{8}\.history|'"$piece_name"') [1-9][0-9]{0,9}' &&
			[ $((total += size + 4096)) -le 4000000000 ] || break
		dd bs=65536 count="$size" iflag=fullblock,count_bytes of="/log/$name" 2>/dev/null || true
		[ "$(stat -c %s "/log/$name")" = "$size" ] || break
	done
	[ "$name" != end ] || return 0
	echo "cannot receive the log. Check the free disk space of the container engine" >&2
	return 1
}

# A base backup counts once the log has reached its end.  It starts a group, and the one before ends at the same time.
log_adopt_base() {
	[ -e /tmp/base ] && read -r of new_base new_from new_time </tmp/base && [ "$until" -ge "$new_time" ] || return 1
	rm /tmp/base
	[ "$of" = "$series" ] || return 1
	[ "$base" = 0 ] || log_snapshot || exit
	log_begin_group
	base=$new_base base_from=$new_from base_end=$lsn base_time=$new_time gap=0
}

# The daily prune frees the space.  The next piece must not wait for other backups.
log_forget() {
	log_ask old "$1" | tr ' ' '\n' >/tmp/expired
	[ ! -d /cache/repositories ] || trim_cache
	[ -e /tmp/forgot ] || [ "$(wc -l </tmp/expired)" -ge 30 ] || return 0
	remove_expired 0 || [ $? = 11 ]
}

log_save() {
	log_load
	read -r line
	number='(0|[1-9][0-9]{0,17})'
	echo "$line" | grep -qxE "idle $number|piece $number -?[0-9]{1,20} [01]( $number){3} [0-9a-f]{16} $number"
	# shellcheck disable=SC2086
	set -- "$1" $line
	if [ "$2" = idle ]; then
		log_report "$3" $((${#base} == 1)) 0
		return
	fi
	require_storage </dev/null
	[ "$3" = "$series" ] || base=0 base_from=0 base_end=0 base_time=0 until=${10}
	if [ "$3 $6" != "$series $timeline" ] || ! log_is_group_open; then
		rm -rf /log
		mkdir /log
		log_begin_group
		first=$7
	fi
	log_receive
	[ "$base" = 0 ] && [ "$3" = "$series" ] || gap=$5
	series=$3 system=$4 timeline=$6 lsn=$8 sum=$9
	[ "${10}" -lt "$until" ] || until=${10}
	log_adopt_base || true
	log_snapshot
	if [ -z "${APPEND_ONLY:-}" ] && [ -z "$(find /tmp/forgot -mmin -60 2>/dev/null)" ]; then
		(log_forget "$1") >/dev/null 2>&1 && touch /tmp/forgot || true
	fi
	size=$(cat /tmp/base.size)
	written=$((lsn - base_end))
	[ -z "${BINARY_LOG:-}" ] || written=$((written >> 36 << 24)) # its files have 16 MB
	is_due=$((${#base} == 1 || until - base_time > base_ms || written > base_bytes + ${size:-0}))
	[ ! -e /tmp/base ] || is_due=0
	log_report "$until" $is_due $((${10} == 0))
}

# restic saves nothing if the command fails, which it does unless the stream has its last line:
# "complete TIME [POSITION SERIES]".
log_base() {
	require_storage </dev/null
	log_load
	restic backup "$wait" --quiet --json --host jaco --tag "$part$trial:base" --tag "series=$series" \
		--stdin-filename base.tar --stdin-from-command -- /bin/sh -c \
		'{ tee /dev/fd/3 <&4 | tail -c 80 | tail -n 1 >/tmp/base.end; } 3>&1 &&
		grep -qxE "complete( [1-9][0-9]{0,17}){1,3}" /tmp/base.end' \
		4<&0 >/tmp/base.json
	id=$(sed -n 's/.*"snapshot_id":"\(.\{16\}\).*/\1/p' /tmp/base.json)
	sed -n 's/.*"total_bytes_processed":\([0-9]*\).*/\1/p' /tmp/base.json >/tmp/base.size
	read -r _ time from of </tmp/base.end
	echo "${of:-$series} $id ${from:-$lsn} $time" >/tmp/base.new
	mv /tmp/base.new /tmp/base
}

# --- restoring ---

# Set what restores the time $1, or the end of the log for 0.  Fail if the log lacks that time.
log_plan() {
	try_lock restic cat config >/dev/null
	log_ask plan "$1" "$2" >/tmp/plan
	read -r at timeline base size total groups </tmp/plan || return
	[ -z "${BINARY_LOG:-}" ] || ask log-range "$all_names" "$1" "$2" >/tmp/range
}

log_print_file() {
	echo "${1##*/} $(stat -c %s "$1")"
	cat "$1"
}

# The newest group comes first, for its settings.
log_print() {
	echo "$at $timeline"
	for id in $groups; do
		rm -rf /log
		restic restore "$wait" --quiet "$id:/log" --target /log >/dev/null
		if [ "$base" ]; then
			log_print_file /log/settings
			echo "base.tar $size"
			dump "$base" /base.tar
			base=
		fi
		for file in /log/*.*; do
			[ -e "$file" ] || continue
			if [ "${BINARY_LOG:-}" ]; then log_join_file "$file"; else log_print_file "$file"; fi
		done
	done
	[ -z "${BINARY_LOG:-}" ] || log_print_relay
	echo end
}

log_fetch() {
	log_plan "$1" "$2" || {
		echo "the saved log of $part does not reach that time. To see what it covers, run: jaco backup list $part" >&2
		return 1
	}
	announce "$base" "$total"
	log_print >/jaco/dump
}

# runtimed replays what is written to /jaco/replay.
log_drill() {
	began=$(date +%s)
	if ! log_plan 0 0; then
		ask log-last "$all_names" >/tmp/last
		# shellcheck disable=SC2086
		read -r _ _ $fields </tmp/last || base=0
		[ "$base" = 0 ] || { echo "the saved log lacks its base backup or a part" >&2 && return 1; }
		[ -s /tmp/found ] || { echo "$part has no backup" >&2 && return 1; }
		echo "$part: the log has no base backup yet"
		return
	fi
	for _ in $(seq 30); do # the copy of the dump may still exist
		if [ ! -s /tmp/found ] || ask room "$total" 2>/dev/null; then break; fi
		sleep 1
	done
	require_room "$total"
	log_print 2>/tmp/errors >/jaco/replay &
	until [ -e /jaco/replay.end ]; do sleep 1; done
	if [ -s /jaco/replay.end ]; then
		cat /tmp/errors >&2
		fail_drill /jaco/replay.end
	fi
	echo "$part: replayed the log in $(($(date +%s) - began))s: $(cat /jaco/replayed)"
}
