foreach t : ['chain', 'chan', 'codec', 'fits', 'print', 'records', 'rpc', 'tls']
    test('wire ' + t, executable('test_wire_' + t, 'test_' + t + '.c',
         dependencies: [dep_wire, dep_openssl, dep_cmocka]), suite: 'unit')
endforeach
