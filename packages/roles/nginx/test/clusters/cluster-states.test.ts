/** Addresses of other clusters, their secret, what probes mean, and the problems that follow, as tables. */
import t from 'tap'
import { readKeys } from '../../src/clusters/marks.ts'
import { clusterMetrics, clusterProblems } from '../../src/clusters/monitoring.ts'
import { type ClusterState, peerOf } from '../../src/clusters/peers.ts'
import { type Probe, Prober } from '../../src/clusters/prober.ts'
import { AnswerWindow, serviceReports } from '../../src/monitoring/wait-reports.ts'
import { routeProblem } from '../../src/problems.ts'
import { clustersOf } from '../../src/routes/clusters.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { route } from '../nginx.ts'

const shop = (clusters: readonly string[], settings = {}, to = 'service:shop') =>
  route('shop.test', '/', to, { clusters, ...settings })
const US = 'https://us.example.com'

t.test('a cluster has a certificate or a private address', async t => {
  for (const url of [US, `${US}:8443/`, 'http://10.1.0.5', 'http://[fd00::1]:81', 'http://lb.internal', 'receive-only'])
    t.doesNotThrow(() => shop([url]), url)
  const refusals: ReadonlyArray<readonly [() => unknown, RegExp]> = [
    [() => shop(['http://203.0.113.5']), /not private/],
    [() => shop(['http://[2001:db8::1]']), /not private/],
    [() => shop(['https://10.1.0.5']), /expected a name/],
    [() => shop([`${US}/api`]), /expected https/],
    [() => shop([US, 'receive-only']), /only receive-only/],
    [() => shop(["https://a';b"]), /expected/],
    [() => shop([US], { protocol: 'grpc' }), /gRPC/],
    [() => shop([US], {}, 'files:/srv'), /route to a service/],
    [() => shop([US], { directives: ['satisfy any'] }), /would skip/],
    [() => route('tcp:5432', '/', 'service:db', { clusters: [US] }), /this option is for HTTP/]
  ]
  for (const [read, message] of refusals) t.throws(read, { message })
})

t.test('a name that leads to a public address gets nothing without encryption', async t => {
  for (const cluster of clustersOf({ clusters: ['http://lb.internal'] }))
    t.match(await new Prober().probe(shop([]), cluster, { host: '203.0.113.5', port: 80 }, ''), {
      failure: /not private/
    })
})

t.test('the secret has long lines, and its errors show none', async t => {
  const one = 'a'.repeat(32)
  const other = 'b'.repeat(64)
  t.same(await readKeys({ secret: async () => `${one}\r\n\n${other}\n` }), [one, other])
  for (const value of ['', 'hunter2', `${one} x`, `${one}\n`.repeat(5)])
    await t.rejects(readKeys({ secret: async () => value }), { message: /^secret nginx.clusters: expected 1 to 4/ })
})

t.test('a silent peer is a last resort for five probes, and a refusing peer is never used', async t => {
  const ready: Probe = { cluster: 'us', instances: 1, ms: 20, isOverloaded: false, wayMs: 30 }
  const silent = { failure: 'x', isSilent: true }
  const refusal = { failure: 'x', isSilent: false }
  const cases: ReadonlyArray<readonly [readonly Probe[], string]> = [
    [[ready], 'ready'],
    [[{ ...ready, isOverloaded: true }], 'overloaded'],
    [[{ ...ready, instances: 0 }], 'no instance'],
    [[{ ...ready, cluster: 'eu' }], 'this cluster'],
    [[ready, silent], 'silent'],
    [[ready, refusal], 'unusable'],
    [[silent], 'unknown'],
    [Array(5).fill(silent), 'unusable'],
    [[refusal, silent], 'unusable'],
    [[silent, ready], 'ready']
  ]
  const peer = (probes: readonly Probe[]) => peerOf(instanceAt('10.1.0.5', 80, 'us'), probes, 'eu')
  t.same(
    cases.map(([probes]) => peer(probes).state),
    cases.map(([, state]) => state)
  )
  t.equal(peer([{ ...ready, wayMs: 90 }, ready]).wayMs, 30)
})

t.test('problems and metrics say where requests go, and which cluster cannot take them', async t => {
  const exchange = (state: ClusterState['state'], isSending = false) => ({
    clusters: [{ url: US, state, wayMs: 1, ms: 1, failure: '' }],
    isSending
  })
  const situation = { route: shop([US]), instances: [], untested: '', errors: null, ejected: [] }
  t.match(routeProblem({ ...situation, exchange: exchange('ready') }), {
    severity: 'warning',
    cause: /requests to https/
  })
  t.match(routeProblem({ ...situation, exchange: exchange('unusable') }), { severity: 'critical', cause: /503/ })
  const types = (state: ClusterState['state'], isSending: boolean, secret = '') =>
    clusterProblems([{ ...situation, instances: [1], exchange: exchange(state, isSending) }], secret).map(
      one => one.type
    )
  t.same(
    [types('ready', false), types('ready', true), types('no instance', false, 'gone')],
    [[], ['requests-sent-away'], ['clusters-secret', 'cluster-unusable']]
  )
  const counts = { requests: 9, errors: 0, limited: 0, ms: 0, times: {}, away: 7 }
  const metrics = clusterMetrics(new Map([['shop', exchange('ready')]]), { classes: [], routes: { shop: counts } })
  t.match(JSON.stringify(metrics), /sent_away.*7.*received.*0.*cluster_usable.*us\.example\.com/)
})

t.test('requests that were sent away are reported apart from those that were answered', async t => {
  const answers = new AnswerWindow()
  answers.add({ 'shop|40': 60, 'shop#away|0': 30 }, 0)
  const service = { name: 'shop', instances: [], routes: [{ name: 'shop', baselineMs: 5 }] }
  t.has(serviceReports([service], answers, {}), { shop: { perSecond: 10, sentAway: 5 } })
})
