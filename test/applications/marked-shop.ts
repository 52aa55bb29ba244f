/** A project whose one service has a marker file in its volume, and a key from `.env`. It runs on the node `a`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { type CommandResult, expectOk, run, type Site } from '../rig/index.ts'

export class MarkedShop {
  readonly #cluster: Site

  constructor(site: Site) {
    this.#cluster = site
  }

  pathOf(name: string): string {
    return this.#cluster.path(name)
  }

  /** Start the node, and deploy the volume `dbdata` with the marker `orders` and the key `live`. */
  async start(): Promise<void> {
    await this.#cluster.init('a')
    writeFileSync(
      this.pathOf('box.tar'),
      dockerArchive({ Cmd: ['/bin/sh', '-c', 'sleep 9999'] }, [
        [
          { type: 'file', name: 'bin/sh', text: readFileSync('/bin/busybox') },
          { type: 'link', name: 'var/run', text: '/run' }
        ]
      ])
    )
    await this.#cluster.run('role enable hypervisor')
    await this.#cluster.run('image import box', this.pathOf('box.tar'))
    writeFileSync(this.pathOf('.env'), 'STRIPE_KEY=live\n')
    this.write('dbdata', 'x-hivemind: { size: 64M }')
    expectOk(await this.apply())
    await this.inside('echo orders > /data/marker')
  }

  write(key: string, definition: string, path = '/data', tmpfs: readonly string[] = []): void {
    writeFileSync(
      this.pathOf('compose.yaml'),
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

  /** This uses today's command line, whichever release the agent has. */
  async type(words: readonly string[], last: readonly string[] = []): Promise<CommandResult> {
    return await run([...words, '--data-dir', this.#cluster.living.dataDir, '--timeout', '60s', ...last])
  }

  async plan(): Promise<CommandResult> {
    return await this.type(['plan', '-f', this.pathOf('compose.yaml')])
  }

  async apply(...words: readonly string[]): Promise<CommandResult> {
    return await this.type(['apply', '-f', this.pathOf('compose.yaml'), '--yes', ...words])
  }

  async inside(script: string): Promise<string> {
    return expectOk(await this.type(['app', 'exec', 'shop', 'db'], ['--', '/bin/sh', '-c', script])).stdout
  }

  async marker(): Promise<string> {
    return await this.inside('cat /data/marker || true')
  }
}
