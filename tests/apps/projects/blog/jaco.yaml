deployment: blog
routes:
  - {domain: blog.my-company.net, service: wordpress, port: 80}
protect: true
backup:
  drill: off   # the first one would start in the middle of a later step
