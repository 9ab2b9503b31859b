deployment: git
routes:
  - {domain: git.my-company.net, service: server, port: 3000}
protect: true
backup:
  schedule: "0 0 29 2 *"   # the nightly one would start in the middle of a step
  drill: off   # the first one would start in the middle of a later step
