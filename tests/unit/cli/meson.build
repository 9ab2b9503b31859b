foreach t : ['allowlist', 'amend', 'load_table', 'moment', 'owner', 'primaries', 'restored', 'summary', 'when']
    test('cli ' + t, executable('test_cli_' + t, 'test_' + t + '.c',
         dependencies: [dep_cli, dep_cmocka]), suite: 'unit')
endforeach
foreach t : ['backups', 'causes', 'changes', 'clone', 'conditions', 'copies', 'explain', 'fdstore', 'import', 'import_compare', 'late_standby', 'legacy', 'logs', 'member', 'out', 'patch', 'rebuilt', 'remedy', 'report', 'report_disk', 'report_event', 'report_net', 'requests', 'restart', 'routes', 'shown', 'stack', 'stack_file', 'stack_tasks', 'tar', 'top']
    test('cli ' + t, executable('test_cli_' + t, 'test_' + t + '.c',
         dependencies: [dep_cli, dep_cmocka]), suite: 'unit')
endforeach
