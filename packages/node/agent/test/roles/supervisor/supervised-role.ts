/**
 * A real `RoleSupervisor` with real `RoleProcess` objects, on a clock that the test moves. Only the child processes are
 * stand-ins: the test speaks for them. They have no pid, so nothing is signalled and no watchdog starts.
 *
 * A file that uses this replaces `spawn` and the timers, so it needs a process of its own.
 */

import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Duplex, PassThrough } from 'node:stream'
import { mock } from 'node:test'
import { index, nodeId, wallMs } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import { defineRole } from '@hivemind/role'
import { bootMs, type FromAgent, type FromRole, PROTOCOL } from '@hivemind/role/protocol'
import { replaceFile } from '@hivemind/system'
import type { Test } from 'tap'
import * as z from 'zod'
import { NO_NAT } from '../../../src/addresses/nat-table.ts'
import { CheckedWrites } from '../../../src/roles/inspection/checked-writes.ts'
import type { NodeServices } from '../../../src/roles/process/node-services.ts'
import type { DesiredState } from '../../../src/roles/process/state-updates.ts'
import type { RoleSupervisorOptions } from '../../../src/roles/supervision/role-messages.ts'
import { RoleSupervisor } from '../../../src/roles/supervision/role-supervisor.ts'
import { MemoryLog } from '../consumers/memory-log.ts'

export const QUIET_MS = 10_000
/** Leases are counted by the clock of the system, which the tests do not move. */
export const LONG_LEASE_MS = bootMs() + 86_400_000
export const { manifest: MANIFEST } = defineRole({
  name: 'ledger',
  version: '1.0.0',
  holders: 'one',
  config: z.object({}),
  select: () => null,
  reconcile() {}
})

export const settle = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

export class Child extends EventEmitter {
  readonly #messages: FromAgent[] = []
  readonly stdout = new PassThrough()
  readonly stderr = new PassThrough()
  #text = ''
  readonly #pipe = new Duplex({
    read() {},
    write: (chunk: Buffer, _encoding, done) => {
      const lines = (this.#text + chunk.toString()).split('\n')
      this.#text = lines.pop() ?? ''
      for (const line of lines) this.#receive(JSON.parse(line) as FromAgent)
      done()
    }
  })

  readonly stdio = [null, this.stdout, this.stderr, this.#pipe]
  /** A killed child still runs until the test calls `exit`. */
  isKilled = false

  kill(): void {
    this.isKilled = true
  }

  #receive(message: FromAgent): void {
    if (message.type === 'ping') void this.say({ type: 'pong', id: message.id, rssBytes: 0 })
    else this.#messages.push(message)
  }

  /** The messages of one type that it has received. */
  got<Type extends FromAgent['type']>(type: Type): Array<FromAgent & { type: Type }> {
    return this.#messages.filter((message): message is FromAgent & { type: Type } => message.type === type)
  }

  async say(message: FromRole): Promise<void> {
    this.#pipe.push(`${JSON.stringify(message)}\n`)
    await settle()
  }

  async hello(more: Partial<FromRole & { type: 'hello' }> = {}): Promise<void> {
    await this.say({ type: 'hello', protocol: PROTOCOL, manifest: MANIFEST, config: {}, rssBytes: 0, ...more })
  }

  async reconciled(): Promise<void> {
    await this.say({ type: 'reconciled', index: 1, ready: true })
  }

  /** Answer the last ask. */
  async answer(value: unknown): Promise<void> {
    await this.say({ type: 'answered', id: this.got('ask').at(-1)?.id ?? 0, value, refusal: null })
  }

  async exit(): Promise<void> {
    this.emit('exit', this.isKilled ? null : 1, this.isKilled ? 'SIGKILL' : null)
    await settle()
  }
}

/** @returns the children, in the order of their starts */
function replaceSystem(t: Test): readonly Child[] {
  const children: Child[] = []
  mock.method(childProcess, 'spawn', () => children[children.push(new Child()) - 1])
  syncBuiltinESMExports()
  mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'], now: 1_000_000 })
  performance.now = () => Date.now() // A mock would record the stack of each call.
  t.teardown(() => {
    mock.reset()
    Reflect.deleteProperty(performance, 'now')
  })
  return children
}

/** Supervise the role `ledger`, which this node holds under the fence 7 unless `first` says otherwise. */
export function supervise(t: Test, first: Partial<DesiredState> = {}, settings: Partial<Role> = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'supervised-'))
  const settingsFile = join(directory, 'settings')
  t.teardown(async () => {
    await replaceFile(settingsFile, '') // Waits for the writes of the supervisor, which the directory must outlast.
    rmSync(directory, { recursive: true })
  })
  const children = replaceSystem(t)
  const log = new MemoryLog(true)
  const begun: number[] = []
  const records = { areSaved: (_onReady: () => void) => true }
  const published: unknown[] = []
  const node = {
    self: { id: nodeId('a'), name: 'a' },
    dataDirectory: directory,
    control: () => log.control,
    events: log,
    appliedIndex: log.applied,
    degraded: () => false,
    votersShortOfSpace: () => [],
    stateAge: () => ({ ms: 0, behind: false }),
    log: { info() {}, warn() {} },
    now: () => wallMs(Date.now()),
    request: async () => ({ type: 'proposed', results: [] })
  } as unknown as NodeServices
  const options: RoleSupervisorOptions = {
    ...node,
    checkedWrites: new CheckedWrites({ ...node, checkResource: async () => null }),
    main: 'unused',
    directory,
    quietMs: QUIET_MS,
    topics: () => new Map(),
    settingsFile,
    limitsFile: join(directory, 'limits'),
    locate: () => directory,
    prepare: async () => ({ path: directory, account: null }),
    mayBegin: (_role, fence, onReady) => {
      begun.push(fence)
      return records.areSaved(onReady)
    },
    publish: (_topic, facts) => {
      published.push(facts)
    },
    observe: seen => {
      published.push(seen)
      return null
    },
    answer: () => new Promise(() => {})
  }
  const role = { ...log.control.roles.get('ledger'), version: '1.0.0', consumes: undefined, ...settings } as Role
  let desired: DesiredState = {
    role,
    fence: index(7),
    leaseMs: LONG_LEASE_MS,
    degraded: false,
    behindNat: NO_NAT,
    resolved: new Map(),
    control: log.control,
    ...first
  }
  const supervisor = new RoleSupervisor(node, options, desired)
  const update = (changes: Partial<DesiredState> = {}): void => {
    desired = { ...desired, ...changes }
    supervisor.update(desired)
  }
  const child = (): Child => children.at(-1) as Child
  return {
    supervisor,
    children,
    child,
    log,
    begun,
    records,
    published,
    update,
    state: () => supervisor.localStatus(true).state,
    revise: () => update({ role: { ...desired.role, revision: desired.role.revision + 1 } }),
    /** Let the newest process load its code and reconcile. */
    async ready(hello?: Parameters<Child['hello']>[0]): Promise<Child> {
      await child().hello(hello)
      await child().reconciled()
      return child()
    },
    /** Let time pass, with a round of the agent in each second. */
    async pass(ms: number): Promise<void> {
      for (let left = ms; left > 0; left -= 1_000) {
        mock.timers.tick(Math.min(left, 1_000))
        update()
        await settle()
      }
    }
  }
}

export type Supervised = ReturnType<typeof supervise>
