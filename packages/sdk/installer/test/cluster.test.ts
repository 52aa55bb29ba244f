/** Goal: `setup` and `upgrade run` believe only voters, and take no clone for its original. Method: a scripted ssh. */
import t from 'tap'
import type { KnownCluster, Member } from '../src/cluster.ts'
import type { Tools } from '../src/machine/machine.ts'
import { SURVEY_SCRIPT } from '../src/machine/survey.ts'
import { openHttpsPort } from '../src/setup/access.ts'
import { prepareSetup } from '../src/setup/prepare.ts'
import { prepareUpgrade } from '../src/upgrade/rolling-upgrade.ts'
import { member } from './machines.ts'

const idOf = (name: string): string => name.padEnd(16, '0')
const MEMBERS = [member('a', { id: idOf('a') }), member('e', { id: idOf('e'), wanted: 'member' })]
const KNOWN: KnownCluster = { id: idOf('ours'), members: MEMBERS, destinations: { [idOf('a')]: 'a', [idOf('e')]: 'e' } }

/** `lists` is what its agent answers, if that runs. */
interface Host {
  readonly address: string
  readonly node?: string
  readonly lists?: readonly Member[]
  readonly problem?: string
  readonly isStale?: boolean
  readonly cpu?: string
  readonly hasPackage?: boolean
  readonly hasMirror?: boolean
}
type Hosts = Readonly<Record<string, Host>>

const a = { address: '10.0.0.1', node: 'a', lists: MEMBERS }
const e = { address: '10.0.0.5', node: 'e', lists: MEMBERS }
const fresh = { address: '10.0.0.6' }

const surveyOf = (name: string, { address, node, cpu = 'amd64', hasPackage = node !== undefined }: Host): string =>
  [
    `identity ${name}`,
    `clock ${Math.floor(Date.now() / 1_000)}`,
    `architecture ${cpu}`,
    'system debian 12',
    'systemd yes',
    'memory 4000000',
    'disk 40000000',
    `address 2: eth0 inet ${address}/24`,
    ...(hasPackage ? ['installed hivemind', 'hivemind-installed 0.1.3'] : []),
    ...(node === undefined ? [] : [`member.json {"cluster":"${KNOWN.id}","id":"${idOf(node)}"}`])
  ].join('\n')

function toolsFor(hosts: Hosts, release = '0.1.4'): Tools {
  async function run(name: string, script: string, options?: { onLine?: (line: string) => void }): Promise<string> {
    const host = hosts[name]
    if (host === undefined) throw new Error(`${name}: no route`)
    if (script === SURVEY_SCRIPT) return surveyOf(name, host)
    if (script.includes('dpkg-deb')) return `hivemind ${release} amd64`
    if (script.includes('apt-get')) return host.hasMirror === false ? 'error no route\nlacks libatomic1' : ''
    options?.onLine?.('listening')
    if (script.includes('perl')) return '0 open\n1 open'
    if (host.lists === undefined) throw new Error(`${name}: no agent`)
    if (script.includes('problems'))
      return JSON.stringify({ items: [{ type: host.problem, object: 'cluster', severity: 'info', cause: '' }] })
    return JSON.stringify({ items: host.lists, item: { remaining: [] }, meta: { stale: host.isStale === true } })
  }
  return { ssh: { run, signal: new AbortController().signal }, reporter: { hint() {}, step() {} } } as never
}

const setup = (destinations: readonly string[], hosts: Hosts, known = KNOWN, needsContext = false) =>
  prepareSetup(
    {
      id: 'run',
      name: 'ours',
      destinations,
      known,
      packageFiles: [],
      checkout: null,
      packages: [],
      needsContext,
      ownsContext: true,
      tokenName: 'setup-run',
      silentGateway: undefined,
      owesKey: false
    },
    toolsFor(hosts)
  )

const upgrade = (destinations: readonly string[], hosts: Hosts, release?: string) =>
  prepareUpgrade(
    { destinations, known: KNOWN, packageFiles: [import.meta.filename], checkout: null, waitMs: 0 },
    toolsFor(hosts, release)
  )

t.test('the package and the join token come from a voter, also if a plain node says that it votes', async t => {
  const liar = { ...e, lists: MEMBERS.map(one => ({ ...one, wanted: 'voter' })) }
  for (const known of [KNOWN, { ...KNOWN, members: [] }]) {
    const { plan, gateway } = await setup(['e', 'fresh'], { a, e: liar, fresh }, known)
    t.strictSame([plan.nodes[1]?.source?.origin, gateway.destination], ['copied from a', 'a'])
  }
})

t.test('a machine that joins a cluster keeps its own package, and gives it to no other', async t => {
  const hosts = { a, e, own: { address: '10.0.0.7', cpu: 'arm64', hasPackage: true }, bare: { ...fresh, cpu: 'arm64' } }
  t.equal((await setup(['own'], hosts)).plan.nodes[0]?.needsHivemind, false)
  await t.rejects(setup(['own', 'bare'], hosts), /bare: its CPU architecture is arm64, but the package copied from a/)
})

t.test('an upgrade takes its order and its backup from a voter', async t => {
  t.equal((await upgrade(['e'], { a, e })).cluster.seed.destination, 'a')
})

t.test('a voter that is behind is not believed that no node needs the upgrade', async t => {
  t.strictSame((await upgrade([], { a, e }, '0.1.3')).plan.nodes, [])
  await t.rejects(upgrade([], { a: { ...a, isStale: true }, e }, '0.1.3'), /a is behind or has no quorum/)
})

t.test('an upgrade beyond 0.1.8 starts only from a finished upgrade of all nodes to 0.1.8', async t => {
  const listing = (change: Partial<Member>, problem = 'disk-full'): Hosts => {
    const lists = MEMBERS.map(one => ({ ...one, version: '0.1.8', ...(one.name === 'e' && change) }))
    return { a: { ...a, lists, problem }, e }
  }
  await t.rejects(
    upgrade([], listing({ version: '0.1.7' }), '0.1.9'),
    /nodes e \(0.1.7\) cannot .* upgrade to 0.1.8 first.* pool refresh .* upgrade finish; or.* stop all nodes/
  )
  await t.rejects(upgrade([], listing({ version: '0.1.7', tags: { pool: 'web' } }), '0.1.9'), /pool machines e /)
  await t.rejects(upgrade([], listing({}, 'upgrade-unfinished'), '0.1.9'), /0.1.8 is not finished/)
  const missed = MEMBERS.map(one => ({ ...one, version: one.name === 'e' ? '0.1.7' : '0.1.9' }))
  await t.rejects(upgrade([], { a: { ...a, lists: missed }, e }, '0.1.9'), /e \(0.1.7\) .*install 0.1.9 there by hand/)
  await t.rejects(upgrade([], { a: { ...a, lists: missed }, e }, '0.1.9'), /otherwise .* 0.1.8 first.* stop all/)
  await t.resolves(upgrade([], listing({}), '0.1.9'))
  await t.resolves(upgrade([], listing({ version: '0.1.9' }, 'upgrade-unfinished'), '0.1.9'))
})

t.test('a plain node does not stand in for a voter, even with its ID and address', async t => {
  await t.rejects(setup(['e', 'fresh'], { e, fresh }), /no voter of the cluster/)
  await t.rejects(setup(['e', 'fresh'], { e: a, fresh }), /no voter of the cluster/)
  await t.rejects(setup(['alias', 'fresh'], { a, alias: a, fresh }), /alias: it has the identity of node a/)
})

t.test('a clone is refused, whether or not ssh reaches its original', async t => {
  const clone = { address: '10.0.0.9', node: 'e' }
  for (const hosts of [
    { a, e, clone },
    { a, clone }
  ])
    for (const prepare of [setup, upgrade])
      await t.rejects<unknown>(prepare(['clone'], hosts), /clone: it has the identity of node e/)
})

t.test('a member is found under a new destination, also behind NAT', async t => {
  for (const moved of [e, { ...e, address: '192.168.0.2' }]) {
    const { plan } = await setup(['moved'], { a, moved })
    t.strictSame(
      plan.nodes.map(({ name, action }) => [name, action]),
      [['e', 'keep']]
    )
  }
})

t.test('the HTTPS port is opened on named voters, and on no plain node', async t => {
  const { spareGateways } = await setup(['a', 'e'], { a, e })
  t.strictSame(
    spareGateways.map(({ destination }) => destination),
    ['a']
  )
})

t.test('a context whose token ends gets only a new token', async t => {
  const { renewsToken, request } = await setup(['a'], { a, e }, KNOWN, true)
  t.strictSame([renewsToken, request.needsContext], [true, false])
})

t.test('ufw is opened only together with an HTTPS port that was off', async t => {
  for (const on of [true, false]) {
    const steps: string[] = []
    const read = () => ({ item: { on, listen: '10.0.0.1:7443', problem: '' } })
    const change = (lines: string[]) => steps.push(...lines)
    const machine = { survey: { hasUfw: true, sshAddress: '10.0.0.1' }, ask: read, read, change }
    await openHttpsPort(machine as never, { ssh: { hostOf: () => 'a' } } as never)
    t.strictSame(
      steps.map(line => line.split(' ')[0]),
      on ? [] : ['hivemind', 'open_port']
    )
  }
})

t.test('an upgrade does not begin if one node cannot get the library that the release needs', async t => {
  const hosts = { a, e: { ...e, hasMirror: false } }
  await t.rejects(upgrade([], hosts, '0.1.8'), {
    message: 'node e: apt finds no libatomic1 for debian 12, and cannot update its package lists: no route'
  })
  t.equal((await upgrade([], hosts, '0.1.7')).plan.nodes.length, 2)
  t.equal((await upgrade([], { a, e }, '0.1.8')).plan.nodes.length, 2)
})
