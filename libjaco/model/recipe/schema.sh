# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Lists what a migration changes in a database; it follows common.sh and the recipe.  Each line is a checksum and the
# name of an object.  A restore or a standby gives the same lines, and so does a server that only gets rows or
# partitions.  No query waits long, and none makes a migration wait.
applied='django_migrations|schema_migrations|alembic_version|flyway_schema_history|databasechangelog|migrations?'
applied="$applied|knex_migrations|_prisma_migrations|__efmigrationshistory|goose_db_version|sequelizemeta|pgmigrations"
applied="$applied|doctrine_migration_versions|migration_versions|_sqlx_migrations|__diesel_schema_migrations|phinxlog"
applied="$applied|__drizzle_migrations|gorp_migrations|kysely_migrations?|mikro_orm_migrations|oc_migrations"
applied="$applied|data_migrations|schema_version|schemaversions|version|updatelog"
# Debian's wrapper of the clients takes longer than their queries.
[ -z "${PG_MAJOR:-}" ] || PATH=/usr/lib/postgresql/$PG_MAJOR/bin:$PATH

await() {
	for _ in 1 2 3; do
		! "$@" >/dev/null 2>&1 </dev/null || return 0
		sleep 1
	done
	fail "the server does not accept connections"
}

# Only real tables are read, without a cast: a view or a cast could run the application's code as superuser.
list_postgres_database() {
	[ "$PGDATABASE" != template1 ] || return 0
	sql -F ' ' <<-EOF
		set search_path = ''; set statement_timeout = '5s'; set lock_timeout = '2s'; set time zone 0;
		with spaces as (
			select oid, case nspname when 'public' then '' else nspname || '.' end as prefix from pg_namespace
			where nspname !~ '^(pg_|_timescaledb|information_schema\$)'
		), tables as (
			select c.oid, 'table ' || prefix || relname as name from pg_class c join spaces s on s.oid = relnamespace
			where relkind in ('r', 'p', 'v', 'm', 'f') and c.oid not in (select inhrelid from pg_inherits)
		)
		select md5(current_database() || string_agg(part, ',' order by part collate "C")), name from (
			select name, concat_ws(' ', attname, format_type(atttypid, atttypmod), attnotnull, atthasdef) as part
			from tables join pg_attribute on attrelid = tables.oid where attnum > 0 and not attisdropped
			union all select name, concat(conname, contype) from tables join pg_constraint on conrelid = tables.oid
			where contype <> 'n'
			union all select name, concat(relname, indisunique) from tables join pg_index on indrelid = tables.oid
			join pg_class on pg_class.oid = indexrelid where indisvalid
			union all select name, tgname from tables join pg_trigger on tgrelid = tables.oid where not tgisinternal
			union all select 'type ' || prefix || typname, enumlabel from pg_enum
			join pg_type t on t.oid = enumtypid join spaces s on s.oid = typnamespace
			union all select 'function ' || prefix || proname, md5(prosrc) from pg_proc
			join spaces s on s.oid = pronamespace
			union all select 'extension ' || extname, extversion from pg_extension
		) parts group by name;
		select format('select md5(concat(%L, count(*), sum(hashtext(concat(t.*))))), %L from %s t',
			current_database() || relname, 'table ' || relname, oid::regclass)
		from pg_class where relkind = 'r' and relpersistence <> 't' and relname ~* '^($applied)\$' \\gexec
	EOF
}

list_postgres() {
	for_each_database list_postgres_database
}

# An older series of the server cannot open the files of a newer one, and MySQL 8.0 not even an older patch.
list_mysql() {
	limit='set session lock_wait_timeout = 2'
	sql -e "$limit; select crc32(if(version() like '8.0.%', substring_index(version(), '-', 1),
			substring_index(version(), '.', 2))), 'the version of the server';
		select sum(crc32(concat_ws(' ', table_schema, column_name, column_type, is_nullable, column_default))),
			concat('table ', table_name) from information_schema.columns where table_schema not in ($system)
			group by table_schema, table_name;
		select sum(crc32(concat_ws(' ', table_schema, index_name, seq_in_index, column_name, non_unique))),
			concat('table ', table_name) from information_schema.statistics where table_schema not in ($system)
			group by table_schema, table_name;
		select crc32(concat_ws(' ', constraint_schema, constraint_name)), concat('table ', table_name)
			from information_schema.referential_constraints where constraint_schema not in ($system);
		select crc32(concat_ws(' ', trigger_schema, trigger_name)), concat('table ', event_object_table)
			from information_schema.triggers where trigger_schema not in ($system)"
	checks=$(sql -e "$limit; select concat('checksum table \`', replace(table_schema, '\`', '\`\`'), '\`.\`', table_name,
		'\`;') from information_schema.tables where table_type = 'BASE TABLE' and table_schema not in ($system)
		and lower(table_name) regexp '^($applied)\$'")
	sums=$(sql -e "$limit; $checks")
	printf '%s\n' "$sums" | while IFS='	' read -r name sum; do
		[ -z "$name" ] || printf '%s table %s\n' "$sum" "${name##*.}"
	done
}
