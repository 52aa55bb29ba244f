/**
 * All commands that hivemind ships: those that run in the client (client-commands.ts), and those that shipped roles
 * answer (@hivemind/catalogue). None needs an agent to be found.
 */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import type { AnyCommand } from '@hivemind/command'
import { commandName, commandOf } from '../role-commands/commands.ts'
import { commands } from './client-commands.ts'
import { byUse, NOUNS, SUPERSEDED } from './menu.ts'

type Entry = readonly [name: string, load: () => Promise<AnyCommand>]

export const firstWordOf = (name: string): string => name.split(' ')[0] ?? ''

const ofRoles = SHIPPED_ROLES.flatMap(({ name: role, commands }) =>
  commands.map((command): Entry => [commandName(role, command), async () => commandOf(role, command)])
)
const ENTRIES: readonly Entry[] = [...Object.entries(commands), ...ofRoles]

const sorted = (entries: readonly Entry[]): Entry[] => entries.toSorted(([one], [other]) => byUse(one, other))

const load = async (entries: readonly Entry[]): Promise<AnyCommand[]> =>
  await Promise.all(sorted(entries).map(async ([, one]) => await one()))

/** Every command, in the order of the help. */
export const loadAll = async (): Promise<AnyCommand[]> => await load(ENTRIES)

/** The command that replaces a superseded one. A team's own command of the same name is never superseded. */
export const successorOf = ({ name, role }: AnyCommand): string | undefined =>
  SHIPPED_ROLES.some(shipped => shipped.name === role) ? SUPERSEDED[name] : undefined

export const isListed = (command: AnyCommand): boolean => successorOf(command) === undefined

export const commandsUnder = async (word: string): Promise<AnyCommand[]> =>
  await load(ENTRIES.filter(([name]) => firstWordOf(name) === word))

/** Loads the first of these commands that exists, and no other. */
export const firstCommandOf = async (names: readonly string[]): Promise<AnyCommand | undefined> =>
  await names.flatMap(wanted => ENTRIES.filter(([name]) => name === wanted))[0]?.[1]()

export const commandNames = (): string[] => sorted(ENTRIES).map(([name]) => name)
export const firstWords = (): string[] => [...new Set(commandNames().map(firstWordOf))]

/** What the commands under a word are for. */
export function aboutWord(word: string, under: readonly AnyCommand[]): string {
  if (Object.hasOwn(NOUNS, word)) return NOUNS[word] ?? ''
  const roles = [...new Set(under.flatMap(({ role }) => role ?? []))]
  return (
    under.find(({ name }) => name === word)?.about ??
    `Commands of the role${roles.length > 1 ? 's' : ''} ${roles.join(' and ')}.`
  )
}
