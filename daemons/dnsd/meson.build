# The pure half links without libevent, so nothing in it can reach a descriptor by accident.
libdnsd_pure = static_library('dnsd-pure',
    files('packet.c'),
    files('public/reply.c'),
    files('stats/unknown.c'),
    files('upstream/ask.c', 'upstream/cache.c', 'upstream/outage.c', 'upstream/share.c'),
    files('zone/answer.c', 'zone/names.c', 'zone/resolvers.c', 'zone/sources.c', 'zone/zone.c', 'zone/zone_build.c'),
    dependencies: [dep_base, dep_model, dep_jansson])
dep_dnsd_pure = declare_dependency(link_with: libdnsd_pure,
    dependencies: [dep_base, dep_model, dep_jansson])
libdnsd = static_library('dnsd',
    files('dnsd.c'),
    files('cluster/deleted.c', 'cluster/live.c', 'cluster/parts.c', 'cluster/scopes.c'),
    files('listen/listen.c', 'listen/tcp.c'),
    files('public/endpoint.c', 'public/probes.c', 'public/public.c', 'public/responder.c'),
    files('standalone/alone.c', 'standalone/standalone.c'),
    files('stats/stats.c'),
    files('upstream/forward.c', 'upstream/upstreams.c'),
    dependencies: [dep_rules, dep_dnsd_pure, dep_thread])
dep_dnsd = declare_dependency(link_with: libdnsd, dependencies: [dep_rules, dep_dnsd_pure, dep_thread])
daemon_programs += executable('jaco-dnsd', build_version, files('main.c'), dependencies: dep_dnsd, install: true,
    install_dir: libexecdir)
