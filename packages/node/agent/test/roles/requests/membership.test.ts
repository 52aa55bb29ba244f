/** Goal: a role admits and removes nodes only while it holds its role, and removes a live node only after its drain. */
import { decodeJoinToken, tokenProof } from '@hivemind/api/internal'
import { index, nodeId, wallMs } from '@hivemind/base'
import { type Control, type Draft, nameKey, type ProcessDefinition, start } from '@hivemind/control'
import t from 'tap'
import { PeerCalls } from '../../../src/calls/peer-calls.ts'
import { storedProof } from '../../../src/membership/token-signature.ts'
import { membershipRequests } from '../../../src/roles/requests/membership.ts'
import { role } from '../../fixtures/role-node.ts'

const SELF = nodeId('12D3KooWa')
const GONE = nodeId('12D3KooWb')
const TOKEN = { event: 'token-created', cause: '7', ttlMs: 60_000, tags: { zone: 'ams' } }
const REMOVAL = { event: 'member-removed', cause: '', member: GONE, reason: 'deleted' }

function makeNode(events = ['token-created', 'member-removed']) {
  const control = start()
  control.cluster = { id: 'C1' as never, name: 'prod', createdAt: wallMs(0) }
  control.voters = [SELF]
  for (const [id, name] of [
    [SELF, 'a'],
    [GONE, 'px-1']
  ] as const)
    control.members.set(id, {
      id,
      name,
      addresses: [`${name}:7400`],
      version: '1',
      wanted: 'member',
      role: '',
      joinedIndex: index(1),
      joinedEpoch: 1 as never,
      joinedAt: wallMs(0)
    })
  const fleet = role('fleet', '/', { proposes: { events, resources: [], keys: [] } })
  control.roles.set('fleet', fleet)
  const id = `fleet/${SELF}`
  control.grants.set(id, { id, role: 'fleet', member: SELF, fence: index(5), at: wallMs(0) })
  const drafts: Draft[] = []
  const { membership } = membershipRequests({
    self: { id: SELF, name: 'a' },
    control: () => control,
    now: () => wallMs(1_000),
    calls: new PeerCalls(),
    localStatus: () => null,
    hostFacts: () => null,
    catchUp: async () => true,
    async request(request) {
      if (request.type === 'propose') drafts.push(...request.drafts)
      return { type: 'proposed', results: [{ type: 'applied', index: index(9) } as never] }
    }
  })
  const send = async (input: object, fence = 5): Promise<unknown> => await membership?.({ role: fleet, fence }, input)
  return { control, drafts, send }
}

t.test('the join token that a role gets matches its entry in the log', async t => {
  const { drafts, send } = makeNode()
  const { token, peers, expiresAt } = (await send(TOKEN)) as { token: string; peers: string[]; expiresAt: number }
  const { id, secret, voters, tags, cluster } = decodeJoinToken(token)
  t.same(
    { peers, expiresAt, voters, tags, cluster },
    { peers: ['a:7400'], expiresAt: 61_000, voters: [SELF], tags: { zone: 'ams' }, cluster: 'C1' }
  )
  t.match(drafts, [
    {
      type: 'token-created',
      actor: 'role:fleet@a',
      cause: '7',
      body: { id, secretHash: storedProof(id, tokenProof(secret)), uses: 1, voter: false, expiresAt: 61_000 }
    }
  ])
})

t.test('only an unreachable node is removed, once', async t => {
  const { control, drafts, send } = makeNode()
  await t.rejects(send(REMOVAL), { code: 'HIVE_MEMBER_REACHABLE' })
  const failure = {
    id: GONE,
    index: index(6),
    at: wallMs(0),
    incarnation: 1,
    observers: 1,
    accusers: [],
    returned: null
  }
  control.failures.set(GONE, { ...failure, returned: { index: index(7), at: wallMs(0) } as never })
  await t.rejects(send(REMOVAL), { code: 'HIVE_MEMBER_REACHABLE' }, 'it has returned')
  control.failures.set(GONE, failure)
  await send(REMOVAL)
  control.members.delete(GONE)
  await send(REMOVAL)
  t.match(drafts, [{ type: 'member-removed', body: { member: GONE, failed: 6 }, reason: 'deleted' }])
  t.equal(drafts.length, 1)
})

const RETIREMENT = { ...REMOVAL, retire: true }
const PROCESS: ProcessDefinition = {
  role: 'web',
  template: 'web',
  instance: 1,
  managed: true,
  wanted: 'online',
  command: ['/bin/true'],
  environment: {},
  endpoints: [],
  check: { type: 'none' },
  restarts: 0,
  stop: { signal: 'SIGTERM', ms: 1_000, kills: true },
  settings: {}
}

function addResource(control: Control, kind: string, name: string, definition: object, parent = ''): void {
  const id = `${kind}-${name}`
  control.resources.set(id, { id, kind, name, definition, parent, tags: {}, keys: [], version: 3 } as never)
  control.keys.set(nameKey(kind, name), { resource: id } as never)
  if (parent !== '') control.children.set(parent, new Set([...(control.children.get(parent) ?? []), id]))
}

/** A reachable node with one process, whose machine is in the given state. */
function makeMachine(state: string) {
  const node = makeNode()
  addResource(node.control, 'machine', 'px-1', { state })
  addResource(node.control, 'process', 'web-1', PROCESS, GONE)
  return node
}

t.test('a reachable node is retired with its processes once its machine is being deleted', async t => {
  await t.rejects(makeNode().send(RETIREMENT), { code: 'HIVE_MEMBER_REACHABLE' }, 'it is no machine')
  await t.rejects(makeMachine('draining').send(RETIREMENT), { code: 'HIVE_MEMBER_REACHABLE' })
  const { drafts, send } = makeMachine('deleting')
  await t.rejects(send(REMOVAL), { code: 'HIVE_MEMBER_REACHABLE' }, 'without the option')
  await send(RETIREMENT)
  t.strictSame(
    drafts.map(({ type, body }) => [type, body]),
    [
      ['process-removed', { id: 'process-web-1', from: 3, state: 'UNKNOWN', forced: true }],
      ['member-removed', { member: GONE }]
    ]
  )
})

t.test('an unreachable node that may return keeps its processes until the log has removed it', async t => {
  const { control, drafts, send } = makeMachine('unreachable')
  control.failures.set(GONE, { index: index(7), returned: null } as never)
  await send(RETIREMENT)
  t.strictSame(
    drafts.map(({ type, body }) => [type, body]),
    [
      ['member-removed', { member: GONE, failed: 7 }],
      ['process-removed', { id: 'process-web-1', from: 4, state: 'UNKNOWN', forced: true }]
    ]
  )
})

t.test('a voter, data and members.failed keep a node from being retired, and it keeps its processes', async t => {
  const obstacles: Record<string, (control: Control) => unknown> = {
    HIVE_MEMBER_IS_VOTER: control => Object.assign(control, { voters: [SELF, GONE] }),
    HIVE_MEMBER_KEPT: ({ settings }) => settings.set('members.failed', { value: 'never' } as never),
    HIVE_MEMBER_DATA: control => addResource(control, 'vm', 'db', { installed: true }, GONE)
  }
  for (const [code, add] of Object.entries(obstacles)) {
    const { control, drafts, send } = makeMachine('deleting')
    add(control)
    await t.rejects(send(RETIREMENT), { code })
    t.strictSame(drafts, [], code)
  }
})

t.test('a role without the grant or the declaration is refused', async t => {
  await t.rejects(makeNode().send(TOKEN, 4), { code: 'HIVE_ROLE_FENCED' })
  await t.rejects(makeNode(['*']).send(TOKEN), { code: 'HIVE_ROLE_UNDECLARED' })
})

t.test('a node is retired when it is torn down, or after ten minutes of a failing teardown', async t => {
  for (const [failed, ageMs, isRetired] of [
    [null, 599_999, false],
    [['firewall'], 599_999, false],
    [['firewall'], 600_000, true],
    [[], 0, true]
  ] as const) {
    const { control, drafts, send } = makeMachine('failed')
    control.releases.set('0.1.9', {} as never)
    const departure = { at: 1_000 - ageMs, index: 8, ...(failed && { report: { since: 8, failed } }) }
    control.members.set(GONE, { ...control.members.get(GONE), departure } as never)
    const outcome = await send(RETIREMENT).catch(({ code }) => code)
    const expected = isRetired ? [null, 'member-removed'] : ['HIVE_MEMBER_LEAVING', undefined]
    t.strictSame([outcome, drafts.at(-1)?.type], expected, `${failed} after ${ageMs} ms`)
  }
})
