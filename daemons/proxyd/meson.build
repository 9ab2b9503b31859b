# One folder for each part of a request's way: client, decide, pass, replica.  Below them is worker, above them control.
# The pure half links without libevent, so nothing in it can reach a descriptor by accident.
# gcc clears structures with "rep stos", which takes longer to begin than to clear them.
proxyd_args = cc.get_supported_arguments('-mmemset-strategy=unrolled_loop:64:noalign,libcall:-1:noalign')
libproxyd_pure = static_library('proxyd-pure',
    files('decide/accept.c', 'decide/admit.c', 'decide/answer.c', 'decide/auth_request.c',
          'decide/balance.c', 'decide/bucket.c',
          'decide/chunked.c', 'decide/cors.c', 'decide/encoding.c', 'decide/forward.c', 'decide/forwarded.c',
          'decide/grammar.c', 'decide/http1.c', 'decide/http2.c', 'decide/page.c', 'decide/proxyproto.c',
          'decide/route.c', 'decide/sample.c', 'decide/slots.c', 'decide/tally.c'),
    files('decide/credentials.c', 'decide/paths.c', 'decide/protection.c', 'decide/ranking.c',
          'decide/readings.c', 'decide/symptoms.c'),
    files('pass/encoder.c', 'pass/relay.c'),
    files('worker/iobuf.c', 'worker/wheel.c'),
    dependencies: [dep_model, dep_jansson, dep_nghttp2, dep_isal, dep_zstd], c_args: proxyd_args, implicit_include_directories: false)
dep_proxyd_pure = declare_dependency(link_with: libproxyd_pure,
    dependencies: [dep_model, dep_jansson, dep_nghttp2, dep_isal, dep_zstd])
libproxyd = static_library('proxyd',
    files('client/auth.c', 'client/client.c', 'client/dispatch.c', 'client/h2.c', 'client/h2_reply.c',
          'client/h2_session.c', 'client/hasher.c', 'client/listen.c', 'client/reply.c', 'client/session.c',
          'client/ticket.c', 'client/tls.c', 'client/tls_store.c'),
    files('control/alone.c', 'control/backends.c', 'control/certs.c', 'control/config.c', 'control/domains.c',
          'control/handover.c', 'control/held.c', 'control/idle.c', 'control/ledger.c', 'control/live.c',
          'control/load.c', 'control/pages.c', 'control/parent.c', 'control/ports.c', 'control/proxy.c',
          'control/published.c', 'control/requests.c', 'control/routing.c', 'control/symptom_report.c',
          'control/tables.c', 'control/taken.c'),
    files('pass/access.c', 'pass/choice.c', 'pass/compress.c', 'pass/failure.c', 'pass/forward_auth.c',
          'pass/l4.c', 'pass/ondemand.c', 'pass/proxy_header.c', 'pass/result.c', 'pass/stats.c', 'pass/stream.c',
          'pass/observe.c', 'pass/throttle.c', 'pass/udp.c', 'pass/upload.c'),
    files('replica/check.c', 'replica/h2c.c', 'replica/hang.c', 'replica/hold.c', 'replica/knock.c',
          'replica/probe.c', 'replica/queue.c', 'replica/tls_client.c', 'replica/transparent.c', 'replica/upstream.c'),
    files('worker/part.c', 'worker/pipes.c', 'worker/worker.c'),
    dependencies: [dep_rules, dep_proxyd_pure, dep_openssl, dep_crypt, dep_nghttp2, dep_thread],
    c_args: proxyd_args, implicit_include_directories: false)
dep_proxyd = declare_dependency(link_with: libproxyd,
    dependencies: [dep_rules, dep_proxyd_pure, dep_openssl, dep_crypt, dep_nghttp2, dep_thread])
daemon_programs += executable('jaco-proxyd', build_version, files('main.c'), dependencies: dep_proxyd, install: true,
    install_dir: libexecdir)
