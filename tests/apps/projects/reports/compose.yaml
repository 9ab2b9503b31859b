services:
  web:
    image: example/django:4.2   # for its Python
    restart: unless-stopped
    init: true
    entrypoint: [python, /server.py]
    command: []
    environment:
      SITE_NAME: First title
    volumes:
      - ./server.py:/server.py:ro
    deploy:
      replicas: 2
