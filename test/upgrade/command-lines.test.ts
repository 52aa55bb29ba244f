/**
 * Goal: every command line that worked with the last release works today, and means the same. Method: the lines
 * of its manual, the examples of its commands and a line for each option go to the programs of both releases. Commands
 * of the core are parsed. Those of roles are run against an agent that records the ask, whose input both roles read.
 *
 * Roles: all.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { draw, prng } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { type AnyCommand, type CommandIo, globalOptions, type OptionRow, readOptions } from '@hivemind/command'
import type { Role } from '@hivemind/role'
import t, { type Test } from 'tap'
import { findCommand } from '../../packages/node/cli/src/program/lookup.ts'
import { answering, problem } from '../../packages/node/cli/test/answering.ts'
import { ran, ranLite } from '../../packages/node/cli/test/running.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { callsIn, PUBLIC_KEY } from './manual.ts'
import { loadCommandLine, type OldCommandLine, rolesIn, type Words } from './old-command-line.ts'

type Input = Readonly<Record<string, unknown>>

const VERSION = '0.1.8'
/** How many lines of its manual and of its examples do something; the others only name a command. */
const LINES = { core: 816, roles: 278 }
/** Commands that its manual does not show, and that are gone. */
const REMOVED: Words = ['fleet pool', 'fleet simulate']
/** At least so many lines give the settings of a role. */
const SETTINGS_MIN = 2

const newRoles = rolesIn(await Promise.all(SHIPPED_ROLES.map(async ({ module }) => await import(module))))
/** The release that is being compared. */
let old: OldCommandLine

const directory = mkdtempSync(join(tmpdir(), 'hm-'))
const FILE = join(directory, 'file')
writeFileSync(FILE, PUBLIC_KEY)
const decline = () => ({ problem: problem({ code: 'HIVE_ROLE_DECLINED', status: 409, exit: 6, retry: 'no' }) })
const agent = await answering({
  'command-list': () => ({ items: [...old.roles].map(([role, { commands = [] }]) => ({ role, commands })) }),
  'resource-show': () => ({ problem: problem({ code: 'HIVE_NOT_FOUND', status: 404, exit: 5, retry: 'no' }) }),
  'role-ask': decline,
  'role-look': decline
})
t.teardown(() => {
  agent.close()
  rmSync(directory, { recursive: true })
})

const SILENT_IO: CommandIo = {
  stdin: new PassThrough(),
  stdout: new PassThrough(),
  stderr: new PassThrough(),
  stop: new AbortController().signal,
  env: { HIVEMIND_ADDR: agent.addr }
}

function typedLines(): Words[] {
  const examples = [...old.core, ...old.ofRoles].flatMap(command => command.examples)
  const calls = [...old.code, ...examples].flatMap(line => callsIn(line))
  return [...new Map(calls.map(argv => [argv.join(' '), argv])).values()]
}

/** Values to try for an option of a role; its schema accepts some. */
const SAMPLES: Words = [
  '1h',
  '10MiB',
  '1',
  '60',
  '1024',
  'word',
  'one,two',
  '',
  '10m',
  '2G',
  '50GB/month',
  '10/s',
  '2030-01-31',
  'zone=ams',
  '/path',
  '10.20.0.1',
  '10.20.0.1,10.20.0.2',
  'shop.test',
  'http://127.0.0.1:8080',
  'tcp://127.0.0.1:80',
  'service:web',
  'a'.repeat(64),
  '["one,two"]',
  '{}',
  '{"a":"b"}',
  '[]',
  PUBLIC_KEY
]
/** These options get values of their own. */
const SAMPLES_BY_OPTION: Readonly<Record<string, Words>> = { on: ['b'], month: ['2030-01'] }
/** Without a terminal, these commands send no ask unless they have `--yes`. */
const NEEDS_YES: Words = ['volume discard']

/** Of the values that an option accepted, a seeded sample is compared; `npm run test:sweeps` compares all. */
const ACCEPTED_MAX = process.env['SWEEP'] === 'all' ? Infinity : 3
const source = { prng: prng(Number(process.env['SEED'] ?? 1)) }
const shuffled = (lines: readonly Words[]): Words[] =>
  lines
    .map(line => ({ line, place: draw(source, 1_000_000) }))
    .sort((one, other) => one.place - other.place)
    .map(({ line }) => line)

const fits = ({ operands }: AnyCommand, count: number): boolean =>
  count >= operands.filter(({ optional }) => optional !== true).length &&
  (count <= operands.length || operands.some(({ many }) => many === true))

/** @returns null if that throws */
async function attempt<Result>(work: () => Result | Promise<Result>): Promise<Result | null> {
  try {
    return await work()
  } catch {
    return null
  }
}

const only = (names: Input, values: Input): Input =>
  Object.fromEntries(Object.keys(names).map(name => [name, values[name]]))

const oldOptions = (command: AnyCommand, words: Words): ReturnType<typeof readOptions> =>
  old.readOptions({ ...old.globalOptions, ...command.options }, words, command.unlisted)

/** By default, these now wait ten minutes, because they drain the node and tear it down. */
const WAIT_FOR_TEARDOWN = ['leave', 'node remove']

/** Compare how both programs read a line. @returns whether it was a command of the core before */
async function compareCore(t: Test, argv: Words): Promise<boolean> {
  const before = await attempt(async () => {
    const found = await old.findCommand(argv, SILENT_IO)
    const command = old.core.find(one => one.name === found.command?.name) as AnyCommand
    const { options, operands } = oldOptions(command, found.rest)
    return fits(command, operands.length) ? { name: command.name, options, operands } : null
  })
  if (before === null) return false
  const now = await attempt(async () => {
    const found = await findCommand(argv, SILENT_IO)
    if (found.type !== 'command') return null
    const { command, rest } = found
    const { options, operands } = readOptions({ ...globalOptions, ...command.options }, rest, command.unlisted)
    return fits(command, operands.length) && { name: command.name, options: only(before.options, options), operands }
  })
  const waits = WAIT_FOR_TEARDOWN.includes(before.name) && !argv.includes('--wait')
  const options = waits ? { ...before.options, wait: 600_000 } : before.options
  t.strictSame(now, { ...before, options }, argv.join(' '))
  return true
}

interface Sent {
  readonly role: string
  readonly ask: string
  readonly input: unknown
  readonly on: unknown
}

/** @returns the ask that a program sends; or what it says instead */
async function askOf(run: typeof ran, argv: Words): Promise<Sent | string> {
  agent.asked.length = 0
  const { err } = await run(argv, { env: { HIVEMIND_ADDR: agent.addr } })
  const asked = agent.asked.find(({ route }) => route === 'role-ask' || route === 'role-look')
  if (asked === undefined) return err
  const { params, query, body = { ...query, input: JSON.parse(query['input'] ?? '{}') } } = asked
  const { input, on } = body as Input
  return { role: params['name'] ?? '', ask: params['ask'] ?? '', input, on }
}

/** @returns the ask with its input as the role reads it; or why it does not */
function readBy(roles: ReadonlyMap<string, Role>, sent: Sent | string): Sent | string {
  if (typeof sent === 'string') return sent
  const read = roles.get(sent.role)?.asks[sent.ask]?.input.safeParse(sent.input)
  return read?.success === true ? { ...sent, input: read.data } : (read?.error.message ?? 'no such ask')
}

/** Commands get a file of this test, wherever the manual has its own. */
function withOwnFiles(argv: Words, command: AnyCommand): Words {
  const declared = [...old.roles.values()]
    .flatMap(({ commands = [] }) => commands)
    .find(({ about }) => about === command.about)
  const files = declared?.fields.filter(({ kind }) => kind === 'file').map(({ name }) => name) ?? []
  const { options, operands } = oldOptions(command, argv.slice(2))
  const paths = files.map(name => (options as Input)[name] ?? operands[declared?.arguments.indexOf(name) ?? -1])
  return argv.map((word, at) => (at >= 2 && paths.includes(word) ? FILE : word))
}

/** Compare what a line asks of a role, in both releases and between them. @returns whether it worked before */
async function compareAsks(t: Test, typed: Words): Promise<boolean> {
  const command = old.ofRoles.find(({ name }) => name === typed.slice(0, 2).join(' '))
  const argv = command === undefined ? null : await attempt(() => withOwnFiles(typed, command))
  if (argv === null) return false
  const sentBefore = await askOf(old.ran, argv)
  const before = readBy(old.roles, sentBefore)
  if (typeof before === 'string') return false
  const sentNow = await askOf(ran, argv)
  const withOldFields = (read: Sent | string): unknown =>
    typeof read === 'string' ? read : { ...read, input: only(before.input as Input, read.input as Input) }
  t.strictSame(
    {
      today: withOldFields(readBy(newRoles, sentNow)),
      withOldProgram: withOldFields(readBy(newRoles, sentBefore)),
      withOldRole: readBy(old.roles, sentNow)
    },
    { today: before, withOldProgram: before, withOldRole: before },
    argv.join(' ')
  )
  return true
}

/** A line of a command with its arguments and required options, but without the named one. */
function shortestLine(command: AnyCommand, without: string): Words {
  const [argv = []] = command.examples
    .flatMap(line => callsIn(line))
    .filter(words => words.join(' ').startsWith(command.name))
  const name = command.name.split(' ')
  const { options, operands } = oldOptions(command, argv.slice(name.length))
  const missing = command.operands.slice(operands.length).filter(({ optional }) => optional !== true)
  const required = Object.entries(command.options)
    .filter(([option, { about, kind }]) => option !== without && kind === 'text' && about.endsWith('(required)'))
    .flatMap(([option]) => [`--${option}`, String((options as Input)[option] ?? 'word')])
  const consent = NEEDS_YES.includes(command.name) && without !== 'yes' ? ['--yes'] : []
  return [...name, ...operands, ...missing.map(() => 'word'), ...required, ...consent]
}

/** Ways to give an option. @param texts - values to try if it has no choices */
function spellings(name: string, { kind, short, choices, value }: OptionRow, texts: Words): Words[] {
  const names = [`--${name}`, ...(short === undefined ? [] : [`-${short}`])]
  if (kind === 'flag') return names.map(one => [one])
  const values = choices ?? (value === 'FILE' ? [FILE] : { text: texts, duration: ['90m'], count: ['1000'] }[kind])
  return names.flatMap(one => values.map(text => [one, text]))
}

const { root } = oldRelease(RELEASES[VERSION]) ?? {}
t.test(`release ${VERSION}`, { skip: root === undefined && 'the history does not contain the commit' }, async t => {
  const loaded = await loadCommandLine(root ?? '')
  old = { ...loaded, ofRoles: loaded.ofRoles.filter(({ name }) => !REMOVED.includes(name)) }

  t.test('the lines of the manual and the examples of commands mean the same', async t => {
    const counts = { core: 0, roles: 0 }
    for (const argv of typedLines()) {
      if (await compareCore(t, argv)) counts.core++
      else if (await compareAsks(t, argv)) counts.roles++
    }
    t.strictSame(counts, LINES)
  })

  t.test('every option of every command means the same', async t => {
    for (const command of [...old.core, ...old.ofRoles]) {
      const [compare, texts] = old.core.includes(command) ? [compareCore, ['one,two']] : [compareAsks, SAMPLES]
      for (const [name, row] of Object.entries(command.options)) {
        let accepted = 0
        for (const words of shuffled(spellings(name, row, SAMPLES_BY_OPTION[name] ?? texts)))
          if (accepted < ACCEPTED_MAX && (await compare(t, [...shortestLine(command, name), ...words]))) accepted++
        if (accepted === 0) t.fail(`the old program accepts no sample for ${command.name} --${name}`)
      }
    }
  })

  t.test('the settings of roles in the manual mean the same', async t => {
    for (const argv of typedLines().filter(words => words[0] === 'role' && words.includes('--config'))) {
      const [name = '', text = ''] = [argv[2], argv[argv.indexOf('--config') + 1]]
      const before = await attempt(() => old.roles.get(name)?.readConfig(JSON.parse(text)) ?? null)
      if (before === null || !('config' in before)) continue
      const now = newRoles.get(name)?.readConfig(JSON.parse(text))
      const config = now !== undefined && 'config' in now && now.config
      t.hasStrict({ config }, before, argv.join(' '))
    }
    t.ok(t.count >= SETTINGS_MIN, `${t.count} lines`)
  })

  t.test('hivemind-lite accepts its lines', async t => {
    const given = { env: { HIVEMIND_ADDR: `unix://${join(directory, 'no-agent.sock')}` }, stop: AbortSignal.abort() }
    const ofHelp = (await old.ranLite(['--help'], given)).out.match(/(?<=^ {2})[a-z][a-z-]+/gm) ?? []
    const lines = [...old.code.flatMap(line => callsIn(line, 'hivemind-lite')), ...ofHelp.map(command => [command])]
    t.ok(lines.length > 10)
    for (const argv of lines)
      t.equal((await ranLite(argv, given)).exit, (await old.ranLite(argv, given)).exit, argv.join(' '))
  })
})
