/** What the subjects of a calendar share: the machines of the mixed run, their date, and a server outside. */
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import type { Client } from '@hivemind/api'
import { monthOf } from '@hivemind/system'
import type { Cleanup } from '../../rig/cleanup.ts'
import { get } from '../../rig/clients/steady-clients.ts'
import { Cluster, OUTSIDE_PORT, OWN } from '../mixed/cluster.ts'
import type { Journal } from '../mixed/journal.ts'
import { NODES } from '../mixed/steps.ts'
import type { Calendar, Stop } from './dates.ts'

/** A feature that depends on the date, with its clients and with what they expect. */
export interface Subject {
  /** What is wrong now. The cluster has settled when no subject complains. */
  complaints: () => AsyncIterable<string>
  /** What the clients do once at each stop, after the cluster has settled. @throws if they fail */
  use?: (stop: Stop) => Promise<void>
  /** A check after the last stop. @throws if it fails */
  finish?: () => Promise<void>
}

/** Each machine of the pool gets a host that no other has had. */
export const POOL_HOSTS = ['m1', 'm2', 'm3', 'm4', 'm5', 'm6']
export const ANSWER_MS = 10_000
/** The agents still doubt each step for a moment, in which the two clocks of a role differ. */
const CLOCK_WAIT_MS = 1_000

/** @param operand - the second part of the path */
type Handler = (operand: string, body: string) => string | Buffer | undefined

export class Site {
  readonly calendar: Calendar
  readonly cleanup: Cleanup
  readonly cluster: Cluster
  readonly journal: Journal
  readonly #handlers = new Map<string, Handler>()
  #offsetSeconds = 0

  constructor(cleanup: Cleanup, folder: string, calendar: Calendar, journal: Journal) {
    process.env['HIVEMIND_TEST_CLOCK_WAIT_MS'] = String(CLOCK_WAIT_MS)
    this.calendar = calendar
    this.cleanup = cleanup
    this.cluster = new Cluster(cleanup, folder, undefined, POOL_HOSTS)
    this.journal = journal
    const server = createServer((request, response) => {
      const [, name = '', operand = ''] = request.url?.split('/') ?? []
      text(request)
        .then(body => response.end(this.#handlers.get(name)?.(operand, body)))
        .catch(() => response.destroy())
    }).listen(OUTSIDE_PORT)
    cleanup.add(() => {
      server.close().closeAllConnections()
      this.cluster.network.killProcesses([OWN])
    })
    this.moveTo(calendar.startMs)
  }

  /** The time of the nodes, by which clients and servers go too. The clock of this machine is never changed. */
  get now(): number {
    return Date.now() + this.#offsetSeconds * 1_000
  }

  /** From the start up to the present one. */
  get months(): ReadonlySet<string> {
    return new Set(this.calendar.stops.map(({ atMs }) => monthOf(Math.min(atMs, this.now))))
  }

  get client(): Client {
    return this.cluster.machine(NODES[0]).client
  }

  moveTo(atMs: number): void {
    this.#offsetSeconds = Math.ceil((atMs - Date.now()) / 1_000)
    this.cluster.setClocks(this.#offsetSeconds)
  }

  /** Answer requests below a path of the server outside. @returns its URL */
  serve(name: string, handler: Handler): string {
    this.#handlers.set(name, handler)
    return `http://${this.cluster.outside}/${name}`
  }

  /** @returns its output @throws when it fails */
  async type(line: string, ...more: readonly string[]): Promise<string> {
    const output = await this.cluster.prepare(NODES[0], line, ...more)
    this.journal.note(`typed: hivemind ${line}`)
    return output
  }

  /** What a command that only reads would print as JSON, without the cost of its process. */
  async ask<Answer>(name: string, ask: string, input: object = {}): Promise<Answer> {
    const request = { params: { name, ask }, query: { input: JSON.stringify(input) } }
    return (await this.client.call('role-look', request)).item.answer as Answer
  }

  /** A request over HTTPS, whose certificate is not judged here. @returns status and body */
  async visit(host: string, path = '/'): Promise<string> {
    const tls = { servername: host, ca: [], rejectUnauthorized: false }
    const signal = AbortSignal.timeout(ANSWER_MS)
    return await get({ ...tls, host: this.cluster.network.ip(NODES[0]), path, headers: { host }, signal })
  }

  async apply(app: string, file: object, ...options: readonly string[]): Promise<void> {
    const path = this.cluster.write(`${app}/compose.yaml`, JSON.stringify(file))
    await this.type(`apply --yes -p ${app}`, '-f', path, ...options)
  }
}
