foreach t : ['blob', 'challenge', 'credential', 'holders', 'index', 'inventory', 'ledger', 'loader', 'platform',
             'prune', 'resume', 'scrub', 'splice', 'verify']
    test('imaged ' + t, executable('test_imaged_' + t, 'test_' + t + '.c',
         dependencies: [dep_imaged, dep_cmocka]), timeout: 120, suite: 'unit')
endforeach
