# One static library per layer, so that a wrong dependency does not link.
subdir('base')
subdir('model')
subdir('io')
subdir('crypto')
subdir('wire')
subdir('daemon')
subdir('rules')
subdir('status')
