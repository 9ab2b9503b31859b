if dep_cmocka.found()
    sentences = executable('sentences', 'sentences.c', dependencies: [dep_cli, dep_cmocka])
    foreach t : ['01-rows', '02-explain']
        test('status ' + t, find_program('../compare'), suite: 'golden',
             args: [sentences, files(t + '.in'), files(t + '.ok')])
    endforeach
endif
