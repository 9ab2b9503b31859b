daemon_programs += executable('jaco-imaged', build_version, files('main.c'), dependencies: dep_jaco, install: true,
    install_dir: libexecdir, implicit_include_directories: false)
