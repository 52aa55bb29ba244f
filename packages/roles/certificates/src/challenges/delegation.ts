/** Where the CA looks for the TXT records of a wildcard: in a zone of ours, or behind a CNAME to one. Queries DNS. */
import { Resolver } from 'node:dns/promises'
import { CHALLENGE_LABEL } from '@hivemind/contracts'
import { type Certificate, isPrivate, wildcardBases } from '../certificate.ts'
import type { Config } from '../config.ts'
import type { NameServer } from '../view.ts'

const ALIASES_MAX = 8
const QUERY = { timeout: 2_000, tries: 2 }

/** The name of the TXT records, by the base name of each wildcard. */
export type RecordNames = ReadonlyMap<string, string>

const isWithin = (name: string, zones: readonly string[]): boolean =>
  zones.some(zone => name === zone || name.endsWith(`.${zone}`))

/** The zones that all name servers have. A server that is still starting is ignored. */
export function sharedZones(servers: readonly NameServer[]): readonly string[] {
  const [first = [], ...others] = servers.flatMap(({ zones }) => (zones === null ? [] : [zones]))
  return first.filter(zone => others.every(zones => zones.includes(zone)))
}

/** The CNAME that delegates a challenge to our name servers. It prefers a zone that a public CA can see. */
function aliasRecord(base: string, zones: readonly string[]): string {
  const zone = zones.find(one => !isPrivate(`.${one}`)) ?? zones[0]
  const target = `${base}.${CHALLENGE_LABEL}.${zone}`
  return `${CHALLENGE_LABEL}.${base}. CNAME ${target.length <= 253 ? target : `${CHALLENGE_LABEL}.${zone}`}.`
}

/** The records that a certificate needs in zones of others. */
export function aliasRecords({ source, names }: Certificate, zones: readonly string[]): readonly string[] {
  if (source !== 'acme' || zones.length === 0) return []
  return wildcardBases(names)
    .filter(base => !isWithin(`${CHALLENGE_LABEL}.${base}`, zones))
    .map(base => aliasRecord(base, zones))
}

/** @returns the names, or what somebody must do before the CA can check the wildcards */
export async function findRecordNames(
  names: readonly string[],
  zones: readonly string[],
  { resolvers }: Pick<Config, 'resolvers'>
): Promise<RecordNames | string> {
  const found = new Map<string, string>()
  for (const base of wildcardBases(names)) {
    if (zones.length === 0)
      return `the CA checks *.${base} by DNS: run the role dns with a zone that the CA can see, or import a certificate`
    const name = `${CHALLENGE_LABEL}.${base}`
    const { target, failure } = await followAliases(name, resolvers)
    if (isWithin(target, zones) && target.split('.').includes(CHALLENGE_LABEL)) found.set(base, target)
    else if (isWithin(name, zones))
      found.set(base, name) // Its alias may only come from a wildcard record.
    else {
      const seen =
        target !== name
          ? `is a CNAME to ${target}`
          : failure === null
            ? 'has no CNAME'
            : `cannot be looked up (${failure})`
      return `${name} ${seen}; it needs this record: ${aliasRecord(base, zones)}`
    }
  }
  return found
}

export function openResolver(servers: Config['resolvers']): Resolver {
  const resolver = new Resolver(QUERY)
  if (servers !== undefined) resolver.setServers(servers)
  return resolver
}

/** Whether a lookup has failed because there is no such record. */
export const isMissing = (error: unknown): boolean =>
  ['ENODATA', 'ENOTFOUND'].includes((error as NodeJS.ErrnoException).code ?? '')

/** @returns the last name that is found, and the code of an error that may hide more */
async function followAliases(
  name: string,
  servers: Config['resolvers']
): Promise<{ readonly target: string; readonly failure: string | null }> {
  const resolver = openResolver(servers)
  let target = name
  try {
    for (let aliases = 0; aliases < ALIASES_MAX; aliases++) {
      const [next] = await resolver.resolveCname(target)
      if (next === undefined) break
      target = next.toLowerCase()
    }
  } catch (error) {
    const { code = 'unknown' } = error as NodeJS.ErrnoException
    if (!isMissing(error)) return { target, failure: code }
  }
  return { target, failure: null }
}
