/**
 * A project for tests, made of BusyBox: three replicas of `web`, a `db` with a volume, and a job that tells `db` of
 * each version. Writes files.
 */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { get } from './load.ts'

export const APP = 'shop'
export const WEB = 'shop.test'
export const DB = 'db.test'

/** `unfit` fails its test, and `flaky` passes it and fails a fifth of the other requests. */
export type Flaw = 'none' | 'crash' | 'unfit' | 'flaky' | 'loopback'

const FILES = {
  'image/Dockerfile': 'FROM scratch\nCOPY busybox /bin/busybox\nCOPY busybox /bin/sh\n',
  // After SIGTERM it takes no more connections, and ends with the last request.
  'site/serve.sh': `test "$FLAW" = crash && echo "cannot read the settings" && exit 3
trap 'kill $server; while busybox pidof httpd > /dev/null; do sleep 0.05; done; exit 0' TERM
test "$FLAW" = loopback && host=127.0.0.1:
httpd -f -p \${host}8000 -h /site & server=$!
wait
`,
  'site/cgi-bin/index.cgi': `#!/bin/sh
sleep 0.1
test "$FLAW" = flaky && test $((RANDOM % 5)) = 0 && printf 'HTTP/1.1 500 Flaky\\r\\n'
printf 'Content-Type: text/plain\\r\\n\\r\\n%s' "$VERSION"
`,
  'site/cgi-bin/healthz': `#!/bin/sh
test "$FLAW" = unfit && printf 'HTTP/1.1 500 Unfit\\r\\n'
printf 'Content-Type: text/plain\\r\\n\\r\\n'
`,
  'site/cgi-bin/about': `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\nA shop'
`,
  'site/cgi-bin/migrations': `#!/bin/sh
test -n "$QUERY_STRING" && echo "$QUERY_STRING" >> /data/migrations
printf 'Content-Type: text/plain\\r\\n\\r\\n'
cat /data/migrations
`,
  // That of `web` passes an order on to `db`, which writes it down.
  'site/cgi-bin/order': `#!/bin/sh
if test -d /data; then echo "$QUERY_STRING" >> /data/orders
else wget -q -O /dev/null "http://db:8000/cgi-bin/order?$QUERY_STRING"; fi
printf 'Content-Type: text/plain\\r\\n\\r\\n'
`
}

const composeOf = (version: string, flaw: Flaw, web: string): string => `name: ${APP}
x-base: &base
  build: image
  command: ["sh", "/site/serve.sh"]
  mem_limit: 32M
  storage_opt: { size: 64M }
services:
  db:
    <<: *base
    volumes: ["./site:/site:ro", "data:/data"]
    healthcheck: { test: "wget -q -O /dev/null http://127.0.0.1:8000/cgi-bin/healthz", interval: 1m }
    x-hivemind: { route: ${DB}, port: 8000 }
  migrate:
    <<: *base
    command: ["sh", "-c", "wget -q -O - http://db:8000/cgi-bin/migrations?${version}"]
    depends_on: { db: { condition: service_healthy } }
  ${web}:
    <<: *base
    volumes: ["./site:/site:ro"]
    environment: { VERSION: "${version}", FLAW: ${flaw} }
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { replicas: 3 }
    x-hivemind: { route: ${WEB}, port: 8000, test: "GET /cgi-bin/healthz" }
volumes: { data: {} }
`

export class Shop {
  readonly file: string

  constructor(parent: string) {
    const directory = join(parent, APP)
    for (const folder of ['image', 'site/cgi-bin']) mkdirSync(join(directory, folder), { recursive: true })
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text, { mode: 0o755 })
    copyFileSync('/bin/busybox', join(directory, 'image', 'busybox'))
    this.file = join(directory, 'compose.yaml')
  }

  /** @param web - name of the service with the replicas. @returns the Compose file */
  write(version: string, flaw: Flaw = 'none', web = 'web'): string {
    writeFileSync(this.file, composeOf(version, flaw, web))
    return this.file
  }
}

/** The versions whose job has run, in their order. */
export async function migrationsAt(address: string): Promise<readonly string[]> {
  const { status, body } = await get(address, DB, '/cgi-bin/migrations')
  if (status !== 200) throw new Error(`${DB} answers with ${status}`)
  return body.split('\n').filter(line => line !== '')
}
