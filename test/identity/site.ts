/** The application in `project`: php-fpm behind nginx, and RabbitMQ with a durable queue. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { get } from '../rig/clients/load.ts'
import { buildImage } from '../rig/fixtures/images/debian-images.ts'
import { expectOk, type Site as Fleet, run, until } from '../rig/index.ts'
import { appStatus } from '../rig/steps/applications.ts'
import { writeServersImage } from './servers-image.ts'

export const WAIT = ['--wait', '8m']
const WAIT_MS = 480_000

/** What `index.php` says about its container. */
export type Page = Readonly<Record<'version' | 'hostname' | 'address' | 'mac', string>>

export class Site {
  readonly #cluster: Fleet
  /** The command line to use; by default today's. */
  program: string | undefined

  constructor(site: Fleet) {
    this.#cluster = site
  }

  #pathOf(name: string): string {
    return this.#cluster.path(name)
  }

  async type(words: readonly string[], last: readonly string[] = []): Promise<string> {
    const options = ['--data-dir', this.#cluster.living.dataDir, '--timeout', '120s']
    return expectOk(await run([...words, ...options, ...last], this.program)).stdout
  }

  async deploy(): Promise<void> {
    cpSync(join(import.meta.dirname, 'project'), this.#pathOf('project'), { recursive: true })
    writeServersImage(this.#pathOf('servers.tar'))
    buildImage('nginx', this.#pathOf('nginx.tar'))
    await this.type(['role', 'enable', 'hypervisor'])
    for (const name of ['servers', 'nginx']) await this.type(['image', 'import', name, this.#pathOf(`${name}.tar`)])
    await this.apply('1')
  }

  async apply(version: string): Promise<string> {
    writeFileSync(this.#pathOf('project/.env'), `VERSION=${version}\n`)
    return await this.type(['apply', '-f', this.#pathOf('project/compose.yaml'), '--yes', ...WAIT])
  }

  async enableBackups(): Promise<void> {
    const { recoveryKey } = JSON.parse(await this.type(['secret', 'rotate', '-o', 'json'])).item
    writeFileSync(this.#pathOf('key'), recoveryKey, { mode: 0o600 })
    mkdirSync(this.#pathOf('repository'))
    await this.type(['backup', 'enable', this.#pathOf('repository'), '--recovery-key-file', this.#pathOf('key')])
  }

  /** Scale both servers to 0, and back once their replicas are gone. */
  async pause(): Promise<void> {
    await this.type(['app', 'scale', 'site', 'php=0', 'queue=0', ...WAIT])
    await until(
      'the end of the servers',
      async () => {
        const { replicas } = await appStatus(this.#cluster, 'site')
        return replicas.every(({ service }) => service !== 'php' && service !== 'queue')
      },
      WAIT_MS
    )
    await this.type(['app', 'scale', 'site', 'php=1', 'queue=1', ...WAIT])
  }

  /** The page through each of the two nginx, as soon as they serve. */
  async pages(balancer = 'a'): Promise<readonly Page[]> {
    return await Promise.all(
      ['sidecar.test', 'proxy.test'].map(
        async host =>
          await until(
            host,
            async () => {
              const { status, body } = await get(this.#cluster.network.ip(balancer), host)
              return status === 200 ? (JSON.parse(body) as Page) : undefined
            },
            WAIT_MS
          )
      )
    )
  }

  async #inQueue(app: string, script: string): Promise<string> {
    const exec = async (text: string): Promise<string> =>
      await this.type(['app', 'exec', app, 'queue'], ['--', 'sh', '-ec', text])
    await until('RabbitMQ', async () => await exec('netstat -ltn | grep :5672'), WAIT_MS)
    return await exec(script)
  }

  /** Put a persistent message into a durable queue of the same name, for each name. */
  async publish(...names: readonly string[]): Promise<void> {
    await this.#inQueue(
      'site',
      `for name in ${names.join(' ')}; do
      amqp-declare-queue --durable --queue $name; amqp-publish --persistent --routing-key $name --body $name; done`
    )
  }

  /** @throws if the queue is missing or empty */
  async receive(name: string, app = 'site'): Promise<string> {
    return await this.#inQueue(app, `amqp-get --queue ${name}`)
  }
}
