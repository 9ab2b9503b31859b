foreach t : ['chat', 'decide', 'exposition', 'facts', 'faults', 'load_file', 'notify', 'survey', 'trace']
    test('hookd ' + t, executable('test_hookd_' + t, 'test_' + t + '.c',
         dependencies: [dep_hookd, dep_cmocka]), suite: 'unit')
endforeach
