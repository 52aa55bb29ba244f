/**
 * `hivemind apply` with an agent whose answers are hard to get from a real one; test/applications/applications.test.ts
 * has the rest.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ApplyRequest, type AppStatus, DEPLOYER, type Plan, RUNTIME_OPTIONS } from '@hivemind/contracts'
import t, { type Test } from 'tap'
import { type Answers, type Asked, problem, role, TIME } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

const PLAN: Plan = {
  app: 'shop',
  version: 2,
  release: 2,
  changed: true,
  services: [],
  exposed: [],
  needsAdmin: [],
  refusals: [],
  notes: []
}
const IN_USE = 'app-shop.0000000000000000'
const HASH = 'f'.repeat(64)
const WEB = { service: 'web', image: IN_USE, imageSource: 'nginx:1', state: 'serving', ready: 1, wanted: 1, note: '' }
const IMAGE = {
  id: 'R1',
  kind: 'image',
  name: IN_USE,
  definition: { format: 'rootfs', sha256: HASH },
  tags: {},
  parent: '',
  parentName: '',
  keys: [],
  version: 1,
  createdIndex: 1,
  createdAt: TIME,
  changedIndex: 1,
  changedAt: TIME
}
const ACCESS = { actor: 'ann', permission: 'operator', token: null, node: 'a', votes: true, decision: null }
const status = (over: Partial<AppStatus> = {}): AppStatus => ({
  app: 'shop',
  version: 2,
  state: 'settled',
  wanted: 2,
  serving: 2,
  services: [WEB],
  replicas: [],
  exposed: [],
  releases: [],
  ...over
})

interface Sent {
  readonly input: ApplyRequest
  readonly dryRun?: true
}
const LOST = { problem: problem({ code: 'HIVE_ROLE_ENDED', exit: 1 }) }
const answer = (value: unknown) => ({ item: { role: DEPLOYER, ask: '', node: 'a', answer: value } })
const ordersIn = (asked: readonly Asked[]): readonly ApplyRequest[] =>
  asked
    .filter(({ params, body }) => params['ask'] === 'app-apply' && (body as Sent).dryRun !== true)
    .map(({ body }) => (body as Sent).input)

async function apply(
  t: Test,
  answers: Answers,
  words: readonly string[] = [],
  io: Parameters<typeof withAgent>[3] = {},
  keys = 'image: "nginx:1"'
) {
  const file = join(t.testdir(), 'compose.yaml')
  writeFileSync(file, `name: shop\nservices:\n  web: { ${keys} }\n`)
  return await withAgent(
    t,
    {
      'role-list': () => ({ items: [{ ...role('hypervisor'), performs: [RUNTIME_OPTIONS] }, role(DEPLOYER)] }),
      'access-show': () => ({ item: ACCESS }),
      'resource-list': () => ({ items: [IMAGE] }),
      'role-look': () => answer(status()),
      'role-ask': ({ params: { ask } }) => answer(ask === 'app-apply' ? PLAN : { sha256: HASH }),
      ...answers
    },
    ['apply', '-f', file, ...words],
    io
  )
}

t.test('an application keeps the image of a tag', async t => {
  t.equal(ordersIn((await apply(t, {})).asked)[0]?.application.services[0]?.spec.image, IN_USE)
})

t.test('--pull looks the tag up again, and names the image by its content', async t => {
  const [order] = ordersIn((await apply(t, {}, ['--pull'])).asked)
  t.equal(order?.application.services[0]?.spec.image, 'app-shop.ffffffffffffffff')
  t.same(order?.hashes, { 'app-shop.ffffffffffffffff': HASH })
})

t.test('a service with rights gets an imported image only by its content', async t => {
  const imported = { 'resource-list': () => ({ items: [{ ...IMAGE, name: 'tools' }] }) }
  const run = async (image: string) => await apply(t, imported, [], undefined, `image: "${image}", privileged: true`)
  t.match(await run('tools'), { exit: 6, err: /any operator may have imported/ })
  t.match(ordersIn((await run(`tools@sha256:${HASH}`)).asked), [
    { application: { services: [{ spec: { image: 'tools' } }] }, hashes: { tools: HASH } }
  ])
})

t.test('an operator chooses no image in an application of which one service has rights', async t => {
  const beside = (image: string): string => `image: "${image}" }\n  helper: { image: "helper:1", privileged: true`
  const imported = { 'resource-list': () => ({ items: [{ ...IMAGE, name: 'redis' }] }) }
  t.match(await apply(t, imported, [], undefined, beside('redis')), {
    exit: 6,
    err: /service helper has privileges.*imported the image redis/
  })
  const [order] = ordersIn((await apply(t, {}, [], undefined, beside('nginx:1'))).asked)
  t.equal(order?.application.services.find(({ name }) => name === 'web')?.spec.image, 'app-shop.ffffffffffffffff')
})

t.test('a file from outside the project is sent only with --allow-outside', async t => {
  const outside = mkdtempSync(join(tmpdir(), 'hive-'))
  t.teardown(() => rmSync(outside, { recursive: true }))
  writeFileSync(join(outside, 'keys'), 'A=1')
  const keys = `image: "nginx:1", env_file: ${outside}/keys`
  t.match(await apply(t, {}, [], undefined, keys), { exit: 2, err: /keys is outside the project/ })
  t.match(await apply(t, {}, ['--allow-outside'], undefined, keys), { exit: 0 })
})

t.test('a release that waits as a canary is a success only with --canary', async t => {
  const waiting = { 'role-look': () => answer(status({ state: 'canary', serving: 1 })) }
  t.match(await apply(t, waiting), { exit: 1, out: /hivemind app promote shop/ })
  t.match(await apply(t, waiting, ['--canary', '10%']), { exit: 0 })
})

t.test('before data is deleted, a person is asked, and a script is warned', async t => {
  const answers = { 'role-ask': () => answer({ ...PLAN, losses: ['what web has written to /data'] }) }
  const refused = await apply(t, answers, [], { typed: 'no\n' })
  t.match(refused, { exit: 6, err: /this deletes what web has written to \/data\nThis will delete that data of shop/ })
  t.same(ordersIn(refused.asked), [])
  t.match(await apply(t, answers), { exit: 0, err: /warning: this deletes what web has written/ })
})

t.test('a cluster of 0.1.2 gets no runtime options', async t => {
  const old = { 'role-list': () => ({ items: ['hypervisor', DEPLOYER].map(name => role(name)) }) }
  const sent = async (answers: Answers): Promise<unknown> =>
    ordersIn((await apply(t, answers, [], {}, 'image: "nginx:1", init: true')).asked).map(
      ({ application }) => application.services[0]?.spec.runtime
    )
  t.same([await sent({}), await sent(old)], [[{ init: true }], [undefined]])
  t.match(await apply(t, old, [], {}, 'image: "nginx:1", dns: 192.0.2.1'), { exit: 6, err: /\(dns\).*upgrade finish/ })
})

t.test('an order whose answer was lost is followed, and not given twice', async t => {
  const tried = answer({ ...PLAN, version: 1 })
  const answers = [tried, tried, LOST, answer({ ...PLAN, changed: false })]
  const { exit, out, asked } = await apply(t, { 'role-ask': () => answers.shift() ?? LOST })
  t.match({ exit, out }, { exit: 0, out: /release 2 of shop serves/ })
  t.match(ordersIn(asked), { length: 1, 0: { version: 1 } })
})

t.test('the loss of the holder does not end the watching', async t => {
  const answers = [answer(status()), answer(status({ state: 'rolling' })), LOST, LOST]
  t.match(await apply(t, { 'role-look': () => answers.shift() ?? answer(status()) }), { exit: 0 })
})

t.test('Ctrl-C leaves the rollout to the cluster', async t => {
  const stop = new AbortController()
  let looks = 0
  const look = () => {
    if (++looks === 3) stop.abort()
    return answer(status({ state: 'rolling' }))
  }
  t.match(await apply(t, { 'role-look': look }, [], { stop: stop.signal }), { exit: 130, err: /The cluster continues/ })
})

t.test('a refusal ends it before any image is brought', async t => {
  const refuse = () => answer({ ...PLAN, refusals: ['the route is taken'] })
  const { exit, err, asked } = await apply(t, { 'role-ask': refuse }, ['--pull'])
  t.match({ exit, err }, { exit: 6, err: /the route is taken/ })
  t.equal(asked.filter(({ route }) => route === 'role-ask').length, 1)
})

t.test('an operator is told what an admin must type', async t => {
  const access = { ...ACCESS, decision: { allowed: false, reason: 'it needs an admin' } }
  t.match(await apply(t, { 'role-list': () => ({ items: [] }), 'access-show': () => ({ item: access }) }, ['--yes']), {
    exit: 6,
    err: /Ask an admin to type: hivemind role enable hypervisor && hivemind role enable hivemind-deployer/
  })
})

t.test('a canary is a share between 1% and 99%', async t => {
  t.match(await apply(t, {}, ['--canary', '100%']), { exit: 2, err: /1% to 99%/ })
})
