libjaco_engine = static_library('jaco-engine',
    files('archive.c', 'attach.c', 'attach_inner.c', 'call.c', 'changes.c', 'compare.c', 'compose.c', 'demux.c',
          'docker.c', 'exec.c', 'flush.c', 'guard.c', 'image.c', 'json.c', 'json_cursor.c', 'json_disk.c',
          'json_event.c', 'json_image.c', 'json_out.c', 'network.c', 'network_json.c', 'owners.c', 'podman.c',
          'pin.c', 'room.c', 'socket.c',
          'stream.c', 'volumes.c'),
    files('create/create.c', 'create/files.c', 'create/limits.c', 'create/network.c', 'create/resolv.c',
          'create/rights.c', 'create/tar.c'),
    c_pch: '../..' / precompiled,
    dependencies: [dep_wire, dep_http], implicit_include_directories: false)
dep_engine = declare_dependency(link_with: libjaco_engine, dependencies: [dep_wire, dep_http])
