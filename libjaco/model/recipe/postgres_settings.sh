# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Carries what pg_dump leaves out: the configuration in PostgreSQL's data directory.  It precedes postgres.sh.  A dump
# begins with these lines, each after "-- JACO: ", so psql and earlier versions of JACO take them for comments:
#
#   file NAME BASE64      a file of the data directory that controls logins
#   setting NAME VALUE    from a configuration file in the data directory
#   lost WORDS            something that a dump cannot carry
#   public DATABASE       everybody may create tables in its schema public, which was the default before version 15
own_line='-- JACO: '

catalog() {
	PGOPTIONS="$PGOPTIONS -c search_path=pg_catalog -c standard_conforming_strings=on" sql -F ' ' "$@"
}

# --- dumping ---

print_public() {
	catalog -c "select 'public', current_database() from pg_namespace
		where nspname = 'public' and has_schema_privilege('public', oid, 'create')"
}

# A standby and the saved log set their own settings again.  An archive must not get the WAL of another database under
# the same names, and no replica of the old one follows the new one.
print_configuration() {
	catalog -v data="$(sql -c 'show data_directory')/" <<-'EOF'
		select 'file', file, translate(encode(pg_read_binary_file(file), 'base64'), E'\n', '')
			from (select distinct replace(setting, :'data', '') from pg_settings
				where name ~ '^(hba|ident|ssl_.*)_file$') files(file)
			where case when file ~ '^\w[\w.-]*$' then (pg_stat_file(file, true)).size is not null end;
		select case when name ~ '^(archive_|synchronous_standby_names)' or setting ~ '\n' then 'lost ' || name
				else 'setting ' || name || ' ' || replace(setting, :'data', '') end
			from (select distinct on (1) lower(name), setting, sourcefile from pg_file_settings
				where name is not null order by 1, seqno desc) own(name, setting, file)
			where strpos(file, :'data') = 1 and (name !~ 'wal_keep_size$' or setting !~ '^[+]')
			and name !~ '^(data_directory|(hba|ident|external_pid)_file|primary_.*|recovery_.*|restore_command)$'
			and setting !~ 'jaco_' and (name, setting) <> ('wal_log_hints', 'yes');
		select 'lost replication slot', slot_name from pg_replication_slots where slot_name !~ '^jaco_';
		select 'lost the state of subscription', subname from pg_subscription;
	EOF
}

print_preamble() {
	version=$(sql -c 'show server_version_num')
	[ "$version" -lt 100000 ] || print_configuration
	[ "$version" -ge 150000 ] || for_each_database print_public
}

# --- loading ---

# Print the rest of each line of the kind $1.
received() {
	printf '%s\n' "$preamble" | sed -n "s/^$1 //p"
}

# The server writes them, so they get its owner and mode.
copy_files() {
	received file | while read -r file content; do
		echo "copy (select '$content') to program 'base64 -d >$file';"
	done | catalog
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

print_own_settings() {
	catalog -c "select md5(pg_read_file('postgresql.auto.conf'))"
}

# Read the start of a dump, and apply the settings that a load may need.  The others come after it: they may name roles,
# or files that only the service has, or more memory than is left beside it.
configure() {
	needed='setting [a-z_]*(\.|_preload_libraries |max_locks_per_transaction )'
	preamble=$(LC_ALL=C sed -n "1,/^$end_of_roles/s/^$own_line//p" | grep -E "^$needed") || return 0
	before=$(print_own_settings)
	copy_settings >/dev/null
	[ "$(print_own_settings)" = "$before" ] || exit 83 # JACO_RECIPE_RESTART
}

# After the load: set $lost to what was not carried over.  The rest takes effect when the service starts.
finish_configuration() {
	received public | while IFS= read -r PGDATABASE; do
		catalog -c 'grant create on schema public to public' </dev/null
	done
	lost=$({ copy_settings && received lost; } | sed 's/^/, /' | tr -d '\n')
	lost=${lost:+; not carried over:${lost#,}}
	[ "$(received file)" ] || return 0
	copy_files
	reason=$(catalog -c "select 'line ' || line_number || ': ' || error from pg_hba_file_rules
		where error !~ 'SSL' limit 1")
	[ -z "$reason" ] || fail "this version rejects pg_hba.conf, $reason"
}
