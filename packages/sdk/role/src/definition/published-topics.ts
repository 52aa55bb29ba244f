/** Topics on which a role publishes facts, as its author writes them: a list, or an object with the size of each. */
import type { ManifestInput } from './manifest.ts'

export type PublishedTopics = readonly string[] | Readonly<Record<string, { readonly kiB?: number }>>

/** The size is left out where it is the default, which nodes of earlier releases know. */
export function topicsOf (topics: PublishedTopics = []): Pick<ManifestInput, 'publishes' | 'feedKiB'> {
  if (Array.isArray(topics)) return { publishes: [...topics] }
  const sizes = Object.entries(topics as Readonly<Record<string, { readonly kiB?: number }>>)
    .flatMap(([topic, { kiB }]): Array<[string, number]> => kiB === undefined ? [] : [[topic, kiB]])
  return { publishes: Object.keys(topics), ...sizes.length === 0 ? {} : { feedKiB: Object.fromEntries(sizes) } }
}
