deployment: git
routes:
  - {domain: git.my-company.net, service: server, port: 3000}
backup:
  drill: off   # the first one would start in the middle of a later step
  volumes:
    - {name: ./data, stop: true}
