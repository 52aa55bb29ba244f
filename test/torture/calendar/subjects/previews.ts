/** CI opens previews, which must get a certificate, serve until they expire, and then leave nothing behind. */
import { commandOf, containerOf } from '../../mixed/workload.ts'
import { DAY_MS, HOUR_MS, PREVIEW_DAYS, type Stop } from '../dates.ts'
import { apply, type Subject, visit, type World } from '../world.ts'

/** Stops are at full hours, so a preview does not expire during one. */
const LIFETIME_MS = PREVIEW_DAYS * DAY_MS - HOUR_MS / 2
/** A certificate stays until its renewal is due. Releases are pruned within a minute, for which no stop need wait. */
const KEPT_MS: Readonly<Record<string, number>> = {
  certificate: 60 * DAY_MS,
  'hivemind-release': 2 * LIFETIME_MS,
  'hivemind-revision': 2 * LIFETIME_MS
}

export class Previews implements Subject {
  readonly #world: World
  readonly #openedMs = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  async use({ opensPreview }: Stop): Promise<void> {
    if (!opensPreview) return
    const name = `preview-${this.#openedMs.size + 1}`
    const route = { route: `${name}.test`, port: 8_000 }
    const web = { ...containerOf(commandOf('web')), volumes: ['files:/data'], 'x-hivemind': route }
    const file = { services: { web }, volumes: { files: { 'x-hivemind': { size: '64M' } } } }
    await apply(this.#world, name, file, '--expires', `${LIFETIME_MS / 1_000}s`)
    this.#openedMs.set(name, this.#world.now)
  }

  async *complaints(): AsyncIterable<string> {
    const { site, now } = this.#world
    const { items } = await site.a.client.call('resource-list')
    for (const [name, openedMs] of this.#openedMs) {
      const isOpen = now < openedMs + LIFETIME_MS
      const status = (await visit(site, `${name}.test`)).slice(0, 3)
      if (isOpen !== (status === '200')) yield `${name} ${isOpen ? 'is open' : 'has expired'}, and answers ${status}`
      // A refused first order is only a note for the person, but keeps the role awake for minutes.
      const { fingerprint, problem } =
        items.find(one => one.kind === 'certificate' && one.name === `${name}.test`)?.definition ?? {}
      if (isOpen && !fingerprint) yield `${name} has no certificate${problem ? `: ${problem}` : ''}`
      for (const left of items.filter(one => one.name.includes(name))) {
        if (now > openedMs + (KEPT_MS[left.kind] ?? LIFETIME_MS)) yield `${name} has left ${left.kind}/${left.name}`
      }
    }
  }
}
