# Each input is a shell script that calls functions of a recipe.
foreach t : ['01-redis-second-server']
    test('recipe ' + t, find_program('../compare'), suite: 'golden',
         args: ['/bin/sh', files(t + '.in'), files(t + '.ok')])
endforeach
