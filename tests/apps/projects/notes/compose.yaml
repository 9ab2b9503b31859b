x-app: &app
  build: .
  env_file: .env
  environment:
    SITE_NAME: First title

services:
  migrate:
    <<: *app
    command: python manage.py migrate --noinput
    depends_on:
      - db
  web:
    <<: *app
    restart: unless-stopped
    volumes:
      - uploads:/app/media
    depends_on: &migrated
      migrate:
        condition: service_completed_successfully
      redis:
        condition: service_started
  worker:
    <<: *app
    restart: unless-stopped
    command: rq worker --config notes.worker
    volumes:
      - uploads:/app/media
    depends_on: *migrated
  db:
    image: postgres:17
    restart: unless-stopped
    env_file: .env
    volumes:
      - pgdata:/var/lib/postgresql/data
  redis:
    image: redis:8
    restart: unless-stopped

volumes:
  pgdata:
  uploads:
