FROM scratch AS django
COPY packages/django /
COPY shop /app/shop
WORKDIR /app

FROM scratch AS postgres
COPY packages/postgres /
COPY start-postgres.sh /
ENV PGDATA=/var/lib/postgresql/data/pgdata PGUSER=postgres
EXPOSE 5432
STOPSIGNAL SIGINT
CMD ["sh", "/start-postgres.sh"]

FROM scratch AS redis
COPY packages/redis /
CMD ["redis-server", "--protected-mode", "no", "--save", ""]

# Another image of the same program, for the registry.
FROM redis AS cache
ENV ORIGIN=registry
