deployment: git
routes:
  - {domain: git.my-company.net, service: server, port: 3000}
backup:
  volumes:
    - {name: ./data, stop: true}
