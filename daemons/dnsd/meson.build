# The pure half links without libevent, so nothing in it can reach a descriptor by accident.
libdnsd_pure = static_library('dnsd-pure',
    files('answer.c', 'ask.c', 'cache.c', 'names.c', 'outage.c', 'packet.c', 'resolvers.c', 'share.c',
          'sources.c', 'unknown.c', 'zone.c', 'zone_build.c'),
    files('public/reply.c'),
    dependencies: [dep_base, dep_model, dep_jansson])
dep_dnsd_pure = declare_dependency(link_with: libdnsd_pure,
    dependencies: [dep_base, dep_model, dep_jansson])
libdnsd = static_library('dnsd',
    files('alone.c', 'dnsd.c', 'forward.c', 'listen.c', 'live.c', 'parts.c', 'scopes.c', 'standalone.c',
          'deleted.c', 'stats.c', 'tcp.c', 'upstreams.c'),
    files('public/endpoint.c', 'public/probes.c', 'public/public.c', 'public/responder.c'),
    dependencies: [dep_rules, dep_dnsd_pure, dep_thread])
dep_dnsd = declare_dependency(link_with: libdnsd, dependencies: [dep_rules, dep_dnsd_pure, dep_thread])
daemon_programs += executable('jaco-dnsd', build_version, files('main.c'), dependencies: dep_dnsd, install: true,
    install_dir: libexecdir)
