/**
 * Goal: commands and the client show, check and remove declared types, and changes of roles say what they mean for
 * them. Method: a voter and a plain node.
 */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '@hivemind/api'
import { defineEvent } from '@hivemind/role'
import t from 'tap'
import * as z from 'zod'
import { expectOk, Site, startCommand, until } from '../rig/index.ts'

const site = new Site({ t, timeout: '60s' })

function roleWith(name: string, parts: string, imports = ''): string {
  const directory = site.path(`role-${name}`)
  mkdirSync(directory, { recursive: true })
  writeFileSync(
    join(directory, 'index.ts'),
    `${imports}
    import { defineEvent, defineKind, defineRole, inSqlite, text } from '@hivemind/role'
    import * as z from 'zod'
    const SOLD = defineEvent('shop/sold', { cents: z.int() }, { needs: 'admin' })
    export const role = defineRole({ name: '${name}', version: '1.0.0', holders: 'one', ${parts} })`
  )
  return directory
}

const { client, dataDir } = await site.init('a')
await site.join('b', 'a')
await site.a.run(`role enable ${roleWith('shop', 'events: [SOLD]')}`)

t.test('a declared type is listed and shown', async t => {
  t.match((await site.a.try('event-type list')).stdout, /shop\/sold +shop +yes +admin +cents/)
  t.match((await site.a.try('event-type show shop/sold')).stdout, /may append +admins and the shop role.*"cents"/s)
  t.match((await site.a.try('role show shop')).stdout, /declares +shop\/sold, needs admin/)
})

t.test('the producer tokens of a type are shown, but not to a producer', async t => {
  const form = (await site.a.run('access-token create form --events shop/sold,shop/viewed')).trim()
  await site.a.run('access-token create tracker --events shop/viewed')
  const { definition } = (await client.call('resource-show', { params: { name: 'access-token/form' } })).item
  const expired = { kind: 'access-token', name: 'expired', definition: { ...definition, expiresAt: 1 } }
  await client.call('resource-create', { body: expired })
  t.match(await site.a.run('event-type show shop/sold'), /may append +admins .*; the producer token form\n/)
  t.strictSame((await site.a.json('event-type show shop/sold')).item.tokens, ['form'])
  await site.a.run('agent https on --listen 127.0.0.1:0')
  const { url, certificate } = (await client.call('https-show')).item
  const producer = connect({ addr: url, token: form, certificate })
  t.teardown(() => producer.close())
  await t.rejects(producer.call('resource-list', { query: { kind: 'access-token' } }), { code: 'HIVE_API_FORBIDDEN' })
  await site.a.run('access-token revoke form')
  t.notMatch(await site.a.run('event-type show shop/sold'), /token/)
})

t.test('a dry run gives the verdict of the append, also with a token on a plain node', async t => {
  const tokenFor = async (permission: string) => ({
    HIVEMIND_TOKEN: (await site.a.run(`access-token create ${permission} --permission ${permission}`)).trim()
  })
  for (const [node, env, cents, verdict] of [
    ['a', {}, '"x"', { code: 2, stderr: /payload\.cents/ }],
    ['b', {}, '1', { code: 4, stderr: /error HIVE_EVENT_FORBIDDEN.* b does not vote/ }],
    ['b', await tokenFor('operator'), '2', { code: 4, stderr: /error HIVE_EVENT_FORBIDDEN.*operator/ }],
    ['b', await tokenFor('admin'), '3', { code: 0, stderr: /^(?!.*only the syntax)/s }]
  ] as const) {
    for (const option of [' --dry-run', ''])
      t.match(await site.node(node).try(`log append --type shop/sold {"cents":${cents}}${option}`, { env }), verdict)
  }
  t.same(
    (await client.log.read({ type: 'shop/sold' })).items.map(({ payload }) => payload),
    [{ cents: 3 }]
  )
})

t.test('the refused line of stdin is named', async t => {
  for (const option of [' --dry-run', '']) {
    const result = await site.a.try(`log append --type shop/sold -${option}`, {
      input: '{"cents":1}\n\n{}\n{"cents":2}\n'
    })
    t.match(result, { code: 10, stderr: /HIVE_EVENT_INVALID: line 3 of stdin: payload\.cents/ })
  }
})

t.test('lines are appended as they arrive, also after a refused one, until Ctrl-C', async t => {
  const { child, written, ended } = startCommand(['log', 'append', '--type', 'shop/sold', '-', '--data-dir', dataDir])
  child.stdin?.write('{}\n')
  await until('the refusal', () => written().includes('line 1 of stdin'))
  child.stdin?.write('{"cents":1}\n')
  await until('the append', () => /index \d+/.test(written()))
  child.kill('SIGINT')
  await ended
  t.equal(child.exitCode, 130)
})

t.test('a change of a role warns once, and so do its plan and role show', async t => {
  const source = roleWith('audit', "consumes: { all: { events: { 'member-failed': z.unknown() }, apply () {} } }")
  const file = site.path('hivemind.yaml')
  writeFileSync(file, (await site.a.run('export')).replace('roles:\n', `$&  audit: { directory: ${source} }\n`))
  const warnings = async (line: string): Promise<number> =>
    expectOk(await site.a.try(line)).stderr.match(/^warning: this .*use NODE_FAILED/gm)?.length ?? 0
  for (const line of [`plan -f ${file}`, `role enable ${source} --dry-run`, `role enable ${source}`])
    t.equal(await warnings(line), 1, line)
  t.equal(await warnings('role update audit --dry-run'), 0)
  t.match((await site.a.try('role show audit')).stdout, /warning +this role .*use NODE_FAILED/)
  roleWith('audit', 'consumes: { all: { events: [SOLD], apply () {} } }')
  t.match(
    expectOk(await site.a.try('role update audit --accept skips:audit/all')).stderr,
    /warning: this adds shop\/sold to the consumer all/
  )
  t.equal(await warnings('role update audit --rollback --dry-run'), 1)
  t.match(await site.a.try('role update shop --on a,b'), {
    code: 6,
    stderr: /opens:event-type.* this lets root on b append/
  })
})

t.test('an empty store cannot take over a consumer', async t => {
  const source = roleWith('audit', 'consumes: { all: inSqlite(() => null, [SOLD], () => {}) }')
  for (const line of ['role update audit', `role enable ${source}`])
    t.match(await site.a.try(line), { code: 6, stderr: /gets an empty store.*initialPosition/s })
})

const THROWING = "consumes: { mail: { events: { lost: z.null() }, apply() { throw new Error('no mail') } } }"

t.test('role test never shows only "ok" for a consumer that always throws', async t => {
  const { code, stdout, stderr } = await site.a.try(`role test ${roleWith('mailer', THROWING)}`)
  t.equal(code, 0)
  t.match(stdout, /^CHECK.*\nit starts +0 +ok +-\nconsumer mail +- +untested +no sample has an event for it\n$/)
  t.match(stderr, /To test a consumer, give the role: samples/)
  const sampled = roleWith('mailer', `${THROWING}, samples: [{ state: {}, events: [{ type: 'lost', payload: null }] }]`)
  t.match(await site.a.try(`role test ${sampled}`), {
    code: 10,
    stdout: /its consumers apply events.* failed .*no mail/
  })
})

t.test('role enable warns about a consumed type that nobody declares', async t => {
  const { stderr } = expectOk(await site.a.try(`role enable ${roleWith('mailer', THROWING)} --dry-run`))
  t.match(stderr, /warning: this uses lost, which no role has declared yet.*defineEvent/)
})

t.test('role enable says that a new consumer skips an event that came before it', async t => {
  const { index } = await client.log.append({ type: 'came.early', payload: null })
  const enable = async (name: string, from: string) => {
    const parts = `consumes: { all: { from: '${from}', events: { 'came.early': z.null() }, apply() {} } }`
    return expectOk(await site.a.try(`role enable ${roleWith(name, parts)}`)).stderr
  }
  t.match(await enable('late', 'now'), `not earlier ones such as the came.early in entry ${index}`)
  t.notMatch(await enable('thorough', 'oldest'), 'only new events')
})

t.test('a varying default is refused in a new version, but not in the enabled one', async t => {
  const withDefault = (value: string): string =>
    roleWith('notes', `kinds: [defineKind('note', { at: z.int().default(() => ${value}) })]`)
  const source = withDefault('Date.now()')
  t.match(await site.a.try(`role enable ${source}`), { code: 2, stderr: /note\.at has a default that changes/ })
  t.match(await site.a.try(`role test ${source}`), { code: 10, stdout: /note\.at has a default that changes/ })
  await site.a.run(`role enable ${withDefault('0')} --in-place`)
  withDefault('Date.now()')
  t.match(await site.a.try('role update notes --config {}'), { code: 0 })
})

t.test('a zod that disagrees with the cluster is refused in a new declaration, and only warned of later', async t => {
  const source = roleWith('greeter', "events: [defineEvent('greeted', { name: z.string().max(5) })]")
  const link = join(source, 'node_modules', 'zod')
  const installOldZod = () => symlinkSync(dirname(fileURLToPath(import.meta.resolve('zod-4.4'))), link)
  const problem = /greeted\.name has a maximum length, and zod 4\.4\.\d+ counts .* Install zod 4\.5 or later/
  mkdirSync(dirname(link))
  installOldZod()
  t.match(await site.a.try(`role test ${source}`), { code: 10, stdout: problem })
  t.match(await site.a.try(`role enable ${source} --in-place`), { code: 2, stderr: problem })
  rmSync(link)
  await site.a.run(`role enable ${source} --in-place`)
  installOldZod()
  for (const line of ['role update greeter', `role enable ${source} --in-place`])
    t.match(expectOk(await site.a.try(`${line} --dry-run`)).stderr, /warning: this can stop a consumer .*greeted\.name/)
})

t.test('an existing type adopts text(), and its consumer gets past an earlier NUL', async t => {
  const withName = (field: string): string =>
    roleWith(
      'visits',
      `events: [VISITED, COUNTED], consumes: { all: { events: [VISITED], apply (events, { append }) {
        for (const event of events) append(COUNTED, event.payload, { after: event })
      } } }`,
      `const VISITED = defineEvent('visited', { name: ${field} })
      const COUNTED = defineEvent('counted', { name: text() })`
    )
  const visit = () => site.a.try('log append --type visited {"name":"a\\u0000"}')
  await site.a.run(`role enable ${withName('z.string()')}`)
  expectOk(await visit())
  await site.a.run(`role update visits ${withName('text()')}`)
  t.match(await visit(), { code: 2, stderr: /payload\.name of visited .* expected text without NUL/ })
  const counted = async () => (await client.log.read({ type: 'counted' })).items.map(({ payload }) => payload)
  await until('the follow-up', async () => (await counted()).length > 0)
  t.strictSame(await counted(), [{ name: 'a\uFFFD' }])
  t.match(
    (await site.a.try('role update visits --rollback --dry-run')).stderr,
    /warning: this allows new events to contain NUL .* visited\.name/
  )
})

t.test("an import from outside the role's folder is explained", async t => {
  site.write('lib.ts', '')
  for (const imported of ['../lib.ts', 'pg']) {
    const { stderr } = await site.a.try(`role enable ${roleWith('shared', '', `import '${imported}'`)}`)
    t.match(stderr, /Only the role's own folder is packaged/)
  }
})

t.test('the client fails only the refused event, and its session goes on', async t => {
  const SOLD = defineEvent('shop/sold', { cents: z.int() })
  const append = async (cents: number) => await client.log.append(SOLD, { cents }, { deadlineMs: 60_000 })
  // @ts-expect-error The type of the payload comes from the definition.
  await t.rejects(client.log.append(SOLD, { cents: 'x' }), { code: 'HIVE_EVENT_INVALID' })
  const results = await Promise.allSettled(Array.from({ length: 5_000 }, (_, at) => append(at === 7 ? 0.5 : at)))
  t.same(
    results.flatMap(({ status }, at) => (status === 'rejected' ? [at] : [])),
    [7]
  )
})

t.test('a declaration is removed only after its role, with a warning', async t => {
  t.match(await site.a.try('event-type remove shop/sold'), { code: 6, stderr: /^error HIVE_EVENT_TYPE_IN_USE/ })
  await site.a.run('role disable shop --yes')
  t.match((await site.a.try('event-type show shop/sold')).stdout, /enabled +no.*consumers +audit/s)
  t.match(await site.b.try('event-type remove shop/sold --yes'), { code: 9, stderr: /error HIVE_WRITE_DENIED/ })
  t.match(await site.a.try('event-type remove shop/sold'), { code: 6, stderr: 'use --yes to remove' })
  t.match(await site.a.try('event-type remove shop/sold --yes'), {
    code: 0,
    stderr: /lets every node and operator append/
  })
  t.match(await site.a.try('event-type show shop/sold'), { code: 5 })
  t.match((await site.a.try('log search --object shop/sold -n 1')).stdout, /event-type-removed/)
})

t.test('17 lines of 1 MB are appended', async t => {
  const { stdout } = expectOk(
    await site.a.try('log append --type big -', { input: `"${'x'.repeat(1e6)}"\n`.repeat(17) })
  )
  t.equal(stdout.trimEnd().split('\n').length, 17)
})
