deployment: notes
routes:
  - {domain: notes.my-company.net, service: web, port: 8000}
protect: true
backup:
  drill: off   # the first one would start in the middle of a later step
