# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2015,SC2034
# Runs before the entry point of MariaDB or MySQL.  It turns the binary log on, and gives mysql_log.sh a login.  If
# anything fails, the server starts as it would without JACO.  These files exist in memory, for one run of the server:
#
#   my.cnf, init   options that the user has not set, and the statements that create the login
#   client.cnf     that login
#   run            a random number.  Each run has a series of its own, since the data may have changed in between
#   keeps          it exists if the user has chosen how long the log is kept
#   build          a hash of the server's version
#   held           it exists while the start waits for the end of a standby's round
#   obstacle       instead of the others: why the log cannot be saved
#
# Beside that directory, a file that all users may read has the id of the server's process.
home=/dev/shm/jaco-mysql
own_log=jaco-bin harmless=
top=/var/lib/mysql
round_file=$top/.jaco-standby.round series_file=$top/jaco-series # see mysql_standby.sh
longest_wait_ms=4294967295

as_server() {
	if [ "$(id -u)" = 0 ]; then gosu mysql "$@"; else "$@"; fi
}

sql() {
	as_server "$client" --defaults-file="$home/client.cnf" -hlocalhost --protocol=socket --default-character-set=utf8mb4 -NBr \
		--init-command="set sql_log_bin = 0, time_zone = '+00:00', sql_mode = '', autocommit = 1" "$@"
}

# shellcheck disable=SC2016
put() {
	as_server sh -c 'umask 077 && mkdir -p "${0%/*}" && cat >"$0"' "$home/$1"
}

# Print the options among the lines of stdin as "NAME VALUE", in one spelling.
spell_options() {
	awk 'sub(/^--(loose[-_])?/, "") {
		name = $0; value = "on"
		if (at = index($0, "=")) { name = substr($0, 1, at - 1); value = substr($0, at + 1) }
		gsub(/_/, "-", name)
		if (sub(/^(skip|disable)-log-bin$/, "log-bin", name)) value = "off"
		print name, value
	}'
}

# Print the last value of the option $1.
given() {
	printf '%s\n' "$options" | sed -n "s/^$1 //p" | tail -n 1
}

# The server's version, as 101106 for 10.11.6.
find_version() {
	about=$("$1" --version 2>/dev/null) || return
	case $about in *MariaDB*) is_mariadb=1 ;; *) is_mariadb= ;; esac
	version=$(echo "$about" | sed 's/.* Ver //' | awk -F '[^0-9]+' '{ print $1 * 10000 + $2 * 100 + $3 }')
}

print_obstacle() {
	if [ "$is_mariadb" ] && { [ "$version" -lt 100600 ] || [ "$version" -ge 120000 ]; }; then
		echo "it needs MariaDB 10.6 to 11"
	elif [ -z "$is_mariadb" ] && { [ "$version" -lt 80026 ] || [ "$version" -ge 100000 ]; }; then
		echo "it needs MySQL 8.0.26 to 9"
	elif [ "${MARIADB_REPLICATION_USER:-}${MARIADB_MASTER_HOST:-}${MARIADB_REPLICATION_USER_FILE:-}" ]; then
		echo "the server has its own replication"
	elif [ "${MYSQL_HOME:-}${MARIADB_HOME:-}" ]; then
		echo "the service sets MYSQL_HOME or MARIADB_HOME"
	fi
	printf '%s\n' "$options" | awk '{ value[$1] = tolower($2) } END {
		for (name in value)
			if (name ~ /^(no-defaults|defaults-.*|init-file|server-id|relay-log|replicate-.*|binlog-(do|ignore)-db)$/ ||
			    name ~ /^(gtid-mode|wsrep-on|encrypt-binlog|binlog-encryption)$/ && value[name] !~ /^(off|0|false)$/ ||
			    name == "log-bin" && value[name] ~ /^off$|\// || name == "binlog-format" && value[name] != "row" ||
			    name == "innodb-flush-log-at-trx-commit" && value[name] == "0")
				print "the server has the option " name (name ~ /^(log-bin|binlog-format|innodb.*)$/ ? "=" value[name] : "")
	}'
}

# With a binary log, MariaDB relies on that to keep a commit, and only root could create triggers.
print_options() {
	printf '%s\n' '[mysqld]' "init-file=$home/init" max-binlog-size=16M
	[ "$is_mariadb" ] && role=master || role=source
	[ "$is_mariadb" ] || echo plugin-load-add=semisync_source.so
	! as_server test -e $round_file || printf "loose-rpl-semi-sync-$role-%s\n" enabled=1 wait-point=AFTER_SYNC timeout=$longest_wait_ms
	[ "$is_mariadb" ] || return 0
	for option in "log-bin=$own_log" binlog-format=row sync-binlog=1 log-bin-trust-function-creators=1; do
		[ "$(given "${option%=*}")" ] || echo "$option"
	done
	[ "$(given expire-logs-days)$(given binlog-expire-logs-seconds)" ] || echo expire-logs-days=10
	echo loose-slave-connections-needed-for-purge=0
}

# MariaDB's image has an expiry in its own files.
keeps_log() {
	if [ "$is_mariadb" ]; then printf '%s\n' "$@" | spell_options; else printf '%s\n' "$options"; fi |
		grep -qE '^(expire-logs-days|binlog-expire-logs-[a-z-]*) '
}

# Rule 2: a server that cannot make its commits wait for the standby must not serve while the cluster counts on that.
await_round_end() {
	as_server test -e $round_file && put held </dev/null || return 0
	for _ in $(seq 150); do
		as_server test -e $round_file && sleep 0.2 || break
	done
	as_server rm "$home/held"
}

# prepare SERVER OPTION...  The password passes the usual policies.
prepare() {
	as_server rm -rf "$home" && find_version "$1" && defaults=$("$1" --print-defaults) || return
	options=$({ printf '%s\n' "$defaults" | tr ' ' '\n' && printf '%s\n' "$@"; } | spell_options)
	obstacle=$(print_obstacle | grep -vE "${harmless:-^$}" | head -n 1)
	build=$(echo "$about" | md5sum | cut -c 1-8)
	[ -z "$obstacle" ] && as_server grep -qs " $build\$" $round_file || await_round_end
	if [ "$obstacle" ]; then
		echo "$obstacle" | put obstacle
		return 1
	fi
	read -r password </proc/sys/kernel/random/uuid && read -r random </proc/sys/kernel/random/uuid || return
	password=JJaacc00--$password socket=$(given socket) account=jaco_log@localhost
	printf '%s\n' 'SET sql_log_bin = 0;' "CREATE USER IF NOT EXISTS $account IDENTIFIED BY '$password';" \
		"ALTER USER $account IDENTIFIED BY '$password';" "GRANT ALL ON *.* TO $account WITH GRANT OPTION;" | put init &&
		printf '%s\n' '[client]' user=jaco_log "password=$password" ${socket:+"socket=$socket"} | put client.cnf &&
		echo $((0x${random##*-})) | put run && echo "$build" | put build && { ! keeps_log "$@" || put keeps </dev/null; } &&
		print_options | put my.cnf
}

# As the main process, an entry point would ignore the signal.
# shellcheck disable=SC2016
signal_server() {
	! grep -qx mysqld "/proc/$server/comm" || kill "-$1" "$server" || as_server sh -c 'kill "-$0" "$1"' "$1" "$server"
}

is_receiver_answering() {
	before=$(sql -e "show global status like 'Rpl_semi_sync_source_yes_tx'") && sleep 1 || return
	now=$(sql -e "show global status like 'Rpl_semi_sync_source_%'")
	echo "$now" | grep -q '_clients.[1-9]' && { echo "$now" | grep -q '_wait_sessions.0' || ! echo "$now" | grep -qxF "$before"; }
}

# Rule 6: MySQL acknowledges the commits that wait for a standby when it shuts down.  So none may wait, or be able to.
# It would also stop up to 8 seconds later if the receiver were still connected.
stop_server() {
	client=mysql
	if ! as_server test -e $round_file; then
		[ -z "$(sql -e "select 1 from information_schema.processlist where user = 'jaco_standby'")" ] ||
			sql -e 'set global offline_mode = 1'
	elif ! sql -e 'do 0' 2>&1 | grep -q 'ERROR 2002' &&
		! sql -e 'set lock_wait_timeout = 2; set global super_read_only = 1; set global offline_mode = 1' &&
		! is_receiver_answering; then
		echo "jaco: killing the server, because its commits may be waiting for a standby that is not responding" >&3
		signal_server KILL
		return
	fi
	signal_server TERM
}

# Be the parent of the server, since a reboot stops it without runtimed.
guard_server() {
	{ "$@" <&3 3<&- & } 3<&0
	server=$!
	echo $server >"$home.pid"
	trap 'has_signal=1; stop_server 3>&2 >/dev/null 2>&1' TERM INT QUIT
	trap 'has_signal=1; signal_server HUP 2>/dev/null' HUP
	trap 'has_signal=1; signal_server USR1 2>/dev/null' USR1
	while has_signal=; do
		wait $server
		status=$?
		[ "$has_signal" ] || exit $status
	done
}

# start ENTRY_POINT SERVER OPTION...
start() {
	entry_point=$1
	shift
	if (prepare "$@") >/dev/null 2>&1 </dev/null; then
		export MYSQL_HOME="$home"
		command -v mariadbd >/dev/null || guard_server "$entry_point" "$@"
		echo $$ >"$home.pid"
	fi
	exec "$entry_point" "$@"
}
