# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Converts PostgreSQL's data to another major version; it follows common.sh and postgres.sh.  Neither server has a
# network.  The old one adds these lines to those of postgres_settings.sh:
#
#   rows TABLE COUNT      what the new server must have after the load
#   password STATEMENT    that of the superuser, which may differ from POSTGRES_PASSWORD by now

# Extensions create and fill their own tables.
print_rows() {
	catalog <<-'EOF'
		select format('select ''rows'', %L, count(*) from only %s',
				translate(quote_ident(current_database()) || '.' || oid::regclass, E'\n\r', '  '), oid::regclass)
			from pg_class where relkind = 'r' and relpersistence <> 't' and oid >= 16384
			and oid not in (select objid from pg_depend where classid = 'pg_class'::regclass and deptype = 'e') \gexec
		select 'rows', quote_ident(current_database()) || '.pg_largeobject_metadata', count(*)
			from pg_largeobject_metadata having count(*) > 0;
	EOF
}

# --- the old server ---

check_source() {
	require_volume "$(sql -c 'show data_directory')"
	reason=$(catalog <<-'EOF'
		select 'it is a replica of another server. Give it a new volume instead' where pg_is_in_recovery()
		union all select format('database %I allows no connections, so it cannot be read. Allow them, or drop it', datname)
			from pg_database where not datallowconn and datconnlimit <> -2 and datname <> 'template0'
		union all select format('transaction %L is prepared. Commit it or roll it back', gid) from pg_prepared_xacts
		limit 1
	EOF
	)
	[ -z "$reason" ] || fail "$reason"
}

print_expected() {
	for_each_database print_rows
	catalog -c "select format('password alter role %I password %L', rolname, rolpassword) from pg_authid
		where rolname = user and rolpassword is not null"
}

upgrade_dump() {
	check_source
	dump print_expected
}

# --- the new server ---

compare_rows() {
	before=$(received rows | LC_ALL=C sort)
	after=$(for_each_database print_rows)
	after=$(printf '%s\n' "$after" | sed -n 's/^rows //p' | LC_ALL=C sort)
	[ "$before" != "$after" ] || return 0
	table=$(printf '%s\n' "$before" "$after" | LC_ALL=C sort | uniq -u | sed -n '/./{s/ [0-9]*$//p;q;}')
	fail "the copy differs: $table had $(print_count "$before"), and the new version has $(print_count "$after")"
}

# Print what the list $1 says about $table.
print_count() {
	printf '%s\n' "$1" | {
		while IFS= read -r entry; do
			[ "${entry% *}" != "$table" ] || { count "${entry##* }" row && exit; }
		done
		echo 'no such table'
	}
}

upgrade_configure() {
	configure
}

upgrade_load() {
	load
	compare_rows
	received password | catalog 2>/dev/null || fail "cannot copy the password of $PGUSER"
	tables=0 rows=0
	for n in $(received rows | sed 's/.* //'); do
		tables=$((tables + 1)) rows=$((rows + n))
	done
	echo "$(count $tables table) with $(count $rows row)$lost"
}

# The old server may have to recover from a crash, so both get the patience of a load.
run() {
	side=$action action=load
	connect
	"upgrade_$side"
}
