/** The rows that the runner of a test harness was sent, as JSON by id, to send it what has changed since. */
import type { FeedRow, RoleState, RowChanges, StateChanges } from '../state/state.ts'

export class SentRows {
  readonly #whole: boolean
  #capabilities = ''
  readonly #tables = {
    members: new Map<string, string>(),
    resources: new Map<string, string>(),
    feeds: new Map<string, string>()
  }

  /** @param whole - send all rows each time, so that `select` gets them in the order of the test */
  constructor(whole: boolean) {
    this.#whole = whole
  }

  changesTo({ members, resources, feeds, lineage, capabilities = [] }: RoleState): StateChanges {
    const areNew = capabilities.join() !== this.#capabilities
    this.#capabilities = capabilities.join()
    const feedKey = ({ topic, origin }: Pick<FeedRow, 'topic' | 'origin'>): string => `${topic}/${origin}`
    const changedFeeds = this.#changes(this.#tables.feeds, feeds, feedKey)
    const drop = changedFeeds.drop.map(key => ({
      topic: key.slice(0, key.indexOf('/')),
      origin: key.slice(key.indexOf('/') + 1)
    }))
    return {
      ...(areNew && { capabilities }),
      ...(lineage !== undefined && { lineage }),
      members: this.#changes(this.#tables.members, members, ({ id }) => id),
      resources: this.#changes(this.#tables.resources, resources, ({ id }) => id),
      feeds: { put: changedFeeds.put, drop }
    }
  }

  #changes<Row>(sent: Map<string, string>, rows: readonly Row[], keyOf: (row: Row) => string): RowChanges<Row> {
    const present = new Map(rows.map(row => [keyOf(row), JSON.stringify(row)]))
    const put = rows.filter(row => this.#whole || sent.get(keyOf(row)) !== present.get(keyOf(row)))
    const drop = [...sent.keys()].filter(key => this.#whole || !present.has(key))
    sent.clear()
    for (const [key, text] of present) sent.set(key, text)
    return { put, drop }
  }
}
