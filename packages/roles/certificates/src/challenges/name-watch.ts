/** Looks up the names whose first order the CA has refused, so that they are ordered as soon as they move. */
import type { Resolver } from 'node:dns/promises'
import { awaitsArrival, type Certificate } from '../certificate.ts'
import { type CertificatesContext, change } from '../store.ts'
import { afterLookup, placeOf } from './arrival.ts'
import { isMissing, openResolver } from './delegation.ts'

export const LOOKUP_MS = 15_000
/** A move counts after so many equal answers in a row, because resolvers disagree while a change spreads. */
const STEADY_LOOKUPS = 4
/** The most certificates whose names are looked up at a time. */
const LOOKUPS_MAX = 32

export class NameWatch {
  /** By the id of the certificate. */
  readonly #seen = new Map<string, { readonly place: string; readonly times: number }>()

  async check(context: CertificatesContext): Promise<void> {
    const waiting = context.config.agreed ? context.view.certificates.filter(awaitsArrival) : []
    const ids = new Set(waiting.map(({ id }) => id))
    for (const id of this.#seen.keys()) if (!ids.has(id)) this.#seen.delete(id)
    for (let at = 0; at < waiting.length; at += LOOKUPS_MAX) {
      const resolver = openResolver(context.config.resolvers)
      const batch = waiting.slice(at, at + LOOKUPS_MAX)
      await Promise.all(batch.map(async one => await this.#follow(one, resolver, context)))
    }
  }

  async #follow(certificate: Certificate, resolver: Resolver, context: CertificatesContext): Promise<void> {
    const { id, name, names, tags } = certificate
    const answers = await Promise.all(names.map(async host => await addressesOf(host, resolver))).catch(() => null)
    if (answers === null) return
    const place = placeOf(
      answers,
      context.view.balancers.flatMap(({ addresses }) => addresses)
    )
    const last = this.#seen.get(id)
    const times = last?.place === place ? last.times + 1 : 1
    this.#seen.set(id, { place, times })
    const isFirst = tags['dns'] === undefined
    if ((!isFirst && times < STEADY_LOOKUPS) || afterLookup(certificate, place, Date.now()) === null) return
    const reason = `its names lead to ${answers.flat().slice(0, 3).join(', ') || 'no address'}`
    await change(
      certificate,
      context,
      present => (present.fingerprint === '' ? (afterLookup(present, place, Date.now()) ?? {}) : {}),
      { reason }
    ).catch((error: Error) => context.log('warn', `certificate ${name}: ${error.message}`))
  }
}

/** @throws if the resolver cannot tell */
async function addressesOf(host: string, resolver: Resolver): Promise<readonly string[]> {
  const none = (error: unknown): string[] => {
    if (isMissing(error)) return []
    throw error
  }
  return (await Promise.all([resolver.resolve4(host).catch(none), resolver.resolve6(host).catch(none)])).flat()
}
