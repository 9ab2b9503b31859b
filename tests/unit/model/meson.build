foreach t : ['aside', 'cidr', 'client_directories', 'client_env', 'client_sources', 'cron', 'diff', 'dotenv', 'imageref', 'ingress', 'initial', 'interpolate', 'ip6', 'load', 'major', 'merge', 'meshaddr', 'mounts', 'name', 'netmatch', 'rate', 'rows', 'section', 'spec_hash', 'textfile', 'image_filter', 'txtproof', 'yaml']
    test('model ' + t, executable('test_model_' + t, 'test_' + t + '.c',
         dependencies: [dep_model, dep_cmocka],
         c_args: '-DJACO_MAN_PAGE="@0@/man/jaco-compose.5"'.format(meson.project_source_root())),
         suite: 'unit')
endforeach
