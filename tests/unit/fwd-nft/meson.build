foreach t : ['build', 'drift', 'eval', 'foreign', 'host', 'input', 'paths', 'plan', 'selftest']
    test('fwd-nft ' + t, executable('test_fwd_' + t, 'test_' + t + '.c',
         dependencies: [dep_fwd, dep_cmocka]), suite: 'unit')
endforeach
