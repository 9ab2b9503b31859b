# `meson test --benchmark` runs these; numbers are recorded, never asserted.
benchmark('placement', executable('bench_placement', 'bench_placement.c',
    dependencies: dep_schedd_plan))

# For ./compare.
alias_target('bench-programs', jaco_exe, daemon_programs, executable('relay', 'relay.c'),
    executable('raft-load', 'raft-load.c'), fwd_ruleset)
