libschedd_plan = static_library('schedd-plan',
    files('data/operation.c', 'data/operation_node.c', 'data/single.c', 'pass.c', 'place/constraint.c', 'place/data.c',
          'place/absence.c',
          'place/drain.c', 'place/placement.c', 'place/rebalance.c', 'place/scale.c', 'plan.c',
          'release/content.c', 'release/drill.c', 'release/facts.c', 'release/hold.c', 'release/hourly.c',
          'release/turns.c', 'release/withhold.c', 'release/work.c',
          'release/cause.c', 'release/job.c', 'release/migration.c',
          'release/order.c',
          'release/progress.c',
          'release/replace.c', 'release/restart.c', 'release/rollout.c',
          'release/routes.c', 'release/serving.c', 'release/sleep.c',
          'release/trial.c', 'release/evidence.c', 'release/verdict.c', 'replica.c', 'world/clock.c', 'world/world.c'),
    implicit_include_directories: false, dependencies: dep_rules)
dep_schedd_plan = declare_dependency(link_with: libschedd_plan, dependencies: dep_rules)

libschedd = static_library('schedd',
    files('commit.c', 'data/expected.c', 'data/standby.c',
          'forecast/actors.c', 'forecast/forecast.c', 'forecast/future.c',
          'fill.c', 'focus.c', 'rebalance_api.c',
          'release/remembered.c', 'schedd.c', 'world/needed.c',
          'world/operation_record.c', 'world/record.c', 'world/requests.c'),
    c_pch: '../..' / precompiled,
    implicit_include_directories: false, dependencies: [dep_status, dep_schedd_plan])
dep_schedd = declare_dependency(link_with: libschedd, dependencies: [dep_status, dep_schedd_plan])
daemon_programs += executable('jaco-schedd', build_version, files('main.c'), dependencies: dep_schedd, install: true,
    install_dir: libexecdir)
