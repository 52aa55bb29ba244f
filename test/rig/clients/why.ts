/** What `hivemind why` begins with and ends at, for the scenarios that check it. */
import type { Explanation } from '@hivemind/api'

/** The last sentence of each story, latest story first, as `person: SENTENCE`. A note makes a line too. */
export const endsOf = ({ stories, notes }: Explanation): readonly string[] => [
  ...stories.map(({ steps, origin }) => `${origin.type}: ${steps.at(-1)?.text}`),
  ...notes.map(note => `note: ${note}`)
]

/** The ends that are none of the expected ones, with their objects. An object without a story is one of them. */
export const otherEnds = (explanations: readonly Explanation[], expected: readonly RegExp[]): readonly string[] =>
  explanations.flatMap(one =>
    (one.stories.length === 0 ? ['nothing'] : endsOf(one))
      .filter(end => !expected.some(pattern => pattern.test(end)))
      .map(end => `${one.object}: ${end}`)
  )

/** The first three lines of its output, which must name the cause of a failure. */
export const topOf = (output: string): string => output.split('\n').slice(0, 3).join('\n')
