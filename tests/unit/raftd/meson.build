foreach t : ['core', 'core_conf', 'core_log']
    test('raftd ' + t, executable('test_raftd_' + t, 'test_' + t + '.c',
         dependencies: [dep_raftd_core, dep_cmocka]), suite: 'unit')
endforeach
wrapped = {'wal_list': ['-Wl,--wrap=readdir', '-Wl,--wrap=readdir64']}
foreach t : ['hard', 'machine', 'record', 'segment', 'sink', 'state', 'trail', 'txn', 'wal', 'wal_list']
    test('raftd ' + t, executable('test_raftd_' + t, 'test_' + t + '.c', link_args: wrapped.get(t, []),
         dependencies: [dep_raftd_disk, dep_memspace, dep_cmocka]), suite: 'unit')
endforeach
foreach t : ['access', 'census', 'store', 'watch']
    test('raftd ' + t, executable('test_raftd_' + t, 'test_' + t + '.c',
         dependencies: [dep_raftd_store, dep_memspace, dep_cmocka]), suite: 'unit')
endforeach
foreach t : ['doubt', 'member_plan', 'redact', 'removed', 'secrets']
    test('raftd ' + t, executable('test_raftd_' + t, 'test_' + t + '.c',
         dependencies: [dep_raftd, dep_memspace, dep_cmocka]), suite: 'unit')
endforeach
