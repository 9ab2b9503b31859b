# see tests/meson.build
fwd_ruleset = executable('fwd-ruleset', 'fwd-ruleset.c', dependencies: dep_fwd)
# Programs that show one pure part to scripts, a line at a time.
raft_driver = executable('raft-driver', 'raft-driver.c', 'driver.c', 'driver_net.c', 'driver_nodes.c',
    'driver_words.c', raft_host_sources, dependencies: dep_raftd_core)
# The manifest layer, one question a line.
mani_check = executable('mani-check', 'mani-check.c', 'mani_cluster.c', 'mani_files.c', dependencies: dep_wire)
executable('recipe-command', 'recipe-command.c', dependencies: dep_model)
colliding = executable('colliding', 'colliding.c')
jaco_probe = executable('jaco-probe', 'jaco-probe.c', dependencies: [dep_wire, dep_jansson])
# Preloaded into a daemon: records what it asks of its disk (see integration/power_cut.py).
shared_library('power-cut', 'power-cut.c', c_args: ['-U_FILE_OFFSET_BITS', '-U_FORTIFY_SOURCE', '-fno-sanitize=all'],
    dependencies: [dependency('threads'), cc.find_library('dl', required: false)])
# Preloaded into a daemon: shifts its wall clock.
shared_library('clock-shift', 'clock-shift.c', c_args: ['-U_FILE_OFFSET_BITS', '-fno-sanitize=all'],
    dependencies: cc.find_library('dl', required: false))
