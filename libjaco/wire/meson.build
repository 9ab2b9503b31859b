# These need only the C library, base_plain_sources and model/enums.c: msgpack's writer is all in its headers.
wire_plain_sources = files('codec.c', 'cursor.c', 'frame.c', 'wire.c')
libjaco_wire = static_library('jaco-wire', wire_plain_sources,
    files('call.c', 'chan.c', 'client.c', 'daemons.c', 'describe.c', 'faults.c', 'finding.c', 'fits.c',
          'print.c', 'pins.c', 'pump.c', 'records.c', 'records_needs.c', 'records_pieces.c',
          'records_read.c', 'records_routes.c',
          'server.c', 'state_file.c', 'tls.c', 'txn.c'),
    dependencies: [dep_io, dep_crypto, dep_msgpack, dep_jansson, dep_openssl])
dep_wire = declare_dependency(link_with: libjaco_wire, dependencies: [dep_io, dep_crypto, dep_jansson])
