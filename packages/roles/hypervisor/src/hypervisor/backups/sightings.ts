/** Tells the backup role in which repositories restic has met damage on this node, whatever it was doing there. */
import { DAMAGE_SIGHTINGS, publishFacts } from '@hivemind/contracts'

/** Each new sighting makes a voter read the whole repository, so a restore that keeps failing reports only so often. */
const REPEAT_MS = 3_600_000
/** This many fit into one fact. */
const SIGHTINGS_MAX = 64

export class DamageSightings {
  #sightings: Array<{ secret: string, at: number }> = []

  report (context: Parameters<typeof publishFacts>[0], secret: string): void {
    const at = Date.now()
    if (this.#sightings.some(one => one.secret === secret && Math.abs(at - one.at) < REPEAT_MS)) return
    this.#sightings = [...this.#sightings.filter(one => one.secret !== secret), { secret, at }].slice(-SIGHTINGS_MAX)
    publishFacts(context, DAMAGE_SIGHTINGS, { sightings: this.#sightings })
  }
}
