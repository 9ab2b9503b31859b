libschedd_plan = static_library('schedd-plan',
    files('clock.c', 'constraint.c', 'content.c', 'data.c', 'drain.c', 'hold.c', 'job.c', 'operation.c',
        'operation_node.c', 'order.c', 'pass.c',
        'placement.c', 'plan.c', 'progress.c', 'rebalance.c', 'replace.c', 'replica.c', 'restart.c', 'rollout.c',
        'scale.c', 'serving.c', 'sleep.c', 'without.c', 'world.c'),
    implicit_include_directories: false, dependencies: dep_model)
dep_schedd_plan = declare_dependency(link_with: libschedd_plan, dependencies: dep_model)

libschedd = static_library('schedd', files('commit.c', 'expected.c', 'fill.c', 'focus.c', 'operation_record.c',
        'rebalance_api.c', 'record.c', 'remembered.c', 'requests.c', 'schedd.c', 'standby.c'),
    implicit_include_directories: false, dependencies: [dep_status, dep_schedd_plan])
dep_schedd = declare_dependency(link_with: libschedd, dependencies: [dep_status, dep_schedd_plan])
daemon_programs += executable('jaco-schedd', build_version, files('main.c'), dependencies: dep_schedd, install: true,
    install_dir: libexecdir)
