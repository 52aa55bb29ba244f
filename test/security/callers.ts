/** A voter `a` and a member `b` with all shipped roles, and a client for each way to call them. */

import { type Client, connect } from '@hivemind/api'
import { SCOPE_GRANTS } from '@hivemind/base'
import { SHIPPED_ROLES, type ShippedRole } from '@hivemind/catalogue'
import type { Test } from 'tap'
import { codeOf } from '../rig/clients/calls.ts'
import { freePort, type Node, type Site, startSite, until } from '../rig/index.ts'
import { localSettings } from '../rig/steps/local-settings.ts'

export type NodeName = 'a' | 'b'

export interface TestCaller {
  readonly name: string
  readonly node: NodeName
  /** Of its token; null without one. */
  readonly permission: 'viewer' | 'operator' | 'admin' | 'deployer' | null
  /** Whether it is a deployer with all grants. The other one has none. */
  readonly isGranted?: boolean
  /** Whether it uses the socket of its node, and not HTTPS. */
  readonly isRoot: boolean
  readonly client: Client
}

interface HttpsPort {
  readonly addr: string
  readonly certificate: string
}

interface SiteWithCallers {
  readonly site: Site
  readonly callers: readonly TestCaller[]
  /** Tokens of the people `viewer`, `operator` and `admin`, and of the programs `deployer` and `granted`. */
  readonly tokens: ReadonlyMap<string, string>
  readonly ports: Readonly<Record<NodeName, HttpsPort>>
  /** `root on b`; `operator on b`, who is signed in there; or `operator at a`, who uses HTTPS. */
  readonly as: (name: string) => Client
}

const PEOPLE = ['viewer', 'operator', 'admin'] as const

export async function startWithCallers(t: Test): Promise<SiteWithCallers> {
  const site = await startSite({ t, nodes: { a: {}, b: { voter: false } } })
  const callers: TestCaller[] = []
  t.teardown(async () => {
    for (const { client, permission } of callers) if (permission !== null) client.close()
    await site.stopProcesses()
  })
  const tokens = await createTokens(site)
  const ports = { a: await openPort(site.a), b: await openPort(site.b) }
  for (const node of ['a', 'b'] as const) callers.push(...callersOf(site, node, ports[node], tokens))
  for (const { client, isRoot } of callers)
    if (!isRoot) await until('the token', async () => await client.call('access-show'))
  const as = (name: string): Client => {
    const found = callers.find(one => one.name === name)
    if (found === undefined) throw new Error(`there is no caller "${name}"`)
    return found.client
  }
  return { site, callers, tokens, ports, as }
}

async function createTokens(site: Site): Promise<ReadonlyMap<string, string>> {
  const tokens = new Map<string, string>()
  const create = async (name: string, options: string): Promise<unknown> =>
    tokens.set(name, (await site.a.run(`access-token create ${name} ${options}`)).trim())
  await Promise.all(
    PEOPLE.map(async name => {
      await site.a.run(`person add ${name} --permission ${name}`)
      await create(name, `--person ${name} --permission ${name}`)
    })
  )
  await create('deployer', '--permission deployer --accept unprotects:nodes --apps own-*')
  await create('granted', `--permission deployer --accept unprotects:nodes --apps own-* --grant ${SCOPE_GRANTS.join()}`)
  return tokens
}

async function openPort({ client }: Node): Promise<HttpsPort> {
  const { item } = await client.call('https-set', { body: { on: true, listen: `127.0.0.1:${await freePort()}` } })
  return { addr: item.url, certificate: item.certificate }
}

function callersOf(site: Site, node: NodeName, port: HttpsPort, tokens: ReadonlyMap<string, string>): TestCaller[] {
  const { client, dataDir: dataDirectory } = site.node(node)
  const callers: TestCaller[] = [{ name: `root on ${node}`, node, permission: null, isRoot: true, client }]
  for (const permission of PEOPLE) {
    const token = tokens.get(permission) ?? ''
    const remote = connect({ ...port, token })
    callers.push({ name: `${permission} at ${node}`, node, permission, isRoot: false, client: remote })
    if (node === 'a') continue // Root on a voter is an admin, whatever its token.
    const local = connect({ dataDirectory, token })
    callers.push({ name: `${permission} on ${node}`, node, permission, isRoot: true, client: local })
  }
  for (const name of ['deployer', 'granted']) {
    const remote = connect({ ...port, token: tokens.get(name) ?? '' })
    const rights = { permission: 'deployer', isGranted: name === 'granted', isRoot: false } as const
    callers.push({ name: `${name} at ${node}`, node, ...rights, client: remote })
  }
  return callers
}

/** Let roles work on one node, and wait until they answer there. */
export async function enableRoles(
  site: Site,
  node: NodeName,
  roles: readonly ShippedRole[] = SHIPPED_ROLES
): Promise<void> {
  const { client } = site.a
  for (const { name } of roles) {
    const config = localSettings(name, await freePort(), site.directory)
    const body = { source: { type: 'package', at: name } as const, members: [node], config }
    await client.call('role-enable', { body }, { deadlineMs: 120_000 })
  }
  for (const { name: role } of roles) {
    await until(
      `the role ${role} on ${node}`,
      async () => (await codeOf(client.askRole({ role, ask: 'none', on: node }))) === 'HIVE_ROLE_ASK'
    )
  }
  const {
    meta: { index }
  } = await client.call('role-list')
  await until('the log on b', async () => (await site.b.client.call('role-list')).meta.index >= index)
}
