decisions = executable('decisions', 'decisions.c', dependencies: dep_deployd)
foreach t : ['01-releases', '02-rollbacks', '03-upgrade-of-a-database', '04-what-others-have',
             '06-images', '09-data-of-a-token', '10-password-of-old-data', '11-binary-log', '12-tail']
    test('admission ' + t, find_program('../compare'), suite: 'golden',
         args: [decisions, files(t + '.in'), files(t + '.ok')])
endforeach
