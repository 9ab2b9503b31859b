libjaco_wire = static_library('jaco-wire',
    files('call.c', 'chan.c', 'client.c', 'codec.c', 'cursor.c', 'describe.c', 'finding.c', 'fits.c', 'frame.c',
          'operation.c', 'standby.c', 'print.c', 'pump.c', 'records.c', 'server.c', 'state_file.c', 'tls.c', 'txn.c', 'wire.c'),
    dependencies: [dep_io, dep_crypto, dep_msgpack, dep_jansson, dep_openssl])
dep_wire = declare_dependency(link_with: libjaco_wire, dependencies: [dep_io, dep_crypto, dep_jansson])
