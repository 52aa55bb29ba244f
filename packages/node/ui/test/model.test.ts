/** Goal: the pure parts of the pages are right at their edges. Method: tables, and seeded properties. */
import { execFileSync } from 'node:child_process'
import * as fc from 'fast-check'
import t from 'tap'
import { hrefOf, hrefOfProblem, hrefOfTab, parseAddress, TABS } from '../src/model/address.ts'
import {
  ageText,
  amountIn,
  bytesText,
  commandText,
  latencyText,
  numberText,
  percentText,
  quotaText,
  withReason
} from '../src/model/format.ts'
import { honeycombOf } from '../src/model/honeycomb.ts'
import { menuOf } from '../src/model/menu.ts'
import { noticeOf, obstacleOf } from '../src/model/notice.ts'
import { canRollBack, readyShare, releaseText, rolloutText } from '../src/model/rollout.ts'
import { filterRows, sortRows, visibleRange } from '../src/model/rows.ts'
import { outagesIn, timelineOf } from '../src/model/series.ts'
import { nodeState, toneOf } from '../src/model/states.ts'

const SEEDED = { seed: 1, numRuns: 200 }
const anyText = fc.string({ unit: 'grapheme' })

t.test('an address gives back its name and parameters', async t => {
  await fc.assert(
    fc.property(anyText, fc.string({ minLength: 1 }), (name, filter) => {
      const { section, ...read } = parseAddress(hrefOf('guests', name, { filter, empty: '' }))
      return section === 'guests' && JSON.stringify(read) === JSON.stringify({ name, parameters: { filter } })
    }),
    SEEDED
  )
  t.same(
    ['', '#/', '#/nowhere', '#/nodes/%E0'].map(hash => parseAddress(hash).section),
    ['', '', null, null]
  )
})

t.test('each tab of an application has an address, and addresses without a tab keep their meaning', async t => {
  await fc.assert(
    fc.property(anyText.filter(Boolean), fc.constantFrom(...TABS), (name, tab) => {
      const read = parseAddress(hrefOfTab(name, tab))
      return read.name === name && read.tab === tab
    }),
    SEEDED
  )
  const read = (rest: string) => parseAddress(`#/applications/shop${rest}`)
  t.same(
    ['', '/', '?hours=24', '?replica=x'].map(rest => read(rest).tab),
    ['overview', 'overview', 'overview', 'logs']
  )
  t.same(
    ['/nothing', '/logs/more'].map(rest => read(rest).section),
    [null, null]
  )
})

t.test('a problem leads to the page that shows its object', async t => {
  for (const [type, object, href] of [
    ['guest-fails', 'vm/db', '#/guests/db'],
    ['replicas-missing', 'app/shop/web', '#/applications/shop'],
    ['check-fails', 'service/web', '#/services/web'],
    ['unserved', 'role/nginx', '#/roles/nginx'],
    ['volume-lost', 'vm/volume.shop_pg', '#/problems/vm%2Fvolume.shop_pg'],
    ['kept-disks', 'vm/db', '#/problems/vm%2Fdb'],
    ['no-quorum', 'cluster', '#/problems/cluster']
  ] as const)
    t.equal(hrefOfProblem({ type, object }), href)
})

t.test('a shell reads a command as the words that it was made of', async t => {
  const words = ['--reason', "it's $HOME; `id` \\ *", '', '~', '#', 'a\nb', ...(await fc.sample(fc.string(), SEEDED))]
  const script = `hivemind () { printf '%s\\0' "$@"; }; ${commandText(words)}`
  t.same(execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1), words)
})

t.test('a reason becomes neither an option nor, in zsh, a path', async t => {
  t.same(
    ['', '-5 % disk', '=ls'].map(reason => commandText(withReason([], reason))),
    ['hivemind', "hivemind '--reason=-5 % disk'", "hivemind --reason '=ls'"]
  )
})

t.test('a reason does not become an operand', async t => {
  t.strictSame(withReason(['unset', '--', '--help'], 'old'), ['unset', '--reason', 'old', '--', '--help'])
})

t.test('numbers have a few digits and a unit', async t => {
  t.same([null, 0, 0.126, 12.34, 12_345.6].map(numberText), ['–', '0', '0.13', '12.3', '12,346'])
  t.same([0, 0.00001, 0.5].map(percentText), ['0%', '<0.01%', '50%'])
  t.same([5.5, 2_500].map(latencyText), ['5.5 ms', '2.5 s'])
  t.same([0, 1_536, 2 ** 30].map(bytesText), ['0 B', '1.5 KiB', '1 GiB'])
  t.same(['12%', '1.5 KiB', undefined].map(amountIn), [12, 1_536, null])
  t.same(
    [5_000, -90_000, 3 * 86_400_000].map(time => ageText(time, 0)),
    ['just now', '1 min ago', 'in 3 d']
  )
})

t.test('rows are filtered by all words, and sorted with numbers in their order and empty cells last', async t => {
  const rows = [
    ['px-10', 'alive'],
    ['', 'alive'],
    ['px-2', 'Draining']
  ]
  t.same(
    filterRows(rows, ' PX  drain', row => row),
    [rows[2]]
  )
  t.same(
    sortRows(rows, ([name]) => name, false).map(([name]) => name),
    ['px-2', 'px-10', '']
  )
  t.same(
    sortRows([0, null, 10, 9], row => row, true),
    [10, 9, 0, null]
  )
})

t.test('the drawn rows cover the view, and stay within a list that has shrunk', async t => {
  await fc.assert(
    fc.property(fc.nat(5_000), fc.nat(300_000), (count, topPx) => {
      const { from, to } = visibleRange(count, { topPx, heightPx: 800, rowPx: 40 })
      const shownPx = Math.max(0, Math.min(topPx, count * 40 - 800))
      return (
        from >= 0 &&
        to <= count &&
        to - from < 50 &&
        from * 40 <= shownPx &&
        to * 40 >= Math.min(count * 40, shownPx + 800)
      )
    }),
    SEEDED
  )
  t.pass()
})

t.test('a timeline has gaps where nothing was measured, and one day at most', async t => {
  const slots = (...times: readonly string[]) => timelineOf(times.map(at => ({ at }))).slots.map(slot => slot?.at)
  t.same(slots(), [])
  t.same(slots('2027-01-05T08:00Z', '2027-01-05T08:10Z'), ['2027-01-05T08:00Z', undefined, '2027-01-05T08:10Z'])
  t.equal(slots('1970-01-01T00:00Z', '2027-01-05T08:10Z').length, 289)
})

t.test('the cells of a honeycomb stay within its box', async t => {
  for (const width of [40, 330, 700]) {
    const { heightPx, centreOf } = honeycombOf(500, width)
    const centres = Array.from({ length: 500 }, (_, cell) => centreOf(cell))
    t.ok(
      centres.every(([x, y]) => x >= 12 && x <= width - 12 && y <= heightPx - 12),
      `${width} pixels`
    )
  }
})

t.test('the notice names the worst reason not to trust the page', async t => {
  const meta = { degraded: false, stale: false, ageMs: 12_000 }
  const status = (reachable: number) => ({
    quorum: { voters: 3, needed: 2, reachable, tolerates: 0 },
    degradedReason: ''
  })
  t.equal(noticeOf({ state: 'live', meta }, status(2)), null)
  t.match(noticeOf({ state: 'live', meta: { ...meta, stale: true } }, status(3)), { text: /for 12 s/ })
  t.match(noticeOf({ state: 'live', meta: { ...meta, degraded: true } }, undefined), { title: /no contact/ })
  t.match(noticeOf({ state: 'live', meta }, status(1)), { title: /no quorum/, text: /1 of 3 voters/ })
  t.match(noticeOf({ state: 'lost', heardAt: 0 }, status(1)), { title: /does not answer/, text: /is from \d\d:\d\d/ })
})

t.test('an action needs the agent and a quorum', async t => {
  const notice = (tone: 'bad' | 'warning') => ({ tone, title: 'No quorum.', text: '' })
  t.strictSame([notice('bad'), notice('warning'), null].map(obstacleOf), ['No quorum.', null, null])
})

t.test('the menu has the sections with content, and the one that is shown', async t => {
  const always = ['', 'problems', 'nodes']
  t.same(menuOf({ kinds: [], roles: [], services: 0 }, 'pools'), [...always, 'pools', 'log'])
  t.match(menuOf({ kinds: [], roles: [{ name: 'till', consumes: [] }], services: 0 }, ''), [
    ...always,
    'roles',
    'events'
  ])
  const kinds = [
    { name: 'route', resources: 2 },
    { name: 'vm', resources: 0 }
  ]
  t.same(menuOf({ kinds, roles: [{ name: 'placement' }, { name: 'ssh-proxy' }], services: 1 }, ''), [
    ...always,
    'traffic',
    'services',
    'roles',
    'users',
    'log'
  ])
})

t.test('an outage lasts from its first failing slot to its last, also across slots without requests', async t => {
  const slots = (
    [
      [9, 0],
      [9, 5],
      [0, 0],
      [9, 9],
      [9, 1],
      [1, 1],
      [9, 0],
      [9, 9],
      [0, 0]
    ] as const
  ).map(([requests, errors], at) => ({ at: new Date(at * 10_000).toISOString(), requests, errors }))
  t.same(outagesIn(slots, 10_000), [
    { from: 10_000, to: 40_000, requests: 18, errors: 14 },
    { from: 70_000, to: 80_000, requests: 9, errors: 9 }
  ])
})

t.test('what a user has moved does not read as a limit', async t => {
  t.same(
    [quotaText('7KB', ''), quotaText(undefined, ''), quotaText('7KB', '1GB/day'), quotaText(undefined, '1GB/day')],
    ['7KB used, no limit', 'no limit', '7KB of 1GB/day', '1GB/day']
  )
})

t.test('the state of a node puts failure before a drain', async t => {
  const states = (
    [
      ['unreachable', false],
      ['unreachable', true],
      ['alive', false]
    ] as const
  ).map(([condition, stopped]) => nodeState({ condition, stopped, draining: true }))
  t.same(states, ['unreachable', 'stopped', 'draining'])
  t.same([...states, 'paused: load test'].map(toneOf), ['bad', 'idle', 'warning', 'warning'])
})

t.test('an application says where it stands, and offers a rollback if there is a way back', async t => {
  for (const [state, serving, wanted, release, text, isOffered] of [
    ['rolling', 0, 1, '– → 1', 'Release 1 is being rolled out.', false],
    ['rolling', 1, 2, '1 → 2', 'Release 2 is being rolled out to replace release 1.', true],
    ['shadow', 1, 2, '1 → 2', 'Release 1 serves. Release 2 is tried as a shadow.', true],
    ['settled', 1, 1, '1', 'Release 1 serves.', false],
    ['incomplete', 1, 1, '1', 'Release 1 is deployed, but replicas are missing.', false],
    ['unknown', 1, 1, '1', 'Release 1 is deployed.', false],
    ['settled', 2, 3, '2', 'Release 2 serves. Release 3 was given up.', false]
  ] as const) {
    const app = { state, serving, wanted, releases: [] }
    t.same([releaseText(app), rolloutText(app), canRollBack(app)], [release, text, isOffered])
  }
  t.same(['1/4 ready', '0/0'].map(readyShare), [0.25, 1])
})

t.test('a rollback without a number is offered only if an earlier file has served', async t => {
  const rest = { author: '', at: '', changed: [], verdict: '', reason: '', replica: '' } as const
  for (const [origins, isOffered] of Object.entries({
    'apply,apply': true,
    'apply,env,restart': false,
    'apply,apply,env': true,
    'restart,apply': true,
    'apply,apply,rollback to 1': false,
    'apply,apply,apply,rollback to 2': true
  })) {
    const releases = origins
      .split(',')
      .reverse()
      .map(
        (origin, at, { length }) =>
          ({ ...rest, origin, release: length - at, state: at === 0 ? 'serving' : 'retired' }) as const
      )
    const serving = releases.length
    t.equal(canRollBack({ state: 'settled', serving, wanted: serving, releases }), isOffered, origins)
  }
})
