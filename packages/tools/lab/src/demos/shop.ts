/** The application of the demo: its Compose file, and an image with the BusyBox of this machine. Writes files. */
import { copyFileSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { listFiles, writeLayout } from '@hivemind/role-deployer/lab-client'
import { run } from '@hivemind/system'

const APP = 'shop'
export const HOST = 'shop.example.com'
export const IMAGE = 'busybox'
export const BUSYBOX = '/bin/busybox'

const COMPOSE = `name: ${APP}
services:
  web:
    image: ${IMAGE}
    command: ["sh", "-c", "trap 'exit 0' TERM; httpd -f -p 8000 -h /site & sh /site/start.sh; wait"]
    volumes: ["./site:/site:ro"]
    storage_opt: { size: 64M }
    deploy:
      replicas: 3
      resources: { limits: { memory: 32M } }
    x-hivemind: { route: ${HOST}, port: 8000, test: "GET /" }
`

export const composeFileOf = (project: string): string => join(project, 'compose.yaml')

/** @param page - null for a version that has lost its page, and so fails its test */
export function writeVersion(project: string, page: string | null): void {
  mkdirSync(join(project, 'site'), { recursive: true })
  writeFileSync(composeFileOf(project), COMPOSE)
  writeFileSync(join(project, 'site', 'start.sh'), 'test -f /site/index.html || echo "/site/index.html is missing"\n')
  if (page === null) rmSync(join(project, 'site', 'index.html'))
  else writeFileSync(join(project, 'site', 'index.html'), `${page}\n`)
}

/** Write the image as an OCI layout. */
export async function writeImage(project: string): Promise<string> {
  const root = join(project, 'root')
  const layout = join(project, 'image')
  // A static program has no libraries, and ldd fails.
  const { stdout } = await run('ldd', [BUSYBOX]).catch(() => ({ stdout: '' }))
  for (const path of [BUSYBOX, ...(stdout.match(/(?<=\s)\/\S+/g) ?? [])]) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    copyFileSync(path, join(root, path))
  }
  for (const name of ['sh', 'httpd']) symlinkSync('busybox', join(root, 'bin', name))
  writeLayout(listFiles(readdirSync(root).map(name => ({ from: join(root, name), source: name }))), layout)
  return layout
}
