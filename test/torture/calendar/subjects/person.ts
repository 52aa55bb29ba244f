/** The person on call, who gets the notifier's alerts and does nothing that none of them has asked for. */
import type { SeenProblem } from '../../mixed/history.ts'
import { NODES } from '../../mixed/steps.ts'
import { DAY_MS, dayOf } from '../dates.ts'
import { type Subject, type, type World } from '../world.ts'

/** The manual promises an alert so long before the end, but not before the last quarter of a token's life. */
const WARNING_MS = 14 * DAY_MS

/** Something that the cluster cannot renew by itself. */
export interface Expiring {
  /** As its alert names it. */
  readonly name: string
  readonly expiresMs: number
  /** Follow the remedy. @returns the successor */
  readonly renew: () => Promise<Expiring>
}

export class Person implements Subject {
  readonly #world: World
  readonly #expiring = new Set<Expiring>()
  readonly #unread: SeenProblem[] = []
  /** When the alert about an object was answered. Its problem stays listed for a while, which need not be awaited. */
  readonly #answeredMs = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  owns(one: Expiring): void {
    this.#expiring.add(one)
  }

  async setUp(): Promise<void> {
    const world = this.#world
    const url = world.serve('notices', (_, body) => {
      for (const notice of JSON.parse(body).notices as ReadonlyArray<SeenProblem & { state: string }>) {
        world.journal.note(`notice: ${notice.type} ${notice.object} ${notice.state}: ${notice.cause}`)
        if (notice.state === 'began' && notice.type === 'expires-soon') this.#unread.push(notice)
      }
      return 'received'
    })
    await type(world, 'secret set hivemind-webhook --roles hivemind-notifier --file', world.site.write('webhook', url))
    await type(world, 'role enable hivemind-notifier --set afterSeconds=0')
  }

  async answerAlerts(): Promise<void> {
    for (const { object, cause } of this.#unread.splice(0)) {
      const named = [...this.#expiring].find(({ name }) => `${object} ${cause}`.includes(name))
      if (named === undefined) continue
      this.#expiring.delete(named)
      this.#expiring.add(await named.renew())
      this.#answeredMs.set(object, this.#world.now)
    }
  }

  async *complaints(): AsyncIterable<string> {
    const { site, now } = this.#world
    for (const { name, expiresMs } of this.#expiring)
      if (expiresMs - now < WARNING_MS) yield `no alert says that ${name} expires on ${dayOf(expiresMs)}`
    for (const node of NODES) {
      for (const { severity, type, object, cause } of (await site.node(node).client.call('problem-list')).items) {
        const isAnswered = type === 'expires-soon' && now - (this.#answeredMs.get(object) ?? 0) < WARNING_MS
        if (severity !== 'info' && !isAnswered) yield `${type} ${object}: ${cause}`
      }
    }
  }
}
