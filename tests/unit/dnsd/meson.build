foreach t : ['answer', 'ask', 'cache', 'neighbours', 'outage', 'packet', 'resolvers', 'share', 'unknown', 'zone']
    test('dnsd ' + t, executable('test_dnsd_' + t, 'test_' + t + '.c',
         dependencies: [dep_dnsd_pure, dep_cmocka]), suite: 'unit')
endforeach
foreach t : ['forward', 'parts', 'scopes', 'standalone']
    test('dnsd ' + t, executable('test_dnsd_' + t, 'test_' + t + '.c',
         dependencies: [dep_dnsd, dep_cmocka]), suite: 'unit')
endforeach
