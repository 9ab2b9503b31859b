daemon_names = []
foreach line : import('fs').read('../libjaco/wire/daemons.def').split('\n')
    if line.startswith('DAEMON(')
        daemon_names += line.split('"')[1]
    endif
endforeach

daemon_programs = []
subdir('ipamd')
subdir('imaged')
subdir('helpers')
subdir('runtimed')
subdir('dnsd')
subdir('raftd')
subdir('deployd')
subdir('schedd')
subdir('fwd-nft')
subdir('meshd')
subdir('proxyd')
subdir('certd')
subdir('hookd')
