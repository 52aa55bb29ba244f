/**
 * Local times of a time zone. A local time is written as the milliseconds that it would have in UTC, so that it can be
 * calculated with.
 */

/** Stored jobs may name a zone by an alias that only `Intl` knows, such as `PST`. It takes longer to load. */
function zoneIdOf(name: string): string {
  try {
    return new Temporal.ZonedDateTime(0n, name).timeZoneId
  } catch {
    return zoneOfAlias(name)
  }
}

/** The successors of the zones of System V with summer time, from four to nine hours behind UTC. */
const SYSTEM_V_CITIES = ['Halifax', 'New_York', 'Chicago', 'Denver', 'Los_Angeles', 'Anchorage']

function zoneOfAlias(timeZone: string): string {
  const resolved = new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone
  const [, hours, summer] = /^SystemV\/[A-Z]{3}(\d+)([A-Z]*)$/.exec(resolved) ?? []
  if (hours === undefined) return new Temporal.ZonedDateTime(0n, resolved).timeZoneId
  return summer === '' ? `Etc/GMT+${hours}` : `America/${SYSTEM_V_CITIES[Number(hours) - 4]}`
}

export class TimeZone {
  readonly #name: string

  /** @throws {RangeError} when the zone is unknown */
  constructor(name: string) {
    this.#name = zoneIdOf(name)
  }

  localOf(instant: number): number {
    return instant + this.#at(instant).offsetNanoseconds / 1e6
  }

  /**
   * When a local time comes, the first time if it comes twice. A time that is skipped counts as the end of the gap.
   */
  instantOf(local: number): { readonly at: number; readonly isSkipped: boolean } {
    const plain = Temporal.Instant.fromEpochMilliseconds(local).toZonedDateTimeISO('UTC').toPlainDateTime()
    const earlier = plain.toZonedDateTime(this.#name, { disambiguation: 'earlier' })
    const isSkipped = !earlier.toPlainDateTime().equals(plain)
    const at = (isSkipped && earlier.getTimeZoneTransition('next')) || earlier
    return { at: at.epochMilliseconds, isSkipped }
  }

  /** The first change of the clocks between two moments; null if there is none. */
  nextChange(from: number, through: number): number | null {
    const at = this.#at(from).getTimeZoneTransition('next')?.epochMilliseconds ?? Infinity
    return at <= through ? at : null
  }

  #at(instant: number): Temporal.ZonedDateTime {
    return Temporal.Instant.fromEpochMilliseconds(Math.floor(instant)).toZonedDateTimeISO(this.#name)
  }
}
