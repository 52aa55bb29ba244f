/** When the command line takes a rollout for ended, and with which outcome. */
import type { AppStatus, Plan } from '@hivemind/contracts'
import t from 'tap'
import { planText, resultOf } from '../../src/client/rollout/result.ts'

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
const PLAIN = { colour: false, width: null, ascii: true }
const IN_USE = 'app-shop.0000000000000000'
const WEB = { service: 'web', image: IN_USE, imageSource: 'nginx:1', state: 'serving', ready: 1, wanted: 1, note: '' }
const FAILED = {
  release: 2,
  state: 'failed',
  origin: 'apply',
  author: '',
  at: '',
  changed: [],
  reason: 'it crashed',
  replica: '',
  verdict: ''
} as const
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

t.test('a plan does not promise that an image stays which has yet to be built', async t => {
  const web = { service: 'web', action: 'keep', replicas: 1, changes: [] } as const
  const titleOf = (services: Plan['services']) => planText({ ...PLAN, changed: false, services }, PLAIN).split('\n')[0]
  t.equal(titleOf([web]), 'shop, release 2: nothing changes')
  t.equal(
    titleOf([{ ...web, isImageUnknown: true }]),
    'shop, release 2: nothing changes, unless apply gets a new image'
  )
})

t.test('a rollout has ended only when its own release serves, has failed or was replaced', async t => {
  const cases: ReadonlyArray<readonly [Partial<AppStatus>, string | undefined]> = [
    [{}, 'serving'],
    [{ version: 1, wanted: 1, serving: 1 }, undefined],
    [{ state: 'rolling' }, undefined],
    [{ state: 'shadow', serving: 1 }, undefined],
    [{ serving: 1, releases: [{ ...FAILED, state: 'shadowed' }] }, 'shadowed'],
    [{ state: 'shadow', wanted: 3 }, 'serving'],
    [{ state: 'incomplete' }, undefined],
    [{ state: 'unknown' }, undefined],
    [{ state: 'canary', serving: 1 }, 'canary'],
    [{ state: 'canary', serving: 1, services: [{ ...WEB, wanted: 2 }] }, undefined],
    [{ state: 'canary', serving: 1, services: [{ ...WEB, state: 'waiting', ready: 0 }] }, 'canary'],
    [{ state: 'rolling-back', serving: 1, releases: [FAILED] }, undefined],
    [{ serving: 1, releases: [FAILED] }, 'rolled-back'],
    [{ state: 'failed', serving: 0, releases: [FAILED] }, 'failed'],
    [{ version: 3, wanted: 3, serving: 3 }, 'replaced'],
    [{ version: 3, state: 'removing' }, 'replaced']
  ]
  for (const [over, outcome] of cases) t.equal(resultOf(PLAN, status(over))?.outcome, outcome, JSON.stringify(over))
})

t.test('an update does not wait for an unchanged service, and reports its missing replicas', async t => {
  const db = { ...WEB, service: 'db', ready: 0, note: 'b does not report' }
  const changing = (service: string): Plan => ({
    ...PLAN,
    services: [{ service, action: 'change', replicas: 1, changes: [] }]
  })
  const incomplete = status({ state: 'incomplete', services: [WEB, db] })
  t.match(resultOf(changing('web'), incomplete), {
    outcome: 'serving',
    reason: 'db has 0 of 1 replicas: b does not report'
  })
  t.equal(resultOf(changing('db'), incomplete), null)
})

t.test('a shadow keeps its verdict when a later order has followed it', async t => {
  const releases = [{ ...FAILED, state: 'shadowed', verdict: 'same' }] as const
  t.match(resultOf(PLAN, status({ version: 3, wanted: 3, serving: 1, releases })), { verdict: 'same' })
})

t.test('scaling down has ended when the other replicas have stopped', async t => {
  const plan: Plan = { ...PLAN, services: [{ service: 'web', action: 'scale', replicas: 1, changes: [] }] }
  for (const [last, outcome] of [
    ['serving', undefined],
    ['leaving', undefined],
    ['stopped', 'serving']
  ] as const) {
    const replicas = ['serving', last].map(state => ({
      name: '',
      service: 'web',
      revision: '',
      node: '',
      state,
      restarts: 0,
      memoryKills: 0,
      memoryLimit: '',
      note: ''
    }))
    t.equal(resultOf(plan, status({ replicas }))?.outcome, outcome, last)
  }
})

t.test('a start ends when one of its replicas has failed', async t => {
  const plan: Plan = { ...PLAN, services: [{ service: 'web', action: 'scale', replicas: 1, changes: ['start'] }] }
  const replica = {
    name: 'shop.web.2.1',
    service: 'web',
    revision: '',
    node: '',
    state: 'failed',
    restarts: 3,
    memoryKills: 0,
    memoryLimit: '',
    note: 'it has ended with exit code 1'
  }
  const resultWith = (over: Partial<AppStatus>) =>
    resultOf(
      plan,
      status({ state: 'incomplete', services: [{ ...WEB, state: 'starting', ready: 0 }], replicas: [replica], ...over })
    )
  t.match(resultWith({}), { outcome: 'failed', replica: replica.name, reason: /web does not start.*exit code 1/ })
  t.equal(resultWith({ state: 'stopped', serving: 0 })?.outcome, 'failed', 'ahead of the first rollout')
  t.equal(resultWith({ state: 'rolling', serving: 0 }), null, 'a first rollout decides by itself')
  t.equal(resultWith({ replicas: [{ ...replica, state: 'starting' }] }), null)
  t.equal(resultWith({ replicas: [{ ...replica, service: 'worker' }] }), null)
  t.equal(resultWith({ releases: [{ ...FAILED, release: 3, replica: replica.name }] }), null)
})
