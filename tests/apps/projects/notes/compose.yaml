x-app: &app
  image: example/notes:1
  environment:
    DOMAIN: notes.my-company.net
    SITE_NAME: First title
    SECRET_KEY: 3e8b6f1d0c7a4952b1d4e7a0c3f69b28
    POSTGRES_HOST: db
    POSTGRES_DB: notes
    POSTGRES_USER: notes
    POSTGRES_PASSWORD: notes-password
    REDIS_URL: redis://redis:6379/0

services:
  migrate:
    <<: *app
    command: python manage.py migrate --noinput
    depends_on:
      - db
  web:
    <<: *app
    restart: unless-stopped
    depends_on: &migrated
      migrate:
        condition: service_completed_successfully
      redis:
        condition: service_started
  worker:
    <<: *app
    restart: unless-stopped
    command: rq worker --config notes.worker
    depends_on: *migrated
  db:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_DB: notes
      POSTGRES_USER: notes
      POSTGRES_PASSWORD: notes-password
    volumes:
      - pgdata:/var/lib/postgresql/data
  redis:
    image: redis:8
    restart: unless-stopped

volumes:
  pgdata:
