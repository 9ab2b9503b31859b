libimaged = static_library('imaged',
    files('connection.c', 'imaged.c', 'lookup.c', 'migrate.c', 'state.c'),
    files('archive/blob.c', 'archive/inventory.c', 'archive/resume.c', 'archive/splice.c', 'archive/verify.c'),
    files('registry/challenge.c', 'registry/credential.c', 'registry/index.c', 'registry/resolve.c', 'registry/tag.c'),
    files('store/durable.c', 'store/layers.c', 'store/ledger.c', 'store/loader.c', 'store/platform.c', 'store/prune.c',
          'store/room.c', 'store/scrub.c'),
    files('transfer/export.c', 'transfer/fetch.c', 'transfer/holders.c', 'transfer/need.c', 'transfer/pull.c',
          'transfer/put.c', 'transfer/update.c'),
    c_pch: '../..' / precompiled,
    dependencies: [dep_engine, dep_rules, dep_jansson, dep_zlib, dep_zstd], implicit_include_directories: false)
dep_imaged = declare_dependency(link_with: libimaged,
    dependencies: [dep_engine, dep_rules, dep_jansson, dep_zlib, dep_zstd])
daemon_programs += executable('jaco-imaged', build_version, files('main.c'), dependencies: dep_imaged, install: true,
    install_dir: libexecdir, implicit_include_directories: false)
