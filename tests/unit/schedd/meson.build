foreach t : ['clock', 'commit', 'drill', 'focus', 'hourly', 'operation', 'placement', 'record', 'remembered', 'requests',
             'evidence', 'standby', 'verdict']
    test('schedd ' + t, executable('test_schedd_' + t, 'test_' + t + '.c',
         dependencies: [dep_schedd, dep_proxyd_pure, dep_cmocka]), suite: 'unit')
endforeach
