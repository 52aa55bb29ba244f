/** A group of serf agents with serf's settings for a local network. Their logs show what they know. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { freePort, isAlive, until } from '../../../test/rig/index.ts'
import { plainEnvironment } from '../../measure/processes.ts'
import { EventTracker, type TrackedEvent } from './event-tracker.ts'
import { type MemberGroup, waitForAll } from './member-group.ts'
import { SerfRpc } from './serf-rpc.ts'

const STARTED_AT_ONCE = 4

interface SerfAgent {
  readonly name: string
  readonly address: string
  readonly rpcPort: number
  child: ChildProcess | null
  rpc: SerfRpc | null
}

export async function startSerfGroup(): Promise<MemberGroup> {
  const group = new SerfGroup()
  try {
    await group.join('a')
    return group
  } catch (error) {
    await group.stop()
    throw error
  }
}

class SerfGroup implements MemberGroup {
  readonly product = 'serf'
  readonly tracker = new EventTracker()
  readonly #agents = new Map<string, SerfAgent>()
  #added = 0

  running(): readonly string[] {
    return [...this.#agents.values()].filter(({ child }) => child !== null).map(({ name }) => name)
  }

  pid(name: string): number {
    return this.#agent(name).child?.pid ?? 0
  }

  async grow(members: number): Promise<void> {
    while (this.running().length < members) {
      const count = Math.min(STARTED_AT_ONCE, members - this.running().length)
      await Promise.all(Array.from({ length: count }, () => this.join(`n${this.#added++}`)))
    }
    await waitForAll(this)
  }

  kill(name: string): void {
    const agent = this.#agent(name)
    agent.rpc?.close()
    agent.child?.kill('SIGKILL')
    agent.child = null
  }

  async restart(name: string): Promise<void> {
    const agent = this.#agent(name)
    const delivery = this.tracker.expect(`joined ${name}`, this.running())
    this.#start(agent)
    await this.#connect(agent)
    await delivery.wait(10_000) // A member that missed the failure does not log the join.
    await waitForAll(this)
  }

  async leave(name: string): Promise<void> {
    const agent = this.#agent(name)
    const { child } = agent
    await agent.rpc?.call('leave')
    agent.child = null
    await until(`the end of ${name}`, async () => !isAlive(child?.pid ?? 0))
    agent.rpc?.close()
    this.#agents.delete(name)
  }

  canLeave(name: string): boolean {
    return name !== 'a'
  }

  async standby(name: string): Promise<void> {
    const agent = await this.#add(name)
    this.#start(agent, null)
    await this.#connect(agent)
  }

  async join(name: string): Promise<void> {
    const waiting = this.#agents.get(name)
    if (waiting !== undefined) return await runJoin(waiting, this.#agent('a'))
    const agent = await this.#add(name)
    this.#start(agent)
    await this.#connect(agent)
  }

  async #add(name: string): Promise<SerfAgent> {
    const address = `127.0.0.1:${await freePort()}`
    const agent: SerfAgent = { name, address, rpcPort: await freePort(), child: null, rpc: null }
    this.#agents.set(name, agent)
    return agent
  }

  async sendEvent(from: string, name: string): Promise<void> {
    await this.#agent(from).rpc?.call('event', { Name: name, Payload: '', Coalesce: false })
  }

  check(): void {} // Every failed call has thrown.

  async stop(): Promise<void> {
    const children = [...this.#agents.values()].map(({ child }) => child)
    for (const name of this.running()) this.kill(name)
    await until('the end of serf', async () => children.every(child => child === null || !isAlive(child.pid ?? 0)))
  }

  #agent(name: string): SerfAgent {
    const found = this.#agents.get(name)
    if (found === undefined) throw new Error(`there is no serf agent "${name}"`)
    return found
  }

  /** An agent joins the first one, which itself joins any other after a restart. */
  #peerOf(agent: SerfAgent): SerfAgent | null {
    const first = this.#agent('a')
    return agent === first ? ([...this.#agents.values()].find(one => one.child !== null) ?? null) : first
  }

  #start(agent: SerfAgent, peer = this.#peerOf(agent)): void {
    const { name, address, rpcPort } = agent
    const child = spawn(
      'serf',
      [
        'agent',
        '-node',
        name,
        '-bind',
        address,
        '-rpc-addr',
        `127.0.0.1:${rpcPort}`,
        '-log-level',
        'info',
        ...(peer === null ? [] : ['-join', peer.address])
      ],
      { stdio: ['ignore', 'pipe', 'ignore'], env: plainEnvironment() }
    )
    agent.child = child
    createInterface({ input: child.stdout }).on('line', line => {
      const event = eventOf(line)
      if (event !== null) this.tracker.received(name, event)
    })
  }

  async #connect(agent: SerfAgent): Promise<void> {
    agent.rpc = await until(`serf agent ${agent.name} to answer`, () => SerfRpc.connect(agent.rpcPort))
  }
}

/** Run `serf join` for a running agent. */
async function runJoin({ name, rpcPort }: SerfAgent, peer: SerfAgent): Promise<void> {
  const args = ['join', '-rpc-addr', `127.0.0.1:${rpcPort}`, peer.address]
  const child = spawn('serf', args, { stdio: 'ignore', env: plainEnvironment() })
  const [code] = await once(child, 'exit')
  if (code !== 0) throw new Error(`serf join exited with code ${code} for ${name}`)
}

const EVENT_TYPES: Readonly<Record<string, 'failed' | 'left' | 'joined'>> = {
  Failed: 'failed',
  Leave: 'left',
  Join: 'joined'
}

/** The event in a line of serf's log; null for other lines. */
function eventOf(line: string): TrackedEvent | null {
  const member = /serf: EventMember(Failed|Leave|Join): (\S+)/.exec(line)
  const type = EVENT_TYPES[member?.[1] ?? '']
  if (type !== undefined) return `${type} ${member?.[2]}`
  const event = /Received event: user-event: (\S+)/.exec(line)
  return event === null ? null : `event ${event[1]}`
}
