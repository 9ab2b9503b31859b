# Manual pages.  The lists of messages, codes and metrics come from the sources, so they cannot be out of date.
pages = files('jaco.7', 'jaco-tutorial.7',
    'jaco-deploy.7', 'jaco-domains.7', 'jaco-data.7', 'jaco-servers.7', 'jaco-troubleshooting.7', 'jaco-news.7',
    'jaco.1', 'jaco.yaml.5', 'jaco-compose.5', 'jacod.yaml.5', 'jaco-internals.7',
    'jaco-copy.8', 'jaco-files.8', 'jaco-watchdog.8')
foreach name : daemon_names
    pages += files('jaco-' + name + '.8')
endforeach
install_man(pages)

wire_body = custom_target('jaco-wire.7.body', output: 'jaco-wire.7.body',
    command: [jaco_exe, 'describe'], capture: true)
man_generated = [custom_target('jaco-wire.7', output: 'jaco-wire.7', capture: true,
    input: ['jaco-wire.7.head', wire_body], command: ['cat', '@INPUT@'],
    install: true, install_dir: get_option('mandir') / 'man7')]

# tests/source/check-man.py fails if a file with metrics is missing here.
foreach page, tables : {
    'jaco-codes.7': files('../libjaco/base/err.h', '../libjaco/status/conditions.def'),
    'jaco-metrics.7': files('../libjaco/daemon/common.c', '../libjaco/daemon/metrics_server.c',
        '../daemons/certd/certd.c', '../daemons/dnsd/cluster/live.c', '../daemons/dnsd/stats/stats.c',
        '../daemons/fwd-nft/answer.c', '../daemons/hookd/hookd.c', '../daemons/hookd/otlp/traces.c',
        '../daemons/ipamd/ipamd.c', '../daemons/meshd/metrics.c', '../daemons/proxyd/control/live.c',
        '../daemons/proxyd/control/proxy.c', '../daemons/proxyd/pass/stats.c', '../daemons/raftd/raftd.c',
        '../daemons/runtimed/reconcile/runtimed.c', '../daemons/runtimed/telemetry/log_export.c',
        '../daemons/runtimed/slot/space.c', '../daemons/runtimed/telemetry/usage.c', '../daemons/schedd/schedd.c',
        '../daemons/deployd/deployd.c'),
}
    man_generated += custom_target(page, output: page, capture: true, input: [page + '.in', tables],
        command: [find_program('generate.py'), '@INPUT@'], depend_files: 'generate.py',
        install: true, install_dir: get_option('mandir') / 'man7')
endforeach

# A stub, unlike a link, needs no change when a package compresses the pages.
man_aliases = []
foreach line : import('fs').read('aliases').strip().split('\n')
    if not line.startswith('#')
        names = line.split()
        man_aliases += custom_target(names[0], output: names[0], capture: true,
            command: ['echo', '.so man@0@/@1@'.format(names[1].split('.')[-1], names[1])],
            install: true, install_dir: get_option('mandir') / 'man' + names[0].split('.')[-1])
    endif
endforeach

find_program('mandoc')
man_html = custom_target('html', output: 'html', input: [pages, man_generated, man_aliases],
    command: [find_program('../contrib/html-manual'), '@OUTPUT@', '@INPUT@'], depend_files: '../contrib/html-manual',
    install: true, install_dir: get_option('datadir') / 'doc/jaco')
