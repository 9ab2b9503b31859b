# The simulator's own files come first, so the linker prefers their functions to those of the product.  That needs calls
# which are not inlined within a file: gcc's -fPIC ensures it, and clang's does not.
simulator_command = static_library('simulator-command', files('../../cli/main.c'),
    c_args: ['-Dmain=jaco_main', '-Wno-missing-prototypes'], dependencies: dep_cli)
simulator = executable('simulator', build_version,
    files('simulator/archive.c', 'simulator/database.c', 'simulator/decider.c',
          'simulator/control.c', 'simulator/disk.c', 'simulator/engine.c', 'simulator/image.c', 'simulator/ingress.c',
          'simulator/loop.c', 'simulator/main.c', 'simulator/network.c', 'simulator/node.c', 'simulator/program.c',
          'simulator/request.c', 'simulator/single.c', 'simulator/standby.c', 'simulator/storage.c',
          'simulator/visitors.c', '../../daemons/proxyd/control/backends.c'),
    link_with: simulator_command,
    link_args: '-Wl,--allow-multiple-definition',
    dependencies: [dep_cli, dep_raftd, dep_deployd, dep_schedd, dep_imaged, dep_runtimed, dep_memspace])
