# Manual pages.  jaco-wire(7) is printed from the descriptors, so it cannot be out of date.
pages = files('jaco.1', 'jaco-backup.1', 'jaco-cluster.1', 'jaco-context.1', 'jaco-dashboard.1', 'jaco-node.1', 'jaco-restore.1', 'jaco-mesh.1', 'jaco-net.1', 'jaco-server.1', 'jaco-token.1', 'jaco.yaml.5', 'jacod.yaml.5', 'jaco.7', 'jaco-metrics.7',
    'jaco-alarms.7', 'jaco-domain.7', 'jaco-point-in-time.7', 'jaco-replace.7', 'jaco-standby.7', 'jaco-troubleshooting.7', 'jaco-tutorial.7',
    'jaco-certd.8', 'jaco-dnsd.8', 'jaco-fwd-nft.8', 'jaco-hookd.8', 'jaco-ipamd.8', 'jaco-meshd.8', 'jaco-proxyd.8',
    'jaco-raftd.8', 'jaco-runtimed.8', 'jaco-schedd.8')
install_man(pages)

wire_body = custom_target('jaco-wire.7.body', output: 'jaco-wire.7.body',
    command: [jaco_exe, 'describe'], capture: true)
man_wire = custom_target('jaco-wire.7', output: 'jaco-wire.7', capture: true,
    input: ['jaco-wire.7.head', wire_body], command: ['cat', '@INPUT@'],
    install: true, install_dir: get_option('mandir') / 'man7')

find_program('mandoc')
man_html = custom_target('html', output: 'html', input: [pages, man_wire],
    command: [find_program('../contrib/html-manual'), '@OUTPUT@', '@INPUT@'], depend_files: '../contrib/html-manual',
    install: true, install_dir: get_option('datadir') / 'doc/jaco')
