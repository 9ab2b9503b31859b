# One libFuzzer target per parser, replayed over its corpus (suite fuzz-replay).  A line per target.
fuzz_deps = {
    'amend': [dep_cli],
    'caddy': [dep_cli],
    'compose': [dep_model],
    'dotenv': [dep_rules, dep_model],
    'interpolate': [dep_model],
    'overlay': [dep_model],
    'yaml': [dep_model],
    'dns_packet': [dep_dnsd_pure],
    'dns_public': [dep_dnsd_pure],
    'acme': [dep_certd],
    'dns_update': [dep_certd],
    'exposition': [dep_hookd],
    'load_file': [dep_hookd],
    'log_record': [dep_runtimed],
    'engine_json': [dep_runtimed],
    'http1': [dep_proxyd_pure],
    'paths': [dep_proxyd_pure],
    'readings': [dep_proxyd_pure],
    'http2': [dep_proxyd],
    'join_token': [dep_raftd],
    'legacy': [dep_status],
    'nft': [dep_fwd],
    'raft_segment': [dep_raftd_disk],
    'uapi': [dep_meshd_plan],
    'config': [dep_jaco],
    'sshd': [dep_jaco],
    'frame': [dep_wire],
    'wire': [dep_wire],
    'archive': [dep_wire],
    'signature': [dep_cli],
    'tar': [dep_cli, dep_imaged, dep_runtimed],
    'h2c': [dep_proxyd],
    'copy_events': [dep_copy_record],
    'copy_record': [dep_copy_record],
    'ledger': [dep_imaged],
    'mask': [dep_runtimed],
    'listing': [dep_runtimed],
    'permit': [dep_runtimed],
    'segment': [dep_fwd],
    'procfs': [dep_runtimed],
    'pg_decide': [dep_runtimed],
    'proxy_config': [dep_proxyd],
    'standalone': [dep_dnsd],
    'section': [dep_model],
    'texts': [dep_model],
    'top': [dep_cli],
    'tsig': [dep_certd],
    'challenge': [dep_imaged],
    'index': [dep_imaged],
    'snapshots': [dep_runtimed],
    'restored': [dep_cli],
    'owner': [dep_cli],
    'part_path': [dep_cli],
    'when': [dep_cli],
}

if fuzz
    fuzz_programs = []
    foreach name, deps : fuzz_deps
        program = executable('fuzz_' + name, 'fuzz_' + name + '.c', dependencies: deps,
            link_args: '-fsanitize=fuzzer')
        test('fuzz ' + name, program, suite: 'fuzz-replay',
            args: ['-runs=0', meson.current_source_dir() / 'corpus' / name])
        fuzz_programs += program
    endforeach
    alias_target('fuzz-targets', fuzz_programs)
endif
