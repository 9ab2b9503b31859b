# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2015,SC2016,SC2034,SC2181
# Gives the copy of MariaDB or MySQL a tail.  It follows mysql_log.sh, and has the actions and arguments of pg_primary.sh,
# and seal.  It keeps these files in the data.  Passes copy only the first one:
#
#   jaco-series            "STANDBY TOKEN BUILD LOG".  A copy that has it was made under the lock, and can have a tail
#   .jaco-standby.round    "STANDBY ROUND BUILD", on the primary.  While it exists, the server starts with waiting on
#   .jaco-standby.NUMBER   the tail, on the standby's node: see daemons/helpers/files/tail.h
#   .jaco-standby.replay   there too: how far seal has come
#
# jaco-internals(7) lists the numbered rules.
standby=${3:-} argument=${4:-}
own=$top/.jaco-standby account="jaco_standby@'%'"

read_own() {
	as_server cat "$1" 2>/dev/null || true
}

write_own() {
	as_server sh -c 'echo "$1" >"$2" && sync "$2" && mv "$2" "$0" && sync "${0%/*}"' "$1" "$2" "$own.next.${1##*[.-]}"
}

# Sets $switch, the prefix of the server's variables, or nothing if it lacks them.
find_switch() {
	log_in
	build=$(read_own "$home/build")
	switch=$(sql -e "show variables where variable_name = 'rpl_semi_sync_${is_mariadb:+master}_enabled'
		or variable_name = 'rpl_semi_sync_source_enabled'")
	switch=${switch%%_enabled*}
}

# Sets $owner and $round.
read_round() {
	read -r owner round _ <<-EOF || true
		$(read_own "$round_file")
	EOF
}

# A server whose round has ended may still wait.  The timeout tells that from the user's own replication.
stop_waiting() {
	[ -z "$switch" ] ||
		sql -e "set global ${switch}_enabled = @@${switch}_enabled and @@${switch}_timeout <> $longest_wait_ms"
}

has_started() {
	has_file held || has_options
}

# MySQL then has the password in its cache, and accepts it without TLS.
log_in_as_standby() {
	as_server "$client" --defaults-file="$home/standby.cnf" -hlocalhost --protocol=socket -e 'do 0' </dev/null >/dev/null 2>&1
}

# --- watch: one session, which takes a command on each line of stdin ---

# Makes the line that db_sample_parse() reads.  It runs as the server's user, so that a sample starts only one program.
# The server's own report of its position would wait for the commits that wait.
summarize='cd "$0" || exit; received=0 replied=0
	while read -r first second rest; do
		read -r owner token build log 2>/dev/null <jaco-series && [ "$owner $build" = "$1 $2" ] || token=
		case $first/$second in
		released/*) rm -f .jaco-standby.round ;;
		*/"jaco-${token:-none}-"*)
			counter=${second##*-} position=${second%-*} position=${position##*-}
			case $counter$position in *[!0-9]*) continue ;; esac
			replied=$((replied + counter))
			[ "$position" -le "$received" ] || received=$position ;;
		settings/*)
			flushed=0 may_wait=$second
			read -r owner round _ 2>/dev/null <.jaco-standby.round && [ "$owner" = "$1" ] || round=0
			if [ "$token" ] && while read -r file; do last=$file; done <"$log.index" && size=$(stat -c %s "$last"); then
				number=${last##*.}
				flushed=$(((${number#"${number%%[1-9]*}"} << 36) + size))
			fi
			[ "$token" ] && { [ "$round" = 0 ] || [ "$rest" = 1 ]; } || may_wait=0
			echo "sample 0 $flushed 1 0 $received $replied $rest $may_wait $round $may_wait 0 0"
			[ "$received" != 0 ] || [ "$round" = 0 ] || [ -z "$3" ] || sh -c "$3" </dev/null >/dev/null 2>&1
			received=0 replied=0 ;;
		esac
	done'

# Rule 5: the command line, or SET GLOBAL, may have changed any setting.
print_sample() {
	[ "$is_mariadb" ] && list='replica hosts' alone=no_slave || list=replicas alone=no_replica
	echo "show $list; select 'settings', @@global.binlog_format = 'ROW' and @@sync_binlog = 1
		and @@innodb_flush_log_at_trx_commit <> 0 and @@${switch}_wait_$alone, @@${switch}_enabled
		and @@${switch}_timeout = $longest_wait_ms and @@${switch}_wait_point = 'AFTER_SYNC';"
}

# Rule 3: the round is on disk before the first commit waits, and until the last one has.
print_statements() {
	sample=$(print_sample)
	while read -r command round; do
		case $command in
		ping) echo ;; # ends this loop if the client has exited
		sample | measure) printf '%s\n' "$sample" ;;
		wait)
			write_own "$round_file" "$standby $round $build"
			[ -z "$is_mariadb" ] || echo "set global ${switch}_wait_point = 'AFTER_SYNC';"
			echo "set global ${switch}_timeout = $longest_wait_ms; set global ${switch}_enabled = 1;"
			;;
		repair) read_own "$home/init" ;; # somebody may have dropped the account of this session
		release) echo "set global ${switch}_enabled = 0; select 'released';" ;;
		esac
	done
}

# For a server whose commits cannot wait, as long as the command $1 succeeds.
watch_round() {
	while read -r command _ && "$@"; do
		[ "$command" != release ] || as_server rm -f "$round_file"
		[ "$command" = sample ] || continue
		read_round
		echo "sample 0 0 1 0 0 0 0 0 ${round:-0} 0 0 0"
	done
}

watch() {
	switch=
	(await has_started) 2>/dev/null || true
	if has_file held; then
		watch_round has_file held
		return
	fi
	! has_file my.cnf || find_switch
	if [ -z "$switch" ]; then
		watch_round true
		return
	fi
	as_server test -e "$round_file" || stop_waiting
	[ "$is_mariadb" ] && login='' || login="exec $client --defaults-file=$home/standby.cnf -hlocalhost -e 'do 0'"
	print_statements | sql --unbuffered --skip-reconnect | as_server sh -c "$summarize" "$top" "$standby" "$build" "$login"
}

# A commit that does not wait is in the log by the time that the switch has returned.
checkpoint() {
	:
}

print_log_size() {
	as_server sh -c 'ls -l "$0"/*.[0-9][0-9][0-9][0-9][0-9]*' "$top"
}

# For a server that accepts no login, if it waits in a round before the argument.  The next session ends the waiting.
# If commits have taken all connections and none ends, only a restart can.
unblock() {
	read_round
	[ "${round:-0}" -lt "$argument" ] || fail "its round has not ended"
	as_server rm -f "$series_file" "$round_file"
	[ "$round" ] && client=$(find_program mariadb mysql) && before=$(print_log_size) || return 0
	for _ in 1 2 3 4 5; do
		sql -e 'do 0' 2>&1 | grep -q 'ERROR 1040' && sleep 1 || return 0
	done
	[ "$(print_log_size)" != "$before" ] || as_server sh -c 'kill "$(cat "$0")"' "$home.pid"
}

# --- offer: let the receiver log in ---

print_standby_obstacle() {
	[ "$switch" ] || echo "the server lacks the plugin semisync_source"
	sql -e "select case when @@sync_binlog <> 1 then concat('the server has sync_binlog=', @@sync_binlog)
		when @@require_secure_transport then 'the server has require_secure_transport'
		when @@skip_networking or @@bind_address in ('127.0.0.1', '::1', 'localhost') then 'the server listens on no network'
		else '' end"
}

# The password passes the usual policies.  It is set last, so a login shows that the account is complete.
add_account() {
	printf '%s\n' '[client]' user=jaco_standby "password=$secret" "socket=$(sql -e 'select @@socket')" | put standby.cnf
	! log_in_as_standby || return 0
	[ "$is_mariadb" ] && method='' || method='with caching_sha2_password'
	printf '%s\n' "create user if not exists $account identified $method by '0$secret';" \
		"grant replication slave on *.* to $account; alter user $account identified $method by '$secret';" | sql
	log_in_as_standby || true
}

# Rule 12: each standby and each version of the server has its own series.
begin_series() {
	case $(read_own "$series_file") in "$standby "*" $build $name") return ;; esac
	read -r random </proc/sys/kernel/random/uuid
	write_own "$series_file" "$standby ${random##*-} $build $name"
}

# Prints "obstacle REASON" or "login PORT PASSWORD", and "unlocked" if passes need no lock.
offer() {
	read -r secret
	secret=JJaacc00--$secret
	is_urgent=$argument # commits may wait for the first one, and the list of logs would wait for them
	find_obstacle
	if [ -z "$obstacle" ]; then
		find_switch
		obstacle=$(print_standby_obstacle)
	fi
	if [ "$obstacle" ]; then
		as_server rm -f "$series_file" 2>/dev/null || true
		printf 'obstacle %s\n' "$obstacle" | head -n 1
		echo unlocked
		return
	fi
	add_account
	begin_series
	echo "login $(sql -e 'select @@port') $secret"
	[ "$is_mariadb" ] || echo unlocked
}

# --- clean: remove what other standbys have left.  Unless the argument is "log", nothing else limits the log ---

# Rule 8: a tail that no seal has seen may have the only copy of some commits.  It may end with an event of its own.
remove_tail='log=$1; cd "$0" || exit
	for file in .jaco-standby.[0-9]*; do
		[ -e "$file" ] && [ ! -e .jaco-standby.replay ] || continue
		number=${file##*.} && number=${number#"${number%%[1-9]*}"}
		size=$(stat -c %s "$(printf %s.%06d "$log" "$number")" 2>/dev/null) || size=0
		[ "$(stat -c %s "$file")" -le $((size + 23)) ] || mv "$file" "jaco-unapplied.${file##*.}"
	done
	rm -f .jaco-standby.[0-9]* .jaco-standby.replay .jaco-standby.lock .jaco-standby.new'

clean() {
	(await has_started) 2>/dev/null || true
	has_file held || has_file my.cnf || has_file obstacle || return 0
	series=$(read_own "$series_file")
	as_server sh -c "$remove_tail" "$top" "${series#* * * }"
	read_round
	if [ "$round" ] && [ "$owner" != "$standby" ]; then
		if has_file my.cnf; then
			find_switch
			stop_waiting
		fi
		as_server rm -f "$round_file"
	fi
	if [ "$series" ] && [ "${series%% *}" != "$standby" ]; then
		if [ -z "$standby" ] && has_file my.cnf; then
			log_in
			sql -e "drop user if exists $account"
		fi
		as_server rm -f "$series_file"
	fi
	[ "$argument" = log ] || as_server rm -f "$home/series"
	[ "$argument$standby" ] || find_obstacle
}

# --- seal: in the idle container, under "jaco-files seal" ---

note() {
	state=$*
	write_own "$own.replay" "$state"
}

# attempt FUNCTION: sets $reason if it fails.  In a condition, the shell would ignore its errors.
attempt() {
	set +e
	(
		set -e
		"$1"
	) 2>"$top/$relay.$1"
	[ $? = 0 ] && reason= || reason=$(tail -n 1 "$top/$relay.$1" | grep . || echo "the replay was killed")
	set -e
}

make_relay() {
	/jaco-files tail "$standby" "$relay.000001" >"$relay.table"
	echo "./$relay.000001" >"$relay.index"
	cut -d ' ' -f 4- "$series_file" >"$relay.name"
	sync "$relay.name"
}

# Rule 9: print where an interrupted replay continues.  Both servers store their progress with each transaction.
find_offset() {
	if [ "$is_mariadb" ]; then
		awk -v applied=",$(sql -e 'select @@gtid_slave_pos')," 'BEGIN { offset = 4 }
			is_next || NR == 1 { is_atomic = $2; is_next = 0 }
			index(applied, "," $1 ",") { offset = $3; is_next = is_atomic = 1 }
			END { if (!is_atomic) exit 1; print offset }' "$relay.table" ||
			fail "the replay was interrupted in a statement that is not atomic"
	else
		sql -e "select coalesce(max(if(relay_log_name like '%.000001', relay_log_pos, $(stat -c %s "$relay.000001"))), 4)
			from mysql.slave_relay_log_info where relay_log_pos > 4"
	fi
}

# Rule 8: await_replay fails at the first error.
apply_tail() {
	offset=4
	[ "$is_fresh" ] || offset=$(find_offset)
	[ "$offset" -lt "$(stat -c %s "$relay.000001")" ] || return 0
	begin_replay "$offset"
	await_replay
}

# Even after a failure, the service must not find its data set up as a replica.
run_replay() {
	log=$(cat "$relay.name")
	start_server --skip-networking --relay-log-purge=0 --innodb-buffer-pool-load-at-startup=0 \
		--innodb-buffer-pool-dump-at-shutdown=0
	if [ "$state" = "begun $boot" ]; then
		attempt apply_tail
		if [ "$reason" ]; then note "failing $reason"; else note "applied $boot"; fi
	fi
	memory=
	end_replay
	shut_down
	sync -f "$top"
	case $state in
	"applied $boot") note "done${notes#;}" ;;
	failing*) note "lost ${state#* }" ;;
	*) note "lost the node restarted during the replay" ;;
	esac
}

# Prints "done" and what needs attention, or "lost" and why commits may be missing.  It may be interrupted and repeated.
# The argument names this boot of the node.  Rule 10: without its series, the copy gets no further tail.
seal() {
	data=$top is_fresh='' state=$(read_own "$own.replay")
	boot=$argument
	if [ -e "$series_file" ]; then
		is_fresh=1
		rm -f "$round_file" "$relay".*
		attempt make_relay
		if [ "$reason" ]; then note "lost $reason"; elif [ -s "$relay.table" ]; then note "begun $boot"; else note "done"; fi
		rm "$series_file"
		sync "$top"
	fi
	case $state in
	begun* | applied* | failing*)
		attempt run_replay
		if [ "$reason" ]; then note "lost $reason"; else state=$(read_own "$own.replay"); fi
		;;
	esac
	for file in "$own".[0-9]*; do
		[ "${state%% *}" != lost ] || [ ! -e "$file" ] || mv "$file" "jaco-unapplied.${file##*.}"
	done
	rm -f "$relay".*
	printf '%s\n' "${state:-lost the copy has no tail}"
}

case $action in
watch | checkpoint | unblock | offer | clean | seal) "$action" ;;
esac
