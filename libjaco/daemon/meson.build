libjaco_daemon = static_library('jaco-daemon',
    files('accounts.c', 'authority.c', 'changes.c', 'common.c', 'config.c', 'config_value.c', 'confine.c', 'daemon.c',
          'node_name.c',
          'settings.c',
          'dns_advice.c',
          'holder.c',
          'httpd.c', 'metrics.c', 'metrics_server.c', 'nets.c', 'pace.c', 'sshd.c', 'subview.c', 'tidy.c', 'trim.c',
          'uplink.c',
          'view.c', 'view_file.c'),
    dependencies: [dep_wire, dep_capng, dep_seccomp])
dep_jaco = declare_dependency(link_with: libjaco_daemon, dependencies: [dep_wire])
# Only daemons need libcurl.
libjaco_otlp = static_library('jaco-otlp', files('otlp.c'), dependencies: [dep_wire, dep_http])
dep_otlp = declare_dependency(link_with: libjaco_otlp, dependencies: [dep_jaco, dep_http])
