/**
 * The first words of commands that shipped roles had before any team could use them. These commands do not yield to a
 * team's, so `user disable` and `vm stop` work while a team's role is down. This list never grows.
 */
export const OWNED_WORDS: ReadonlySet<string> = new Set([
  'address',
  'certificate',
  'fleet',
  'image',
  'network',
  'package',
  'route',
  'scale',
  'user',
  'vm'
])
