deployment: wiki
routes:
  - {domain: wiki.my-company.net, service: mediawiki, port: 80}
protect: true
backup:
  drill: off   # the first one would start in the middle of a later step
