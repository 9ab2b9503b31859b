libmeshd_plan = static_library('meshd-plan', files('endpoint.c', 'memory.c', 'mtu.c', 'plan.c', 'uapi.c'),
    implicit_include_directories: false, dependencies: dep_model)
dep_meshd_plan = declare_dependency(link_with: libmeshd_plan, dependencies: dep_model)

libmeshd = static_library('meshd',
    files('desired.c', 'device_kernel.c', 'device_user.c', 'key.c', 'link.c', 'meshd.c', 'metrics.c',
          'probe.c', 'publish.c', 'relay.c', 'rotate.c', 'source.c'),
    implicit_include_directories: false, dependencies: [dep_jaco, dep_meshd_plan, dep_route, dep_nlgenl, dep_sodium])
dep_meshd = declare_dependency(link_with: libmeshd,
    dependencies: [dep_jaco, dep_meshd_plan, dep_route, dep_nlgenl, dep_sodium])
daemon_programs += executable('jaco-meshd', build_version, files('main.c'), dependencies: dep_meshd, install: true,
    install_dir: libexecdir)
