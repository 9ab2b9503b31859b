# Suites: source unit golden sim fuzz-replay integration e2e vm (bench records, apart).

# Optimizing a unit test takes longer than running it.  The code under test keeps its flags.  gold links in a
# third of the time.
dep_cmocka = declare_dependency(dependencies: dep_cmocka, compile_args: ['-O0', '-U_FORTIFY_SOURCE'],
    link_args: cc.get_supported_link_arguments('-fuse-ld=gold'))

subdir('source')
subdir('lib')
subdir('tools')
subdir('unit')
subdir('generated')
subdir('golden')
subdir('sim')
subdir('fuzz')
subdir('corpus')
subdir('bench')
if get_option('vm')
    subdir('vm')
endif
