import t from 'tap'
import type { Link } from '../src/machine/reachability.ts'
import type { Survey } from '../src/machine/survey.ts'
import { type Inventory, linkRefusals, planSetup } from '../src/setup/plan.ts'
import { ARM_SOURCE, empty, installed, member, SOURCE } from './machines.ts'

const USUAL: Inventory = {
  named: [],
  cluster: null,
  links: [],
  sources: [SOURCE],
  shortages: new Map(),
  packages: [],
  needsContext: true
}
const plan = (change: Partial<Inventory>) => planSetup({ ...USUAL, ...change })

/** Capital letters are voters. */
const clusterOf = (letters: string, change: Partial<Survey> = {}): NonNullable<Inventory['cluster']> => ({
  id: 'ours',
  members: [...letters].map(one => member(one.toLowerCase(), { wanted: one < 'a' ? 'voter' : 'member' })),
  machines: [...letters.toLowerCase()].map(name => installed(name, change))
})

t.test('a member behind NAT is not made a voter', async t => {
  const members = [member('a', { wanted: 'voter' }), member('b', { wanted: 'member', behindNat: true })]
  const { nodes, promotions } = plan({ named: [empty('c')], cluster: { ...clusterOf('Ab'), members } })
  t.strictSame([promotions, nodes.map(({ isVoter }) => isVoter)], [[], [false]])
})

t.test('the number of voters ends odd, wherever an earlier run has stopped', async t => {
  for (const [before, added, voters] of [
    ['', 'a', 'a'],
    ['', 'ab', 'a'],
    ['', 'abc', 'abc'],
    ['', 'abcde', 'abc'],
    ['A', 'bcd', 'bc'],
    ['AB', 'cd', 'c'],
    ['ABC', 'd', ''],
    ['Ab', 'c', 'bc'],
    ['ABCD', 'ef', 'e'],
    ['Abc', '', '']
  ] as const) {
    const { nodes, promotions } = plan({
      named: [...added].map(name => empty(name)),
      cluster: before ? clusterOf(before) : null
    })
    t.equal(
      [...promotions, ...nodes.filter(node => node.isVoter).map(node => node.name)].join(''),
      voters,
      before + added
    )
  }
  t.match(plan({ named: [empty('c')], cluster: { ...clusterOf('Ab'), machines: [installed('a')] } }).nodes, [
    { isVoter: false }
  ])
})

t.test('a machine that is not fit is named with its reason', async t => {
  const cases: ReadonlyArray<readonly [Partial<Survey>, RegExp]> = [
    [{ architecture: '', system: 'fedora 42' }, /^b: it runs fedora 42/],
    [{ architecture: 'arm64' }, /^b: its CPU architecture is arm64.*add --package hivemind_0.1.3_arm64.deb/],
    [{ architecture: 'armhf' }, /^b: its CPU architecture is armhf, expected amd64 or arm64$/],
    [{ hasSystemd: false }, /systemd/],
    [{ memoryBytes: 2 ** 28 }, /256.* of memory/],
    [{ freeDiskBytes: 2 ** 28 }, /256.* free/],
    [{ clockOffsetMs: -90_000 }, /90 s behind/],
    [{ addresses: [] }, /no IPv4 address/],
    [{ listeners: new Map([[7400, 'frps']]) }, /port 7400 is in use by frps/],
    [{ identity: 'a' }, /same machine as a/],
    [{ agent: { cluster: 'theirs', node: 'b' } }, /another cluster, theirs/],
    [{ agent: { cluster: '', node: '' } }, /another cluster;/],
    [{ agent: { cluster: 'ours', node: 'b' } }, /was removed/],
    [{ agent: { cluster: 'ours', node: '' }, listeners: new Map([[7400, 'node']]) }, /^$/],
    [{ system: 'ubuntu 24.04', listeners: new Map([[80, 'apache2']]) }, /^$/]
  ]
  for (const [change, reason] of cases)
    t.match(plan({ named: [installed('a'), empty('b', change)], cluster: clusterOf('A') }).refusals.join(), reason)
})

t.test('a machine that was reinstalled is refused until its former node is removed', async t => {
  const members = [member('a'), member('b', { condition: 'unreachable' }), member('c')]
  const cluster = { ...clusterOf('A'), members }
  t.match(plan({ named: [empty('b')], cluster }).refusals, [/hivemind cp remove b and hivemind node remove b/])
  const { refusals, nodes } = plan({ named: [empty('b')], cluster: { ...cluster, members: members.toSpliced(1, 1) } })
  t.match({ refusals: refusals.length, nodes }, { refusals: 0, nodes: [{ name: 'b', isVoter: true }] })
})

t.test('the plan warns of what an agent can do without', async t => {
  const named = [empty('a', { system: 'ubuntu 24.04', hasLoopDevices: false, listeners: new Map([[80, 'apache2']]) })]
  t.match(plan({ named }).notes, [/a runs ubuntu 24.04/, /no loop devices/, /apache2 uses port 80/])
  t.match(plan({ named: [empty('a', { memoryBytes: 2 ** 29 })] }).notes, [/little or none for containers/])
  t.notMatch(plan({ named: [empty('a', { memoryBytes: 960 * 2 ** 20 })] }).notes.join(), /of memory/)
  t.match(plan({ named: [empty('a', { hasLoopDevices: true, missingControllers: ['memory'] })] }).notes, [
    /^a cannot run containers, because its control groups cannot limit memory:/
  ])
})

t.test('a new node needs a package of the release that its cluster runs', async t => {
  const inventory = { named: [empty('b')], cluster: clusterOf('A') }
  t.match(plan({ ...inventory, sources: [] }).refusals, [/add --package/])
  t.match(plan({ ...inventory, sources: [{ ...SOURCE, version: '0.1.4' }] }).refusals, [/the cluster runs 0.1.3/])
})

t.test('each machine gets the package for its processor, and all get one release', async t => {
  const named = [empty('a', { architecture: 'arm64' }), empty('b')]
  const { refusals, nodes } = plan({ named, sources: [SOURCE, ARM_SOURCE] })
  t.strictSame([refusals, nodes.map(({ source }) => source)], [[], [ARM_SOURCE, SOURCE]])
  t.match(plan({ named, sources: [SOURCE, { ...ARM_SOURCE, version: '0.1.4' }] }).refusals.join(), /expected the same/)
})

t.test('a system that lacks a package is refused with what would help', async t => {
  for (const [system, fetchError, advice] of [
    ['ubuntu 22.04', '', '; use debian 12 or debian 13, which provide everything hivemind needs'],
    ['debian 13', '', "; add Debian's main component to the sources in /etc/apt"],
    ['debian 13', 'no route', ', and cannot update its package lists: no route']
  ] as const) {
    const shortages = new Map([['a', { packages: ['libnginx-mod-http-lua'], fetchError }]])
    t.strictSame(plan({ named: [empty('a', { system })], shortages }).refusals, [
      `a: apt finds no libnginx-mod-http-lua for ${system}${advice}`
    ])
  }
})

t.test('hosts with the same name become nodes with different names', async t => {
  const named = ['Web_1.example.com', 'web-1', 'a', '_', 'localhost'].map((hostName, at) =>
    empty('bcdef'.charAt(at), { hostName })
  )
  t.same(
    plan({ named, cluster: clusterOf('A') }).nodes.map(({ name }) => name),
    ['web-1', 'web-1-2', 'a-2', 'node', 'node-2']
  )
})

t.test('a public address is used only if the private one leads nowhere', async t => {
  const withPrivate = (state: Link['state']) =>
    plan({
      named: [empty('a', { addresses: ['10.0.0.1', '192.0.2.1'] }), empty('b')],
      links: [
        { from: 'b', to: 'a', address: '10.0.0.1', state },
        { from: 'b', to: 'a', address: '192.0.2.1', state: 'open' }
      ]
    })
  t.equal(withPrivate('open').nodes[0]?.address, '10.0.0.1')
  t.equal(withPrivate('silent').nodes[0]?.address, '192.0.2.1')
  t.match(withPrivate('filtered').refusals, [/^a: port 7400 at 10.0.0.1 cannot be reached from b/])
})

t.test('a member with ufw admits the new node, and its port must be open afterwards', async t => {
  const links = [{ from: 'b', to: 'a', address: '10.0.0.1', state: 'filtered' } as const]
  const inventory = { ...USUAL, named: [empty('b')], cluster: clusterOf('A', { hasUfw: true }), links }
  const { refusals, firewalls, nodes } = planSetup(inventory)
  t.same([refusals, firewalls.map(({ peers }) => peers)], [[], [['10.0.0.2']]])
  t.match(linkRefusals(nodes, inventory, false), [/^node a: 10.0.0.1:7400 cannot be reached from b/])
})

t.test('a closed port of hypervisors is a warning, and no refusal', async t => {
  const links = [{ from: 'b', to: 'a', address: '10.0.0.1', state: 'open', closed: ['UDP 7457'] } as const]
  const { refusals, warnings } = plan({ named: [empty('a'), empty('b')], links })
  t.strictSame(
    [refusals, warnings.map(text => text.split(';')[0])],
    [[], ['applications will not work on a: UDP 7457 at 10.0.0.1 cannot be reached from b']]
  )
})

t.test('a taken HTTPS port refuses the first machine, and is a warning on further voters', async t => {
  const listeners = new Map([[7443, 'x']])
  const { refusals, warnings } = plan({ named: [...'abcd'].map(name => empty(name, { listeners })) })
  t.strictSame(refusals, ['a: port 7443 is in use by x'])
  t.strictSame(
    warnings.map(text => text.split(',')[0]),
    ['b: port 7443 is in use by x', 'c: port 7443 is in use by x']
  )
})
