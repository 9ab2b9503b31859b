# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Runs before the entry point of MariaDB or MySQL.  It turns the binary log on, and gives mysql_log.sh a login.  If
# anything fails, the server starts as it would without JACO.  These files exist in memory, for one run of the server:
#
#   my.cnf, init   options that the user has not set, and the statements that create the login
#   client.cnf     that login
#   run            a random number.  Each run has a series of its own, since the data may have changed in between
#   keeps          it exists if the user has chosen how long the log is kept
#   obstacle       instead of the others: why the log cannot be saved
home=/dev/shm/jaco-mysql
own_log=jaco-bin harmless=

as_server() {
	if [ "$(id -u)" = 0 ]; then gosu mysql "$@"; else "$@"; fi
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

# prepare SERVER OPTION...  The password passes the usual policies.
prepare() {
	as_server rm -rf "$home" && find_version "$1" && defaults=$("$1" --print-defaults) || return
	options=$({ printf '%s\n' "$defaults" | tr ' ' '\n' && printf '%s\n' "$@"; } | spell_options)
	obstacle=$(print_obstacle | grep -vE "${harmless:-^$}" | head -n 1)
	if [ "$obstacle" ]; then
		echo "$obstacle" | put obstacle
		return 1
	fi
	read -r password </proc/sys/kernel/random/uuid && read -r random </proc/sys/kernel/random/uuid || return
	password=JJaacc00--$password socket=$(given socket) account=jaco_log@localhost
	printf '%s\n' 'SET sql_log_bin = 0;' "CREATE USER IF NOT EXISTS $account IDENTIFIED BY '$password';" \
		"ALTER USER $account IDENTIFIED BY '$password';" "GRANT ALL ON *.* TO $account;" | put init &&
		printf '%s\n' '[client]' user=jaco_log "password=$password" ${socket:+"socket=$socket"} | put client.cnf &&
		echo $((0x${random##*-})) | put run && { ! keeps_log "$@" || put keeps </dev/null; } &&
		print_options | put my.cnf
}

# start ENTRY_POINT SERVER OPTION...
start() {
	entry_point=$1
	shift
	(prepare "$@") >/dev/null 2>&1 </dev/null && export MYSQL_HOME="$home"
	exec "$entry_point" "$@"
}
