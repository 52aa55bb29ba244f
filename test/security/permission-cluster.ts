/** A voter `a` and a member `b` with all shipped roles, and a client for each way to call them. */

import { type Client, connect } from '@hivemind/api'
import { SCOPE_GRANTS } from '@hivemind/base'
import { SHIPPED_ROLES, type ShippedRole } from '@hivemind/catalogue'
import { codeOf } from '../rig/clients/calls.ts'
import { freePort, Site, until } from '../rig/index.ts'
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

export class PermissionCluster {
  readonly site = new Site()
  readonly callers: TestCaller[] = []
  /** Tokens of the people `viewer`, `operator` and `admin`, and of the programs `deployer` and `granted`. */
  readonly tokens = new Map<string, string>()
  readonly #ports = new Map<NodeName, HttpsPort>()

  async start(): Promise<void> {
    await this.site.init('a')
    await this.site.join('b', 'a')
    await Promise.all(
      (['viewer', 'operator', 'admin'] as const).map(async permission => {
        await this.onVoter('person', 'add', permission, '--permission', permission)
        const words = ['create', permission, '--person', permission, '--permission', permission]
        this.tokens.set(permission, await this.onVoter('access-token', ...words))
      })
    )
    const scope = ['--permission', 'deployer', '--apps', 'own-*']
    for (const [name, grants] of Object.entries({ deployer: [], granted: ['--grant', SCOPE_GRANTS.join()] }))
      this.tokens.set(name, await this.onVoter('access-token', 'create', name, ...scope, ...grants))
    for (const node of ['a', 'b'] as const) await this.#addCallers(node)
  }

  async #addCallers(node: NodeName): Promise<void> {
    const { client, dataDir: dataDirectory } = this.site.node(node)
    const body = { on: true, listen: `127.0.0.1:${await freePort()}` }
    const {
      item: { url: addr, certificate }
    } = await client.call('https-set', { body })
    this.#ports.set(node, { addr, certificate })
    this.callers.push({ name: `root on ${node}`, node, permission: null, isRoot: true, client })
    for (const permission of ['viewer', 'operator', 'admin'] as const) {
      const token = this.tokens.get(permission) ?? ''
      const remote = connect({ addr, certificate, token })
      this.callers.push({ name: `${permission} at ${node}`, node, permission, isRoot: false, client: remote })
      await until('the token', async () => await remote.call('access-show'))
      if (node === 'a') continue // Root on a voter is an admin, whatever its token.
      const local = connect({ dataDirectory, token })
      this.callers.push({ name: `${permission} on ${node}`, node, permission, isRoot: true, client: local })
    }
    for (const name of ['deployer', 'granted']) {
      const remote = connect({ addr, certificate, token: this.tokens.get(name) ?? '' })
      const rights = { permission: 'deployer', isGranted: name === 'granted', isRoot: false } as const
      this.callers.push({ name: `${name} at ${node}`, node, ...rights, client: remote })
      await until('the token', async () => await remote.call('access-show'))
    }
  }

  /** `root on b`; `operator on b`, who is signed in there; or `operator at a`, who uses HTTPS. */
  as(name: string): Client {
    const found = this.callers.find(one => one.name === name)
    if (found === undefined) throw new Error(`there is no caller "${name}"`)
    return found.client
  }

  portOf(node: NodeName): HttpsPort {
    const port = this.#ports.get(node)
    if (port === undefined) throw new Error(`the HTTPS port of ${node} is not open yet`)
    return port
  }

  async onVoter(...words: readonly string[]): Promise<string> {
    return (await this.site.a.run(words)).trim()
  }

  /** Let roles work on one node, and wait until they answer there. */
  async enable(node: NodeName, roles: readonly ShippedRole[] = SHIPPED_ROLES): Promise<void> {
    const client = this.as('root on a')
    for (const { name } of roles) {
      const config = localSettings(name, await freePort(), this.site.directory)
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
    await until('the log on b', async () => (await this.as('root on b').call('role-list')).meta.index >= index)
  }

  async stop(): Promise<void> {
    for (const { client, permission } of this.callers) if (permission !== null) client.close()
    await this.site.stopProcesses()
    await this.site.stop()
  }
}
