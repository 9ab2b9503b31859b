deployment: notes
routes:
  - {domain: notes.my-company.net, service: web, port: 8000}
services:
  - {name: db, standby: true}
backup:
  databases: [db]
