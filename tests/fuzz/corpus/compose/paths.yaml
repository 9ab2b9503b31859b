services:
  web: {image: x, volumes: ["/srv/shop/cert.pem:/cert.pem:ro", "/srv/shop/app.db:/app.db"]}
x-jaco-paths:
  ./cert.pem: {path: /srv/shop/cert.pem, type: imported, node: n2}
  ./app.db: {path: /srv/shop/app.db, type: file, uid: 1000, gid: 1000, mode: "0600"}
