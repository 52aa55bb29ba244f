/**
 * An account at a provider with two servers and one reserved address, which it sends to one of them. It has the same
 * paths, bodies and errors as the APIs of DigitalOcean, Hetzner Cloud and Vultr.
 */

import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type FakedName, TOKEN } from './fake-provider.ts'

export const RESERVED = '203.0.113.10'
const SERVERS: Readonly<Record<string, number>> = { a: 11, b: 12 }

type Body = Readonly<Record<string, unknown>>
interface Answer {
  readonly status: number
  readonly body: unknown
}
const ok = (body: unknown, status = 200): Answer => ({ status, body })
const NOT_FOUND: Answer = { status: 404, body: { error: 'not found' } }

export class FakeAccount implements AsyncDisposable {
  readonly #provider: FakedName
  /** Id of the server that gets the traffic; null for none. */
  assigned: number | null = null
  /** Requests that change something. */
  readonly changes: string[] = []
  /** Whether actions fail after they were accepted. */
  failsActions = false
  /** The server of the action that is running. It ends when somebody asks for it. */
  #pending: number | null = null
  readonly #server = createServer((request, response) => {
    void this.#answer(request).then(({ status, body }) => {
      response.writeHead(status, { 'content-type': 'application/json' })
      response.end(status === 204 ? undefined : JSON.stringify(body))
    })
  })

  constructor(provider: FakedName) {
    this.#provider = provider
  }

  async listen(): Promise<this> {
    await new Promise<void>(resolve => this.#server.listen(0, '127.0.0.1', resolve))
    return this
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async #answer(request: IncomingMessage): Promise<Answer> {
    if (request.headers.authorization !== `Bearer ${TOKEN}`) return { status: 401, body: { error: 'unauthorized' } }
    const { pathname, searchParams } = new URL(request.url ?? '', this.url)
    let text = ''
    for await (const part of request) text += String(part)
    const body = (text === '' ? {} : JSON.parse(text)) as Body
    if (request.method === 'POST') this.changes.push(pathname)
    const name = searchParams.get('name') ?? searchParams.get('label') ?? ''
    const id = SERVERS[name]
    const call = `${request.method} ${pathname}`
    if (call === 'GET /actions/9') return this.#endAction()
    const isFirstPage = (searchParams.get('page') ?? searchParams.get('cursor') ?? '1') === '1'
    if (call === 'GET /floating_ips' && isFirstPage)
      return ok({ floating_ips: [{ id: 4, ip: '203.0.113.9', server: null }], meta: { pagination: { next_page: 2 } } })
    const other = { id: 'r-0', subnet: '203.0.113.9', instance_id: '' }
    if (call === 'GET /reserved-ips' && isFirstPage)
      return ok({ reserved_ips: [other], meta: { links: { next: '2' } } })
    if (this.#provider === 'digitalocean') return this.#digitalocean(call, id === undefined ? [] : [{ id, name }], body)
    if (this.#provider === 'hetzner') return this.#hetzner(call, id === undefined ? [] : [{ id, name }], body)
    return this.#vultr(call, id === undefined ? [] : [{ id: `i-${id}`, label: name }], body)
  }

  #endAction(): Answer {
    if (!this.failsActions) this.assigned = this.#pending
    const [done, failed] = this.#provider === 'hetzner' ? ['success', 'error'] : ['completed', 'errored']
    return ok({ action: { id: 9, status: this.failsActions ? failed : done } })
  }

  #digitalocean(call: string, droplets: readonly unknown[], { type, droplet_id: id }: Body): Answer {
    const droplet = this.assigned === null ? null : { id: this.assigned }
    if (call === 'GET /droplets') return ok({ droplets })
    if (call === `GET /reserved_ips/${RESERVED}`) return ok({ reserved_ip: { ip: RESERVED, droplet } })
    if (call !== `POST /reserved_ips/${RESERVED}/actions` || type !== 'assign') return NOT_FOUND
    this.#pending = id as number
    return ok({ action: { id: 9, status: 'in-progress' } }, 201)
  }

  #hetzner(call: string, servers: readonly unknown[], { server }: Body): Answer {
    if (call === 'GET /servers') return ok({ servers })
    const address = { id: 5, ip: RESERVED, server: this.assigned }
    if (call === 'GET /floating_ips') return ok({ floating_ips: [address], meta: { pagination: { next_page: null } } })
    if (call !== 'POST /floating_ips/5/actions/assign') return NOT_FOUND
    this.#pending = server as number
    return ok({ action: { id: 9, status: 'running' } }, 201)
  }

  #vultr(call: string, instances: readonly unknown[], { instance_id: id }: Body): Answer {
    const present = this.assigned === null ? '' : `i-${this.assigned}`
    if (call === 'GET /instances') return ok({ instances })
    const address = { id: 'r-1', subnet: RESERVED, instance_id: present }
    if (call === 'GET /reserved-ips') return ok({ reserved_ips: [address] })
    if (call === 'POST /reserved-ips/r-1/detach') this.assigned = null
    else if (call !== 'POST /reserved-ips/r-1/attach') return NOT_FOUND
    else if (this.assigned !== null) return { status: 400, body: { error: 'it is attached to another instance' } }
    else this.assigned = Number(String(id).slice(2))
    return { status: 204, body: null }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise(resolve => this.#server.close(resolve))
  }
}
