# These need only the C library.
base_plain_sources = files('arena.c', 'assert.c', 'buf.c', 'err.c', 'mem.c', 'random.c', 'str.c', 'strmap.c')
libjaco_base = static_library('jaco-base',
    base_plain_sources,
    files('control.c', 'digest.c', 'digest_run.c', 'fault.c', 'journal.c', 'log.c', 'repeat.c', 'tar.c', 'time.c',
          'version.c', 'zone.c'),
    # assert.h, limits.h and time.h here must not shadow the system's
    implicit_include_directories: false,
    include_directories: inc_root,
    dependencies: [dep_openssl, dep_md])
dep_base = declare_dependency(link_with: libjaco_base, include_directories: inc_root,
    dependencies: [dep_openssl, dep_md])
