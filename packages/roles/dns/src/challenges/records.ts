/**
 * The TXT records that answer DNS-01 challenges (RFC 8555 8.4). They come from the field `challenges` of certificates,
 * so the role `certificates` needs no right to write records, and they never change the answer for another name.
 */
import { CERTIFICATE, CHALLENGE_LABEL, type ChallengeRecord, pickFields, readRows } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { TYPE } from '../wire/constants.ts'
import { keyOf, type Name, nameText, parseName } from '../wire/name.ts'
import { txtRdata } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import type { ZoneBuilder } from '../zone/builder.ts'
import { closestZone, lookUp } from '../zone/zone.ts'

const CHALLENGES = pickFields(CERTIFICATE, 'challenges')
/** The TTL is short, because the next order of a certificate has other values at the same name. */
const TTL_SECONDS = 1
/** The role `certificates` asks for 15 minutes; the rest is for clocks that differ. */
const LIFE_MS_MAX = 20 * 60_000

interface Challenge {
  /** Log index of the change of its certificate. */
  readonly index: number
  readonly untilMs: number
  readonly records: readonly ChallengeRecord[]
}

export interface PlacedChallenge extends Challenge {
  /** Why its records are left out; null if they are in the zones. */
  readonly refusal: string | null
}

export class ChallengeRecords {
  readonly #builder: ZoneBuilder
  readonly #placed = new Map<string, PlacedChallenge>()
  /** What has changed since `place`, by the id of the certificate. */
  readonly #changed = new Map<string, Challenge | null>()

  constructor(builder: ZoneBuilder) {
    this.#builder = builder
  }

  /** By the id of the certificate. */
  get placed(): ReadonlyMap<string, PlacedChallenge> {
    return this.#placed
  }

  /** When `place` must run again; null for never. */
  get firstEnd(): number | null {
    return this.#placed.size === 0 ? null : Math.min(...Array.from(this.#placed.values(), ({ untilMs }) => untilMs))
  }

  put(row: ResourceRow): void {
    const found = readRows(CHALLENGES, [row])[0]?.definition.challenges
    if (found === undefined) return this.drop(row.id)
    this.#changed.set(row.id, {
      index: row.changedIndex ?? 0,
      untilMs: Date.parse(found.until),
      records: found.records
    })
  }

  drop(id: string): void {
    if (this.#placed.has(id)) this.#changed.set(id, null)
    else this.#changed.delete(id)
  }

  /**
   * Give the changes to the builder, which must have committed all others. Records also end by themselves, in case no
   * node holds the role `certificates` any more.
   *
   * @returns whether there were any
   */
  place(now: number): boolean {
    for (const [id, { untilMs }] of this.#placed) if (untilMs <= now && !this.#changed.has(id)) this.drop(id)
    const changes = [...this.#changed]
    this.#changed.clear()
    for (const [id, challenge] of changes) {
      this.#builder.set(id, null)
      this.#placed.delete(id)
      if (challenge === null || !(challenge.untilMs > now && challenge.untilMs <= now + LIFE_MS_MAX)) continue
      const sets = setsOf(challenge.records)
      const refusal = sets.map(set => this.#refusalOf(set)).find(found => found !== null) ?? null
      if (refusal === null) this.#builder.set(id, { sets, problems: [] })
      this.#placed.set(id, { ...challenge, refusal })
    }
    return changes.length > 0
  }

  #refusalOf({ name }: RecordSet): string | null {
    const key = keyOf(name)
    const text = nameText(name)
    const zone = closestZone(this.#builder.zones, key)?.zone
    if (zone === undefined) return `${text} is not in any of the zones`
    if (lookUp(zone, name, key, TYPE.TXT).type === 'referral') return `${text} is delegated to other name servers`
    if (zone.nodes.get(key)?.sets.some(({ type }) => type === TYPE.CNAME) === true)
      return `${text} has a CNAME, so it cannot have other records; delete it first`
    // RFC 4592 2.2.2: a record makes its parents exist, and a wildcard above them no longer applies to them.
    const host = text.slice(text.lastIndexOf(`${CHALLENGE_LABEL}.`) + CHALLENGE_LABEL.length + 1)
    const parent = parseName(host) as Name
    const isMatched =
      key !== zone.key &&
      !zone.nodes.has(keyOf(parent)) &&
      lookUp(zone, parent, keyOf(parent), TYPE.A).type !== 'no-name'
    return isMatched ? `${text} would hide ${host} from a wildcard record; set records for ${host} and *.${host}` : null
  }
}

/** A wildcard and its base name have their values in one set. */
const setsOf = (records: readonly ChallengeRecord[]): readonly RecordSet[] =>
  Array.from(
    Map.groupBy(records, ({ name }) => name),
    ([name, own]) => ({
      name: parseName(name) as Name,
      type: TYPE.TXT,
      ttl: TTL_SECONDS,
      rdatas: [...new Set(own.map(({ value }) => txtRdata([value])))]
    })
  )
