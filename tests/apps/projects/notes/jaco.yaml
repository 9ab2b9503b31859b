deployment: notes
routes:
  - {domain: notes.my-company.net, service: web, port: 8000}
services:
  - {name: db, standby: true}
backup:
  drill: off   # the first one would start in the middle of a later step
  databases: [db]
