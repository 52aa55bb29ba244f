/**
 * Each balancer must give each client a valid certificate. One host has only ordered ones. Another has moved in with an
 * imported one, which the cluster must replace. The third has no route, so a person must import its next one.
 */
import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:tls'
import { PRIVATE } from '../../mixed/site.ts'
import { NODES } from '../../mixed/steps.ts'
import { ROUTE } from '../../mixed/workload.ts'
import { Authority, LIFETIME_DAYS } from '../authority.ts'
import { DAY_MS, dayOf } from '../dates.ts'
import { ANSWER_MS, type Subject, type, type World } from '../world.ts'
import type { Expiring, Person } from './person.ts'

export const MOVED_HOST = 'moved.test'
const MANUAL_HOST = 'mail.test'

export class Certificates implements Subject {
  readonly #world: World
  readonly #person: Person
  readonly #authority: Authority

  constructor(world: World, person: Person) {
    this.#world = world
    this.#person = person
    this.#authority = new Authority(world)
  }

  async setUp(): Promise<void> {
    const { expiryMs } = this.#world.calendar
    await type(this.#world, 'role enable certificates --config', JSON.stringify(await this.#authority.start()))
    await this.#import(MOVED_HOST, expiryMs)
    this.#person.owns(await this.#import(MANUAL_HOST, expiryMs))
  }

  async *complaints(): AsyncIterable<string> {
    for (const host of [ROUTE, MOVED_HOST, MANUAL_HOST]) {
      for (const node of NODES) {
        const flaw = this.#flawOf(await this.#shakeHands(node, host), host)
        if (flaw !== null) yield `the certificate of ${host} at ${node} ${flaw}`
      }
    }
  }

  #flawOf(certificate: X509Certificate | undefined, host: string): string | null {
    if (certificate?.checkHost(host) === undefined) return 'is for another host'
    if (!certificate.verify(this.#authority.root.publicKey)) return 'is not from the CA'
    const { now } = this.#world
    const endMs = certificate.validToDate.getTime()
    if (now < certificate.validFromDate.getTime()) return 'is not valid yet'
    if (now >= endMs) return `has expired on ${dayOf(endMs)}`
    return null
  }

  /** TLS would check the dates by the true time, so `#flawOf` does the client's checks. */
  async #shakeHands(node: string, servername: string): Promise<X509Certificate | undefined> {
    const host = this.#world.site.network.ip(node)
    const socket = connect({ host, port: 443, servername, rejectUnauthorized: false })
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(ANSWER_MS) })
      return socket.getPeerX509Certificate()
    } finally {
      socket.destroy()
    }
  }

  async #import(host: string, expiresMs: number): Promise<Expiring> {
    const world = this.#world
    const { key, cert } = this.#authority.issue(`DNS:${host}`, expiresMs - LIFETIME_DAYS * DAY_MS)
    const chainFile = world.site.write('own.crt', cert)
    const keyFile = world.site.write('own.key', key, PRIVATE)
    await type(world, 'certificate import', chainFile, '--key', keyFile)
    return { name: host, expiresMs, renew: () => this.#import(host, world.now + (LIFETIME_DAYS - 1) * DAY_MS) }
  }
}
