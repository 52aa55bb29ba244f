/**
 * Every command of the catalogue has the common style, and its help without an agent.
 *
 * Roles: all.
 */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { globalOptions, readOptions } from '@hivemind/command'
import t from 'tap'
import { loadAll } from '../../src/program/catalogue.ts'
import { completionScript } from '../../src/program/completion.ts'
import { commandName } from '../../src/role-commands/commands.ts'
import { problem, role } from '../answering.ts'
import { ran } from '../running.ts'
import { withAgent } from '../with-agent.ts'

const all = await loadAll()
const declared = new Map(
  SHIPPED_ROLES.flatMap(({ name, commands }) => commands.map(command => [commandName(name, command), command] as const))
)
const ofRoles = all.filter(({ name }) => declared.has(name))

const isSentence = (text: string): boolean => /^[A-Z].*\.( \(required\))?$/s.test(text)
/** The words of an example after the name of its command, up to a pipe or a redirection. */
const wordsOf = (example: string, name: string): string[] =>
  (example.slice(example.indexOf(`hivemind ${name}`)).match(/'[^']*'|"[^"]*"|\S+/g) ?? [])
    .slice(1 + name.split(' ').length)
    .join('\0')
    .replace(/(^|\0)[|<>].*/s, '')
    .split('\0')
    .filter(Boolean)

t.test('names are unique, and options are in kebab-case and have no unit in their name', async t => {
  t.equal(new Set(all.map(({ name }) => name)).size, all.length)
  t.same(
    all.flatMap(({ name, options }) =>
      Object.keys(options)
        .filter(
          option =>
            !/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(option) || /(^|-)(seconds|minutes|hours|days|[kmg]ib)$/.test(option)
        )
        .map(option => `${name} --${option}`)
    ),
    []
  )
})

t.test('commands, arguments, options and settings are described by sentences', async t => {
  t.same(
    all.filter(({ about }) => !isSentence(about)).map(({ name }) => name),
    []
  )
  t.same(
    ofRoles.flatMap(({ name, operands, options }) =>
      [...operands, ...Object.entries(options).map(([name, { about }]) => ({ name, about }))]
        .filter(({ about }) => !isSentence(about))
        .map(one => `${name}: ${one.name}`)
    ),
    []
  )
  t.same(
    SHIPPED_ROLES.flatMap(({ name, settings }) =>
      settings.filter(({ about }) => about === '').map(setting => `${name}: ${setting.name}`)
    ),
    []
  )
})

t.test('examples of roles use listed options, and have all arguments', async t => {
  for (const { name, examples, options, operands } of ofRoles) {
    for (const example of examples) {
      const read = readOptions({ ...globalOptions, ...options }, wordsOf(example, name))
      t.ok(read.operands.length >= operands.filter(({ optional }) => optional !== true).length, example)
    }
  }
})

t.test('no command of a role prints JSON unless it is asked to', async t => {
  t.same(
    [...declared]
      .filter(
        ([name, { columns, format, terminal, pipe }]) =>
          columns.length === 0 &&
          (terminal ?? pipe) === undefined &&
          (format ?? (name.endsWith(' show') ? 'fields' : 'json')) === 'json'
      )
      .map(([name]) => name),
    []
  )
})

t.test('writes take --reason and --dry-run, removals --yes, and queries -w', async t => {
  const lacking = ofRoles.flatMap(({ name, options, watches }) => {
    const { reads, next, terminal, pipe, format } = declared.get(name) ?? {}
    if ((terminal ?? pipe) !== undefined || format === 'lines') return []
    if (reads === true && next?.reads !== false) return watches === true ? [] : [`${name} -w`]
    const isOfLog = / (add|change|remove|define|undefine)$/.test(name)
    return ['reason', ...(isOfLog ? ['dry-run'] : []), ...(name.endsWith(' remove') ? ['yes'] : [])]
      .filter(option => !(option in options))
      .map(option => `${name} --${option}`)
  })
  t.same(lacking, [])
})

t.test('lists of a kind work without a holder', async t => {
  const kinds = new Set(SHIPPED_ROLES.flatMap(({ kinds }) => kinds.map(({ name }) => name)))
  kinds.delete('package') // Its list is about the nodes that serve it.
  t.same(
    [...declared]
      .filter(([name, { fromLog }]) => name.endsWith(' list') && kinds.has(name.slice(0, -5)) && !fromLog)
      .map(([name]) => name),
    []
  )
})

t.test('roles and kinds that are newer than release 0.1.1 take no name that a team may have used', async t => {
  const released = {
    roles: 'accounts certificates dns fleet floating-ip host hypervisor nginx package-server placement ssh-proxy',
    kinds: 'address certificate fence image machine network network-address package pool route ssh-usage user vm'
  }
  const isNew =
    (names: string) =>
    ({ name }: { name: string }) =>
      !names.split(' ').includes(name) && !name.startsWith('hivemind-')
  t.same(SHIPPED_ROLES.filter(isNew(released.roles)), [])
  t.same(SHIPPED_ROLES.flatMap(({ kinds }) => kinds).filter(isNew(released.kinds)), [])
})

t.test('help and completion know the commands of roles without an agent', async t => {
  for (const words of [
    ['route', 'add', '--help'],
    ['help', 'route', 'add'],
    ['help', 'hive:route', 'add']
  ])
    t.match(await ran(words), { exit: 0, out: /^hivemind route add <MATCH>.*hivemind role enable nginx.*--rate-by/s })
  t.match(await ran(['vm', 'define', '-h']), { exit: 0, out: /the role placement: hivemind role enable hypervisor/ })
  t.match(await ran(['help', 'route']), { exit: 0, out: /^hivemind route <command>.*\n {2}add /s })
  t.match(await ran(['rout', 'list']), { exit: 2, err: /If you meant "route"/ })
  t.match(await ran(['route', 'lsit']), { exit: 2, err: /did you mean "list"\?/ })
  t.match(await ran(['route', 'list']), { exit: 3 })
  t.match(completionScript('bash', all), /"route add"\) choices="[^"]*--rate-by/)
  t.notMatch(completionScript('bash', all), '--rateBy')
})

t.test('a command whose role is off says how to enable it', async t => {
  const off = { problem: problem({ code: 'HIVE_ROLE_ELSEWHERE', detail: 'no role "placement" is enabled', exit: 5 }) }
  t.match(await withAgent(t, { 'role-look': () => off }, ['vm', 'ls']), {
    exit: 2,
    err: /"hivemind vm" needs the role placement, which is not enabled.*hivemind role enable hypervisor/s
  })
  t.match(
    await withAgent(t, { 'role-look': () => off, 'role-list': () => ({ items: [role('placement')] }) }, ['vm', 'ls']),
    { exit: 5 }
  )
})
