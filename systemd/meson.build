# One unit per daemon, the target that groups them, and their users and directories.
unit_dir = get_option('prefix') / 'lib' / 'systemd' / 'system'
unit_conf = {'bindir': get_option('prefix') / get_option('bindir'),
             'libexecdir': get_option('prefix') / libexecdir}

foreach name : daemon_names + ['dashboard']
    configure_file(input: 'jaco-' + name + '.service.in', output: 'jaco-' + name + '.service',
        configuration: unit_conf, install: true, install_dir: unit_dir)
endforeach
configure_file(input: 'jaco.handover.service.in', output: 'jaco.handover.service', configuration: unit_conf,
    install: true, install_dir: unit_dir)
install_data('jaco.target', 'jaco-dashboard.socket', 'jaco-proxyd.socket', install_dir: unit_dir)
install_data('libpod-.scope.d/jaco.conf', install_dir: unit_dir / 'libpod-.scope.d')
foreach vpn : ['nebula', 'openvpn', 'openvpn-client', 'openvpn-server', 'tinc', 'wg-quick']
    install_data('vpn.conf', rename: 'jaco.conf', install_dir: unit_dir / vpn + '@.service.d')
endforeach
install_data('podman.socket.d/jaco.conf', install_dir: unit_dir / 'podman.socket.d')
install_data('sysusers.d/jaco.conf', install_dir: get_option('prefix') / 'lib' / 'sysusers.d')
install_data('tmpfiles.d/jaco.conf', install_dir: get_option('prefix') / 'lib' / 'tmpfiles.d')
