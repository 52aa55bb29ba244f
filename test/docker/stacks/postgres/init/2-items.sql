SELECT pg_sleep(3);
CREATE TABLE items AS SELECT generate_series(1, 500) AS id;
