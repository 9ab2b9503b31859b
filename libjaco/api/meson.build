# raftd's store needs only the transaction.
libjaco_txn = static_library('jaco-txn', files('txn.c'), include_directories: inc_root, dependencies: dep_base)
libjaco_api = static_library('jaco-api',
    files('api_facts.c', 'appendix.c', 'deployment.c', 'documents.c', 'draft.c', 'drain_check.c', 'masked.c',
          'network_members.c', 'node_path.c', 'privilege.c', 'scope.c', 'secret.c'),
    c_pch: '../..' / precompiled,
    dependencies: [dep_rules, dep_crypto], implicit_include_directories: false)
dep_api = declare_dependency(link_with: [libjaco_api, libjaco_txn], dependencies: [dep_rules, dep_crypto])
