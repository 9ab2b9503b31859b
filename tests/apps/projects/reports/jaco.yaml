deployment: reports
routes:
  - {domain: reports.my-company.net, service: web, port: 8000}
