# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Runs in the helper container of a standby, which has the copy where the service has its data.
# usage: sh -c SCRIPT sh ACTION MOUNT NAME [ARGUMENT]
#
# The standby's own files are in jaco_standby, in the data directory.  There, the file NAME has the state of the copy:
# prepared, rejoining, following, promoting or sealed, then the system identifier and the id of the promotion.  The
# server reads none of the service's configuration, so it cannot archive, run jobs or serve clients.
set -eu
action=$1 mount=$2 name=$3 argument=${4:-}
[ "$mount" != /var/lib/postgresql/data ] || grep -q " $mount " /proc/self/mounts || mount=${mount%/*} # follow_volumes
for variable in $(env | sed -n 's/^\(PG[A-Z_]*\)=.*/\1/p'); do
	unset "$variable"
done
export LC_ALL=C HOME=/nonexistent
umask 077

fail() {
	printf 'error: %s\n' "$*" >&2
	exit 1
}

read_state() {
	state=none system=0 promotion=0
	for data in "$mount" "$mount"/* "$mount"/*/*; do
		own=$data/jaco_standby
		[ -e "$own/$name" ] || continue
		read -r state system promotion <"$own/$name"
		return
	done
}

# Replace the file $1 with stdin, durably.
store() {
	cat >"$own/next" || return
	cmp -s "$own/next" "$1" || { sync "$own/next" && mv "$own/next" "$1" && sync "${1%/*}"; }
}

set_state() {
	state=$1
	echo "$state $system $promotion" | store "$own/$name"
}

# The line that pg_copy_parse() reads.  The last write to the WAL tells how old the copy is.
print_state() {
	owner=0:0 written=0
	[ "$state" = none ] || owner=$(stat -c %u:%g "$own")
	[ "$state" != none ] || [ "$system" = 0 ] || owner=$(stat -c %u:%g "$data")
	[ "$state" = none ] || written=$(stat -c %Y "$data"/pg_wal/0* 2>/dev/null | sort -n | tail -n 1)
	echo "copy $state $system $promotion $owner ${written:-0}"
}

read_control() {
	pg_controldata "$data" | sed -n "s/^$1: *//p"
}

# Line $1 of the server's lock file; nothing if it is not running.
read_lock() {
	sed -n "$1s/ *\$//p" "$data/postmaster.pid" 2>/dev/null || true
}

# The values of the key $1 in the primary's offer.
offered() {
	sed -n "s/^$1 //p" <<-EOF
		$offer
	EOF
}

print_login() {
	echo "host=$argument port=$(offered port) user=jaco_standby passfile=''$own/password'' connect_timeout=5" \
		keepalives_idle=10 keepalives_interval=5 keepalives_count=3
}

print_settings() {
	offered setting
	cat <<-EOF
		hba_file = '$own/hba.conf'
		ident_file = '/dev/null'
		listen_addresses = '127.0.0.1'
		unix_socket_directories = ''
		hot_standby = off
		autovacuum = off
		max_worker_processes = 0
		max_wal_senders = 1
		log_line_prefix = ''
		wal_receiver_status_interval = 1s
		wal_receiver_timeout = 10s
		wal_retrieve_retry_interval = 500ms
		primary_slot_name = '$name'
		# Without a command, this only marks the files of the promotion for the service to archive.
		archive_mode = on
	EOF
	[ -z "$argument" ] ||
		echo "primary_conninfo = '$(print_login) application_name=$name options=''-c wal_sender_timeout=10s'''"
}

store_password() {
	store "$own/password" <<-EOF
		*:*:*:jaco_standby:$(offered password)
	EOF
}

# The one login is for promote.
store_configuration() {
	store_password
	echo 'host replication jaco_standby 127.0.0.1/32 scram-sha-256' | store "$own/hba.conf"
	print_settings | store "$own/server.conf"
	store_files
}

# Run the replication command $1 on the primary.
ask_primary() {
	psql -X -w -qAt -d "$(print_login | sed "s/''/'/g") replication=true" -c "$1"
}

store_overrides() {
	sed "/^synchronous_standby_names = 'jaco_/d; /^wal_keep_size = '+/d" | store "$own/postgresql.auto.conf"
}

# A file that the service mounts cannot be replaced.
store_files() {
	offered file | while read -r content file; do
		printf %s "${content#=}" | base64 -d >"$own/decoded"
		[ "${file#/}" != "$file" ] || file=$data/$file
		if [ "$file" = "$data/postgresql.auto.conf" ]; then
			store_overrides <"$own/decoded"
		else
			{ mkdir -p "${file%/*}" && store "$file"; } <"$own/decoded" 2>/dev/null || true
		fi
	done
	rm -f "$own/decoded"
}

# A new slot keeps only later WAL, so the service's first checkpoint would remove what point_in_time has not saved.
# postgres_log.sh removes the setting, which it knows by the plus sign.
keep_unsaved_log() {
	touch "$own/postgresql.auto.conf"
	! grep -q '^wal_keep_size' "$own/postgresql.auto.conf" || return 0
	sed -n "s/^wal_keep_size = \(.*\)/wal_keep_size = '+\1'/p" "$own/server.conf" |
		cat "$own/postgresql.auto.conf" - | store "$own/postgresql.auto.conf"
}

# Give the copy back its own configuration.
finish() {
	[ ! -e "$own/postgresql.auto.conf" ] || mv "$own/postgresql.auto.conf" "$data"
	rm -f "$data/promote" "$own/password" "$own/server.conf" "$own/hba.conf" "$own/next"
	sync "$data"
}

# The volume may also hold an older cluster, such as the one before an upgrade.
find_data() {
	# shellcheck disable=SC2012
	data=$(ls -t "$mount"/global/pg_control "$mount"/*/global/pg_control "$mount"/*/*/global/pg_control 2>/dev/null |
		sed -n '1s,/global/pg_control$,,p')
	own=$data/jaco_standby
	[ "$data" ]
}

# Without a state: set the system identifier if this is the data of an old primary that no rejoin has changed.
find_previous() {
	find_data && [ ! -e "$data/standby.signal" ] || return 0
	timeline=$(read_control "Latest checkpoint's TimeLineID")
	[ "$timeline" ] && [ ! -e "$data/pg_wal/$(printf %08X.history $((timeline + 1)))" ] || return 0
	system=$(read_control 'Database system identifier')
}

# --- as root ---

# The first command in each container.  The process that the lock file names ended with the previous one.
inspect() {
	[ "$state" != none ] || find_previous
	[ "$state" != prepared ] || state=none system=0
	[ "$state" = none ] || rm -f "$data/postmaster.pid"
	[ "$state" != sealed ] || finish
}

is_serving() {
	tr '\0' '\n' 2>/dev/null <"/proc/$(read_lock 1)/cmdline" |
		grep -qxF "config_file=$own/server.conf"
}

# Instead of inspect, in the container of a previous runtimed, whose changes must end first.
adopt() {
	while is_serving && cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n' |
		grep -qxE 'configure|promote'; do
		sleep 1
	done
	read_state
	{ [ "$state" = following ] && is_serving; } || fail "the standby no longer follows"
}

# Empty the copy, and create the directories.  The service's read-only mounts may be inside.
prepare() {
	case $state in none | prepared) ;; *) return 0 ;; esac
	offer=$(cat)
	[ "$(offered machine)" = "$(uname -m)" ] ||
		fail "the database runs on $(offered machine), and cannot have a standby on $(uname -m)." \
			"Limit its hosts in jaco.yaml to nodes of one architecture"
	for program in postgres psql pg_basebackup pg_controldata; do
		command -v $program >/dev/null || fail "the image has no $program, which a standby needs"
	done
	rm -rf "${mount:?}"/* "$mount"/.[!.]* 2>/dev/null || true
	data=$(offered data)
	own=$data/jaco_standby
	mkdir -p "$own"
	offered directory | while read -r owner mode path; do
		chown "$owner" "$path"
		chmod "$mode" "$path"
	done
	set_state prepared
	chown -R "$(offered owner)" "$own"
}

# On the original, after its server has stopped: the position of the last commit, or else of the last checkpoint.
measure() {
	find_data || fail "the volume of the database is empty"
	timeline=$(read_control "Latest checkpoint's TimeLineID") start=$(read_control 'Latest checkpoint location')
	command -v pg_waldump >/dev/null || fail "the image has no pg_waldump"
	last=$(pg_waldump -p "$data/pg_wal" -t "$timeline" -s "$start" -r Transaction 2>/dev/null |
		sed -n '$s/.*, lsn: \([0-9A-F/]*\),.*/\1/p')
	echo "$(read_control 'Database system identifier') $timeline ${last:-$start}"
	exit
}

# --- as the owner of the data ---

# The argument is the address of the primary.  The slot is created anew, so it starts where this copy does.
copy() {
	offer=$(cat)
	store_password
	login=$(print_login | sed "s/''/'/g")
	ask_primary "DROP_REPLICATION_SLOT $name WAIT" >/dev/null 2>&1 || true
	pg_basebackup -w -d "$login" -D "$own/new" --create-slot --slot "$name" --checkpoint fast --progress --no-manifest
	[ ! -e "$own/new/postgresql.auto.conf" ] || store_overrides <"$own/new/postgresql.auto.conf"
	rm -f "$own/new/postgresql.auto.conf"
	for path in "$own"/new/* "$own"/new/.[!.]*; do
		[ ! -e "$path" ] || [ -e "$data/${path##*/}" ] || mv "$path" "$data"
	done
	rm -rf "$own/new"
	store_configuration
	store "$data/standby.signal" </dev/null
	system=$(read_control 'Database system identifier')
	[ "$system" ] || fail "the copy has no valid control file"
	set_state following
}

# Empty the data directory for a full copy.  Other files of the volume were never copied, so they stay.
discard() {
	set_state prepared
	for path in "$data"/* "$data"/.[!.]*; do
		[ "$path" = "$own" ] || rm -rf "$path" 2>/dev/null || true
	done
	rm -rf "$own/new"
}

has_record_at() {
	pg_waldump -p "$data/pg_wal" -t "$timeline" -s "$1" -n 1 2>/dev/null | grep -q '^rmgr: '
}

# Does its WAL end where the timeline of the new primary begins?  No page is newer than the WAL.
ends_at_fork() {
	start=$(read_control 'Latest checkpoint location')
	[ $(((0x${start%/*} << 32) + 0x${start#*/})) -lt $(((0x${fork%/*} << 32) + 0x${fork#*/})) ] &&
		has_record_at "$start" && ! has_record_at "$fork"
}

# pg_rewind needs a clean shutdown and a superuser.  It deletes the standby's files, and WAL that the recovery needs.
# The history file stays, and tells rejoin that the data was touched.
rewind() {
	if [ "$(read_control 'wal_log_hints setting')$(read_control 'Data page checksum version')" = off0 ]; then
		echo "error: pg_rewind needs wal_log_hints, which takes effect after a restart" >&2
		return 1
	fi
	printf '%s\n' "$history" | store "$data/pg_wal/$history_file" || return
	print_settings | store "$own/server.conf" || return
	postgres --single -D "$data" -c config_file="$own/server.conf" template1 </dev/null >/dev/null || return
	saved=$(mktemp -d) || return
	cp "$data/pg_wal/$(printf %08X "$timeline")"???????????????? "$saved" &&
		PGPASSWORD=${POSTGRES_PASSWORD:-$(cat "${POSTGRES_PASSWORD_FILE:-/dev/null}")} \
			PGUSER=${POSTGRES_USER:-$(grep . "${POSTGRES_USER_FILE:-/dev/null}" || echo postgres)} \
			pg_rewind --no-ensure-shutdown -D "$data" \
			--source-server="host=$argument port=$(offered port) dbname=postgres connect_timeout=5" >&2 &&
		for path in "$saved"/*; do
			[ -e "$data/pg_wal/${path##*/}" ] || { cp "$path" "$data/pg_wal" && sync "$data/pg_wal/${path##*/}"; }
		done
	status=$?
	rm -rf "$saved"
	return $status
}

# The argument is the address of the primary.  The state stays none if there is no data directory.
rejoin() {
	offer=$(cat)
	data=$(offered data) own=$(offered data)/jaco_standby
	[ -O "$data" ] || return 0
	rm -f "$data/postmaster.pid"
	mkdir -p "$own"
	store_password
	identity=$(ask_primary IDENTIFY_SYSTEM)
	newest=$(echo "$identity" | cut -d '|' -f 2) history=
	history_file=$(printf %08X.history "$newest")
	[ "$newest" = 1 ] || history=$(ask_primary "TIMELINE_HISTORY $newest")
	history=${history#*|} timeline=$(read_control "Latest checkpoint's TimeLineID")
	fork=$(printf '%s\n' "$history" | awk -v timeline="$timeline" 'NF && $1 == timeline { print $2 }')
	if [ "$state" = none ] && [ "$(read_control 'Database system identifier')" = "${identity%%|*}" ] && [ "$fork" ] &&
		[ ! -e "$data/pg_wal/$history_file" ] && { ends_at_fork || rewind; }; then
		mkdir -p "$own"
		rm -rf "$data"/pg_replslot/*
		[ ! -e "$data/postgresql.auto.conf" ] || store_overrides <"$data/postgresql.auto.conf"
		rm -f "$data/postgresql.auto.conf"
		store_configuration
		store "$data/standby.signal" </dev/null
		system=${identity%%|*}
		set_state rejoining
	else
		mkdir -p "$own"
		discard
	fi
}

confirm() {
	set_state following
}

# The argument is the address of the primary, or empty.
configure() {
	offer=$(cat)
	store_configuration
	kill -HUP "$(read_lock 1)" 2>/dev/null || true
}

# A server that was adopted is only watched, until it or stdin ends.
run() {
	is_serving || exec postgres -D "$data" -c config_file="$own/server.conf"
	server=$(read_lock 1)
	exec 3<&0
	cat <&3 >/dev/null 2>&1 &
	while kill -0 "$server" 2>/dev/null && kill -0 $! 2>/dev/null; do sleep 1; done
	[ "$(read_control 'Database cluster state')" = 'shut down' ] || fail "no clean shutdown"
}

# The argument is what measure has printed.
verify() {
	# shellcheck disable=SC2086
	set -- $argument
	[ "$1" = "$system" ] || fail "the database was replaced, and the standby has the previous one"
	pg_waldump -p "$data/pg_wal" -t "$2" -s "$3" -n 1 2>/dev/null | grep -q '^rmgr: ' ||
		fail "the standby has not received the last changes. Try again when it is streaming"
}

# The argument is the id of the promotion, and the name of the slot that keeps the new WAL for the old primary.  The
# server replays all the WAL that it has, and starts a new timeline.  It is then shut down, so the service starts without
# recovery.  runtimed ends this command if the server fails.
promote() {
	promotion=${argument% *}
	set_state promoting
	until [ "$(read_lock 8)" = ready ]; do
		if [ "$(read_lock 8)" = standby ]; then
			: >"$data/promote"
			kill -USR1 "$(read_lock 1)"
		fi
		sleep 0.05 2>/dev/null || sleep 1
	done
	PGPASSFILE=$own/password psql -X -w -c "CREATE_REPLICATION_SLOT ${argument#* } PHYSICAL RESERVE_WAL" \
		-d "host=127.0.0.1 port=$(read_lock 4) user=jaco_standby replication=true connect_timeout=5" >/dev/null 2>&1 || true
	kill -INT "$(read_lock 1)"
	while [ -e "$data/postmaster.pid" ]; do
		sleep 0.05 2>/dev/null || sleep 1
	done
	[ ! -e "$data/standby.signal" ] || fail "the standby has not left recovery"
	keep_unsaved_log
	set_state sealed
	finish
}

# The argument is the id of the promotion.  The data of the old primary needs no change to serve again.
keep() {
	[ "$state" != none ] || find_previous
	if [ "$state" != none ] || [ "$system" = 0 ]; then
		fail "the data of the old primary is no longer intact"
	fi
	promotion=${argument% *}
	mkdir -p "$own"
	set_state sealed
	finish
}

read_state
case $action in
inspect | adopt | prepare | measure | copy | discard | rejoin | confirm) "$action" ;;
configure | run | verify | promote | keep) "$action" ;;
esac
print_state
