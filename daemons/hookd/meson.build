libhookd = static_library('hookd',
    files('history/faults.c', 'history/journal.c', 'history/load_file.c', 'history/load_query.c',
          'history/load_record.c', 'hookd.c', 'login.c', 'notify/chat.c', 'notify/decide.c', 'notify/deliver.c',
          'notify/facts.c', 'notify/notify.c', 'notify/outage.c', 'otlp/exposition.c', 'otlp/meter.c', 'otlp/otlp.c',
          'otlp/trace.c', 'otlp/traces.c', 'status.c', 'survey.c'),
    c_pch: '../..' / precompiled,
    dependencies: [dep_status, dep_otlp, dep_jansson])
dep_hookd = declare_dependency(link_with: libhookd, dependencies: [dep_status, dep_otlp, dep_jansson])
daemon_programs += executable('jaco-hookd', build_version, files('main.c'), dependencies: dep_hookd, install: true,
    install_dir: libexecdir)
