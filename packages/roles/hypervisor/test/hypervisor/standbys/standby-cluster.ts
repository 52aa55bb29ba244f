/** Hypervisors in processes of their own, with real btrfs and connections. The test writes their log. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ResourceRow } from '@hivemind/role'
import type { GuestPlace } from '../../../src/hypervisor/own-driver.ts'
import { volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { GUESTS, type GuestFact, MOVES } from '../../../src/shared/facts.ts'
import { volumeDefinition } from '../../../src/shared/volume.ts'
import { until } from '../../support/container-node.ts'
import { HOST } from '../../support/moving-node.ts'
import type { NodeOrder } from './standby-node.ts'

type Facts = Record<string, Record<string, unknown>>

export class StandbyCluster {
  readonly #directory = mkdtempSync(join(tmpdir(), 'hm-standbys-'))
  readonly #rows = new Map<string, ResourceRow>()
  readonly #processes = new Map<string, ChildProcess>()
  readonly #facts = new Map<string, Facts>()
  #counter = 0

  start(node: string): void {
    const cwd = join(this.#directory, node)
    mkdirSync(cwd, { recursive: true })
    const program = new URL('standby-node.ts', import.meta.url)
    const child = fork(program, [node], { cwd, execArgv: ['--conditions=hivemind-src'] })
    this.#processes.set(node, child)
    this.#facts.delete(node)
    child.on('message', (facts: string) => {
      if (this.#processes.get(node) !== child) return
      this.#facts.set(node, JSON.parse(facts))
      this.#publishFacts()
    })
    child.once('exit', () => this.#processes.delete(node))
    this.#publishFacts()
  }

  runs(node: string): boolean {
    return this.#processes.has(node)
  }
  order(node: string, order: NodeOrder): void {
    this.#processes.get(node)?.send(order, () => {})
  }

  async kill(node: string): Promise<void> {
    const child = this.#processes.get(node)
    if (child?.kill('SIGKILL') === true) await once(child, 'exit')
  }

  async stop(): Promise<void> {
    for (const node of this.#processes.keys()) await this.kill(node)
    await until(async () => !readFileSync('/proc/self/mounts', 'utf8').includes(this.#directory))
    rmSync(this.#directory, { recursive: true, maxRetries: 5 })
  }

  /** Let a node without a process publish these facts about itself. */
  publish(node: string, facts: Record<string, unknown>): void {
    this.#facts.set(node, { [MOVES]: facts })
    this.#publishFacts()
  }

  portOf(node: string): number {
    return Number(this.#facts.get(node)?.[MOVES]?.['port'])
  }

  factOf(id: string): Partial<GuestFact> {
    return this.#facts.get(this.#nodeOf(id))?.[GUESTS]?.[id] ?? {}
  }

  placeOf(id: string): Pick<GuestPlace, 'disks' | 'directory'> & { readonly file: string } {
    const home = join(this.#directory, this.#nodeOf(id))
    const disks = join(home, 'disks', id)
    return { disks, directory: join(home, 'guests', id), file: volumeFile({ disks }) }
  }

  /** Adds the fields to those that it has. The interval is a day, so only the test causes further transfers. */
  put(id: string, fields: object, parent = this.#nodeOf(id)): void {
    const fresh = { ...volumeDefinition(16), installed: true, install: 1, standbySeconds: 86_400 }
    const definition = { ...(this.#rows.get(id)?.definition ?? fresh), ...fields }
    const version = ++this.#counter
    this.#rows.set(id, { id, kind: 'vm', name: `volume.${id}`, parent, tags: {}, keys: [], version, definition })
    this.#publishFacts()
  }

  /** @returns whether all of them have answered it */
  orderHandover(...standbys: readonly string[]): () => boolean {
    const handover = String(++this.#counter)
    for (const id of standbys)
      this.put(id, { follows: { ...(this.#rows.get(id)?.definition['follows'] as object), handover } })
    return () => standbys.every(id => this.factOf(id).received?.handover === handover)
  }

  #nodeOf(id: string): string {
    return this.#rows.get(id)?.parent ?? ''
  }

  /** Changes that are made together arrive together. */
  #publishFacts(): void {
    queueMicrotask(() => this.#sendState())
  }

  #sendState(): void {
    const members = ['A', 'B', 'C'].map(id => ({ id, name: id, addresses: [`${HOST}:1`], reachable: true }))
    const feeds = [...this.#facts].map(([origin, { [MOVES]: facts = {} }]) => ({
      topic: MOVES,
      origin,
      boot: 1,
      seq: ++this.#counter,
      at: 0,
      facts
    }))
    const state = { members, feeds, resources: [...this.#rows.values()] }
    for (const node of this.#processes.keys()) this.order(node, { state })
  }
}
