# The house rules, checked from the text.  Fix what they find; an exception is a line with its reason.
python = find_program('/usr/bin/python3', 'python3')
source_env = {'PYTHONDONTWRITEBYTECODE': '1'}
compiler = cc.cmd_array()

foreach check, title : {
    'built': 'every unit test and fuzz target is built, test modules have names of their own',
    'format': 'lines are indented with tabs and fit in 100 columns',
    'layers': 'includes obey the layers and pure modules stay pure',
    'banned': 'no banned call, one home for libevent',
    'spdx': 'files say their licence and purpose',
    'compose-keys': 'every compose key has an outcome, a field and a test',
    'reach': 'every manifest key says what a confined token may write',
    'rights': 'every field of a request says what a token may name',
    'refusals': 'every sentence of a refusal is expected by some test',
    'unread': 'what can be written is read, or said to do nothing yet',
    'called': 'headers declare nothing that a single file uses',
    'old-forms': 'literal keys and errors passed by hand become no more frequent',
    'units': 'units, specs, users and the target agree',
    'defs': 'released messages stay compatible',
    'documents': 'what a file refers to is there to be opened',
    'life': 'every command that changes something is a step of the life test',
    'remedies': 'every remedy that changes something has a test',
    'durations': 'each run of the tests fits its budget of CPU time',
}
    test(title, python, suite: 'source', env: source_env, args: files('check-' + check + '.py'),
         timeout: 180)
endforeach
# Every file of a program is in one of its libraries; its main.c is called by nobody.
test('no files call each other round', python, suite: 'source', env: source_env,
    args: [files('check-circles.py'), libcertd, libcertd_pure, libcli, libdnsd, libdnsd_pure, libfwd, libhookd, libipamd,
           libdeployd, libimaged, libjaco_api, libjaco_txn,
           libjaco_base, libjaco_crypto, libjaco_daemon, libjaco_engine, libjaco_http,
           libjaco_io, libjaco_netlink, libjaco_nl, libjaco_model, libjaco_rules, libjaco_status, libjaco_wire, libmeshd, libmeshd_plan,
           libproxyd, libproxyd_pure, libraftd, libraftd_store, libruntimed, libschedd, libschedd_plan, raftd_disk,
           raftd_pure, libraftd_core])
test('manual pages lint clean and tell everything', python, suite: 'source', env: source_env,
    args: [files('check-man.py'), man_generated], depends: man_generated)
test('every header compiles alone', python, suite: 'source', env: source_env,
    args: [files('check-headers.py')] + compiler)
test('an answer of another method does not compile', python, suite: 'source', env: source_env,
    args: [files('check-answers.py')] + compiler)
test('daemons load no library that they do not need', python, suite: 'source', env: source_env,
    args: [files('check-loads.py'), daemon_programs])
test('the HTML manual has every page and no broken link', python, suite: 'source', env: source_env,
    args: [files('check-html.py'), man_html])
