/** What the subjects of a calendar share: the date of the site, a server outside, and the steps that they take. */
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { monthOf } from '@hivemind/system'
import { get } from '../../rig/clients/steady-clients.ts'
import type { Site } from '../../rig/index.ts'
import type { Journal } from '../mixed/journal.ts'
import { type MachineSite, OUTSIDE_PORT, outsideOf } from '../mixed/site.ts'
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

/** The world around the site: it sets the clocks, and answers the requests of the nodes. */
export class World {
  readonly calendar: Calendar
  readonly site: MachineSite
  readonly journal: Journal
  readonly #handlers = new Map<string, Handler>()
  #offsetSeconds = 0

  constructor(site: MachineSite, calendar: Calendar, journal: Journal) {
    process.env['HIVEMIND_TEST_CLOCK_WAIT_MS'] = String(CLOCK_WAIT_MS)
    this.calendar = calendar
    this.site = site
    this.journal = journal
    const server = createServer((request, response) => {
      const [, name = '', operand = ''] = request.url?.split('/') ?? []
      text(request)
        .then(body => response.end(this.#handlers.get(name)?.(operand, body)))
        .catch(() => response.destroy())
    }).listen(OUTSIDE_PORT)
    site.cleanup.add(() => server.close().closeAllConnections())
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

  /** How far the clocks of the nodes are off, in seconds. */
  get clock(): string {
    return String(this.#offsetSeconds)
  }

  moveTo(atMs: number): void {
    this.#offsetSeconds = Math.ceil((atMs - Date.now()) / 1_000)
    for (const node of this.site.nodes.values()) node.setClock(this.clock)
  }

  /** Answer requests below a path of the server outside. @returns its URL */
  serve(name: string, handler: Handler): string {
    this.#handlers.set(name, handler)
    return `http://${outsideOf(this.site)}/${name}`
  }
}

/** Type a command, and note it in the timeline. @returns its output @throws when it fails */
export async function type({ site, journal }: World, line: string, ...more: readonly string[]): Promise<string> {
  const output = await site.a.run(line, ...more)
  journal.note(`typed: hivemind ${line}`)
  return output
}

export async function apply(world: World, app: string, file: object, ...options: readonly string[]): Promise<void> {
  const path = world.site.write(`${app}/compose.yaml`, JSON.stringify(file))
  await type(world, `apply --yes -p ${app} -f`, path, ...options)
}

/** What a command that only reads would print as JSON, without the cost of its process. */
export async function ask<Answer>(site: Site, name: string, ask: string, input: object = {}): Promise<Answer> {
  const request = { params: { name, ask }, query: { input: JSON.stringify(input) } }
  return (await site.a.client.call('role-look', request)).item.answer as Answer
}

/** A request over HTTPS, whose certificate is not judged here. @returns status and body */
export async function visit(site: Site, host: string, path = '/'): Promise<string> {
  const tls = { servername: host, ca: [], rejectUnauthorized: false }
  const signal = AbortSignal.timeout(ANSWER_MS)
  return await get({ ...tls, host: site.network.ip('a'), path, headers: { host }, signal })
}
