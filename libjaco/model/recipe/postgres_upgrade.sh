# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Converts PostgreSQL's data to another major version; it follows common.sh and postgres.sh.  Neither server has a
# network.  The old one writes these lines, an empty line, and then the dump:
#
#   rows TABLE COUNT      what the new server must have after the load
#   public DATABASE       everybody may create tables in its schema public, which was the default before version 15
#   file NAME BASE64      a file of the data directory that controls logins
#   setting NAME VALUE    from a configuration file in the data directory
#   password STATEMENT    that of the superuser, which may differ from POSTGRES_PASSWORD by now
#   lost WORDS            something that a dump cannot carry

catalog() {
	PGOPTIONS="$PGOPTIONS -c search_path=pg_catalog -c standard_conforming_strings=on" sql -F ' ' "$@"
}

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

print_public() {
	catalog -c "select 'public', current_database() from pg_namespace
		where nspname = 'public' and has_schema_privilege('public', oid, 'create')"
}

# A standby sets its own settings again.  An archive must not get the WAL of another database under the same names.
print_configuration() {
	catalog -v data="$(sql -c 'show data_directory')/" <<-'EOF'
		select 'file', file, translate(encode(pg_read_binary_file(file), 'base64'), E'\n', '')
			from (select distinct replace(setting, :'data', '') from pg_settings
				where name ~ '^(hba|ident|ssl_.*)_file$') files(file)
			where case when file ~ '^\w[\w.-]*$' then (pg_stat_file(file, true)).size is not null end;
		select case when name ~ '^archive_' or setting ~ '\n' then 'lost ' || name
				else 'setting ' || name || ' ' || replace(setting, :'data', '') end
			from (select distinct on (1) lower(name), setting from pg_file_settings
				where strpos(sourcefile, :'data') = 1 and name is not null order by 1, seqno desc) own(name, setting)
			where name !~ '^(data_directory|(hba|ident|external_pid)_file|primary_.*|recovery_.*|restore_command)$'
			and setting !~ 'jaco_' and (name, setting) <> ('wal_log_hints', 'yes');
		select format('password alter role %I password %L', rolname, rolpassword) from pg_authid
			where rolname = user and rolpassword is not null;
		select 'lost replication slot', slot_name from pg_replication_slots where slot_name !~ '^jaco_';
		select 'lost the state of subscription', subname from pg_subscription;
	EOF
}

upgrade_dump() {
	check_source
	version=$(sql -c 'show server_version_num')
	for_each_database print_rows
	[ "$version" -ge 150000 ] || for_each_database print_public
	print_configuration
	echo
	dump
}

# --- the new server ---

# Print the rest of each line of the kind $1.
received() {
	printf '%s' "$preamble" | sed -n "s/^$1 //p"
}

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

# The server writes them, so they get its owner and mode.
copy_files() {
	received file | while read -r file content; do
		echo "copy (select '$content') to program 'base64 -d >$file';"
	done | catalog
	reason=$(catalog -c "select 'line ' || line_number || ': ' || error from pg_hba_file_rules
		where error !~ 'SSL' limit 1")
	[ -z "$reason" ] || fail "the new version rejects pg_hba.conf, $reason"
}

# ALTER SYSTEM checks the name and the value, but not that a library exists.
copy_setting() {
	catalog -v name="$1" -v value="$2" <<-'EOF'
		select pg_stat_file(setting || '/' || regexp_replace(btrim(library, ' "'), '^\$libdir/|\.so$', '', 'g') || '.so')
			from pg_config, unnest(string_to_array(:'value', ',')) library
			where name = 'PKGLIBDIR' and :'name' ~ '_preload_libraries$';
		select set_config(:'name', :'value', false) where :'name' ~ '\.' and current_setting(:'name', true) is null;
		select format('alter system set %s = %s', :'name',
			case when :'name' ~ '_preload_libraries$|^(search_path|temp_tablespaces|unix_socket_directories)$'
				then coalesce((select string_agg(quote_literal(btrim(one, ' "')), ', ')
					from unnest(string_to_array(:'value', ',')) one), 'default')
				else quote_literal(:'value') end)
			where not exists (select from pg_file_settings where lower(name) = :'name' and setting = :'value') \gexec
	EOF
}

# Print the names of those that this version does not accept.
copy_settings() {
	received setting | while read -r name value; do
		copy_setting "$name" "$value" >/dev/null 2>&1 || echo "$name"
	done
}

upgrade_load() {
	preamble=
	while IFS= read -r line && [ "$line" ]; do
		preamble="$preamble$line
"
	done
	PGOPTIONS="$PGOPTIONS -c synchronous_commit=off" # the load ends with a checkpoint
	load
	compare_rows
	received public | while IFS= read -r PGDATABASE; do
		catalog -c 'grant create on schema public to public' </dev/null
	done
	copy_files
	lost=$({ copy_settings && received lost; } | sed 's/^/, /' | tr -d '\n')
	received password | catalog 2>/dev/null || fail "cannot copy the password of $PGUSER"
	tables=0 rows=0
	for n in $(received rows | sed 's/.* //'); do
		tables=$((tables + 1)) rows=$((rows + n))
	done
	echo "$(count $tables table) with $(count $rows row)${lost:+; not carried over:${lost#,}}"
}

# The old server may have to recover from a crash, so both get the patience of a load.
run() {
	side=$action action=load
	connect
	"upgrade_$side"
}
