# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# MariaDB and MySQL.  The dump is that of mysqldump --all-databases, which includes the accounts.
# section.c reads it too.
# If $own_login is set, root's password is unknown: the application's account dumps and loads its one database.
header='-- JACO dump of MariaDB or MySQL, format 1'
one_database='-- one database, without accounts' # the second line
permit_load='set global max_allowed_packet = 1073741824, global log_bin_trust_function_creators = 1'
drop_database="concat('DROP DATABASE \`', replace(schema_name, '\`', '\`\`'), '\`;')"
user=root
system="'mysql', 'sys', 'information_schema', 'performance_schema'"
own_databases='^jaco_(before|load)_[0-9][0-9a-f_]*$' # of single_mysql.sh
no_transactions="engine in ('MyISAM', 'Aria', 'MRG_MyISAM', 'CSV', 'ARCHIVE')"
lock_bytes=268435456 lock_seconds=20 # a server that is dumped under a lock
isolation=--single-transaction limit=

sql() {
	"$client" -u"$user" -hlocalhost --protocol=socket --max-allowed-packet=1G --default-character-set=utf8mb4 -NBr "$@"
}

# A server that refuses the password is ready, too.
is_ready() {
	is_final_server && ! sql -e 'do 0' 2>&1 | grep -qE 'ERROR 20(02|13)'
}

image_setting() {
	if [ "$(setting "MARIADB_$1")" ]; then setting "MARIADB_$1"; else setting "MYSQL_$1"; fi
}

# The first 120 bytes must have the advice.
fail_without_root() {
	fail "$1. Add {name: VOLUME, stop: auto} to backup.volumes in jaco.yaml${2:+ ($2)}"
}

connect_as_application() {
	user=$(image_setting USER) database=$(image_setting DATABASE) MYSQL_PWD=$(image_setting PASSWORD)
	export MYSQL_PWD
	await is_ready
	answer=$(sql --database="$database" -e 'do 0' 2>&1) ||
		fail "cannot log in as $user with MARIADB_PASSWORD or MYSQL_PASSWORD: ${answer#ERROR*: }"
}

connect() {
	client=$(find_program mariadb mysql)
	if [ "$own_login" ]; then
		connect_as_application
		return
	fi
	password=$(image_setting ROOT_PASSWORD)
	export MYSQL_PWD="${password:-${MYSQL_PWD:-}}"
	await is_ready
	answer=$(sql -e 'select 1 from mysql.user limit 0' 2>&1) && return
	unset MYSQL_PWD # linuxserver's image gives it only to root@%, and root@localhost then refuses any password
	sql -e 'select 1 from mysql.user limit 0' >/dev/null 2>&1 ||
		fail "cannot log in as root with MARIADB_ROOT_PASSWORD or MYSQL_ROOT_PASSWORD: ${answer#ERROR*: }"
}

# The server hides the databases of other accounts, but each has a directory.  Their names are encoded, so count them.
require_one_database() {
	data=$(sql -e 'select @@datadir')
	for directory in "${data%/}"/*/; do
		[ -d "$directory" ] || fail_without_root "cannot look for other databases" "$data is not readable"
		directory=${directory%/}
		case ${directory##*/} in
		mysql | sys | performance_schema | *[!0-9A-Za-z_@]*) ;; # no encoded name has other characters
		*) set -- "$@" "${directory##*/}" ;;
		esac
	done
	[ $# -le 1 ] || fail_without_root "only root can dump all $# databases" "$*"
}

# An account sees the names of all routines in its database, but only the code of its own.
require_own_routines() {
	hidden=$(sql --database="$database" -e 'select group_concat(routine_name) from information_schema.routines
		where routine_schema = database() and routine_definition is null group by routine_schema' 2>/dev/null) ||
		fail_without_root "cannot list the routines" "or run mariadb-upgrade"
	[ -z "$hidden" ] || fail_without_root "only root can dump all routines" "$hidden"
}

can_application_log_in() {
	[ "$(image_setting USER)" ] && MYSQL_PWD=$(image_setting PASSWORD) \
		"$client" -u"$(image_setting USER)" -hlocalhost --protocol=socket -e 'do 0' >/dev/null 2>&1
}

# Set $dumper, and the $dumper_options that it supports.
choose_dumper() {
	dumper=$(find_program mariadb-dump mysqldump)
	for option in set-gtid-purged=OFF dump-history; do # of MySQL, and of newer MariaDB
		! "$dumper" --help | grep -q -e "--${option%=*}" || set -- "$@" "--$option"
	done
	# A new version cannot list these until mariadb-upgrade has run.  MariaDB also has them in tables of the dump.
	! sql -e 'show function status' >/dev/null 2>&1 || set -- "$@" --routines
	! sql -e 'select 1 from information_schema.events' >/dev/null 2>&1 || set -- "$@" --events
	case $client in *mariadb) ;; *) set -- "$@" --routines --events ;; esac
	dumper_options=$*
}

# Under the locks of a dump, MariaDB cannot fill a table whose default is a sequence.
run_dumper() {
	$limit "$dumper" -u"$user" -hlocalhost --protocol=socket --max-allowed-packet=1G --default-character-set=utf8mb4 \
		"$isolation" --skip-add-locks --hex-blob "$@"
}

# Print the databases that the restore of a single one has made, each as ", 'NAME'".
list_own_databases() {
	sql -e "select concat(', ', quote(schema_name)) from information_schema.schemata
		where schema_name regexp '$own_databases'"
}

# MySQL's dumper cannot leave a database out, so all others are named then.
dump_server() {
	own=$(list_own_databases) || return
	if [ -z "$own" ]; then
		run_dumper "$@" --all-databases
		return
	fi
	names=$(sql --skip-raw -e "select schema_name from information_schema.schemata
		where schema_name not in ('sys', 'information_schema', 'performance_schema' $own)
		and schema_name not like '#mysql50#%' order by 1") || return
	set -- "$@" --databases --
	while IFS= read -r name; do
		set -- "$@" "$(printf %b "$name")"
	done <<-EOF
		$names
	EOF
	run_dumper "$@"
}

# shellcheck disable=SC2086
print_dump() {
	if [ "$own_login" ]; then
		printf '%s\n' "$header" "$one_database"
		run_dumper $dumper_options --no-tablespaces --databases -- "$database" || return
	else
		echo "$header"
		dump_server $dumper_options --flush-privileges || return
	fi
	[ "$own_login" ] || ! can_application_log_in || echo 'SET @jaco_has_login = 1;'
	echo "SELECT 'end of dump';"
}

# query_tables COLUMNS [CONDITION]: of the tables of the applications.
query_tables() {
	sql -e "select $1 from information_schema.tables where table_schema not in ($system)
		and table_schema not regexp '$own_databases' and ${2:-true}"
}

list_checksums() {
	query_tables "concat('CHECKSUM TABLE \`', replace(table_schema, '\`', '\`\`'), '\`.\`',
		replace(table_name, '\`', '\`\`'), '\`;')" "$no_transactions order by 1" | sql
}

# spool_dump COMMAND...: run it into a local file, and leave that at descriptor 5.
spool_dump() {
	spool=$(sql -e 'select @@tmpdir') && [ "$(stat -f -c %T "$spool")" != tmpfs ] &&
		spool=$(mktemp "$spool/jaco.XXXXXX") || return 1
	# shellcheck disable=SC2094
	exec 4>"$spool" 5<"$spool"
	rm "$spool"
	(ulimit -f $((lock_bytes / 256)) && "$@" >&4) && return
	exec 4>&- 5<&-
	return 1
}

print_unwritten_dump() {
	before=$(list_checksums) && print_dump && [ "$(list_checksums)" = "$before" ]
}

# Writers wait for this, so it is given up soon.  Behind a long query, the lock would also keep readers waiting.
print_locked_dump() {
	[ -z "$(sql -e "select 1 from information_schema.processlist where command = 'Query' and time > 5")" ] || return 1
	isolation=--lock-all-tables limit="timeout -s KILL $lock_seconds"
	[ -z "$own_login" ] || isolation=--lock-tables
	print_dump
}

# The lock also blocks InnoDB, so a table that nobody writes is no reason for it.
dump_small_server() {
	[ "$(query_tables "sum(data_length) < $lock_bytes")" = 1 ] &&
		{ spool_dump print_unwritten_dump || spool_dump print_locked_dump; }
}

# A transaction sees one moment only of InnoDB.
dump() {
	choose_dumper
	if [ "$own_login" ]; then
		require_one_database
		require_own_routines
	fi
	others=$(query_tables 'count(*)' "$no_transactions")
	if [ "$others" = 0 ]; then
		print_dump
	elif dump_small_server 2>/dev/null; then
		cat <&5
	else
		dump_unless_written list_checksums print_dump
	fi
}

# Remove the databases of the init scripts, and set aside the accounts whose passwords belong to the new volume: root
# has that of the service, and MariaDB's image keeps a random one for healthcheck in a file.
print_prologue() {
	echo 'SET sql_log_bin = 0, foreign_key_checks = 0;'
	sql -e "select $drop_database
		from information_schema.schemata where schema_name not in ($system) and schema_name not like '#mysql50#%'"
	echo "CREATE TEMPORARY TABLE mysql.jaco_kept ENGINE=InnoDB SELECT * FROM $accounts WHERE User IN ($kept);"
}

print_epilogue() {
	echo "DELETE FROM mysql.jaco_kept WHERE User = 'root' AND Host <> 'localhost'
		AND Host NOT IN (SELECT Host FROM $accounts WHERE User = 'root');"
	echo "REPLACE INTO $accounts SELECT * FROM mysql.jaco_kept; COMMIT; FLUSH PRIVILEGES;"
	echo "SELECT 'has login' FROM DUAL WHERE @jaco_has_login;"
}

# The service's variables were a valid login at the time of the dump, so the application uses those of today.  Otherwise
# its password was changed only in the database, and the dump is right.
renew_application_password() {
	[ "$(image_setting PASSWORD)" ] && ! can_application_log_in || return 0
	printf "SET sql_log_bin = 0, sql_mode = ''; ALTER USER IF EXISTS '%s'@'%%' IDENTIFIED BY '%s';\n" \
		"$(image_setting USER | sed "s/['\\]/&&/g")" "$(image_setting PASSWORD | sed "s/['\\]/&&/g")" | sql
}

# Only root may change the settings that large rows and triggers need.  So the temporary server reads them from files
# of its container, if those can be written.  Most dumps also load without them.
configure() {
	cat >/dev/null
	umask 022
	[ ! -L /etc/my.cnf ] && echo "$permit_load;" >/etc/jaco-load.sql &&
		printf '\n%s\n' '[mysqld]' skip-log-bin init-file=/etc/jaco-load.sql >>/etc/my.cnf || return 0
	exit 83 # JACO_RECIPE_RESTART
}

# Only root may create views, triggers and events for another account.  Rows never begin a line like this.
# shellcheck disable=SC2016
remove_definers() {
	LC_ALL=C sed -E 's,^(CREATE |(/\*![0-9]+ CREATE\*/ )?/\*![0-9]+ )DEFINER=(`[^`]*`)+(@(`[^`]*`)+)?,\1,'
}

load_as_application() {
	IFS= read -r second || true
	[ "$second" = "$one_database" ] ||
		fail "only root can load this dump. Set MYSQL_ROOT_PASSWORD instead of a random or hashed password"
	prologue=$(sql --database="$database" -e "select $drop_database from (select database() schema_name) own")
	said=$({ printf '%s\n' "$prologue" && remove_definers; } | sql --comments 2>&1) || case $said in
	*'ERROR 141'[89]*) fail "cannot load triggers or functions. Add --log-bin-trust-function-creators to command:" ;;
	*) fail "$said" ;;
	esac
	[ "${said%end of dump}" != "$said" ] || fail "the dump is incomplete"
}

load() {
	data=$(sql -e 'select @@datadir')
	require_volume "$data"
	IFS= read -r first || true
	case $first in
	"$header" | '-- MySQL dump'* | '-- MariaDB dump'* | '/*'*'enable the sandbox mode'*) ;;
	*) fail_format 'MariaDB or MySQL' ;;
	esac
	if [ "$own_login" ]; then
		load_as_application
		return
	fi
	accounts=mysql.user kept="'root'"
	[ -z "$(sql -e "show tables from mysql like 'global_priv'")" ] || accounts=mysql.global_priv
	[ ! -e "$data/.my-healthcheck.cnf" ] || kept="$kept, 'healthcheck'"
	sql -e "$permit_load"
	prologue=$(print_prologue)
	last=$({ printf '%s\n' "$prologue" "$first" && cat && print_epilogue; } | sql --comments)
	[ "$first" != "$header" ] || [ "${last%?has login}" = 'end of dump' ] || fail "the dump is incomplete"
	[ "${last%has login}" = "$last" ] || renew_application_password
}

check() {
	login=$(sql -e 'select @@datadir')/.my-healthcheck.cnf
	[ ! -r "$login" ] || "$client" --defaults-extra-file="$login" -hlocalhost --protocol=socket -e 'do 0' ||
		fail "the image's health check cannot log in"
	found=$(sql -e "select (select count(*) from information_schema.schemata where schema_name not in ($system)),
		count(*), coalesce(sum(data_length + index_length), 0) from information_schema.tables
		where table_schema not in ($system) and table_type <> 'VIEW'")
	# shellcheck disable=SC2086
	set -- $found
	report "$1" "$2" table "$3"
}
