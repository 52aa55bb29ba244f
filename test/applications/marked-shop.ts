/** A project whose one service has a marker file in its volume, and a key from `.env`. It runs on the node `a`. */

import { readFileSync } from 'node:fs'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { type CommandResult, expectOk, HIVEMIND, type Site } from '../rig/index.ts'

/** Start the node, and deploy the volume `dbdata` with the marker `orders` and the key `live`. */
export async function startShop(site: Site): Promise<void> {
  await site.init('a')
  const image = dockerArchive({ Cmd: ['/bin/sh', '-c', 'sleep 9999'] }, [
    [
      { type: 'file', name: 'bin/sh', text: readFileSync('/bin/busybox') },
      { type: 'link', name: 'var/run', text: '/run' }
    ]
  ])
  await site.run('role enable hypervisor')
  await site.run('image import box', site.write('box.tar', image))
  site.a.hivemind = HIVEMIND // The rest uses today's command line, whichever release the agent has.
  site.write('.env', 'STRIPE_KEY=live\n')
  writeCompose(site, 'dbdata', 'x-hivemind: { size: 64M }')
  expectOk(await apply(site))
  await inside(site, 'echo orders > /data/marker')
}

export function writeCompose(
  site: Site,
  key: string,
  definition: string,
  path = '/data',
  tmpfs: readonly string[] = []
): void {
  site.write(
    'compose.yaml',
    `name: shop
services:
  db:
    image: box
    stop_grace_period: 1s
    storage_opt: { size: 64M }
    environment: { STRIPE_KEY: $STRIPE_KEY }
    volumes: ["${key}:${path}"]
    tmpfs: [${tmpfs.join()}]
volumes: { ${key}: { ${definition} } }
`
  )
}

export async function plan(site: Site): Promise<CommandResult> {
  return await site.try('plan -f', site.path('compose.yaml'))
}

export async function apply(site: Site, ...words: readonly string[]): Promise<CommandResult> {
  return await site.try('apply -f', site.path('compose.yaml'), '--yes', ...words)
}

export async function inside(site: Site, script: string): Promise<string> {
  return await site.run('app exec shop db -- /bin/sh -c', script)
}

export async function marker(site: Site): Promise<string> {
  return await inside(site, 'cat /data/marker || true')
}
