deployment: wiki
routes:
  - {domain: wiki.my-company.net, service: mediawiki, port: 80}
backup:
  databases: [database]
  volumes: [images]
