/** What users type for a command of a role, and the input that the role gets. */
import { readOptions } from '@hivemind/command'
import * as fc from 'fast-check'
import t from 'tap'
import { type Field, inputOf, listedOptions, nameOptions, unlistedOptions } from '../../src/role-commands/options.ts'
import { teamRole } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

const field = (name: string, kind: Field['kind'], more: Partial<Field> = {}): Field => ({
  name,
  kind,
  about: '',
  required: false,
  ...more
})
const FIELDS = [
  field('rateBy', 'text'),
  field('idleSeconds', 'number', { default: '60' }),
  field('timeoutSeconds', 'number'),
  field('bodyMiB', 'number'),
  field('minutes', 'number', { option: 'for' }),
  field('to', 'list'),
  field('environment', 'list', { split: false }),
  field('directives', 'text', { join: ';' }),
  field('labels', 'json', { pairs: true }),
  field('noCache', 'flag'),
  field('force', 'flag', { default: 'true' }),
  field('ports', 'json', { numbers: true })
]
const named = nameOptions(FIELDS)
const warnings: string[] = []
function read(...words: readonly string[]): unknown {
  const { options, operands } = readOptions(listedOptions(named), words, unlistedOptions(named))
  return inputOf([field('key', 'text')], named, options, operands, { write: text => warnings.push(text) > 0 })
}

t.test('the help lists options in kebab-case and without their unit, unless that name is taken', async t => {
  t.same(Object.keys(listedOptions(named)), [
    'rate-by',
    'idle',
    'timeout-seconds',
    'body',
    'for',
    'to',
    'environment',
    'directives',
    'labels',
    'no-cache',
    'force',
    'no-force',
    'ports'
  ])
  t.match(listedOptions(named)['idle'], { value: 'TIME', default: '60s' })
})

t.test('new and old spellings give the same input', async t => {
  const expected = { rateBy: 'key', idleSeconds: 90, bodyMiB: 1024, minutes: 240, noCache: true }
  t.strictSame(read('--rate-by', 'key', '--idle', '1m 30s', '--body', '1GiB', '--for', '4h', '--no-cache'), expected)
  t.strictSame(
    read('--rateBy', 'key', '--idleSeconds', '90', '--bodyMiB', '1024', '--minutes', '240', '--noCache'),
    expected
  )
  t.strictSame(read('--idle-seconds', '60', '--body', '0'), { idleSeconds: 60, bodyMiB: 0 })
})

t.test('a value that is typed is sent, also if it is the default', async t => {
  t.strictSame(read(), {})
  t.strictSame(read('--idle', '60s'), { idleSeconds: 60 })
})

t.test('values that could mean two things are refused', async t => {
  t.throws(() => read('--idle', '90'), { message: '--idle must be a number with a unit, such as 90s' })
  t.throws(() => read('--body', '5M'), { message: /may be 5MB/ })
  t.throws(() => read('--rate-by', 'a', '--rateBy', 'b'), { message: /the same option/ })
  t.throws(() => read('--labels', 'a=1', '--labels', 'a=2'), { message: /two values/ })
  t.throws(() => read('--labels', '{"a":"1"}', '--labels', 'a=2'), { message: /two values/ })
})

t.test('options repeat; lists split at commas, and KEY=VALUE does not', async t => {
  t.strictSame(read('--to', 'a,b', '--to', '[::1]:80', '--to', '["c,d"]'), { to: ['a', 'b', '[::1]:80', 'c,d'] })
  t.strictSame(read('--environment', 'OPTS=a=1,b=2', '--environment', 'LIST=one,two'), {
    environment: ['OPTS=a=1,b=2', 'LIST=one,two']
  })
  t.strictSame(read('--directives', 'deny all', '--directives', 'expires 1h'), { directives: 'deny all;expires 1h' })
  t.strictSame(read('--labels', '{"a":"1"}', '--labels', 'b=2,3'), { labels: { a: '1', b: '2,3' } })
})

t.test('every KEY=VALUE arrives as it was typed', async t => {
  const pairs = fc.array(
    fc.tuple(fc.stringMatching(/^[A-Z_]{1,8}$/), fc.string()).map(pair => pair.join('=')),
    { minLength: 1 }
  )
  await fc.assert(
    fc.property(
      pairs,
      words =>
        JSON.stringify(read(...words.flatMap(word => ['--environment', word]))) ===
        JSON.stringify({ environment: words })
    ),
    { seed: 1 }
  )
  t.pass('for 100 lists')
})

t.test('a pasted key that begins with dashes is a value', async t => {
  const key = '---- BEGIN SSH2 PUBLIC KEY ----\nAAAA'
  t.strictSame(read(key, '--rate-by', '-----BEGIN'), { key, rateBy: '-----BEGIN' })
})

const REMOVE = {
  name: 'remove',
  about: 'Remove a page.',
  examples: [],
  ask: 'remove',
  reads: false,
  arguments: ['name'],
  columns: ['name'],
  fields: [field('name', 'text'), field('keep', 'text')]
}
const pages = {
  ...teamRole('pages', [REMOVE]),
  'role-ask': () => ({ item: { role: 'pages', ask: 'remove', answer: { name: 'x' } } })
}

t.test('an option that takes one value is refused with two', async t => {
  const { exit, err, asked } = await withAgent(t, pages, ['pages', 'remove', 'x', '--keep', 'a', '--keep', 'b'])
  t.match({ exit, err }, { exit: 2, err: /--keep is given more than once/ })
  t.notMatch(JSON.stringify(asked), '"keep"')
})

t.test('a removal asks on a terminal only', async t => {
  const words = ['pages', 'remove', 'x']
  t.match(await withAgent(t, pages, words), { exit: 0, err: /^$/ })
  t.match(await withAgent(t, pages, words, { typed: 'x\n' }), { exit: 0, err: /This will remove pages x/ })
  t.match(await withAgent(t, pages, [...words, '--yes'], { typed: '' }), { exit: 0 })
  const { err, asked } = await withAgent(t, pages, words, { typed: 'y\n' })
  t.match(err, /HIVE_CLI_UNCONFIRMED/)
  t.notOk(asked.some(({ route }) => route === 'role-ask'))
})

t.test('shadow start asks before it sends writes, and only then', async t => {
  const isStarted = async (typed: string, ...flags: readonly string[]): Promise<boolean> =>
    (await withAgent(t, pages, ['shadow', 'start', 'a.test', '--to', 'service:b', ...flags], { typed })).asked.some(
      ({ route }) => route === 'role-ask'
    )
  t.notOk(await isStarted('n\n', '--isolated'))
  t.ok(await isStarted('a.test\n', '--isolated'))
  t.ok(await isStarted('n\n', '--isolated', '--yes'))
  t.ok(await isStarted('n\n'))
})

t.test('a size is rounded up to the unit of its field with a warning, and refused below one unit', async t => {
  t.strictSame(read('--body', '512MB'), { bodyMiB: 489 })
  t.same(warnings, ['warning: --body counts whole MiB, so 512MB is rounded up to 489MiB\n'])
  t.throws(() => read('--body', '100KiB'), { message: /at least 1MiB/ })
})

t.test('a flag that is on by default can be turned off, and numbers make lists and keep their digits', async t => {
  t.strictSame(read('--no-force', '--ports', '1,2', '--ports', '3'), { force: false, ports: [1, 2, 3] })
  t.strictSame(read('--ports', '[1,2]'), { ports: [1, 2] })
  t.throws(() => read('--ports', '12345678901234567890'), { message: /would lose precision/ })
})
