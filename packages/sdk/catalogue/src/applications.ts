/** Which application a resource of a shipped role belongs to, for tokens that see only some applications. Pure. */

interface Row {
  readonly kind: string
  readonly name: string
  readonly tags: Readonly<Record<string, string>>
}

/** Their names begin with that of the application, which has no dot. */
const NAMED: ReadonlySet<string> = new Set([
  'hivemind-app',
  'hivemind-release',
  'hivemind-revision',
  'hivemind-run',
  'hivemind-variables'
])
/** A pool has the tag too, but an application only borrows it. */
const TAGGED: ReadonlySet<string> = new Set(['vm', 'network', 'route', 'hivemind-shadow'])
export const APPLICATION_KINDS: readonly string[] = [...NAMED, ...TAGGED]

/** @returns undefined for a resource of no application */
export function applicationOf({ kind, name, tags }: Row): string | undefined {
  if (NAMED.has(kind)) return name.split('.')[0]
  return TAGGED.has(kind) ? tags['hivemind-app'] : undefined
}
