/** Finds the arguments and options that several commands share, so that the reference describes them once. Pure. */

/** An entry in a list of arguments or options. Entries are the same only if their whole texts are. */
export interface Item {
  readonly name: string
  readonly text: string
}

/** Below this many characters, the descriptions are quicker to read than a link is to follow. */
const REFERENCED_LENGTH_MIN = 150

export const anchorOf = (command: string): string => `#hivemind-${command.replace(' ', '-')}`

export const without = (items: readonly Item[], others: readonly Item[]): Item[] =>
  items.filter(item => !others.some(({ text }) => text === item.text))

/** The items that occur often. Each name gets only its commonest item, so that the name is unambiguous. */
export function commonItems(items: readonly Item[], usesMin: number): Item[] {
  return [...Map.groupBy(items, ({ name }) => name).values()]
    .flatMap(namesakes => {
      const [uses = []] = [...Map.groupBy(namesakes, ({ text }) => text).values()].sort(
        (one, other) => other.length - one.length
      )
      return uses.length < usesMin ? [] : uses.slice(0, 1)
    })
    .sort((one, other) => (one.name < other.name ? -1 : 1))
}

const lengthOf = (items: readonly Item[]): number => items.reduce((sum, { text }) => sum + text.length, 0)

/**
 * Replaces the options that an earlier command describes with their names and a link to that command.
 * @param lists - the options by command, in the order of the page
 */
export function withReferences(lists: ReadonlyMap<string, readonly Item[]>): Map<string, readonly Item[]> {
  const written = new Map<string, readonly Item[]>()
  for (const [command, items] of lists) {
    const [best] = [...written]
      .map(([source, described]) => ({ source, own: without(items, described) }))
      .sort((one, other) => lengthOf(one.own) - lengthOf(other.own))
    const repeated = without(items, best?.own ?? items)
    const isWorthLink = best !== undefined && lengthOf(repeated) >= REFERENCED_LENGTH_MIN
    written.set(command, isWorthLink ? [...best.own, referenceTo(best.source, repeated)] : items)
  }
  return written
}

const referenceTo = (source: string, items: readonly Item[]): Item => ({
  name: source,
  text: `${items.map(({ name }) => `\`${name}\``).join(', ')}: As for [\`${source}\`](${anchorOf(source)}).`
})
