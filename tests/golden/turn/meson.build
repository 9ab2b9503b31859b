turns = executable('turns', 'turns.c', dependencies: dep_runtimed)
foreach t : ['01-all-fail-at-once', '02-a-quarter', '03-the-last', '04-the-clock-is-set-back']
    test('turn ' + t, find_program('../compare'), suite: 'golden',
         args: [turns, files(t + '.in'), files(t + '.ok')])
endforeach
