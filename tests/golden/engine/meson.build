# Compose in, engine requests out; JACO_UPDATE_GOLDEN=1 rewrites (see ../compare).
engine_requests = executable('engine-requests', 'requests.c', dependencies: dep_runtimed)
foreach t : ['01-bare', '02-process', '03-files', '04-rights', '05-resources', '06-networks',
             '07-network-modes', '08-health', '09-podman', '10-bound-files', '11-ipv6',
             '12-ipv6-before-docker-28', '13-ipv6-podman', '14-no-timezone-file']
    test('engine ' + t, find_program('../compare'), suite: 'golden',
         args: [engine_requests, files(t + '.in'), files(t + '.ok')])
endforeach
