foreach t : ['access', 'admit', 'balance', 'bucket', 'encoder', 'encoding', 'http1', 'http2', 'protection', 'proxyproto', 'relay', 'route', 'symptoms', 'tally', 'wheel']
    test('proxyd ' + t, executable('test_proxyd_' + t, 'test_' + t + '.c',
         dependencies: [dep_proxyd_pure, dep_io, dep_cmocka]), suite: 'unit')
endforeach
foreach t : ['backends', 'config', 'ledger', 'result', 'stats']
    test('proxyd ' + t, executable('test_proxyd_' + t, 'test_' + t + '.c',
         dependencies: [dep_proxyd, dep_cmocka]), suite: 'unit')
endforeach
