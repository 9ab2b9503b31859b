foreach t : ['activity', 'agenda', 'answer', 'backoff', 'cgroup', 'checkup', 'compare', 'create', 'data', 'demux',
             'disk', 'ending', 'engine_json', 'health', 'last_output', 'listing', 'log_record', 'mask',
             'owners', 'permit', 'pg_decide', 'plan', 'port_history', 'pressure', 'procfs', 'replica',
             'resolv', 'runtimed', 'shortage', 'spec', 'tar', 'walk', 'world', 'writer', 'written']
    test('runtimed ' + t, executable('test_runtimed_' + t, 'test_' + t + '.c',
         dependencies: [dep_runtimed, dep_cmocka]), depends: helper_programs, timeout: 120, suite: 'unit')
endforeach
foreach t : ['copy_tree']
    test('runtimed ' + t, executable('test_runtimed_' + t, 'test_' + t + '.c',
         dependencies: [dep_copy_record, dep_cmocka]), suite: 'unit')
endforeach
foreach t : ['binlog', 'protocol']
    test('runtimed ' + t, executable('test_runtimed_' + t, 'test_' + t + '.c',
         c_args: '-DCORPUS="@0@"'.format(meson.project_source_root() / 'tests/fuzz/corpus' / t),
         dependencies: [dep_binlog, dep_io, dep_cmocka]), suite: 'unit')
endforeach
