# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2034,SC2016
# The steps of single.sh for MariaDB and MySQL, which cannot rename a database.  One RENAME TABLE exchanges all tables.
#
# Views, triggers, routines and events cannot move, and must not run aside.  So a complete load and a copy have them as
# text, in the table jaco_code.  Its rows are of these kinds:
#
#   code       a piece of the script that creates them
#   triggered  the quoted name of a table with triggers
#   after      of a copy: a statement that restores what belongs to the server, and not to the content
#
# No client can write to a table that lacks its triggers: such a table is hidden under another name, and when it gets
# its own name back, other triggers reject all writes until the script has run.  So at worst a statement fails.
#
# The RENAME turns jaco_code of the new content into jaco_pending of the copy.  From then on, the exchange only continues.
# Before MariaDB 10.6 and for MyISAM, a crash can interrupt it; that table is renamed between the old and the new ones.
#
# JACO 0.2 kept a copy as a dump in the data directory.
file=${earlier:+$earlier.sql}
earlier=$(printf %s "$earlier" | tr - _) copy=$(printf %s "$copy" | tr - _)
to="\`$(printf %s "$target" | sed 's/`/``/g')\`"
session="set sql_mode = '', group_concat_max_len = 1073741824, lock_wait_timeout = 5, foreign_key_checks = 0,
	autocommit = 1;"

# --- queries ---

to_hex() {
	od -An -v -tx1 | tr -d ' \n'
}

# The text $1 as a literal.
literal() {
	echo "_utf8mb4 x'$(printf %s "$1" | to_hex)'"
}

# The condition that the column $1 has exactly the text $2.
is() {
	echo "$1 = $(literal "$2") and cast($1 as binary) = cast($(literal "$2") as binary)"
}

# An expression for the value of $1 as an identifier.
quoted() {
	echo "concat('\`', replace($1, '\`', '\`\`'), '\`')"
}

# With --binary-mode, the client runs none of its own commands.
query() {
	{ echo "$session" && cat; } | sql --comments --binary-mode "$@"
}

# Run the statements that the query on standard input selects.
run_selected() {
	statements=$(query) && printf '%s\n' "$statements" | query "$@"
}

has_table() {
	answer=$(sql -e "select 1 from information_schema.tables where table_schema = '$1' and table_name = '$2'") || exit
	[ "$answer" ]
}

has_database() {
	answer=$(sql -e "select 1 from information_schema.schemata where $(is schema_name "$1")") || exit
	[ "$answer" ]
}

# The tables and sequences of the database $1, as the end of a query.
tables_of() {
	echo "information_schema.tables where $(is table_schema "$1") and table_type not like '%VIEW'"
}

# The foreign keys between two databases for which $1 holds, as a table.
foreign_keys() {
	echo "(select $(quoted k.table_schema) as own, $(quoted k.table_name) as child, $(quoted k.constraint_name) as name,
		concat(' FOREIGN KEY (', group_concat($(quoted column_name) order by ordinal_position), ') REFERENCES ',
			$(quoted k.referenced_table_schema), '.', $(quoted k.referenced_table_name), ' (',
			group_concat($(quoted referenced_column_name) order by ordinal_position), ') ON DELETE ', delete_rule,
			' ON UPDATE ', update_rule, ';\\n') as definition
		from information_schema.key_column_usage k join information_schema.referential_constraints r
			on (r.constraint_schema, r.table_name, r.constraint_name) = (k.table_schema, k.table_name, k.constraint_name)
		where cast(k.referenced_table_schema as binary) <> cast(k.table_schema as binary) and $1
		group by k.table_schema, k.table_name, k.constraint_name, k.referenced_table_schema, k.referenced_table_name,
			delete_rule, update_rule) found"
}

create_code_table() {
	sql -e "create table $1.jaco_part (n int auto_increment primary key, kind varchar(9) not null, text longblob not null)
		engine = InnoDB"
}

# A power cut must not take back what a step has reported.
flush() {
	sql -e 'flush local engine logs'
	sync -f "$(sql -e 'select @@datadir')" 2>/dev/null || true
}

# The script of an earlier runtimed may still be running.  The lock lasts as long as the session that the step feeds.
run_step() {
	if [ "$step" = read ] || [ "$step" = copies ]; then
		"${step}_step"
		return
	fi
	[ "$step" = exchange ] || disconnect "$aside"
	set +e
	exec 3>&1
	status=$({ {
		echo "set wait_timeout = 31536000; do if(get_lock('jaco', 31536000), get_lock('jaco-$$', 0), 0);"
		(
			set -e
			until [ "$(sql -e "select is_free_lock('jaco-$$')" || echo gone)" != 1 ]; do sleep 0.1 || sleep 1; done
			"${step}_step"
		) >&3 4>&-
		echo $? >&4
	} | sql >/dev/null 2>&1; } 4>&1)
	exit "$status"
}

# End the sessions of the database $1.  Their transactions would block its tables.
disconnect() {
	echo "select concat('kill ', id, ';') from information_schema.processlist
		where $(is db "$1") and user <> 'system user';" | run_selected --force >/dev/null 2>&1 || true
}

# --- loading ---

find_file() {
	data=$(sql -e 'select @@datadir')
	file=${data%/}/$file
}

prepare_step() {
	if has_database "$copy" || { [ "$earlier" ] && has_table "$earlier" jaco_code; }; then
		echo server
	elif [ "$earlier" ]; then
		find_file
		[ -r "$file" ] || refuse_without_copy
		echo file
	else
		echo dump
	fi
}

read_step() {
	find_file
	echo "$header"
	cat "$file"
}

# A session keeps the limit with which it began, so the server's is reset at once.
load_step() {
	echo "drop database if exists $aside; create database $aside;" | query
	create_code_table "$aside"
	limit=$(sql -e 'select @@global.max_allowed_packet')
	sql -e 'set global max_allowed_packet = 1073741824'
	last=$({ echo "SET GLOBAL max_allowed_packet = $limit; SET wait_timeout = 31536000;" && cat; } |
		sql --comments --binary-mode --database="$aside")
	[ "${last%end of code}" != "$last" ] || fail "the dump is incomplete"
	flush
	sql -e "rename table $aside.jaco_part to $aside.jaco_code"
	flush
}

# An exchange that has begun must end, or the database would stay unusable.
discard_step() {
	if has_database "$copy"; then
		set +e # in a condition, the step would continue after an error
		(set -e && is_repeated=1 && exchange_step) >/dev/null
		status=$?
		set -e
		[ $status = 0 ] || [ $status = 82 ]
	fi
	echo "set lock_wait_timeout = 600; drop database if exists $aside;" | query
}

# --- keeping the code ---

# Begin the code of the copy with the text $1.  A pipeline hides failures, so compare the lengths.
store_code() {
	{ printf '%s\n' "$1" | to_hex && echo; } | fold -w 8192 |
		sed "s/.*/insert into $copy.jaco_part (kind, text) values ('code', x'&');/" | query &&
		[ "$(sql -e "select sum(length(text)) from $copy.jaco_part")" -eq "$(printf '%s\n' "$1" | wc -c)" ]
}

# A view of a dropped table cannot be dumped, and must not prevent the restore of that table.
keep_programs() {
	choose_dumper
	views=$(sql -e "select concat('--ignore-table=', table_schema, '.', table_name) from information_schema.views
		where $(is table_schema "$target")") || return
	while IFS= read -r option; do
		[ -z "$option" ] || set -- "$@" "$option"
	done <<-EOF
		$views
	EOF
	# shellcheck disable=SC2086
	programs=$(run_dumper $dumper_options "$@" --no-data --no-create-info --skip-add-drop-table --skip-comments \
		-- "$target") || return
	store_code "$programs"
}

# The dumper would begin with tables that stand in for the views, and clients would read those.
keep_views() {
	queries=$(echo "select concat('show create view ', $(quoted table_name), ';') from information_schema.views
		where $(is table_schema "$target");" | query) || return
	[ "$queries" ] || return 0
	rows=$(printf '%s\n' "$queries" | query --skip-raw --database="$target") || return
	printf '%s\n' "$rows" | LC_ALL=C sed "s/'/''/g
		s/^[^	]*	\\([^	]*\\)	[^	]*	\\(.*\\)/'SET NAMES utf8mb4, collation_connection = \\2;\\\\n\\1;\\\\n'/
		s/.*/insert into $copy.jaco_part (kind, text) values ('code', &);/" | query
}

# A foreign key follows its table into the copy.  No statement can replace one under the same name.
# DROP PROCEDURE takes the grants on it away.
keep_references() {
	query <<-EOF
		insert into $copy.jaco_part (kind, text) select 'code',
			concat('SET NAMES utf8mb4, foreign_key_checks = 0; ALTER TABLE ', child, ' ADD CONSTRAINT ', name, definition)
			from $(foreign_keys "$(is k.table_schema "$target")");
		insert into $copy.jaco_part (kind, text) select 'after', concat(
			'ALTER TABLE ', own, '.', child, ' DROP FOREIGN KEY ', name, ', ADD CONSTRAINT jaco_', crc32(name), definition,
			'ALTER TABLE ', own, '.', child, ' DROP FOREIGN KEY jaco_', crc32(name), ', ADD CONSTRAINT ', name, definition)
			from $(foreign_keys "$(is k.referenced_table_schema "$target") and k.table_schema not regexp '$own_databases'");
		insert into $copy.jaco_part (kind, text) select 'after', concat(
			'REPLACE INTO mysql.procs_priv (Host, Db, User, Routine_name, Routine_type, Grantor, Proc_priv) VALUES (',
			concat_ws(', ', quote(Host), quote(Db), quote(User), quote(Routine_name), quote(Routine_type), quote(Grantor),
				quote(Proc_priv)), '); FLUSH PRIVILEGES;\\n') from mysql.procs_priv where $(is Db "$target");
	EOF
}

# Give the database $2 the default character set of $1.
copy_defaults() {
	echo "select concat('alter database ', $(quoted "$(literal "$2")"), ' character set ', default_character_set_name,
		' collate ', default_collation_name, ';') from information_schema.schemata where $(is schema_name "$1");" |
		run_selected
}

# Without a row, the copy is that of a database which did not exist.
keep_code() {
	sql -e "drop database if exists $copy; create database $copy" && create_code_table "$copy" || return
	if has_database "$target"; then
		copy_defaults "$target" "$copy" && keep_programs && keep_views && keep_references && query <<-EOF || return
			insert into $copy.jaco_part (kind, text) select distinct 'triggered', cast($(quoted event_object_table) as binary)
				from information_schema.triggers where $(is event_object_schema "$target");
		EOF
	fi
	sql -e "rename table $copy.jaco_part to $copy.jaco_code"
}

# --- exchanging ---

# The tables with triggers that the code table $2 names, and which of their two names exist in the database $1.
triggered() {
	names="select cast($(quoted table_name) as binary) from $(tables_of "$1")"
	echo "(select n, convert(text using utf8mb4) as name, text in ($names) as is_shown,
		cast(concat('\`jaco_hidden_', n, '\`') as binary) in ($names) as is_hidden from $2 where kind = 'triggered') found"
}

hide_tables() {
	echo "select concat('rename table ', group_concat(name, ' to jaco_hidden_', n), ';') from $(triggered "$@")
		where is_shown and not is_hidden having count(*) > 0;" | run_selected --database="$1"
}

# After a crash, an application may have created a table that it missed.
show_tables() {
	echo "select concat('rename table ', group_concat(if(is_shown,
			concat(name, ' to jaco_displaced_', n, '_', unix_timestamp(), ', '), ''), 'jaco_hidden_', n, ' to ', name), ';')
		from $(triggered "$@") where is_hidden having count(*) > 0;" | run_selected --database="$1"
}

drop_code() {
	run_selected --database="$target" <<-EOF
		select concat('drop event ', $(quoted event_name), ';') from information_schema.events
			where $(is event_schema "$target");
		select concat('drop trigger ', $(quoted trigger_name), ';') from information_schema.triggers
			where $(is event_object_schema "$target");
		select concat('drop view ', $(quoted table_name), ';') from information_schema.views
			where $(is table_schema "$target");
		select concat(if(routine_type like 'PACKAGE%', 'set sql_mode = oracle; ', ''), 'drop ', routine_type, ' if exists ',
			$(quoted routine_name), ';') from information_schema.routines where $(is routine_schema "$target");
	EOF
}

# A query for the clauses that move the tables of the database $1 to $2.
moves() {
	echo "(select group_concat($(quoted table_schema), '.', $(quoted table_name), ' to ', $(quoted "$(literal "$2")"), '.',
		$(quoted table_name)) from $(tables_of "$1") and table_name <> 'jaco_code')"
}

move_tables() {
	echo "select concat('rename table ', list, ';') from (select $(moves "$@") as list) found where list is not null;" |
		run_selected
}

swap_tables() {
	disconnect "$target"
	echo "create database if not exists $to;" | query && hide_tables "$source" "$source.jaco_code" &&
		hide_tables "$target" "$copy.jaco_code" && drop_code &&
		echo "select concat('rename table ', concat_ws(', ', $(moves "$target" "$copy"),
			'$source.jaco_code to $copy.jaco_pending', $(moves "$source" "$target")), ';');" | run_selected
}

# Run the code of the table $1.  A view may need a later one, so repeat that while it helps.  What exists is no error.
create_code() {
	script=$(sql --skip-raw -e "select text from $1 where kind = 'code' order by n;
		select 'SET NAMES utf8mb4, sql_mode = '''', foreign_key_checks = 0;';
		select text from $copy.jaco_code where kind = 'after' order by n") || return
	script=$(printf %b "$(printf %s "$script" | tr -d '\n')")
	n_before=-1
	while :; do
		errors=$(printf '%s\n' "$script" "SELECT 'ERROR 0 at the end';" | query --force --database="$target" 2>&1 |
			LC_ALL=C grep -a '^ERROR [0-9]' | LC_ALL=C grep -avE '^ERROR (1022|1050|1061|1091|1304|1359|1537|1826) |errno: 121 ')
		case $errors in *'ERROR 0 at the end'*) ;; *) printf '%s\n' "$errors" >&2 && return 1 ;; esac
		errors=$(printf '%s\n' "$errors" | grep -av '^ERROR 0 ') || return 0
		! printf '%s\n' "$errors" | grep -aE '^ERROR (3|1021|1053|1114|1205|1213|1317|1927|20[0-9][0-9]) ' >&2 || return 1
		n_errors=$(printf '%s\n' "$errors" | wc -l)
		[ "$n_errors" != "$n_before" ] || break
		n_before=$n_errors
	done
	printf 'omitted cannot make %s of its views, triggers, routines, events or keys (%.120s)\n' "$((n_errors))" \
		"$(printf '%s\n' "$errors" | sed 's/^[^:]*: //;q')"
}

# Complete the tables of the target with the code table $1.  MariaDB's defaults name the database of their sequence.
open_target() {
	run_selected --database="$target" <<-EOF || return
		select concat('drop trigger if exists jaco_closed_', n, event, '; create trigger jaco_closed_', n, event, ' before ',
			event, ' on jaco_hidden_', n, ' for each row signal sqlstate ''45000'' set message_text = ',
			'''this database is being restored'';') from $(triggered "$target" "$1"),
			(select 'insert' as event union select 'update' union select 'delete') events where is_hidden;
	EOF
	show_tables "$target" "$1" && run_selected --database="$target" <<-EOF || return
		select concat('alter table ', $(quoted table_name), ' alter ', $(quoted column_name), ' set default (',
			replace(column_default, 'val(\`$aside\`.', concat('val(', $(quoted table_schema), '.')), ');')
			from information_schema.columns where $(is table_schema "$target") and column_default like '%val(\`$aside\`.%';
	EOF
	create_code "$1" && run_selected --database="$target" <<-EOF
		select concat('drop trigger ', trigger_name, ';') from information_schema.triggers
			where $(is event_object_schema "$target") and trigger_name regexp '^jaco_closed_[0-9]+(insert|update|delete)\$';
	EOF
}

# Is the copy that of a database which did not exist?
is_copy_empty() {
	answer=$(sql -e "select 1 from $copy.jaco_code limit 1;
		select 1 from $(tables_of "$copy") and table_name not in ('jaco_code', 'jaco_pending') limit 1") || exit
	[ -z "$answer" ]
}

take_back() {
	move_tables "$copy" "$target"
	open_target "$copy.jaco_code" >/dev/null
	show_tables "$source" "$source.jaco_code"
	answer=$(sql -e "select 1 from $(tables_of "$target")")
	[ "$answer" ] || ! is_copy_empty || echo "drop database $to;" | query
	sql -e "drop database $copy"
}

begin_exchange() {
	if ! has_table "$copy" jaco_code && ! said=$(keep_code 2>&1); then
		sql -e "drop database if exists $copy"
		refuse "cannot keep the current content. To give it up, drop the database first: ${said##*ERROR}"
	fi
	flush
	for _ in 1 2 3; do
		said=$(swap_tables 2>&1) || true
		! has_table "$copy" jaco_pending || return 0
	done
	take_back
	refuse "cannot exchange the tables: $(printf '%s\n' "$said" | sed -n 's/^ERROR[^:]*: //p')"
}

# The rows of the copy must not restrict those of other databases.
finish_exchange() {
	move_tables "$source" "$target"
	copy_defaults "$source" "$target"
	open_target "$copy.jaco_pending"
	show_tables "$copy" "$copy.jaco_code"
	echo "select concat('alter table ', own, '.', child, ' drop foreign key ', name, ';')
		from $(foreign_keys "k.table_schema = '$copy'");" | run_selected
	query <<-EOF
		drop database if exists $source;
		drop table $copy.jaco_pending;
		delete from $copy.jaco_code where kind = 'after';
	EOF
}

exchange_step() {
	source=$aside
	[ -z "$earlier" ] || ! has_database "$earlier" || source=$earlier
	if has_table "$copy" jaco_pending; then
		disconnect "$target"
		finish_exchange
	elif has_table "$source" jaco_code; then
		begin_exchange
		finish_exchange
	elif ! has_database "$copy"; then
		require_repetition
	fi
	if has_database "$copy"; then
		if is_copy_empty; then sql -e "drop database $copy"; else echo kept; fi
	fi
	flush
}

copies_step() {
	data=$(sql -e 'select @@datadir')
	for file in "${data%/}"/jaco-before-*-"$suffix".sql; do
		[ ! -e "$file" ] || printf '%s\trm\t%s\n' "$(basename "$file" .sql)" "$file"
	done
	login=${MYSQL_PWD:+$(print_assignment MYSQL_PWD MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)}
	sql -e "select replace(schema_name, '_', '-'), 'sh', '-c',
		concat('$login${client##*/} -uroot -hlocalhost -e \"drop database ', schema_name, '\"')
		from information_schema.schemata where schema_name regexp '^jaco_before_.*_$suffix\$' order by 1"
}
