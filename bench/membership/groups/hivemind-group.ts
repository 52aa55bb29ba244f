/** A group of our own agents with default settings; three of them are voters. Their log streams show what they know. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '@hivemind/api'
import { expectOk, type Node, type RunningCommand, Site, startCommand, until } from '../../../test/rig/index.ts'
import { EventTracker, type TrackedEvent } from './event-tracker.ts'
import { leaveCluster } from './leave.ts'
import { type MemberGroup, waitForAll } from './member-group.ts'

const VOTERS = ['a', 'b', 'c']
const STARTED_AT_ONCE = 4

/** A group whose agents can also be called. */
export type HivemindAgents = MemberGroup & {
  client(name: string): Client
  /** The data directory of an agent. */
  directory(name: string): string
}

export async function startHivemindGroup(): Promise<HivemindAgents> {
  const group = new HivemindGroup()
  try {
    await group.init()
    return group
  } catch (error) {
    await group.stop()
    throw error
  }
}

class HivemindGroup implements HivemindAgents {
  readonly product = 'hivemind'
  readonly tracker = new EventTracker()
  readonly #site = new Site({ env: { NODE_EXTRA_CA_CERTS: undefined } })
  readonly #streams = new Map<string, AbortController>()
  readonly #errors: string[] = []
  /** Agents in the foreground, which log to their terminal. */
  readonly #foreground = new Map<string, RunningCommand>()
  #tokenFile = ''
  #added = 0

  async init(): Promise<void> {
    for (const { name } of await this.#site.voters(VOTERS.length)) this.#follow(name)
    const { item } = await this.client('a').call('join-token-create', { body: { uses: 10_000 } })
    this.#tokenFile = this.#site.path('token')
    writeFileSync(this.#tokenFile, item.token)
  }

  running(): readonly string[] {
    return [...this.#site.nodes.values()].filter(({ pid }) => pid !== 0).map(({ name }) => name)
  }

  pid(name: string): number {
    return this.#site.node(name).pid
  }

  async grow(members: number): Promise<void> {
    while (this.running().length < members) {
      const count = Math.min(STARTED_AT_ONCE, members - this.running().length)
      await Promise.all(Array.from({ length: count }, () => this.#add(`n${this.#added++}`)))
    }
    await waitForAll(this)
  }

  /** Join like `hivemind join`, without a process for the command. */
  async #add(name: string): Promise<void> {
    const { dataDir, address, client } = await this.#site.add(name)
    const start = { type: 'join', peers: [this.#site.a.address], voter: false, tokenFile: 'join-token' }
    mkdirSync(dataDir, { mode: 0o700 })
    writeFileSync(join(dataDir, 'join-token'), readFileSync(this.#tokenFile))
    writeFileSync(join(dataDir, 'agent.json'), JSON.stringify({ name, listen: [address], start }))
    await this.#site.node(name).start()
    await until(`${name} to be a member`, async () => (await client.status()).phase === 'member')
    this.#follow(name)
  }

  kill(name: string): void {
    process.kill(this.pid(name), 'SIGKILL')
    this.#site.node(name).pid = 0
    this.#unfollow(name)
  }

  async restart(name: string): Promise<void> {
    this.#foreground.delete(name)
    await this.#site.node(name).start()
    this.#follow(name)
    await waitForAll(this)
  }

  async leave(name: string): Promise<void> {
    this.#unfollow(name)
    await leaveCluster(this.#site, name)
  }

  canLeave(name: string): boolean {
    return !VOTERS.includes(name)
  }

  async standby(name: string): Promise<void> {
    const command = startCommand(['agent', 'run', '--standby', '--data-dir', this.#site.path(name)])
    this.#foreground.set(name, command)
    await until(`${name} to wait for a cluster`, async () => command.written().includes('waiting for a cluster'))
  }

  async join(name: string): Promise<void> {
    const { result } = await this.#site.tryJoin(name, 'a', ['--token-file', this.#tokenFile])
    expectOk(result)
    this.#follow(name)
  }

  async sendEvent(from: string, name: string): Promise<void> {
    await this.client(from).log.append({ type: `bench.${name}`, payload: {} })
  }

  check(): void {
    for (const { name, dataDir } of this.#site.nodes.values()) {
      const log = this.#foreground.get(name)?.written() ?? readFileSync(join(dataDir, 'agent.log'), 'utf8')
      const error = log.split('\n').find(line => /"level":"(error|fatal)"|^error/.test(line))
      if (error !== undefined) this.#errors.push(`${name}: ${error}`)
    }
    if (this.#errors.length > 0) throw new Error(`agents reported errors:\n${this.#errors.join('\n')}`)
  }

  async stop(): Promise<void> {
    for (const name of [...this.#streams.keys()]) this.#unfollow(name)
    await this.#site.stop()
  }

  client(name: string): Client {
    return this.#site.node(name).client
  }

  directory(name: string): string {
    return this.#site.node(name).dataDir
  }

  #follow(name: string): void {
    const stop = new AbortController()
    this.#streams.set(name, stop)
    this.#track(this.#site.node(name), stop.signal).catch(error => {
      if (!stop.signal.aborted) this.#errors.push(`${name}: ${String(error)}`)
    })
  }

  #unfollow(name: string): void {
    this.#streams.get(name)?.abort()
    this.#streams.delete(name)
  }

  /** Read the log from its first entry, since the names of members are in the entries of their joins. */
  async #track({ name, client }: Node, signal: AbortSignal): Promise<void> {
    const names = new Map<string, string>()
    for await (const { type, payload } of client.log.follow({ from: 1, signal })) {
      const event = eventOf(type, (payload ?? {}) as Payload, names) // A no-op entry has no payload.
      if (event !== null) this.tracker.received(name, event)
    }
  }
}

/** Payload of entries about members. */
interface Payload {
  readonly member?: string
  readonly request?: string
  readonly claim?: { readonly id: string; readonly name: string }
  readonly founder?: { readonly id: string; readonly name: string }
}

/** @param names - of members, by their id and by the id of their join request; grows with each join request */
function eventOf(type: string, payload: Payload, names: Map<string, string>): TrackedEvent | null {
  const { member = '', request = '', claim, founder } = payload
  if (founder !== undefined) names.set(founder.id, founder.name)
  if (claim !== undefined) names.set(claim.id, claim.name).set(request, claim.name)
  if (type.startsWith('bench.')) return `event ${type.slice('bench.'.length)}`
  switch (type) {
    case 'member-failed':
      return `failed ${names.get(member) ?? member}`
    case 'member-left':
      return `left ${names.get(member) ?? member}`
    case 'join-approved':
      return `joined ${names.get(request) ?? request}`
    default:
      return null
  }
}
