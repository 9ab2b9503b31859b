# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Redis and Valkey.  The dump is an RDB file.
#
# A running server cannot load one.  So load turns off its persistence, and a second server on a Unix socket writes the
# files that the service reads at its next start.  The first one stays empty and needs no memory.  It may refuse CONFIG,
# so runtimed kills it: it would save as it stops.

# The client exits with 0 after an error reply, so callers look at the text.
ask() {
	"$client" -h 127.0.0.1 -p "$port" --raw "$@" </dev/null | tr -d '\r'
}

ask_second() {
	(unset REDISCLI_AUTH && "$client" -s "$socket" --raw "$@") </dev/null | tr -d '\r'
}

must() {
	answer=$("$@")
	[ "$answer" = OK ] || fail "$2 $3 $4 failed: $answer"
}

info() {
	ask info "$1" | sed -n "s/^$2://p"
}

# Print the setting $1.  If CONFIG is renamed or denied, that is its directive, or else $2.
config() {
	if [ "$has_config" ]; then
		ask config get "$1" | sed -n 2p
	else
		written=$(directive "$1")
		printf %s "${written:-${2:-}}"
	fi
}

# Print the server's directive $1, from its command line or its configuration file.
directive() {
	value=$(option "$1")
	for file in $(printf '%s\n' "$command_line" | grep -oE "[^[:space:]\"'>]+\\.conf"); do
		[ "$value" ] || [ ! -r "$file" ] ||
			value=$(sed -nE "s/^[[:space:]]*$1[[:space:]]+(.*[^[:space:]]).*/\\1/p" "$file" | tail -n 1 |
				sed -E "s/^\"(.*)\"\$/\\1/;s/^'(.*)'\$/\\1/")
	done
	printf %s "$value"
}

# After a failed save, the server answers PING with MISCONF until the next one succeeds.
is_ready() {
	ask ping | grep -qE '^(PONG|MISCONF|NOAUTH)'
}

is_loaded() {
	ask ping | grep -qE '^(PONG|MISCONF)'
}

connect() {
	client=$(find_program redis-cli valkey-cli)
	command_line=$(printf '%s\n' "$command_line" " ${REDIS_ARGS:-} ${VALKEY_EXTRA_FLAGS:-}")
	port=$(directive port) given=${REDISCLI_AUTH:-${VALKEYCLI_AUTH:-}}
	port=${port:-6379}
	unset REDISCLI_AUTH VALKEYCLI_AUTH
	await is_ready
	! is_loaded || return 0
	for REDISCLI_AUTH in "$(directive requirepass)" "$(setting REDIS_PASSWORD)" "$(setting VALKEY_PASSWORD)" "$given"; do
		export REDISCLI_AUTH
		[ "$REDISCLI_AUTH" ] && ask ping 2>/dev/null | grep -qE '^(PONG|MISCONF|LOADING)' &&
			await is_loaded && return
	done
	fail "the server needs a password, and neither requirepass nor REDIS_PASSWORD has the right one"
}

# Clients before version 7 need a file.
dump() {
	if "$client" --help 2>&1 | grep -q 'to write to stdout'; then
		"$client" -h 127.0.0.1 -p "$port" --rdb -
		return
	fi
	copy=$(mktemp)
	trap 'rm -f "$copy"' EXIT
	"$client" -h 127.0.0.1 -p "$port" --rdb "$copy" >&2
	cat "$copy"
}

is_saved() {
	! ask info persistence | grep -qx rdb_bgsave_in_progress:1
}

# For a standby.  An AOF is current anyway, and a server without save points is meant to keep nothing.  A save that is
# already running may be too old.
save() {
	state=$(ask info persistence)
	! echo "$state" | grep -qxE 'aof_enabled:1|rdb_changes_since_last_save:0' || return 0
	[ "$(ask config get save)" != save ] || return 0
	await is_saved
	answer=$(ask bgsave)
	case $answer in
	'Background saving started' | *'already in progress'*) await is_saved ;;
	*) fail "BGSAVE failed: $answer" ;;
	esac
	ask info persistence | grep -qx rdb_last_bgsave_status:ok || fail "BGSAVE failed; see the log of the service"
}

# The server changes to its directory, but only its own user may see that.  The default is where this command started.
find_files() {
	has_config=$(ask config get dir | sed -n '1{/^dir$/p;}')
	data=$(config dir "$PWD")
	[ "$has_config" ] || data=$(readlink "/proc/$(info server process_id)/cwd" || (cd "$data" && pwd))
	rdb=$(config dbfilename dump.rdb) aof=$(config appendfilename) aof_dir=$(config appenddirname appendonlydir)
	case $(info server redis_version) in [1-6].*) aof_dir= ;; esac
	aof=${aof:-appendonly.aof} socket=$data/.jaco.sock log=$data/.jaco.log
	cd "$data" || exit
	umask 077
}

# Also true if it has exited.
is_second_ready() {
	! grep -q '^State:[[:space:]]*[^Z[:space:]]' "/proc/$second/status" || ask_second ping | grep -qx PONG
}

start_second() {
	server=$(find_program redis-server valkey-server)
	for module in $(ask module list | sed -n '/^path$/{n;p;}' | grep '\.so$'); do
		set -- "$@" --loadmodule "$module"
	done
	"$server" --port 0 --unixsocket "$socket" --dir "$data" --dbfilename "$rdb" --appendfilename "$aof" \
		${aof_dir:+--appenddirname "$aof_dir"} --databases "$(config databases 16)" --save '' "$@" \
		</dev/null >"$log" 2>&1 &
	second=$!
	action=load await is_second_ready
	ask_second ping 2>/dev/null | grep -qx PONG ||
		fail "the server cannot load the dump: $(grep ' # ' "$log" | grep -v WARNING | tail -n 2 | sed 's/.* # //' | tr '\n' ' ')"
}

# The files must belong to the user of the real server.
stop_second() {
	ask_second shutdown "$1" >&2
	[ ! -e "$socket" ] || fail "the server cannot save the data: $(tail -n 1 "$log")"
	wait "$second"
	rm -f "$log"
	[ "$(id -u)" = 0 ] || return 0
	owner=$(sed -nE 's/^[UG]id:[[:space:]]+([0-9]+).*/\1/p' "/proc/$(info server process_id)/status")
	for file in "$rdb" "$aof" "$aof_dir"; do
		[ ! -e "$file" ] || chown -R "$(printf %s "$owner" | tr '\n' :)" "$file"
	done
}

is_rewritten() {
	! ask_second info persistence | grep -qxE 'aof_rewrite_(in_progress|scheduled):1'
}

# Files under another name would be ignored, and the service would start empty.
confirm_files() {
	rm -f "$rdb"
	if { [ "$(ask save)" = OK ] && [ ! -e "$rdb" ]; } ||
		{ [ "$has_aof" = 1 ] && [ ! -e "$aof" ] && [ ! -e "$aof_dir" ]; }; then
		fail "the server refuses CONFIG, and its files are not in $data. Add --dir and their names to its command"
	fi
}

load() {
	find_files
	require_volume "$data"
	[ "$(info cluster cluster_enabled)" != 1 ] || fail "a node of a Redis cluster cannot be restored from a dump"
	has_aof=$(info persistence aof_enabled)
	if [ "$has_config" ]; then
		must ask config set save ''
		must ask config set appendonly no
		ask config set shutdown-on-sigterm nosave >/dev/null
	else
		confirm_files
	fi
	rm -rf "$aof" "$aof_dir"
	cat >"$rdb"
	head -c 6 "$rdb" | grep -qE '^(REDIS|VALKEY)' || fail_format 'Redis or Valkey'
	start_second
	if [ "$has_aof" = 1 ]; then
		must ask_second config set appendonly yes
		await is_rewritten
		ask_second info persistence | grep -qx aof_last_bgrewrite_status:ok || fail "the server cannot write its AOF"
	fi
	stop_second save
}

# Read the files as the service will.
check() {
	find_files
	if [ -e "$aof" ] || [ -e "$aof_dir" ]; then start_second --appendonly yes; else start_second; fi
	databases=0 keys=0
	for n in $(ask_second info keyspace | sed -n 's/^db[0-9]*:keys=\([0-9]*\).*/\1/p'); do
		databases=$((databases + 1)) keys=$((keys + n))
	done
	stop_second nosave
	report $databases $keys key "$(wc -c <"$rdb")"
}
