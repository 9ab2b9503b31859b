foreach t : ['arena', 'buf', 'err', 'journal', 'le', 'path', 'repeat', 'str', 'strmap', 'time']
    test('base ' + t, executable('test_base_' + t, 'test_' + t + '.c',
         dependencies: [dep_base, dep_cmocka]), suite: 'unit')
endforeach
