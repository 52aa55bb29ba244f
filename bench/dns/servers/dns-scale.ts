/** Runs the name server as a role process, and sends it generated state over the protocol of the agent. */
import { spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { fileURLToPath } from 'node:url'
import {
  type FeedRow,
  type FromAgent,
  type MemberRow,
  NdjsonStream,
  type ResourceRow,
  ROLE_LINE_MAX,
  ROWS_MAX,
  readFromRole
} from '@hivemind/role/protocol'
import { freePort } from '../../../test/rig/ports.ts'
import { cpuMs, residentBytes } from '../../measure/processes.ts'

export interface DnsScale {
  readonly mb: number
  readonly startMs: number
  /** Time until a change is answered, p95. */
  readonly changeMs: number
  readonly changeCpuMs: number
}

/** As the agent limits the heap of a role. */
const HEAP = ['--max-old-space-size=256', '--max-semi-space-size=4']

interface Rows {
  readonly members?: readonly MemberRow[]
  readonly resources?: readonly ResourceRow[]
  readonly feeds?: readonly FeedRow[]
}
/** State by number: the rows at the start, and a change after which a name has another address. */
export interface ScaleRows {
  readonly all: Rows
  readonly change: (nth: number) => Rows & { readonly name: string; readonly address: string }
}

const ZONE = 'hive.test'
const record = (at: number, version: number): ResourceRow => ({
  id: `01JFQ2Z0000000000000${at}`,
  kind: 'dns-record',
  name: `A.r${at}.${ZONE}`,
  tags: {},
  parent: '',
  keys: [],
  version,
  definition: { name: `r${at}.${ZONE}`, type: 'A', values: [`10.${version}.${(at >> 8) & 255}.${at & 255}`] }
})
export const recordRows = (count: number): ScaleRows => ({
  all: { resources: Array.from({ length: count }, (_, at) => record(at, 1)) },
  change: nth => {
    const at = (nth * 7_919) % count
    return { resources: [record(at, 2)], name: `r${at}.${ZONE}`, address: `10.2.${(at >> 8) & 255}.${at & 255}` }
  }
})

const services = (at: number, seq: number, address: string | null): FeedRow => ({
  topic: 'services',
  origin: `M${at}`,
  boot: 1,
  seq,
  at: 0,
  facts: Object.fromEntries(
    Array.from({ length: 10 }, (_, nth) => [
      `service/s${nth}`,
      {
        port: 8_000 + nth,
        protocol: 'tcp',
        tags: [],
        health: 'passing',
        ...(nth === 0 && address !== null ? { address } : {})
      }
    ])
  )
})
/** All nodes have the same services, which is the hardest case. */
export const nodeRows = (count: number): ScaleRows => ({
  all: {
    members: Array.from({ length: count }, (_, at) => ({
      id: `M${at}`,
      name: `h${at}`,
      reachable: true,
      publishes: ['services'],
      addresses: [`10.1.${at >> 8}.${at & 255}:7946`]
    })),
    feeds: Array.from({ length: count }, (_, at) => services(at, 1, null))
  },
  change: nth => {
    const at = 1 + ((nth * 7_919) % (count - 1))
    const address = `10.2.${at >> 8}.${at & 255}`
    return { feeds: [services(at, 2, address)], name: `h${at}.s0.service.${ZONE}`, address }
  }
})

export async function measureScale({ all, change }: ScaleRows, changes: number): Promise<DnsScale> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-bench-dns-'))
  const port = await freePort()
  const startedAt = performance.now()
  const main = fileURLToPath(import.meta.resolve('@hivemind/role/bundled'))
  const child = spawn(process.execPath, [...process.execArgv, ...HEAP, main], {
    cwd: directory,
    stdio: ['ignore', 'inherit', 'inherit', 'pipe']
  })
  const pid = child.pid ?? 0
  try {
    const role = new RoleConnection(child.stdio[3] as unknown as Duplex)
    role.send({
      type: 'begin',
      path: fileURLToPath(import.meta.resolve('@hivemind/role-dns')),
      self: { id: 'M0', name: 'h0' },
      config: { zone: ZONE, listen: `127.0.0.1:${port}`, responsesPerSecond: 0 }
    })
    await role.next('hello')
    role.update(all)
    await role.next('reconciled')
    const startMs = performance.now() - startedAt
    const cpuBefore = cpuMs(pid)
    const times: number[] = []
    for (let nth = 0; nth < changes; nth++) times.push(await measureChange(role, port, change(nth)))
    const changeMs = times.sort((one, other) => one - other)[Math.floor(changes * 0.95)] ?? 0
    return { startMs, mb: residentBytes(pid) / 1e6, changeMs, changeCpuMs: (cpuMs(pid) - cpuBefore) / changes }
  } finally {
    const ended = once(child, 'exit')
    if (child.kill('SIGKILL')) await ended
    rmSync(directory, { recursive: true, force: true })
  }
}

/** @returns milliseconds until a change is answered */
async function measureChange(
  role: RoleConnection,
  port: number,
  { name, address, ...rows }: ReturnType<ScaleRows['change']>
): Promise<number> {
  const resolver = new Resolver({ timeout: 1_000, tries: 3 })
  resolver.setServers([`127.0.0.1:${port}`])
  const startedAt = performance.now()
  role.update(rows)
  while (!(await resolver.resolve4(name)).includes(address)) await new Promise(resolve => setTimeout(resolve, 1))
  return performance.now() - startedAt
}

class RoleConnection {
  readonly #lines: NdjsonStream
  #index = 1
  #received: (type: string) => void = () => {}

  constructor(stream: Duplex) {
    this.#lines = new NdjsonStream({
      stream,
      lineMax: ROLE_LINE_MAX,
      read: value => {
        const message = readFromRole(value)
        if (message?.type === 'unfit' || message?.type === 'failed') throw new Error(JSON.stringify(message))
        this.#received(message?.type ?? '')
      },
      broken: reason => {
        throw new Error(reason)
      }
    })
  }

  send(message: FromAgent): void {
    this.#lines.write(message)
  }

  /** Resolves with the next message of a type. */
  async next(type: string): Promise<void> {
    await new Promise<void>(resolve => {
      this.#received = found => {
        if (found === type) resolve()
      }
    })
  }

  /** Send rows, and that they are complete. */
  update({ members = [], resources = [], feeds = [] }: Rows): void {
    for (let at = 0; at < Math.max(members.length, resources.length, feeds.length); at += ROWS_MAX) {
      const part = <Row>(rows: readonly Row[]): Row[] => rows.slice(at, at + ROWS_MAX)
      const message = {
        type: 'rows',
        members: { put: part(members), drop: [] },
        resources: { put: part(resources), drop: [] },
        feeds: { put: part(feeds), drop: [] }
      }
      this.send(message as unknown as FromAgent)
    }
    this.send({ type: 'now', index: ++this.#index, fence: 1, degraded: false })
  }
}
