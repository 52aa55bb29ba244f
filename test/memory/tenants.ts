/**
 * Four applications that compete for the shared memory of a node: a site that needs the page cache, an idle PostgreSQL
 * that is the largest of them, and two services that do nothing until a test makes them take memory.
 */
import { databaseService, sql } from '../database/engines.ts'
import { holding, shellService } from './small-server.ts'

/** The copies are on the replica's own disk, so that their pages count in its control group. */
const SITE = `mkdir /cgi-bin; for i in $(seq 40); do cp /bin/busybox /busybox$i; done
cat > /cgi-bin/page << 'END'
#!/bin/sh
for one in /busybox*; do $one true; done
printf 'Content-Type: text/plain\\r\\n\\r\\nserved'
END
chmod +x /cgi-bin/page; sync -f /busybox1; httpd -f -h /`

/** Each row has a page of 8 KiB to itself. */
export const rowsFor = (mib: number): number => mib * 128

/** The first health check fills the buffers, so PostgreSQL has its size when it settles. */
function database(mib: number): object {
  const fill =
    'CREATE UNLOGGED TABLE IF NOT EXISTS pages (body text) WITH (fillfactor = 10); INSERT INTO pages ' +
    `SELECT repeat('x', 700) FROM generate_series(1, ${rowsFor(mib)}) WHERE NOT EXISTS (SELECT FROM pages)`
  return {
    ...databaseService('postgres'),
    command: ['postgres', '-c', `shared_buffers=${Math.round(1.1 * mib)}MB`],
    healthcheck: { test: sql('postgres', fill, '127.0.0.1'), interval: '30s', timeout: '2m', start_period: '3m' }
  }
}

/** By name, their Compose files. @param image - one with BusyBox */
export function tenants(databaseMiB: number, image = 'tools'): Readonly<Record<string, object>> {
  const route = { route: 'site.test', port: 80, test: 'GET /cgi-bin/page' }
  const idle = { services: { web: shellService('sleep 3600 & wait', { image }) } }
  return {
    site: { services: { web: shellService(SITE, { image, 'x-hivemind': route }) } },
    leak: idle,
    rush: idle,
    postgres: { services: { db: database(databaseMiB) }, volumes: { data: {} } }
  }
}

/** This session maps all buffers, which makes it the largest process. */
export const IDLE_SESSION =
  "PGOPTIONS='-c max_parallel_workers=0' " +
  `${sql('postgres', 'SELECT count(*) FROM pages; SELECT pg_sleep(3600)', '127.0.0.1')} > /dev/null 2>&1 &`

/** One process that takes half a megabyte a second. */
export const LEAK = 'while sleep 1; do head -c 500000 /dev/zero; done | tail'

/** Many small processes. */
export const RUSH = `while sleep 0.3; do ${holding(6)} & done`

/** @returns what the replicas use together, or false until all four have settled */
export const settledMiBIn = (facts: string): number | false =>
  facts.match(/"isSettled": ?true/g)?.length === 4 &&
  [...facts.matchAll(/"usedMiB": ?(\d+),\s*"isSettled/g)].reduce((sum, [, mib]) => sum + Number(mib), 0)
