foreach t : ['agenda', 'answer', 'backoff', 'blob', 'challenge', 'pressure', 'create', 'credential', 'demux', 'disk', 'ending', 'engine_json', 'health', 'holders', 'log_record', 'owners', 'plan', 'cgroup', 'replica', 'resolv', 'resume', 'shortage',
             'compare', 'data', 'inventory', 'ledger', 'listing', 'loader', 'scrub', 'walk', 'checkup', 'runtimed', 'writer',
             'index', 'permit', 'pg_decide', 'platform', 'port_history', 'procfs', 'spec', 'splice', 'tar', 'verify', 'last_output', 'world',
             'written', 'activity', 'mask']
    test('runtimed ' + t, executable('test_runtimed_' + t, 'test_' + t + '.c',
         dependencies: [dep_runtimed, dep_cmocka]), depends: helper_programs, timeout: 120, suite: 'unit')
endforeach
foreach t : ['copy_tree']
    test('runtimed ' + t, executable('test_runtimed_' + t, 'test_' + t + '.c',
         dependencies: [dep_copy_record, dep_cmocka]), suite: 'unit')
endforeach
