# raftd - what the cluster has agreed on.  The algorithm itself is in core/.
subdir('core')
raftd_pure = static_library('raftd-pure',
    files('disk/crc32c.c', 'disk/segment.c', 'kv/digest.c', 'kv/doubt.c', 'kv/layer.c', 'kv/machine.c',
          'kv/trail.c', 'observed/record.c'),
    include_directories: inc_root, link_with: libjaco_txn, dependencies: dep_base)
raftd_disk = static_library('raftd-disk',
    files('disk/hard.c', 'disk/hold.c', 'disk/job.c', 'disk/mapped.c', 'disk/sink.c', 'disk/snapfile.c',
          'disk/spare.c', 'disk/state.c', 'disk/wal.c'),
    include_directories: inc_root, dependencies: [dep_base, dep_lmdb, dep_thread])
dep_raftd_disk = declare_dependency(link_with: [raftd_disk, raftd_pure],
    dependencies: [dep_base, dep_lmdb, dep_openssl])
libraftd_store = static_library('raftd-store',
    files('kv/access.c', 'store/base.c', 'store/open.c', 'store/read.c', 'store/restore.c', 'store/save.c', 'store/snapshot.c', 'store/store.c',
          'store/census.c', 'store/watch.c'),
    c_pch: '../..' / precompiled,
    dependencies: [dep_api, dep_raftd_core, dep_raftd_disk])
dep_raftd_store = declare_dependency(link_with: libraftd_store,
    dependencies: [dep_api, dep_raftd_core, dep_raftd_disk])
libraftd = static_library('raftd',
    files('follow.c', 'raftd.c', 'restore.c'),
    files('access/audit.c', 'access/exec.c', 'access/redact.c', 'access/rights.c', 'access/session.c',
          'access/token.c', 'access/veil.c'),
    files('api/backup.c', 'api/basis.c', 'api/cert.c', 'api/certificate.c', 'api/container_secrets.c',
          'api/dashboard.c', 'api/domain.c', 'api/edit.c', 'api/hooks.c', 'api/kv.c', 'api/metrics.c', 'api/pin.c', 'api/protect.c',
          'api/registry.c', 'api/relayed.c', 'api/storage.c'),
    files('cluster/admit.c', 'cluster/cluster.c', 'cluster/join.c', 'cluster/join_token.c', 'cluster/leave.c',
          'cluster/node.c', 'cluster/recover.c'),
    files('forward/daemon_health.c', 'forward/relay.c', 'forward/spread.c', 'forward/submit.c'),
    files('gossip/gossip.c', 'gossip/probe.c'),
    files('link/accept.c', 'link/conn.c', 'link/duplicate.c', 'link/face.c', 'link/identity.c',
          'link/introduction.c', 'link/joining.c', 'link/link.c', 'link/members.c', 'link/names.c', 'link/peer.c',
          'link/port.c', 'link/raftmsg.c', 'link/tls.c'),
    files('member/absence.c', 'member/ca.c',
          'member/caught_up.c', 'member/handover.c', 'member/integrity.c', 'member/lag.c',
          'member/member.c', 'member/member_plan.c', 'member/removed.c', 'member/renew.c', 'member/selfcheck.c',
          'member/suspect.c'),
    files('request/api.c', 'request/auth.c', 'request/decided.c', 'request/remote.c'),
    files('store/takeover.c'),
    c_pch: '../..' / precompiled,
    dependencies: [dep_status, dep_raftd_store, dep_psl])
dep_raftd = declare_dependency(link_with: libraftd, dependencies: [dep_status, dep_raftd_store, dep_psl])
daemon_programs += executable('jaco-raftd', build_version, files('main.c'), dependencies: dep_raftd, install: true,
    install_dir: libexecdir)
