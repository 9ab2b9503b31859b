route_lookups = executable('route-lookups', 'lookups.c', dependencies: dep_proxyd_pure)
foreach t : ['01-lookups', '02-readings']
    test('route ' + t, find_program('../compare'), suite: 'golden',
         args: [route_lookups, files(t + '.in'), files(t + '.ok')])
endforeach
