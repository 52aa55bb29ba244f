/**
 * Goal: whoever runs the first release (data format 1) can upgrade node by node and keep everything.
 * Method: a cluster of three voters and a member is made and filled by the programs of that commit, then each agent is
 * replaced by today's while both write, in the order that `upgrade status` gives. One goes back and forth again, and
 * nodes of both releases join on the way. The role was written for the first release and is never touched.
 *
 * Roles: host.
 */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '@hivemind/api'
import t, { type Test } from 'tap'
import type { Row } from '../rig/clients/logs.ts'
import { keepAppending, logErrors, newLedger } from '../rig/clients/writers.ts'
import { type CommandResult, expectOk, HIVEMIND, run, Site, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const { version: VERSION } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
  version: string
}
const old = oldRelease(RELEASES['0.1.0'])
/** The commands for a node are of the release that it runs. */
const site = new Site({ t, each: name => ({ hivemind: name === 'new' ? HIVEMIND : old?.hivemind }) })
const { directory } = site
const NODES = ['a', 'b', 'c', 'd'] as const
const NEWCOMERS = ['old', 'new', 'late'] as const
type Name = (typeof NODES)[number] | (typeof NEWCOMERS)[number]

const dataDir = (name: Name): string => site.node(name).dataDir
/** Made when only `a` voted, so it names no other voter. */
let firstToken = ''
const json = (name: Name, words: readonly string[]): Promise<Answer> => site.node(name).json(words)
/** What the log holds of an event type, as a node exports it: each payload's `n`. */
const numbersOn = async (name: Name): Promise<number[]> =>
  (await exported(name)).filter(row => row.type === 'counted').map(row => (row.payload as { n: number }).n)
const exported = async (name: Name): Promise<Row[]> =>
  (await site.node(name).run('log export'))
    .trim()
    .split('\n')
    .map(line => JSON.parse(line) as Row)

interface Answer {
  readonly item: Readonly<Record<string, string>>
  readonly items: readonly Record<string, unknown>[]
}

interface Plan {
  readonly remaining: readonly Name[]
  readonly next: { readonly name: Name } | null
}

/** As a team wrote it for the first release; it works with what the agent lends it. */
const ROLE = `import { appendFile, writeFile } from 'node:fs/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'greeter',
  version: '1.0.0',
  holders: 'every',
  watches: { resources: ['guest'], members: true },
  proposes: { events: ['greeted'] },
  config: z.object({ folder: z.string(), word: z.string().default('hello') }),
  samples: [{ config: { folder: '/tmp' } }],
  select: ({ resources }) => resources.map(({ name }) => name).sort(),
  actions: {
    count: {
      input: z.object({ line: z.string() }),
      async run ({ line }, { config, self }) {
        await appendFile(config.folder + '/' + self.name + '.lines', line + '\\n')
      }
    }
  },
  async reconcile (guests, { config, report, self }) {
    await writeFile(config.folder + '/' + self.name, guests.map(name => config.word + ' ' + name).join())
    report(guests.length + ' greeted')
  }
})
`

/** Make the cluster with the old programs, and something of every kind in its state. */
async function fill(): Promise<void> {
  await site.init('a')
  firstToken = (await json('a', ['join-token', 'create'])).item['token'] ?? ''
  for (const name of NODES.slice(1)) {
    const voter = name === 'd' ? [] : ['--voter']
    const {
      item: { token = '' }
    } = await json('a', ['join-token', 'create', ...voter])
    await site.join(name, 'a', [...voter, '--token', token])
  }
  mkdirSync(join(directory, 'greeter'))
  mkdirSync(join(directory, 'seen'))
  writeFileSync(join(directory, 'greeter', 'index.ts'), ROLE)
  await count('a', 1, 200)
  const schema = '{"type":"object","required":["ip"],"properties":{"ip":{"type":"string","key":"ip"}}}'
  await site.b.run('kind define vm', schema)
  await site.a.run('resource create vm web-1 -d {"ip":"10.0.0.5"} --parent b --tags zone=ams')
  await site.a.run('resource create guest ada')
  await site.c.run('key claim port-b/8080 --holder shop')
  await site.d.run('node tag d zone=ams ssd')
  await site.a.run('config set members.failed remove-after=72h')
  await site.a.run('role enable host')
  // `role enable` of the first release returns before the role is ready.
  await until('the role host works on b', async () => await site.b.run('service register web --port 8080'))
  const config = JSON.stringify({ folder: join(directory, 'seen') })
  await site.a.run('role enable', join(directory, 'greeter'), '--config', config)
  await site.a.run('cron add nightly', '30 2 * * *', 'greeter', 'count', '-i', '{"line":"night"}')
  await site.a.run('task run greeter count -i {"line":"old"}')
  await site.a.run('epoch bump --reason', 'to have two', '--yes')
}

async function count(name: Name, from: number, to: number): Promise<void> {
  const lines = Array.from({ length: to - from + 1 }, (_, at) => JSON.stringify({ n: from + at }))
  // The node that was just stopped may have been the leader, and the first release does not wait for the next one.
  // A write that was repeated after all shows in the count.
  expectOk(
    await until('a leader', async () => {
      const result = await site.node(name).try('log append --type counted -', { input: lines.join('\n') })
      return !/HIVE_DEGRADED.*nothing was changed/s.test(result.stderr) && result
    })
  )
}

/** What people see of the state that was filled in; it must read the same in every release. */
async function stateOn(name: Name): Promise<unknown> {
  const pick = (rows: Answer['items'], fields: readonly string[]): unknown[] =>
    rows.map(row => Object.fromEntries(fields.map(field => [field, row[field]])))
  return {
    resources: pick((await json(name, ['resource', 'list'])).items, [
      'id',
      'kind',
      'name',
      'definition',
      'tags',
      'keys',
      'version'
    ]),
    keys: pick((await json(name, ['key', 'list'])).items, ['key', 'holder']),
    kinds: pick((await json(name, ['kind', 'list'])).items, ['kind', 'schema']),
    cron: pick((await json(name, ['cron', 'list'])).items, ['name', 'schedule', 'role', 'action']),
    epochs: pick((await json(name, ['epoch', 'history'])).items, ['epoch', 'reason']),
    tasks: pick((await json(name, ['task', 'list', '--all'])).items, ['id', 'state']),
    members: pick((await json(name, ['member', 'list'])).items.filter(isFirst).sort(byName), ['id', 'name', 'tags']),
    config: pick((await json(name, ['config', 'get', 'members.failed'])).items, ['key', 'value'])
  }
}

/** Whether a member was there before the upgrade. */
const isFirst = ({ name }: Readonly<Record<string, unknown>>): boolean => !NEWCOMERS.some(newcomer => newcomer === name)

const byName = (one: Readonly<Record<string, unknown>>, other: Readonly<Record<string, unknown>>): number =>
  String(one['name']).localeCompare(String(other['name']))

/** What today's command says, also of an agent of the first release. */
async function plan(name: Name): Promise<Plan> {
  const words = ['upgrade', 'status', '--to', VERSION, '-o', 'json', '--data-dir', dataDir(name)]
  return (JSON.parse(expectOk(await run(words)).stdout) as { readonly item: Plan }).item
}

async function startWith(name: Name, hivemind: string): Promise<void> {
  const node = site.node(name)
  node.hivemind = hivemind
  await node.run('agent start')
  node.adoptAgent()
}

/** Stop the agent, and start it with a program of either release. */
async function restartWith(name: Name, hivemind: string): Promise<void> {
  await site.node(name).run('agent stop')
  await startWith(name, hivemind)
}

const setSecret = async (name: Name): Promise<CommandResult> =>
  await run(['secret', 'set', 'token', '--data-dir', dataDir(name)], HIVEMIND, { input: 'x' })

/** With `via` as leader, which the first token does not name. */
async function joinBoth(t: Test, via: Name): Promise<void> {
  await until(`${via} leads`, async () => await site.node(via).run('cp transfer', via))
  const {
    item: { token = '' }
  } = await json(via, ['join-token', 'create'])
  for (const [name, secret] of [
    ['old', token],
    ['new', firstToken]
  ] as const) {
    await site.join(name, via, ['--token', secret])
    t.pass(`a node of the ${name} release joined`)
  }
}

const skip = old === null && 'the history does not contain the commit'

t.test('a cluster of the first release is upgraded node by node', { skip }, async t => {
  await fill()
  const before = await exported('a')
  const state = await stateOn('a')
  const ledger = newLedger()
  const clients = NODES.map(name => connect({ addr: `unix://${join(dataDir(name), 'agent.sock')}` }))
  const stopWriting = keepAppending(clients, ledger, 60_000)
  t.teardown(stopWriting)
  const upgraded: Name[] = []
  let counted = 200

  for (let left = await plan('a'); left.remaining.length > 0; left = await plan('a')) {
    const name = left.next?.name
    if (name === undefined || upgraded.includes(name)) continue // It waits for the one before.
    await site.node(name).run('agent stop')
    await count(name === 'a' ? 'b' : 'a', counted + 1, counted + 10) // Missed by the node that is down.
    await startWith(name, HIVEMIND)
    await until(`${name} follows`, async () => (await numbersOn(name)).length === counted + 10)
    for (const [at, writer] of NODES.entries()) await count(writer, counted + 11 + at, counted + 11 + at)
    counted += 10 + NODES.length
    t.same(await stateOn(name), state, `${name} has the whole state after its upgrade`)
    upgraded.push(name)
    if (upgraded.length !== 2) continue
    await restartWith(name, old?.hivemind ?? '')
    t.same(await stateOn(name), state, `${name} works with the first release again`)
    await restartWith(name, HIVEMIND)
    await joinBoth(t, name)
    t.match(await setSecret(name), { stderr: /HIVE_UPGRADE_PENDING/ }, 'secrets wait for the last node')
  }
  t.equal(upgraded[0], 'd', 'the node that does not vote was the first')
  t.comment(`longest pause of all writes: ${Math.round(await stopWriting())} ms, ${ledger.acknowledged.size} writes`)
  for (const client of clients) client.close()

  const logs = new Map<Name, Row[]>()
  for (const name of NODES) {
    await until(`${name} has all`, async () => (await numbersOn(name)).length === counted)
    logs.set(name, await exported(name))
  }
  // Later releases also export the cause of an entry.
  const history = logs
    .get('a')
    ?.slice(0, before.length)
    .map((row): Row => ({ ...row, cause: undefined }))
  t.same(history, before, 'the history is the one that the first release exported')
  for (const name of NODES) {
    const expected = Array.from({ length: counted }, (_, at) => at + 1)
    t.same(await numbersOn(name), expected, `${name}: nothing is lost or duplicated`)
    t.same(logErrors(ledger, await exported(name)), [], `${name} has every acknowledged write`)
    const hashOn = (node: Name): string | undefined => logs.get(node)?.[before.length + 5]?.hash
    t.equal(hashOn(name), hashOn('a'), 'all nodes have the same hash chain')
  }
})

t.test('the role works without changes', { skip }, async t => {
  const seen = (file: string): string => readFileSync(join(directory, 'seen', file), 'utf8')
  await site.b.run('resource create guest grace')
  for (const name of NODES) await until(`${name} greets`, async () => seen(name) === 'hello ada,hello grace')
  await site.c.run('task run greeter count -i {"line":"new"}')
  for (const name of NODES) t.equal(seen(`${name}.lines`), 'old\nnew\n')
  t.match(await site.a.run('role test', join(directory, 'greeter')), /./)
})

t.test('programs of the first release work with the old and the new client', { skip }, async t => {
  if (old === null) return
  const env = { HIVEMIND_ADDR: `unix://${join(dataDir('b'), 'agent.sock')}` }
  const program = '01-append-and-follow.ts'
  const wanted = readFileSync(join(old.root, 'examples', program.replace('.ts', '.expected.txt')), 'utf8')
  const theirs = expectOk(await run([], join(old.root, 'examples', program), { env }))
  t.equal(theirs.stdout, wanted, 'the client of the first release')
  // The same source beside today's packages, as a team that updates its dependencies has it.
  const project = join(directory, 'project')
  mkdirSync(project)
  symlinkSync(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(project, 'node_modules'))
  cpSync(join(old.root, 'examples', program), join(project, program))
  writeFileSync(join(project, 'package.json'), '{"type":"module"}')
  const ours = expectOk(await run([], join(project, program), { env }))
  t.equal(ours.stdout, wanted, 'the client of today')
})

t.test('after the first secret no node of the first release can join', { skip }, async t => {
  expectOk(await setSecret('a'))
  const {
    item: { token = '' }
  } = await json('a', ['join-token', 'create'])
  t.match((await site.tryJoin('late', 'a', ['--token', token])).result, { stderr: /HIVE_JOIN_VERSION/ })
})
