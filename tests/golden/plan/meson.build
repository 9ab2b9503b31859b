if cc.get_id() == 'gcc'    # as the simulator needs
    foreach t : ['01-volume-over-that-of-the-image', '02-absolute-paths', '03-shared-data', '04-reinstalled-server',
                 '05-data-for-a-rollback', '06-service-returns-to-its-anonymous-volume', '10-corrected-mount',
                 '11-second-mount-at-one-target', '14-summary', '15-options-and-wording']
        test('plan ' + t, find_program('../compare'), suite: 'golden', depends: simulator,
             env: {'JACO_BUILD': meson.project_build_root()},
             args: [files('story'), files(t + '.in'), files(t + '.ok')])
    endforeach
endif
