libjaco_wire = static_library('jaco-wire',
    files('accounts.c', 'call.c', 'chain.c', 'chan.c', 'client.c', 'codec.c', 'cursor.c', 'describe.c', 'finding.c', 'fits.c', 'frame.c', 'httpd.c', 'print.c',
          'operation.c', 'pump.c', 'records.c', 'seal.c', 'server.c', 'ssl.c', 'state_file.c', 'tls.c', 'txn.c', 'wire.c'),
    dependencies: [dep_io, dep_msgpack, dep_jansson, dep_openssl])
dep_wire = declare_dependency(link_with: libjaco_wire, dependencies: [dep_io, dep_jansson])
