/** Commands of roles: names that they cannot have, and how their options are read. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { BUILT_IN_COMMANDS, GLOBAL_OPTIONS } from '@hivemind/base'
import { globalOptions } from '@hivemind/command'
import t from 'tap'
import { commandOf } from '../../src/role-commands/commands.ts'
import { type Answers, problem, role, teamRole } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

t.test('no release reserves another word', async t => {
  t.equal(BUILT_IN_COMMANDS.length, 56, 'a team may have used any other word; program/role-lookup.ts finds new ones')
  // These are younger than the commands of roles, and give way to theirs.
  t.same(
    Object.keys(globalOptions).filter(name => !GLOBAL_OPTIONS.includes(name)),
    ['context', 'accept']
  )
})

t.test("a team's role named event-type or consumers keeps its commands", async t => {
  const list = {
    name: 'list',
    about: 'List.',
    examples: [],
    ask: 'list',
    reads: false,
    arguments: [],
    columns: [],
    fields: []
  }
  const answers: Answers = {
    ...teamRole('event-type', [list]),
    'event-type-list': () => ({ items: [] }),
    'role-ask': () => ({ item: { role: 'event-type', ask: 'list', answer: 'of the team' } })
  }
  t.match(await withAgent(t, answers, ['event-type', 'list']), { exit: 0, out: 'of the team' })
  t.match(await withAgent(t, answers, ['hive:event-type', 'list']), { exit: 0, out: 'no declared types' })
  const consumers = { ...answers, ...teamRole('consumers', [list]) }
  t.match(await withAgent(t, consumers, ['consumers', 'list']), { exit: 0, out: 'of the team' })
  t.match(await withAgent(t, consumers, ['consumers']), { exit: 0, out: /consumers list/ })
  t.match(await withAgent(t, consumers, ['hive:consumers']), { exit: 0, out: 'no role has consumers' })
  t.match(await withAgent(t, answers, ['consumers']), { exit: 0, out: 'no role has consumers' })
})

t.test('a role may have an option --context of its own', async t => {
  const fields = [{ name: 'context', about: 'Lines around.', kind: 'text', required: false }]
  const search = {
    name: 'search',
    about: 'Search.',
    examples: [],
    ask: 'search',
    reads: false,
    arguments: [],
    columns: [],
    fields
  }
  const ran = await withAgent(
    t,
    {
      ...teamRole('pages', [search]),
      'role-ask': () => ({ item: { role: 'pages', ask: 'search', answer: {} } })
    },
    ['pages', 'search', '--context', '3']
  )
  t.equal(ran.exit, 0, ran.err)
  t.match(ran.asked.at(-1), { body: { input: { context: '3' } } })
})

t.test('fields of the input become arguments and options', async t => {
  const command = commandOf('fleet', {
    name: 'add',
    about: 'Add machines.',
    examples: [],
    ask: 'add',
    reads: false,
    arguments: ['region'],
    columns: [],
    fields: [
      { name: 'region', about: 'Where.', kind: 'text', required: true },
      { name: 'count', about: 'How many.', kind: 'number', required: false, default: '1' },
      { name: 'force', about: '', kind: 'flag', required: false }
    ]
  })
  t.match(command, {
    name: 'fleet add',
    operands: [{ name: 'REGION' }],
    examples: ['hivemind fleet add'],
    options: { count: { kind: 'text', default: '1' }, force: { kind: 'flag' }, on: {} }
  })
})

t.test('a command of two words replaces the name of the role', async t => {
  const command = commandOf('ssh-proxy', {
    name: 'user list',
    about: 'List users.',
    examples: [],
    ask: 'user-list',
    reads: true,
    arguments: [],
    columns: [],
    fields: []
  })
  t.match(command, { name: 'user list', examples: ['hivemind user list'] })
})

const IMPORT = {
  name: 'user import',
  about: 'Import users.',
  examples: [],
  ask: 'user-import',
  reads: false,
  arguments: ['file'],
  columns: ['created'],
  problems: 'problems',
  fields: [{ name: 'file', about: 'A table.', kind: 'file', required: true }]
}

t.test('a field that is a file is given by its path, and what was refused is listed', async t => {
  const path = join(mkdtempSync(join(tmpdir(), 'hm-role-commands-')), 'users.csv')
  t.teardown(() => rmSync(dirname(path), { recursive: true }))
  writeFileSync(path, 'name\nada')
  const answer = (problems: readonly object[]) => ({
    ...teamRole('people', [IMPORT]),
    'role-ask': () => ({ item: { role: 'ssh-proxy', ask: 'user-import', answer: { created: 1, problems } } })
  })
  const done = await withAgent(t, answer([]), ['user', 'import', path])
  t.match(done, { exit: 0, err: '', out: 'CREATED\n1\n' })
  t.match(done.asked.at(-1), { body: { input: { file: 'name\nada' } } })
  const marked = `@${path}`
  const named = join(dirname(path), '@users.csv')
  writeFileSync(named, 'name\neve')
  for (const [given, text] of [
    [marked, /ada/],
    [named, /eve/]
  ] as const) {
    const { asked } = await withAgent(t, answer([]), ['user', 'import', given])
    t.match(asked.at(-1), { body: { input: { file: text } } }, given)
  }
  const some = await withAgent(t, answer([{ line: 2, problem: 'no key' }]), ['user', 'import', path])
  t.match(some, { exit: 10, out: /CREATED\n1 *\n\nLINE +PROBLEM\n2 +no key\n/ })
  t.match(await withAgent(t, answer([]), ['user', 'import', `${path}x`]), { exit: 2, err: /cannot read .*users\.csvx/ })
})

t.test('a command waits for its role, which was enabled a moment ago', async t => {
  const list = {
    name: 'list',
    about: 'List packages.',
    examples: [],
    ask: 'package-list',
    reads: true,
    arguments: [],
    columns: ['node'],
    fields: []
  }
  let asked = 0
  const answer = {
    ...teamRole('parcel', []),
    'command-list': () =>
      asked++ < 3
        ? { problem: problem({ code: 'HIVE_ROLE_ELSEWHERE', detail: 'it is starting' }) }
        : { items: [{ role: 'parcel', commands: [list] }] },
    'role-look': () => ({ item: { role: 'package-server', ask: 'package-list', answer: [{ node: 'a' }] } })
  }
  t.match(await withAgent(t, answer, ['parcel', 'list']), { exit: 0, out: 'NODE\na\n' })
})

t.test('a command continues at another role, on the node that the first one names', async t => {
  const define = {
    name: 'image import',
    about: 'Import an image.',
    examples: [],
    ask: 'image-store',
    reads: false,
    columns: ['name'],
    fields: [
      { name: 'file', about: 'A disk.', kind: 'path', required: true },
      { name: 'initrd', about: 'For a kernel.', kind: 'path', required: false, default: '' }
    ],
    arguments: ['file'],
    next: { role: 'placement', ask: 'image-name', reads: false }
  }
  const stored = [
    { node: 'a', value: 'stored 10 %' },
    { node: 'a', value: { on: 'b', sha256: 'ab' } }
  ]
  // The second role is just starting on its node.
  let starting = 1
  const absent = problem({ code: 'HIVE_ROLE_ELSEWHERE', detail: 'it does not work here now', status: 404 })
  const answer = (lines: readonly object[]): Answers => ({
    ...teamRole('hypervisor', [define]),
    'role-ask': ({ params: { name = '', ask = '' } }) =>
      name === 'hypervisor'
        ? { lines }
        : starting-- > 0
          ? { problem: absent }
          : { item: { role: name, ask, answer: { name: 'debian' } } }
  })
  const words = ['image', 'import', 'disk.img']
  const done = await withAgent(t, answer(stored), words, { typed: '' })
  t.match(done, { exit: 0, out: 'NAME\ndebian\n', err: /stored 10 %/ })
  t.match(done.asked.slice(-3), [
    { params: { name: 'hypervisor' }, body: { input: { file: resolve('disk.img') } } },
    { params: { name: 'placement', ask: 'image-name' } },
    { params: { name: 'placement', ask: 'image-name' } }
  ])
  t.strictSame(done.asked.at(-1)?.body, { input: { sha256: 'ab' }, on: 'b' })
  const url = 'https://example.org/disk.img'
  const remote = await withAgent(t, answer(stored), ['image', 'import', url])
  t.strictSame(remote.asked.at(-2)?.body, { input: { file: url } }, 'only paths are made absolute')
  const json = await withAgent(t, answer(stored), [...words, '-o', 'json'], { typed: '' })
  t.match(json, { exit: 0, err: '' })
  t.match(JSON.parse(json.out), { item: { name: 'debian' } })

  const full = { ...problem({ code: 'HIVE_ROLE_DECLINED', detail: 'the disk is full' }) }
  const failed = await withAgent(
    t,
    answer([
      { node: 'a', value: 'stored 10 %' },
      { node: 'a', problem: full }
    ]),
    words
  )
  t.match(failed, { exit: full.exit, out: '', err: /the disk is full/ })
  t.notOk(
    failed.asked.some(({ params }) => params['name'] === 'placement'),
    'the second role is not asked'
  )
  t.match(await withAgent(t, answer(stored), [...words, '--on', 'all']), {
    exit: 2,
    err: /can only run on a single node/
  })
})

const DELETE = {
  name: 'user delete',
  about: 'Delete.',
  examples: [],
  ask: 'drop',
  reads: false,
  arguments: [],
  columns: [],
  fields: []
}
const ldap = role('ldap', { source: { type: 'path', at: '/opt/ldap' } })
const answered = { 'role-ask': () => ({ item: { role: 'ldap', ask: 'drop', answer: {} } }) }

t.test('a command of the team wins over the alias of a shipped command', async t => {
  const answers = {
    ...teamRole('ldap', [DELETE]),
    ...answered,
    'role-list': () => ({ items: [role('accounts'), ldap] })
  }
  t.match((await withAgent(t, answers, ['user', 'delete'])).asked.at(-1), { params: { name: 'ldap', ask: 'drop' } })
})

t.test('a team keeps a command that begins with why', async t => {
  const answers = {
    ...teamRole('ldap', [{ ...DELETE, name: 'why not' }]),
    ...answered,
    'role-list': () => ({ items: [ldap] }),
    why: () => ({ items: [] })
  }
  t.match((await withAgent(t, answers, ['why', 'not'])).asked.at(-1), { params: { name: 'ldap', ask: 'drop' } })
  for (const words of [
    ['why', 'b'],
    ['hive:why', 'not']
  ])
    t.match((await withAgent(t, answers, words)).asked.at(-1), { route: 'why', query: { object: words[1] } })
})

t.test('a command of one word asks no role of the team', async t => {
  for (const word of ['problems', 'inventory']) {
    const { asked, err } = await withAgent(
      t,
      {
        'role-list': () => ({ items: [ldap] }),
        'member-list': () => ({ items: [] }),
        'problem-list': () => ({ items: [], complete: true }),
        'command-list': () => ({ problem: problem({ code: 'HIVE_ROLE_ELSEWHERE', detail: 'it works on no node' }) })
      },
      [word]
    )
    t.notMatch(err, 'may be a command')
    t.notMatch(JSON.stringify(asked), '"role":"ldap"')
  }
})

t.test('a newly shipped command does not write while the commands of the team are unknown', async t => {
  const answers: Answers = {
    ...answered,
    'role-list': () => ({ items: [role('fleet'), ldap] }),
    'command-list': () => ({ problem: problem({ code: 'HIVE_ROLE_ELSEWHERE', detail: 'it works on no node' }) }),
    'role-look': () => ({ item: { role: 'fleet', ask: 'pool-list', answer: [] } })
  }
  t.match(await withAgent(t, answers, ['pool', 'remove', 'web']), { err: /HIVE_CLI_ROLE.*hivemind hive:pool remove/s })
  t.match(await withAgent(t, answers, ['hive:pool', 'remove', 'web']), { exit: 0 })
  t.match(await withAgent(t, answers, ['pool', 'remove', '--help']), { exit: 0 })
  t.match(await withAgent(t, answers, ['pool', 'list']), { exit: 0, err: /may be a command of the role ldap/ })
})

t.test('a script discards the disk of a volume only with --yes', async t => {
  const absent = () => ({ problem: problem({ status: 404, code: 'HIVE_NOT_FOUND', exit: 5, retry: 'no' }) })
  const answers = { 'role-list': () => ({ items: [role('placement')] }), 'role-ask': absent, 'role-look': absent }
  for (const yes of [[], ['--yes']]) {
    const { err, asked } = await withAgent(t, answers, ['volume', 'discard', 'data', ...yes])
    t.equal(err.includes('HIVE_CLI_UNCONFIRMED'), yes.length === 0, err)
    t.equal(
      asked.some(({ params }) => params['ask'] === 'volume-discard'),
      yes.length > 0
    )
  }
})

t.test('a command warns about a stuck consumer of its role, and costs no call if the role has none', async t => {
  const results = { name: 'results', about: 'Count.', examples: [], ask: 'results', reads: false }
  const plain: Answers = {
    ...teamRole('poll', [{ ...results, arguments: [], columns: [], fields: [] }]),
    'role-ask': () => ({ item: { role: 'poll', ask: 'results', answer: 'no votes' } })
  }
  const listed = role('poll', {
    source: { type: 'path', at: '/opt/poll' },
    consumes: [{ name: 'votes', events: ['poll.voted'], from: 'now', resumes: false }],
    holding: [{ id: '12D3Koob', name: 'b', reachable: true, fence: 9, sinceIndex: 9 }]
  })
  const process = { state: 'ready', pid: 7, fence: 9, crashes: 0, lastEnd: '', againMs: null, reconciledIndex: 9 }
  const nodes = (state: string, error: string) => {
    const consumers = [{ name: 'votes', state, position: null, index: 17, lag: 3, entry: 18, error }]
    return { items: [{ node: 'b', here: { ...process, problem: '', report: '', rssBytes: 1, words: [], consumers } }] }
  }
  const ranWith = async (answer: NonNullable<Answers['role-nodes']>) =>
    await withAgent(t, { ...plain, 'role-list': () => ({ items: [listed] }), 'role-nodes': answer }, [
      'poll',
      'results'
    ])
  const { exit, out, err, asked } = await withAgent(t, plain, ['poll', 'results'])
  t.strictSame([exit, err, asked.filter(({ route }) => route === 'role-nodes')], [0, '', []])
  for (const answer of [nodes('running', ''), { problem: problem() }])
    t.has(await ranWith(() => answer), { exit, out, err })
  t.has(await ranWith(() => nodes('failing', 'fnd is not a function')), {
    exit,
    out,
    err:
      'warning: the consumer votes on b is stuck at entry 18, so this answer may be out of date: fnd is not a function\n' +
      '  See more with: hivemind role show poll\n'
  })
})
