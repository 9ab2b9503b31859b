# The programs of runtimed's helper containers.  runtimed/meson.build links them.
common = files('copy/attrs.c', 'copy/names.c')
msgpack_headers = dep_msgpack.partial_dependency(compile_args: true, includes: true)
helpers = {
    'jaco-copy': {
        'sources': common + files('../../libjaco/base/tar.c', 'copy/audit.c', 'copy/blocks.c', 'copy/differ.c',
            'copy/due.c', 'copy/duplicate.c', 'copy/events.c', 'copy/filesystem.c', 'copy/follow.c', 'copy/freeze.c',
            'copy/journal.c', 'copy/main.c', 'copy/marks.c', 'copy/measure.c', 'copy/merge.c', 'copy/mirror.c',
            'copy/passes.c', 'copy/place.c', 'copy/process.c', 'copy/receive.c', 'copy/record.c', 'copy/release.c',
            'copy/roots.c', 'copy/send.c', 'copy/sqlite_file.c', 'copy/stream.c', 'copy/tree.c', 'copy/visit.c',
            'copy/watch.c'),
        'headers': msgpack_headers,
    },
    'jaco-watchdog': {
        'sources': common + wire_plain_sources + files('../../libjaco/model/enums.c', 'copy/process.c',
            'watchdog/enforce.c', 'watchdog/main.c', 'watchdog/permit.c'),
        'headers': msgpack_headers,
    },
    # It runs in the containers of restic and of databases, which have other C libraries.
    'jaco-files': {
        'sources': common + files('copy/sqlite_file.c', 'files/binlog.c', 'files/main.c', 'files/put.c',
            'files/protocol.c', 'files/receiver.c', 'files/relay.c', 'files/schema.c', 'files/sqlite.c', 'files/tail.c'),
        'headers': dependency('sqlite3', version: '>= 3.35').partial_dependency(compile_args: true, includes: true),
        'link_args': ['-static', '-Wl,--wrap=dlopen', '-lsqlite3', '-lz', '-lmd', '-lm'],
    },
}

# What runtimed shares with them.
helper_formats = files('copy/filesystem.c', 'copy/record.c', 'watchdog/permit.c')
dep_copy_record = declare_dependency(sources: files('copy/blocks.c', 'copy/events.c', 'copy/record.c', 'copy/tree.c'),
    dependencies: dep_base)
dep_binlog = declare_dependency(sources: files('files/binlog.c', 'files/protocol.c'),
    dependencies: [dep_base, dep_md, dep_zlib])
