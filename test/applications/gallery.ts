/** A project for tests with one service, which notes each request in a volume. It uses the image of a `Shop`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { get } from './load.ts'
import type { Shop } from './shop.ts'

export const GALLERY = 'gallery.test'

const HEAD = "printf 'Content-Type: text/plain\\r\\n\\r\\n'"

const FILES = {
  // After SIGTERM it drops its open requests, as many programs do.
  'serve.sh': `trap 'echo "end $VERSION" >> /uploads/runs; exit 0' TERM
echo "start $VERSION" >> /uploads/runs
sleep "$START_SECONDS"
httpd -f -p 8000 -h /site &
wait
`,
  'cgi-bin/index.cgi': `#!/bin/sh\nsleep 0.2\necho "$VERSION" >> /uploads/requests\n${HEAD}\nprintf %s "$VERSION"\n`,
  'cgi-bin/read': `#!/bin/sh\n${HEAD}\ncat "/uploads/$QUERY_STRING"\n`
}

export interface GalleryOptions {
  readonly isConcurrent: boolean
  readonly startSeconds: number
}

/** @returns the Compose file */
export function writeGallery(shop: Shop, version: string, { isConcurrent, startSeconds }: GalleryOptions): string {
  const site = join(dirname(shop.file), 'gallery')
  mkdirSync(join(site, 'cgi-bin'), { recursive: true })
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(site, name), text, { mode: 0o755 })
  writeFileSync(
    `${site}.yaml`,
    `name: gallery
services:
  web:
    build: image
    command: ["sh", "/site/serve.sh"]
    mem_limit: 32M
    storage_opt: { size: 64M }
    environment: { VERSION: "${version}", START_SECONDS: ${startSeconds} }
    volumes: ["./gallery:/site:ro", "uploads:/uploads"]
    x-hivemind: { route: ${GALLERY}, port: 8000, max_body: 1m, response_timeout: 2m }
volumes:
  uploads: { x-hivemind: { size: 64m, concurrent: ${isConcurrent} } }
`
  )
  return `${site}.yaml`
}

/** A line for each start and end of the program, or for each request that it has handled. */
export const linesOf = async (address: string, file: 'runs' | 'requests'): Promise<readonly string[]> =>
  (await get(address, GALLERY, `/cgi-bin/read?${file}`)).body.split('\n').filter(line => line !== '')
