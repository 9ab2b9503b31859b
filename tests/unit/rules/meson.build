foreach t : ['edge', 'gate', 'loss', 'rollback', 'standby_interval', 'takeover']
    test('rules ' + t, executable('test_rules_' + t, 'test_' + t + '.c',
         dependencies: [dep_rules, dep_cmocka]), suite: 'unit')
endforeach
