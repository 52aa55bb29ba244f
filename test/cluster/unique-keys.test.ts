/**
 * Goal: a unique key has one holder, a resource gets all of its keys or none, and every member shows the same. Method:
 * three voters and a plain member; a thousand concurrent claims through all four.
 */
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import { type Node, startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: { a: {}, b: {}, c: {}, d: { voter: false } } })

const CLAIMS = 1_000

/** With these codes an agent asks its caller to try again, as it does when a voter stalls for a second. */
const UNDECIDED = ['HIVE_DEGRADED', 'HIVE_TIMEOUT', 'HIVE_BUSY']

interface Decision<Answer> {
  readonly answer?: Answer
  readonly refusal?: HivemindError
  /** Whether an earlier attempt may have taken effect, so that a write may have been refused because of itself. */
  readonly isInDoubt: boolean
}

/** Repeat a call until the cluster answers or refuses it. */
function decide<Answer>(call: () => Promise<Answer>): Promise<Decision<Answer>> {
  let isInDoubt = false
  return until<Decision<Answer>>('the decision about a call', async () => {
    try {
      return { answer: await call(), isInDoubt }
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      if (!UNDECIDED.includes(error.code)) return { refusal: error, isInDoubt }
      isInDoubt ||= error.details.changed !== 'no'
      throw error
    }
  })
}

/** @returns `won`, or the code and the message of the refusal without its index */
async function claim({ client }: Node, key: string, holder: string): Promise<string> {
  const { refusal, isInDoubt } = await decide(() => client.call('key-claim', { body: { key, holder } }))
  if (refusal === undefined || (isInDoubt && refusal.message.includes(`is held by "${holder}"`))) return 'won'
  return `${refusal.code}: ${refusal.message.replace(/ since index \d+$/, ' since index N')}`
}

const countsOf = (outcomes: readonly string[]): Record<string, number> =>
  Object.fromEntries([...Map.groupBy(outcomes, outcome => outcome)].map(([outcome, all]) => [outcome, all.length]))

t.test('one of 1,000 concurrent claims of a key succeeds, and the others learn the name of the holder', async t => {
  const agents = [...site.nodes.values()]
  const key = 'ip-10.0.0.7'
  const outcomes = await Promise.all(
    Array.from({ length: CLAIMS }, (_, at) => claim(agents[at % agents.length]!, key, `worker-${at}`))
  )
  const winner = `worker-${outcomes.indexOf('won')}`
  t.same(countsOf(outcomes), { won: 1, [`HIVE_KEY_TAKEN: ${key} is held by "${winner}" since index N`]: CLAIMS - 1 })
  for (const { client } of agents) {
    const { answer } = await decide(() => client.call('key-show', { params: { key } }))
    t.equal(answer?.item.holder, winner)
  }
})

t.test('a key has one holder in all its spellings', async t => {
  const spellings = ['mac-02:42:0A:00:00:01', 'mac-02:42:0a:00:00:01', 'mac-0242.0a00.0001', 'mac-02-42-0A-00-00-01']
  const agents = [...site.nodes.values()]
  const outcomes = await Promise.all(spellings.map((key, at) => claim(agents[at]!, key, `worker-${at}`)))
  t.same(countsOf(outcomes.map(outcome => outcome.replace(/:.*/, ''))), { won: 1, HIVE_KEY_TAKEN: 3 })
  const shown = await Promise.all(
    spellings.map(async (key, at) => await agents[at]!.client.call('key-show', { params: { key } }))
  )
  t.same(new Set(shown.map(({ item }) => item.key)), new Set(['mac-02:42:0a:00:00:01']))
  t.match(await site.a.run(`key release mac-02:42:0A:00:00:01 --holder ${shown[0]?.item.holder}`), /released/)
})

t.test('a resource is created with all of its keys or not at all, and releases them', async t => {
  const { client } = site.b
  await site.a.run('resource create vm web-1 --parent d --keys ip-10.0.0.5,port-d/80 --tags zone=ams')
  const refused = await site.b.try('resource create vm web-2 --keys ip-10.0.0.6,port-d/80')
  t.equal(refused.code, 6)
  t.match(refused.stderr, /port-d\/80 is held by vm\/web-1/)
  await t.rejects(client.call('key-show', { params: { key: 'ip-10.0.0.6' } }), { code: 'HIVE_NOT_FOUND' })
  await until('the resource at d', () => site.d.client.call('resource-show', { params: { name: 'web-1' } }))
  t.match(await site.d.run('node tree'), /^d {2}up.*\n {2}vm\/web-1 {2}zone=ams ip-10\.0\.0\.5 port-d\/80$/m)
  await client.call('resource-change', { params: { name: 'web-1' }, body: { keys: ['ip-10.0.0.5'] } })
  const shop = { kind: 'site', name: 'shop', parent: 'vm/web-1', keys: ['port-d/80'], definition: { port: 80 } }
  await client.call('resource-create', { body: shop })
  t.match((await client.call('resource-show', { params: { name: 'shop' } })).item, {
    ...shop,
    parent: /^R/,
    version: 1
  })
  const remove = { params: { name: 'web-1' } }
  await t.rejects(client.call('resource-remove', remove), { code: 'HIVE_RESOURCE_PARENT' })
  await client.call('resource-remove', { params: { name: 'shop' } })
  await client.call('resource-remove', remove)
  t.same((await client.call('key-list', { query: { family: 'port' } })).items, [])
})

t.test('one of two concurrent changes to the same version of a resource fails', async t => {
  await site.a.client.call('resource-create', { body: { kind: 'site', name: 'blog' } })
  const changes = await Promise.allSettled(
    [...site.nodes.values()].map(
      async ({ name, client }) =>
        await client.call('resource-change', {
          params: { name: 'blog' },
          body: { version: 1, definition: { by: name } }
        })
    )
  )
  t.equal(changes.filter(({ status }) => status === 'fulfilled').length, 1)
  const codes = changes.map(change => (change.status === 'rejected' ? (change.reason as HivemindError).code : ''))
  t.equal(codes.filter(code => code === 'HIVE_RESOURCE_CHANGED').length, 3)
})

t.test('concurrent changes that expect no version all take effect', async t => {
  const {
    item: {
      resource: { id }
    }
  } = await site.a.client.call('resource-create', { body: { kind: 'site', name: 'wiki' } })
  const changes = { a: { name: 'notes' }, b: { tags: { team: 'docs' } }, d: { definition: { port: 81 } } }
  const params = { name: id }
  const decisions = await Promise.all(
    Object.entries(changes).map(([agent, body]) =>
      decide(() => site.node(agent).client.call('resource-change', { params, body }))
    )
  )
  t.same(
    decisions.flatMap(({ refusal }) => refusal?.code ?? []),
    []
  )
  const last = Math.max(...decisions.map(({ answer }) => answer?.item.resource.version ?? 0))
  const changed = await until('the last change', async () => {
    const { item } = await site.a.client.call('resource-show', { params })
    return item.version >= last && item
  })
  t.has(changed, { ...changes.a, ...changes.b, ...changes.d })
})
