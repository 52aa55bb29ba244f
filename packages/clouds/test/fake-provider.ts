/**
 * Fake APIs of DigitalOcean, Hetzner Cloud and Vultr on 127.0.0.1, after their published descriptions: they keep their
 * machines, answer in pages, check what they get, and fail when they are told to.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import * as z from 'zod'
import type { AccountContext } from '../src/accounts.ts'

export const TOKEN = 'a-test-token'

export interface Machine { readonly id: string, readonly body: Readonly<Record<string, unknown>> }
interface Reply {
  readonly status: number
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
}
interface Api {
  readonly path: string
  readonly order: z.ZodType<Readonly<Record<string, unknown>>>
  readonly created: (machine: Machine) => Reply
  readonly page: (machines: readonly Machine[], query: URLSearchParams, self: string) => unknown
  readonly deleted: Reply
  /** Answers by path. In `ams3`, `small` costs 4.51 a month with all that is billed, and `large` 9.00. */
  readonly catalogue: (query: URLSearchParams) => Readonly<Record<string, unknown>>
  readonly soldOut: Reply
}

const text = z.string().min(1)
const hostname = z.string().regex(/^[a-z0-9][a-z0-9-]{0,61}[a-z0-9]$/)
const tags = z.array(z.string().regex(/^[\w:-]{1,255}$/))

/** The rows of a page, and the mark of the next one. */
function pageOf<Row> (
  rows: readonly Row[], query: URLSearchParams, max: number
): readonly [readonly Row[], number | null] {
  const size = Math.min(Number(query.get('per_page') ?? 20), max, 3) // Small pages, so that few machines fill several.
  const page = Number(query.get('page') ?? query.get('cursor') ?? 1)
  return [rows.slice((page - 1) * size, page * size), page * size < rows.length ? page + 1 : null]
}
const tagged = ({ body }: Machine, tag: string | null): boolean =>
  tag === null || (body['tags'] as readonly string[]).includes(tag)

const hetznerPrice = (location: string, monthly: string, hourly: string): object =>
  ({ location, price_monthly: { gross: monthly }, price_hourly: { gross: hourly } })

export const FAKED = ['digitalocean', 'hetzner', 'vultr'] as const
export type FakedName = typeof FAKED[number]

const APIS: Readonly<Record<FakedName, Api>> = {
  digitalocean: {
    path: '/droplets',
    order: z.strictObject({
      name: hostname, region: text, size: text, image: z.union([text, z.int()]), user_data: z.string().max(65_536), tags
    }),
    created: ({ id, body }) => ({ status: 202, body: { droplet: { ...body, id: Number(id), status: 'new' } } }),
    page (machines, query, self) {
      const [rows, next] = pageOf(machines.filter(one => tagged(one, query.get('tag_name'))), query, 200)
      const droplets = rows.map(({ id, body }) => ({ ...body, id: Number(id), status: 'active' }))
      const links = next === null ? {} : { pages: { next: `${self}?page=${next}` } }
      return { droplets, links, meta: { total: machines.length } }
    },
    deleted: { status: 204 },
    catalogue: query => ({
      '/sizes': query.get('page') === '2'
        ? { sizes: [{ slug: 'small', price_monthly: 4.51, regions: ['ams3', 'fsn1'] }], links: {} }
        : { sizes: [{ slug: 'large', price_monthly: 9, regions: ['ams3'] }], links: { pages: { next: '?page=2' } } },
      '/images/2136': { image: { id: 2136 } }
    }),
    soldOut: { status: 422, body: { id: 'unprocessable_entity', message: 'Size is not available in this region.' } }
  },
  hetzner: {
    path: '/servers',
    order: z.strictObject({
      name: hostname, location: text, server_type: text, image: text, user_data: z.string().max(32_768),
      labels: z.record(z.string(), z.string().regex(/^[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/))
    }),
    created: ({ id, body }) => ({
      status: 201,
      body: { server: { ...body, id: Number(id), status: 'initializing' }, action: { id: 1, status: 'running' } }
    }),
    page (machines, query) {
      const [key = '', value] = (query.get('label_selector') ?? '').split('==')
      const found = machines.filter(({ body }) => (body['labels'] as Readonly<Record<string, string>>)[key] === value)
      const [rows, next] = pageOf(found, query, 50)
      const servers = rows.map(({ id, body }) => ({ ...body, id: Number(id) }))
      return { servers, meta: { pagination: { next_page: next } } }
    },
    deleted: { status: 200, body: { action: { id: 2, status: 'running' } } },
    catalogue: query => ({
      '/pricing': { pricing: {
        server_types: [
          { name: 'small', prices: [hetznerPrice('fsn1', '3.49', '0.0056'), hetznerPrice('ams3', '4.01', '0.0050')] },
          { name: 'large', prices: [hetznerPrice('ams3', '8.5000', '0.0100')] }
        ],
        primary_ips: [{ type: 'ipv4', prices: ['fsn1', 'ams3'].map(at => hetznerPrice(at, '0.5000', '0.0007')) }]
      } },
      '/images': { images: query.get('name') === 'debian-12' ? [{ id: 2136 }] : [] },
      '/images/2136': { image: { id: 2136 } }
    }),
    soldOut: { status: 412, body: { error: { code: 'resource_unavailable', message: 'error during placement' } } }
  },
  vultr: {
    path: '/instances',
    order: z.strictObject({
      region: text, plan: text, label: text, hostname, tags, user_data: z.base64(), os_id: z.int().optional(),
      snapshot_id: text.optional()
    }),
    created: ({ id, body }) => ({ status: 202, body: { instance: { ...body, id, status: 'pending' } } }),
    page (machines, query) {
      const [rows, next] = pageOf(machines.filter(one => tagged(one, query.get('tag'))), query, 500)
      return {
        instances: rows.map(({ id, body }) => ({ ...body, id })),
        meta: { links: { next: next === null ? '' : String(next), prev: '' } }
      }
    },
    deleted: { status: 204 },
    catalogue: () => ({
      '/plans': { plans: [
        { id: 'small', monthly_cost: 3, locations: ['ams3', 'fsn1'], location_cost: { ams3: { monthly_cost: 4.51 } } },
        { id: 'large', monthly_cost: 9, locations: ['ams3'], location_cost: {} }
      ] },
      '/os': { os: [{ id: 2136 }] }
    }),
    soldOut: { status: 400, body: { error: 'The plan is not available in the selected region.', status: 400 } }
  }
}

export class FakeProvider implements AsyncDisposable {
  readonly machines = new Map<string, Machine>()
  readonly requests: string[] = []
  /** Answers for the next requests, in place of the usual ones. `lost`: carry it out, and never answer. */
  readonly faults: Array<Reply | 'lost'> = []
  /** Such as `small in ams3`. */
  readonly soldOut = new Set<string>()
  /** Called before and after each request is carried out, such as `before POST`. The answer waits for it. */
  interrupt: (step: string) => Promise<void> = async () => {}
  /** Called when a machine was created or deleted. */
  changed: (machine: Machine, exists: boolean) => void = () => {}
  readonly #api: Api
  readonly #server = createServer((request, response) => void this.#serve(request, response))
  #ids = 100

  constructor (name: FakedName) { this.#api = APIS[name] }

  async listen (): Promise<this> {
    await new Promise<void>(resolve => this.#server.listen(0, '127.0.0.1', resolve))
    return this
  }

  get url (): string { return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/v1` }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise(resolve => this.#server.close(resolve))
  }

  async #serve (request: IncomingMessage, response: ServerResponse): Promise<void> {
    let body = ''
    for await (const part of request) body += String(part)
    this.requests.push(`${request.method} ${request.url}`)
    const fault = this.faults.shift()
    await this.interrupt(`before ${request.method}`)
    const reply = fault === undefined || fault === 'lost' ? this.#answer(request, body) : fault
    await this.interrupt(`after ${request.method}`)
    if (fault === 'lost') return
    response.writeHead(reply.status, { 'content-type': 'application/json', ...reply.headers })
    response.end(reply.body === undefined ? '' : JSON.stringify(reply.body))
  }

  #answer ({ method, url = '', headers }: IncomingMessage, text: string): Reply {
    if (headers.authorization !== `Bearer ${TOKEN}`) return { status: 401, body: { error: 'unauthorized' } }
    const { pathname, searchParams } = new URL(url, this.url)
    const { path, order, page, created, deleted, catalogue, soldOut } = this.#api
    const listed = catalogue(searchParams)[pathname.slice('/v1'.length)]
    if (method === 'GET' && listed !== undefined) return { status: 200, body: listed }
    const id = pathname.slice(`/v1${path}/`.length)
    if (method === 'DELETE') {
      const machine = this.machines.get(id)
      if (machine === undefined) return { status: 404, body: { error: 'not found' } }
      this.machines.delete(id)
      this.changed(machine, false)
      return deleted
    }
    if (pathname !== `/v1${path}`) return { status: 404, body: { error: `no route ${pathname}` } }
    if (method === 'GET') return { status: 200, body: page([...this.machines.values()], searchParams, this.url + path) }
    const read = order.safeParse(JSON.parse(text))
    if (!read.success) return { status: 422, body: { error: read.error.message } }
    const { size, server_type, plan, region, location } = read.data
    if (this.soldOut.has(`${size ?? server_type ?? plan} in ${region ?? location}`)) return soldOut
    const machine = { id: String(this.#ids++), body: read.data }
    this.machines.set(machine.id, machine)
    this.changed(machine, true)
    return created(machine)
  }
}

/** The context of a role with an account at a fake. */
export const accountAt = (name: FakedName, { url }: { readonly url: string }, token = TOKEN): AccountContext => ({
  config: { providers: { [name]: { url } } }, signal: new AbortController().signal,
  secret: async secret => secret === `${name}-token` ? `${token}\n` : ''
})
