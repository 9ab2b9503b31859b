libipamd = static_library('ipamd',
    files('book.c', 'claim.c', 'compose_ipam.c', 'ipamd.c', 'ipv6.c', 'lease.c', 'pool.c'),
    implicit_include_directories: false, dependencies: [dep_jaco, dep_lmdb, dep_route])
dep_ipamd = declare_dependency(link_with: libipamd, dependencies: [dep_jaco, dep_lmdb, dep_route])
daemon_programs += executable('jaco-ipamd', build_version, files('main.c'), dependencies: dep_ipamd, install: true,
    install_dir: libexecdir)
