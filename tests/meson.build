# Suites: source unit golden sim fuzz-replay integration e2e vm (bench records, apart).

# Optimizing a unit test takes longer than running it.  The code under test keeps its flags.
dep_cmocka = declare_dependency(dependencies: dep_cmocka, compile_args: ['-O0', '-U_FORTIFY_SOURCE'])

subdir('source')
subdir('lib')
subdir('tools')
subdir('unit')
subdir('golden')
subdir('sim')
subdir('fuzz')
subdir('corpus')
subdir('bench')
if get_option('vm')
    subdir('vm')
endif
