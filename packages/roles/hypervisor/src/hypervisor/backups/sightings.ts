/** Tells the backup role in which repositories restic has met damage on this node, whatever it was doing there. */
import { DAMAGE_SIGHTINGS, publishFacts } from '@hivemind/contracts'
import type { View } from '../view.ts'

type Publisher = Parameters<typeof publishFacts>[0] & { readonly view: Pick<View, 'mayReportDamage'> }

/** Each new sighting makes a voter read the whole repository, so a restore that keeps failing reports only so often. */
const REPEAT_MS = 3_600_000
/** This many fit into one fact. */
const SIGHTINGS_MAX = 64

export class DamageSightings {
  #sightings: Array<{ secret: string; at: number }> = []

  report(context: Publisher, secret: string): void {
    // The agent ends a role that publishes a topic which its manifest in the log lacks.
    if (!context.view.mayReportDamage) return
    const at = Date.now()
    if (this.#sightings.some(one => one.secret === secret && Math.abs(at - one.at) < REPEAT_MS)) return
    this.#sightings = [...this.#sightings.filter(one => one.secret !== secret), { secret, at }].slice(-SIGHTINGS_MAX)
    publishFacts(context, DAMAGE_SIGHTINGS, { sightings: this.#sightings })
  }
}
