/**
 * Nodes in network namespaces, with this process as their client. Node `b` has a disk of its own, which can
 * be filled or lose its power, and gets a new boot ID when it boots.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { appendFileSync, rmSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { isOutOfSpace } from '@hivemind/system'
import type { Test } from 'tap'
import { Image, imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { Network } from '../rig/hosts/network.ts'
import { Cleanup, expectOk, Site as Fleet, networkUnavailable, unavailable, until } from '../rig/index.ts'

export const siteUnavailable = (...programs: readonly string[]): string | false =>
  networkUnavailable() || imagesUnavailable('ext4') || unavailable('gunicorn', 'nginx', ...programs)

export const DNS_PORT = 7453

/** It answers with its port. `/healthz` fails while the file `sick-PORT` exists. */
const APPLICATION = `import os
def application(request, respond):
    port = request['SERVER_PORT']
    is_sick = request['PATH_INFO'] == '/healthz' and os.path.exists('sick-' + port)
    respond('503 Sick' if is_sick else '200 OK', [])
    return [port.encode()]
`

export class Site {
  readonly network: Network
  readonly site: Fleet
  readonly disk: Image
  readonly #cleanup = new Cleanup()
  /** Runs a program with the boot ID that `b` has now. */
  #bootPrefix: readonly string[] = []

  /** Call `enterOwnNetwork` first. */
  constructor(t: Test, nodes = 'abcd') {
    const cleanup = this.#cleanup
    t.teardown(() => cleanup.run())
    this.disk = new Image(cleanup, 'ext4', 400)
    this.network = new Network(cleanup, [...nodes, 'client'], 'client')
    this.site = new Fleet({
      each: name => ({
        address: this.network.address(name),
        prefix: [...this.network.prefix(name), 'env', `HIVEMIND_LITE_SOCKET=${this.file(`${name}.sock`)}`],
        ...(name === 'b' && { dataDir: join(this.disk.path, 'b') })
      })
    })
    cleanup.add(() => {
      this.network.killProcesses()
      for (const { client } of this.site.nodes.values()) client.close()
      this.site.cleanup.run()
    })
    writeFileSync(this.file('shop.py'), APPLICATION)
  }

  file(name: string): string {
    return this.site.path(name)
  }

  /** Type a command that must succeed. @returns all that it prints */
  async type(node: string, line: string, ...more: readonly string[]): Promise<string> {
    const { stdout, stderr } = expectOk(await this.site.node(node).try(line, ...more, '--timeout', '90s'))
    return stdout + stderr
  }

  /** The problems that a node lists, as `TYPE OBJECT`. */
  async problems(node = 'a'): Promise<readonly string[]> {
    const { items } = await this.site.node(node).client.call('problem-list')
    return items.map(({ type, object }) => `${type} ${object}`)
  }

  async startGunicorn(node: string, port: number): Promise<ChildProcess> {
    const [program = '', ...words] = [...this.network.prefix(node), 'gunicorn', '--bind', `0.0.0.0:${port}`, 'shop']
    const child = spawn(program, words, { cwd: this.site.directory, stdio: 'ignore' })
    child.unref()
    await until('gunicorn', async () => (await request(`${this.network.ip(node)}:${port}`)) === `200 ${port}`)
    return child
  }

  /** Register a gunicorn with a check. */
  async register(node: string, service: string, port: number, ...more: readonly string[]): Promise<string> {
    const check = `--check http://127.0.0.1:${port}/healthz --interval 300ms --within 20s`
    return await this.type(node, `service register ${service} --port ${port} ${check}`, ...more)
  }

  /** @returns the instances of a service as sorted `NAME:PORT`, or the code of the resolver's error */
  async instances(server: string, service: string): Promise<string> {
    return await this.resolverAt(server)
      .resolveSrv(`${service}.service.hive.internal`)
      .then(
        found =>
          found
            .map(({ name, port }) => `${name.split(`.${service}.`)[0]}:${port}`)
            .sort()
            .join(' '),
        ({ code }: NodeJS.ErrnoException) => String(code)
      )
  }

  resolverAt(server: string): Resolver {
    const resolver = new Resolver({ timeout: 2_000, tries: 1 })
    resolver.setServers([`${this.network.ip(server)}:${DNS_PORT}`])
    return resolver
  }

  /** Like a runaway log, this also takes the blocks that deleted files give back. @returns how to free the space */
  fillDiskOfB(): () => void {
    const log = join(this.disk.path, 'runaway.log')
    const free = this.disk.fill(0)
    const timer = setInterval(() => {
      try {
        for (;;) appendFileSync(log, Buffer.alloc(1_024))
      } catch (error) {
        if (!isOutOfSpace(error)) throw error
      }
    }, 50).unref()
    this.#cleanup.add(() => clearInterval(timer))
    return () => {
      clearInterval(timer)
      rmSync(log, { force: true })
      free()
    }
  }

  async restartAgentOfB(): Promise<void> {
    await this.site.b.restart({ prefix: this.#bootPrefix })
  }

  /** Resolves when the log calls `b` unreachable. */
  async cutPowerOfB(): Promise<void> {
    this.disk.cutPower()
    await this.network.resetHost('b')
    this.site.b.pid = 0
    this.disk.restore()
    await until('the failure of b', async () => (await this.problems()).includes('unreachable node/b'))
  }

  async bootB(): Promise<void> {
    const file = this.file('boot-id')
    writeFileSync(file, `${randomUUID()}\n`)
    const script = `mount --bind ${file} /proc/sys/kernel/random/boot_id && exec "$@"`
    this.#bootPrefix = ['unshare', '--mount', 'sh', '-c', script, 'sh']
    await this.site.b.start({ prefix: this.#bootPrefix })
  }
}

/** @returns the status, with the body if it is 200, or else `no answer` */
export async function request(address: string, path = '/', host = 'shop.test'): Promise<string> {
  try {
    const sent = get(`http://${address}${path}`, {
      headers: { host },
      agent: false,
      signal: AbortSignal.timeout(10_000)
    })
    const [response] = (await once(
      sent.on('error', () => {}),
      'response'
    )) as [IncomingMessage]
    const body = await text(response)
    return response.statusCode === 200 ? `200 ${body}` : String(response.statusCode)
  } catch {
    return 'no answer'
  }
}

/** Keep clients running during some work. @returns their distinct results, sorted */
export async function resultsDuring(
  clients: ReadonlyArray<() => Promise<string>>,
  pauseMs: number,
  work: () => Promise<unknown>
): Promise<readonly string[]> {
  const results = new Set<string>()
  let isWorking = true
  await Promise.all([
    work().finally(() => {
      isWorking = false
    }),
    ...clients.map(async client => {
      for (; isWorking; await delay(pauseMs)) results.add(await client())
    })
  ])
  return [...results].sort()
}
