libjaco_rules = static_library('jaco-rules',
    files('archive.c', 'expected.c', 'liveness.c', 'loss.c', 'neighbours.c', 'operation.c', 'reversal.c',
          'shortage.c', 'standby.c', 'takeover.c', 'writer.c'),
    files('removed_names.c'),
    dependencies: dep_jaco)
dep_rules = declare_dependency(link_with: libjaco_rules, dependencies: dep_jaco)
