foreach t : ['foresee', 'scale', 'volume']
    test('deployd ' + t, executable('test_deployd_' + t, 'test_' + t + '.c',
         dependencies: [dep_deployd, dep_cmocka]), suite: 'unit')
endforeach
