# jaco - build description.  Requirements, one block per option, subdirs in build order.
project('jaco', 'c',
    version: '0.3.0',
    license: 'Apache-2.0',
    meson_version: '>= 1.0.0',
    default_options: ['prefix=/usr', 'warning_level=2', 'werror=true', 'buildtype=debugoptimized', 'b_ndebug=false'])

cc = meson.get_compiler('c')
inc_root = include_directories('.')

if not cc.version().version_compare(cc.get_id() == 'clang' ? '>= 19' : '>= 16')
    error('JACO needs GCC 16 or Clang 19, and this is @0@ @1@. Install clang-19, and set CC=clang-19'.format(
        cc.get_id(), cc.version()))
endif
# Debian 12's meson does not know this value of c_std.
add_project_arguments('-std=gnu23', language: 'c')

add_project_arguments(
    cc.get_supported_arguments('-Wshadow', '-Wswitch-enum', '-Wstrict-prototypes',
        '-Wmissing-prototypes', '-Wvla', '-Wformat=2', '-Wundef', '-Wpointer-arith',
        '-Wno-unused-parameter', '-Wno-missing-field-initializers', '-fno-strict-aliasing'),
    '-D_GNU_SOURCE', '-DJACO_VERSION="@0@"'.format(meson.project_version()),
    language: 'c')
if cc.get_id() == 'clang'
    # gcc knows that a va_list function of printf's kind passes its format on, clang wants it said
    add_project_arguments('-Wno-format-nonliteral', language: 'c')
endif
# A program carries what it calls.  Packed relocations (DT_RELR) would need glibc 2.36.
add_project_arguments('-ffunction-sections', '-fdata-sections', language: 'c')
add_project_link_arguments(cc.get_supported_link_arguments('-Wl,--gc-sections'), language: 'c')
if get_option('buildtype') != 'plain' and not get_option('sanitize')
    add_project_arguments(get_option('optimization') == '0' ? [] : '-D_FORTIFY_SOURCE=2', '-fstack-protector-strong',
        language: 'c')
endif

dep_event   = dependency('libevent', version: '>= 2.1')
dep_yaml    = dependency('yaml-0.1')
dep_mnl     = dependency('libmnl')
dep_nftnl   = dependency('libnftnl')
dep_nl      = dependency('libnl-3.0')
dep_nlroute = dependency('libnl-route-3.0')
dep_nlgenl  = dependency('libnl-genl-3.0')
dep_ldns    = cc.find_library('ldns')
dep_openssl = dependency('openssl', version: '>= 3.0')
dep_crypt   = cc.find_library('crypt')
dep_md      = dependency('libmd')
dep_sodium  = dependency('libsodium')
dep_lmdb    = dependency('lmdb')
dep_msgpack = dependency('msgpack', 'msgpack-c') # Debian 12's name, and the one since 6.0
dep_nghttp2 = dependency('libnghttp2')
dep_curl    = dependency('libcurl', version: '>=7.87')
dep_jansson = dependency('jansson')
dep_psl     = dependency('libpsl')
dep_zlib    = dependency('zlib')
dep_isal    = dependency('libisal')
dep_zstd    = dependency('libzstd')
dep_seccomp = dependency('libseccomp')
dep_capng   = dependency('libcap-ng')
dep_cmocka  = dependency('cmocka', required: get_option('tests'))
dep_thread  = dependency('threads')

# option: faults - named fault points (tests/ and debug builds)
if get_option('faults')
    add_project_arguments('-DJACO_FAULTS', language: 'c')
endif

# option: fuzz - libFuzzer targets, clang only
fuzz = get_option('fuzz')
if fuzz and cc.get_id() != 'clang'
    error('-Dfuzz=true needs clang: CC=clang-22 meson setup ...')
endif
if fuzz
    add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

# option: sanitize - ASan + UBSan
if get_option('sanitize') or fuzz
    san = ['-fsanitize=address,undefined', '-fno-sanitize-recover=undefined',
           '-fno-omit-frame-pointer']
    add_project_arguments(san, language: 'c')
    add_project_link_arguments(san, language: 'c')
endif

# Without this, ccache does not see a change in a header that is precompiled.
if cc.get_id() == 'gcc' and get_option('b_pch')
    add_project_arguments('-fpch-deps', language: 'c')
endif
# Targets give a relative path.  The compiled header contains it, and ccache shares that with other checkouts.
precompiled = 'contrib/precompiled.h'
libexecdir = get_option('libexecdir') / 'jaco'

# Only the installed programs link this file, so that a commit does not relink every test.
build_version = vcs_tag(command: [find_program('contrib/version')], input: 'libjaco/base/version_full.c.in',
    output: 'version_full.c')

subdir('libjaco')
subdir('daemons')
subdir('cli')
alias_target('programs', jaco_exe, daemon_programs)
subdir('systemd')
subdir('man')
subdir('contrib')
if dep_cmocka.found()
    subdir('tests')
endif
