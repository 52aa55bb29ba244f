/** What the agent and the command line must know about the shipped roles of earlier releases. */

/**
 * The first words of commands that shipped roles had in release 0.1.1. No team can have used them earlier, so they need
 * not yield to a team's commands. This list never grows.
 */
export const OLD_WORDS: ReadonlySet<string> = new Set([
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
