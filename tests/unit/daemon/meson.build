foreach t : ['accounts', 'authority', 'config', 'confine', 'httpd', 'metrics', 'otlp', 'pace', 'settings',
             'sshd', 'tidy', 'view']
    test('daemon ' + t, executable('test_daemon_' + t, 'test_' + t + '.c',
         dependencies: [dep_otlp, dep_cmocka]), suite: 'unit')
endforeach
