libjaco_rules = static_library('jaco-rules',
    files('archive.c', 'copies.c', 'copies_update.c', 'delegation.c', 'edge.c', 'expected.c', 'liveness.c',
          'migrated.c', 'needs.c', 'neighbours.c', 'operation.c', 'removed_names.c', 'reversal.c', 'shortage.c', 'sites.c',
          'standby.c', 'takeover.c', 'targets.c'),
    files('former.c', 'kept_files.c', 'left.c', 'older_data.c', 'oneoff.c', 'provenance.c', 'variables.c'),
    files('keepers.c', 'schedules.c', 'ways.c', 'ways_check.c', 'ways_spread.c'),
    files('data.c', 'data_legacy.c', 'deadline.c', 'depends.c', 'group.c', 'rollback.c', 'switch.c', 'way_back.c'),
    c_pch: '../..' / precompiled,
    dependencies: dep_jaco)
dep_rules = declare_dependency(link_with: libjaco_rules, dependencies: dep_jaco)
