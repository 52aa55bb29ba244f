/**
 * Fake APIs of DigitalOcean, Hetzner Cloud and Vultr on 127.0.0.1, after their published descriptions: they keep their
 * machines, answer in pages, check what they get, and fail when they are told to.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { AccountContext } from '../src/accounts.ts'
import { APIS, type Api, ATTACHED, type FakedName, type Machine, type Reply } from './fake-apis.ts'

export { ATTACHED, FAKED, type FakedName, KEY_ONLY_IMAGE, type Machine } from './fake-apis.ts'

export const TOKEN = 'a-test-token'

export class FakeProvider implements AsyncDisposable {
  readonly machines = new Map<string, Machine>()
  readonly requests: string[] = []
  /** Answers for the next requests, in place of the usual ones. `lost`: carry it out, and never answer. */
  readonly faults: Array<Reply | 'lost'> = []
  /** Such as `small in ams3`. */
  readonly soldOut = new Set<string>()
  /** Those whose order is accepted, and whose action fails then, as at Hetzner. */
  readonly soldOutLate = new Set<string>()
  /** Answers by path, in place of those of the API's catalogue. */
  readonly catalogue: Record<string, unknown> = {}
  /** Tags whose droplets the firewall protects. */
  readonly firewallTags: string[] = []
  readonly #tags = new Set<string>()
  /** Called before and after each request is carried out, such as `before POST`. The answer waits for it. */
  interrupt: (step: string) => Promise<void> = async () => {}
  /** Called when a machine was created or deleted. */
  changed: (machine: Machine, exists: boolean) => void = () => {}
  /** IDs of the machines that are off. */
  readonly off = new Set<string>()
  /** Called for a request to cut the power, which is answered at once. The machine is off when this resolves. */
  powerOff: (machine: Machine) => Promise<void> = async () => {}
  readonly #api: Api
  readonly #server = createServer((request, response) => void this.#serve(request, response))
  #ids = 100

  constructor(name: FakedName) {
    this.#api = APIS[name]
  }

  async listen(): Promise<this> {
    await new Promise<void>(resolve => this.#server.listen(0, '127.0.0.1', resolve))
    return this
  }

  /** Add a machine without labels, as an admin would by hand. @returns its ID */
  add(address?: string): string {
    const id = String(this.#ids++)
    this.machines.set(id, { id, body: { labels: {}, tags: [] }, address })
    return id
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/v1`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise(resolve => this.#server.close(resolve))
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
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

  #answer({ method, url = '', headers }: IncomingMessage, text: string): Reply {
    if (headers.authorization !== `Bearer ${TOKEN}`) return { status: 401, body: { error: 'unauthorized' } }
    const { pathname, searchParams } = new URL(url, this.url)
    const { path, order, page, created, deleted, catalogue, soldOut, refusal } = this.#api
    const listed = { ...catalogue(searchParams), ...this.catalogue }[pathname.slice('/v1'.length)]
    if (method === 'GET' && listed !== undefined) return { status: 200, body: listed }
    const call = `${method} ${pathname.slice('/v1'.length)}`
    const other = this.#answerPower(call, text) ?? this.#answerOther(call, text)
    if (other !== null) return other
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
    const refused = this.soldOut.has(offerOf(read.data)) ? soldOut : (refusal?.(read.data) ?? null)
    if (refused !== null) return refused
    const machine = { id: String(this.#ids++), body: read.data }
    this.machines.set(machine.id, machine)
    this.changed(machine, true)
    return created(machine)
  }

  #answerPower(call: string, text: string): Reply | null {
    const { path, show, powerOff } = this.#api
    const machine = this.machines.get(call.split('/')[2] ?? '')
    if (machine === undefined) return null
    if (call === `GET ${path}/${machine.id}`) return { status: 200, body: show(machine, this.off.has(machine.id)) }
    if (call !== `POST ${path}/${machine.id}${powerOff.path}` || text !== powerOff.body) return null
    void this.powerOff(machine).then(() => this.off.add(machine.id))
    return powerOff.reply
  }

  /** Actions of Hetzner, which have the id of their server, and tags of DigitalOcean. */
  #answerOther(call: string, text: string): Reply | null {
    const machine = this.machines.get(call.replace('GET /actions/', ''))
    if (machine !== undefined)
      return { status: 200, body: { action: { id: Number(machine.id), ...this.#finish(machine) } } }
    if (call === `GET /firewalls/${ATTACHED.firewall}`)
      return { status: 200, body: { firewall: { tags: this.firewallTags } } }
    if (call !== 'POST /tags' && call !== `POST /firewalls/${ATTACHED.firewall}/tags`) return null
    const { name, tags = [] } = JSON.parse(text) as { readonly name?: string; readonly tags?: readonly string[] }
    if (name !== undefined) this.#tags.add(name)
    if (!tags.every(tag => this.#tags.has(tag))) return { status: 422, body: { message: 'the tag does not exist' } }
    this.firewallTags.push(...tags)
    return { status: name === undefined ? 204 : 201 }
  }

  #finish(machine: Machine): object {
    if (!this.soldOutLate.has(offerOf(machine.body))) return { status: 'success' }
    this.machines.delete(machine.id)
    this.changed(machine, false)
    return { status: 'error', error: { code: 'resource_unavailable', message: 'error during placement' } }
  }
}

const offerOf = ({ size, server_type, plan, region, location }: Machine['body']): string =>
  `${size ?? server_type ?? plan} in ${region ?? location}`

/** The context of a role with an account at a fake. */
export const accountAt = (name: FakedName, { url }: { readonly url: string }, token = TOKEN): AccountContext => ({
  config: { providers: { [name]: { url } } },
  signal: new AbortController().signal,
  secret: async secret => (secret === `${name}-token` ? `${token}\n` : '')
})
