/** Makes the last section of docs/reference/compose.md from the list that the conformance suite checks. */
import { DIFFERENCES, DIFFERING, type Difference, RECORDED } from '../../test/docker/differences.ts'
import { page } from './markdown.ts'

const unwrapped = (text: string): string => text.replace(/\s+/g, ' ')
const list = (differences: readonly Difference[]): string =>
  differences.map(({ what, why }) => unwrapped(`- **${what}** ${why}`)).join('\n')

export const COMPOSE_PAGE = 'docs/reference/compose.md'
const HEADING = '## What differs from Docker'

/** Keeps the written part of the page, and replaces all from the heading on. */
export const withDockerDifferences = (text: string): string =>
  page(
    text.split(HEADING)[0]?.trimEnd() ?? '',
    HEADING,
    '<!-- From here on, generated from test/docker/differences.ts by `npm run fix`. -->',
    unwrapped(`A test runs the same Compose files under \`hivemind apply\` and under ${RECORDED.engine}. It
    compares what the services observe: streams, variables, users, capabilities, limits, mounts, files, names, signals,
    exit codes, health checks, the order of starts, and what survives an update. Of its
    ${Object.keys(RECORDED.observations).length} observations, ${Object.keys(DIFFERING).length} differ.`),
    '### What the test observes',
    list(DIFFERENCES.filter(({ observed }) => observed !== undefined)),
    '### Other differences',
    'The test does not compare these. Some [keys](#keys-of-a-service) are also ignored or refused.',
    list(DIFFERENCES.filter(({ observed }) => observed === undefined))
  )
