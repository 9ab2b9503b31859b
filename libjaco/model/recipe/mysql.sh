# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# MariaDB and MySQL.  The dump is that of mysqldump --all-databases, which includes the accounts.
header='-- JACO dump of MariaDB or MySQL, format 1'
system="'mysql', 'sys', 'information_schema', 'performance_schema'"

sql() {
	"$client" -uroot -hlocalhost --protocol=socket --max-allowed-packet=1G --default-character-set=utf8mb4 -NBr "$@"
}

# A server that refuses the password is ready, too.
is_ready() {
	is_final_server && ! sql -e 'do 0' 2>&1 | grep -qE 'ERROR 20(02|13)'
}

connect() {
	client=$(find_program mariadb mysql)
	password=$(setting MARIADB_ROOT_PASSWORD)
	[ "$password" ] || password=$(setting MYSQL_ROOT_PASSWORD)
	export MYSQL_PWD="${password:-${MYSQL_PWD:-}}"
	await is_ready
	answer=$(sql -e 'select 1 from mysql.user limit 0' 2>&1) && return
	unset MYSQL_PWD # linuxserver's image gives it only to root@%, and root@localhost then refuses any password
	sql -e 'select 1 from mysql.user limit 0' >/dev/null 2>&1 ||
		fail "cannot log in as root with MARIADB_ROOT_PASSWORD or MYSQL_ROOT_PASSWORD: ${answer#ERROR*: }"
}

dump() {
	dumper=$(find_program mariadb-dump mysqldump)
	for option in set-gtid-purged=OFF dump-history; do # of MySQL, and of newer MariaDB
		! "$dumper" --help | grep -q -e "--${option%=*}" || set -- "$@" "--$option"
	done
	# A new version cannot list these until mariadb-upgrade has run.  MariaDB also has them in tables of the dump.
	! sql -e 'show function status' >/dev/null 2>&1 || set -- "$@" --routines
	! sql -e 'select 1 from information_schema.events' >/dev/null 2>&1 || set -- "$@" --events
	case $client in *mariadb) ;; *) set -- "$@" --routines --events ;; esac
	echo "$header"
	"$dumper" -uroot -hlocalhost --protocol=socket --max-allowed-packet=1G --default-character-set=utf8mb4 \
		--all-databases --single-transaction --hex-blob --flush-privileges "$@"
	echo "SELECT 'end of dump';"
}

# Remove the databases of the init scripts, and set aside the accounts whose passwords belong to the new volume: root
# has that of the service, and MariaDB's image keeps a random one for healthcheck in a file.
print_prologue() {
	echo 'SET sql_log_bin = 0, foreign_key_checks = 0;'
	sql -e "select concat('DROP DATABASE \`', replace(schema_name, '\`', '\`\`'), '\`;')
		from information_schema.schemata where schema_name not in ($system) and schema_name not like '#mysql50#%'"
	echo "CREATE TEMPORARY TABLE mysql.jaco_kept ENGINE=InnoDB SELECT * FROM $accounts WHERE User IN ($kept);"
}

print_epilogue() {
	echo "DELETE FROM mysql.jaco_kept WHERE User = 'root' AND Host <> 'localhost'
		AND Host NOT IN (SELECT Host FROM $accounts WHERE User = 'root');"
	echo "REPLACE INTO $accounts SELECT * FROM mysql.jaco_kept; COMMIT; FLUSH PRIVILEGES;"
}

load() {
	data=$(sql -e 'select @@datadir')
	require_volume "$data"
	IFS= read -r first || true
	case $first in
	"$header" | '-- MySQL dump'* | '-- MariaDB dump'* | '/*'*'enable the sandbox mode'*) ;;
	*) fail_format 'MariaDB or MySQL' ;;
	esac
	accounts=mysql.user kept="'root'"
	[ -z "$(sql -e "show tables from mysql like 'global_priv'")" ] || accounts=mysql.global_priv
	[ ! -e "$data/.my-healthcheck.cnf" ] || kept="$kept, 'healthcheck'"
	sql -e 'set global max_allowed_packet = 1073741824, global log_bin_trust_function_creators = 1'
	prologue=$(print_prologue)
	last=$({ printf '%s\n' "$prologue" "$first" && cat && print_epilogue; } | sql --comments)
	[ "$first" != "$header" ] || [ "$last" = 'end of dump' ] || fail "the dump is incomplete"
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
