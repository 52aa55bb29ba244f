# bench/applications/django.ts puts the files of Debian's packages into packages/, and writes .env.
name: shop

x-django: &django
  build: { context: ., target: django }
  user: "1000"
  environment:
    DJANGO_SETTINGS_MODULE: shop.settings
    SECRET_KEY: ${SECRET_KEY:?}
    VERSION: ${VERSION:-1}
  secrets: [db-password]

services:
  web:
    <<: *django
    command: python3 -m gunicorn --bind 0.0.0.0:8000 --threads 4 --worker-tmp-dir /dev/shm shop.wsgi
    depends_on:
      migrate: { condition: service_completed_successfully }
      redis: { condition: service_started }
    deploy: { replicas: 3 }
    x-hivemind: { route: shop.example.com, port: 8000, test: GET /healthz }

  migrate:
    <<: *django
    command: python3 -m django migrate
    depends_on:
      db: { condition: service_healthy }

  db:
    build: { context: ., target: postgres }
    volumes: ["data:/var/lib/postgresql/data"]
    secrets: [db-password]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 10s }

  redis:
    build: { context: ., target: redis }

volumes:
  data:

secrets:
  db-password: { environment: DB_PASSWORD }
