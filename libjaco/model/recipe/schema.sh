# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Lists what a migration changes in a database; it follows common.sh and the recipe.  Each line is one part of an
# object: its kind (see runtimed's change/listing.h), a checksum and the name of the object.  A restore or a standby
# gives the same lines, and so does a server that only gets rows or partitions.  No query waits long, and none makes a
# migration wait.  If the lines of a schema change, raise LISTING_FORMAT.
#
#   applied, not_applied, applied_rows   the tables of applied migrations; see schema.h
# Debian's wrapper of the clients takes longer than their queries.
[ -z "${PG_MAJOR:-}" ] || PATH=/usr/lib/postgresql/$PG_MAJOR/bin:$PATH

await() {
	for _ in 1 2 3; do
		! "$@" >/dev/null 2>&1 </dev/null || return 0
		sleep 1
	done
	fail "the server does not accept connections"
}

# Only real tables are read, without a cast: a view or a cast could run the application's code as superuser.  After a
# restore, the server may print a definition with other casts and parentheses.  The query stops waiting for a lock
# before the server looks for deadlocks, which could end a migration instead.
list_postgres_database() {
	[ "$PGDATABASE" != template1 ] || return 0
	sql -F ' ' <<-EOF
		set search_path = ''; set statement_timeout = '5s'; set lock_timeout = 900; set time zone 0;
		with spaces as (
			select oid, case nspname when 'public' then '' else nspname || '.' end as prefix from pg_namespace
			where nspname !~ '^(pg_|_timescaledb|information_schema\$)'
		), tables as (
			select c.oid, relkind, relrowsecurity, 'table ' || prefix || relname as name
			from pg_class c join spaces s on s.oid = relnamespace
			where relkind in ('r', 'p', 'v', 'm', 'f') and c.oid not in (select inhrelid from pg_inherits)
		)
		select case when is_strict then 's' else 'a' end, md5(concat_ws(' ', current_database(), name, part,
			regexp_replace(definition, '::[a-z_ ]+|[][()[:space:]]', '', 'g'))), name from (
			select name, (attnotnull or typnotnull) and not atthasdef as is_strict,
				concat_ws(' ', attname, format_type(atttypid, atttypmod), attnotnull, collname) as part,
				pg_get_expr(adbin, adrelid) as definition
			from tables join pg_attribute on attrelid = tables.oid join pg_type t on t.oid = atttypid
			left join pg_attrdef on adrelid = attrelid and adnum = attnum
			left join pg_collation c on c.oid = attcollation where attnum > 0 and not attisdropped
			union all select name, true, concat(conname, contype), pg_get_constraintdef(c.oid)
			from tables join pg_constraint c on conrelid = tables.oid where contype <> 'n' and conislocal
			union all select name, indisunique, 'index', pg_get_indexdef(indexrelid)
			from tables join pg_index on indrelid = tables.oid where indisvalid
			union all select name, true, concat_ws(' ', tgname, tgtype, tgenabled), null
			from tables join pg_trigger on tgrelid = tables.oid where not tgisinternal
			union all select name, true, 'view', pg_get_viewdef(oid) from tables where relkind in ('v', 'm')
			union all select name, true, 'row security', null from tables where relrowsecurity
			union all select name, true, concat(polname, polcmd),
				concat(pg_get_expr(polqual, polrelid), ',', pg_get_expr(polwithcheck, polrelid))
			from tables join pg_policy on polrelid = tables.oid
			union all select 'type ' || prefix || typname, true, enumlabel, null from pg_enum
			join pg_type t on t.oid = enumtypid join spaces s on s.oid = typnamespace
			union all select 'function ' || prefix || proname, true, md5(prosrc), null from pg_proc
			join spaces s on s.oid = pronamespace
			union all select 'extension ' || extname, true, extversion, null from pg_extension
		) parts;
		select format('select %L, md5(concat(%L, count(*), sum(hashtext(concat(t.*))))), %L
			from (table %s limit $applied_rows) t having count(*) < $applied_rows',
			'm', current_database() || relname,
			'table ' || case nspname when 'public' then '' else nspname || '.' end || relname, c.oid::regclass)
		from pg_class c join pg_namespace n on n.oid = relnamespace
		where relkind = 'r' and relpersistence <> 't' and nspname !~ '^(pg_|_timescaledb|information_schema\$)'
		and c.oid not in (select inhrelid from pg_inherits) and relname ~* '$applied' and relname !~* '$not_applied' \\gexec
	EOF
}

list_postgres() {
	for_each_database list_postgres_database
}

# An older series of the server cannot open the files of a newer one, and MySQL 8.0 not even an older patch.
list_mysql_parts() {
	name="concat('table ', table_name)"
	sql -e "$limit; select 's', crc32(if(version() like '8.0.%', substring_index(version(), '-', 1),
			substring_index(version(), '.', 2))), 'the version of the server';
		select if(is_nullable = 'YES' or column_default is not null, 'a', 's'), crc32(concat_ws(' ', table_schema,
			column_name, column_type, is_nullable, column_default, collation_name)), $name
			from information_schema.columns where table_schema not in ($system);
		select if(non_unique, 'a', 's'), crc32(concat_ws(' ', table_schema, index_name, seq_in_index, column_name)),
			$name from information_schema.statistics where table_schema not in ($system);
		select 's', crc32(concat_ws(' ', constraint_schema, constraint_name, delete_rule, update_rule)), $name
			from information_schema.referential_constraints where constraint_schema not in ($system);
		select 's', crc32(concat_ws(' ', table_schema, constraint_name, constraint_type)), $name
			from information_schema.table_constraints where table_schema not in ($system) and constraint_type = 'CHECK';
		select 's', crc32(concat_ws(' ', table_schema, view_definition)), $name
			from information_schema.views where table_schema not in ($system);
		select 's', crc32(concat_ws(' ', trigger_schema, trigger_name)), concat('table ', event_object_table)
			from information_schema.triggers where trigger_schema not in ($system)"
}

# WordPress keeps the version of its data among its options.
list_mysql() {
	limit='set session lock_wait_timeout = 2'
	system=$system$(list_own_databases)
	quoted="concat('\`', replace(table_schema, '\`', '\`\`'), '\`.\`', replace(table_name, '\`', '\`\`'), '\`')"
	tables="information_schema.tables where table_type = 'BASE TABLE' and table_schema not in ($system)"
	list_mysql_parts
	checks=$(sql -e "$limit; select concat('checksum table ', $quoted, ';') from $tables
			and coalesce(table_rows, 0) < $applied_rows
			and lower(table_name) regexp '$applied' and lower(table_name) not regexp '$not_applied';
		select concat('select ', quote(table_name), ', crc32(option_value) from ', $quoted,
			' where option_name = ''db_version'';') from information_schema.columns
			where table_name like '%options' and column_name in ('option_name', 'option_value')
			and concat(table_schema, '.', table_name) in (select concat(table_schema, '.', table_name) from $tables)
			group by table_schema, table_name having count(*) = 2")
	sums=$(sql -e "$limit; $checks")
	printf '%s\n' "$sums" | while IFS='	' read -r name sum; do
		[ -z "$name" ] || printf 'm %s table %s\n' "$sum" "${name##*.}"
	done
}
