/**
 * Nodes in network namespaces, with this process as their client. Node `b` has a disk of its own, which can
 * be filled or lose its power, and gets a new boot ID when it boots.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { setTimeout as delay } from 'node:timers/promises'
import type { Test } from 'tap'
import { send } from '../rig/clients/http.ts'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { type Node, networkUnavailable, Site, unavailable, until } from '../rig/index.ts'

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

/**
 * It has no nodes yet. Call `enterOwnNetwork` first. A command that must answer during an outage gets `--timeout 10s`,
 * which is the default of users.
 */
export function outageSite(t: Test, nodes = 'abcd'): Site {
  const site: Site = new Site({
    t,
    timeout: '90s',
    network: { hosts: [...nodes, 'client'], own: 'client' },
    each: name => ({
      prefix: ['env', `HIVEMIND_LITE_SOCKET=${site.path(`${name}.sock`)}`],
      ...(name === 'b' && { diskMiB: 400 })
    })
  })
  site.write('shop.py', APPLICATION)
  return site
}

/** The problems that a node lists, as `TYPE OBJECT`. */
export const problemsOf = async (node: Node): Promise<readonly string[]> =>
  (await node.problems()).map(({ type, object }) => `${type} ${object}`)

export async function startGunicorn(site: Site, node: string, port: number): Promise<ChildProcess> {
  const [program = '', ...words] = [...site.network.prefix(node), 'gunicorn', '--bind', `0.0.0.0:${port}`, 'shop']
  const child = spawn(program, words, { cwd: site.directory, stdio: 'ignore' })
  child.unref()
  await until('gunicorn', async () => (await request(`${site.network.ip(node)}:${port}`)) === `200 ${port}`)
  return child
}

/** The command that registers a gunicorn with a check. */
export const registration = (port: number): string =>
  `service register shop --port ${port} --check http://127.0.0.1:${port}/healthz --interval 300ms --within 20s`

/** @returns the instances of a service as sorted `NAME:PORT`, or the code of the resolver's error */
export async function instancesAt(site: Site, server: string, service: string): Promise<string> {
  try {
    const found = await resolverAt(site, server).resolveSrv(`${service}.service.hive.internal`)
    const instances = found.map(({ name, port }) => `${name.split(`.${service}.`)[0]}:${port}`)
    return instances.sort().join(' ')
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code)
  }
}

export function resolverAt(site: Site, server: string): Resolver {
  const resolver = new Resolver({ timeout: 2_000, tries: 1 })
  resolver.setServers([`${site.network.ip(server)}:${DNS_PORT}`])
  return resolver
}

/** Its writes so far are kept. Resolves when the log calls `b` unreachable. */
export async function powerOffB(site: Site): Promise<void> {
  site.b.disk.sync()
  await site.b.cutPower()
  await until('the failure of b', async () => (await problemsOf(site.a)).includes('unreachable node/b'))
}

/** @returns the status, with the body if it is 200, or else `no answer` */
export async function request(address: string, path = '/', name = 'shop.test'): Promise<string> {
  const [host, port] = address.split(':')
  return await send({ host, port, path, headers: { host: name }, signal: AbortSignal.timeout(10_000) }).then(
    ({ status, body }) => (status === 200 ? `200 ${body}` : String(status)),
    () => 'no answer'
  )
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
