x-client: &client
  image: postgres
  environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: example, PGDATABASE: shop }

services:
  db:
    image: postgres
    environment: { POSTGRES_PASSWORD: example, POSTGRES_DB: shop }
    volumes: ["data:/var/lib/postgresql/data", "./init:/docker-entrypoint-initdb.d:ro"]
    # It also passes on the temporary server, so Docker needs an interval that outlasts the init scripts.
    healthcheck: { test: pg_isready -U postgres, interval: "${INTERVAL:-30s}" }
  migrate:
    <<: *client
    command: psql -v ON_ERROR_STOP=1 -c 'ALTER TABLE items ADD price int DEFAULT 1' -c 'SELECT * FROM items'
    depends_on:
      db: { condition: service_healthy }
  client:
    <<: *client
    command: [psql, -Atc, "SELECT sum(price) || ' are migrated' FROM items"]
    deploy: { mode: replicated-job }
    depends_on:
      migrate: { condition: service_completed_successfully }
volumes:
  data:
