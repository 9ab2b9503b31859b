libhookd = static_library('hookd', files('decide.c', 'deliver.c', 'exposition.c', 'facts.c', 'faults.c', 'hookd.c',
    'journal.c', 'load_file.c', 'load_query.c', 'load_record.c', 'login.c', 'meter.c', 'notify.c', 'otlp.c',
    'status.c', 'trace.c', 'traces.c'),
    dependencies: [dep_status, dep_otlp, dep_jansson])
dep_hookd = declare_dependency(link_with: libhookd, dependencies: [dep_status, dep_otlp, dep_jansson])
daemon_programs += executable('jaco-hookd', build_version, files('main.c'), dependencies: dep_hookd, install: true,
    install_dir: libexecdir)
