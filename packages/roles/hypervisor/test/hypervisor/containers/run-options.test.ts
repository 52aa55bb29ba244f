/** The options that containers share with `docker run`, their health, and what `placement` shows of them. */
import t, { type Test } from 'tap'
import {
  afterCheck,
  effectiveCheck,
  newRound,
  nextCheckMs,
  postponeIfEarly,
  roundAfterCheck,
  STARTING,
  servedPorts
} from '../../../src/hypervisor/drivers/container/health/rules.ts'
import { UsageHistory, UsageMeter } from '../../../src/hypervisor/guests/usage-meter.ts'
import { factName } from '../../../src/shared/facts.ts'
import { runFieldsOf, signalNumber } from '../../../src/shared/run-options.ts'
import { Cluster, OFFER } from '../../placement/placement-cluster.ts'

function clusterOf(t: Test): Cluster {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  for (const node of 'abc') cluster.offers[node] = { ...OFFER, drivers: ['container'] }
  cluster.update()
  return cluster
}

t.test('options change one at a time, and can be unset', async t => {
  const cluster = clusterOf(t)
  const define = async (options: object) => {
    await cluster.run('define', { name: 'db', driver: 'container', ...options })
    return runFieldsOf(cluster.vm('db'))
  }
  t.same(await define({ user: 'www:34', shmSize: '1G', healthCommand: '[ "$A" ]; [ -e /ready ]' }), {
    runAs: 'www:34',
    shmMiB: 1_024,
    healthCheck: { command: ['/bin/sh', '-c', '[ "$A" ]; [ -e /ready ]'] }
  })
  await define({ healthCommand: '["true"]', unset: ['user', 'shm-size'] })
  t.same(await define({ healthRetries: 5 }), { healthCheck: { command: ['true'], retries: 5 } })
  t.same(await define({ unset: ['health'], healthCommand: 'none' }), { healthCheck: { command: [] } })
  const { length } = cluster.role.written
  for (const [options, error] of [
    [{ stopSignal: 'SIGNONE' }, /expected a signal/],
    [{ workdir: 'srv' }, /absolute path/],
    [{ user: 'a b' }, /USER/],
    [{ healthCommand: '["a", 1]' }, /healthCheck/],
    [{ healthCommand: '["a",' }, /expected JSON/],
    [{ shmSize: '0' }, /shmMiB|size/],
    [{ name: 'vm', driver: 'qemu', restart: 'no' }, /is for containers/]
  ] as const)
    await t.rejects(define(options), error)
  t.equal(cluster.role.written.length, length)
})

t.test('vm show has the fields that the client takes for a definition', async t => {
  const cluster = clusterOf(t)
  await cluster.run('define', { name: 'box', firmware: 'uefi', 'data-disk': ['data=1G'] })
  t.match(await cluster.run('show', { name: 'box' }), { firmware: 'uefi', disks: [{}, { name: 'data' }] })
})

t.test('a start is confirmed after the first second; the list shows health and usage', async t => {
  const cluster = clusterOf(t)
  await cluster.run('define', { name: 'web', driver: 'container', hint: 'c' })
  const say = (fact: object): void => {
    cluster.more['c'] = { [factName(cluster.vm('web').id)]: { install: 1, run: 1, ...fact } }
    cluster.update()
  }
  say({ state: 'running', young: true })
  await t.rejects(cluster.run('start', { names: ['web'], wait: '200ms' }), /it is still/)
  say({ state: 'starting', exit: { run: 1, code: 3, outcome: 'failed' } })
  await t.rejects(cluster.run('start', { names: ['web'] }), /exit code 3, and is started again/)
  say({ state: 'running', health: 'healthy', usage: { cpuPercent: 12, memoryMiB: 30 } })
  t.match(await cluster.run('list', {}), [{ health: /^healthy$/, cpu: '12%', memory: /^30(\.0)? MiB$/ }])
  t.match(await cluster.run('nodes', {}), [{ guests: 0 }, {}, { name: 'c', guests: 1, freeMemoryMiB: 7_680 }])
})

t.test('signals are understood by the names that images use', async t => {
  t.same(['SIGQUIT', 'term', '9', 'SIGRTMIN+3', 'RTMAX-1', '0', '65', 'SIGRTMAX+1', '', '-9'].map(signalNumber), [
    3,
    15,
    9,
    37,
    63,
    null,
    null,
    null,
    null,
    null
  ])
})

t.test('failed checks count as in Docker, although a container that starts is checked each second', async t => {
  const check = effectiveCheck({ command: ['true'], intervalSeconds: 3, retries: 2, startSeconds: 4 })
  /** A check each second, which passes at `+`. @returns the first letter of the state after each */
  function statesOf(results: string): string {
    let health = STARTING
    return [...results]
      .map((result, at) => {
        if (check !== undefined) health = afterCheck(health, check, result === '+' ? '' : 'failed', at * 1_000)
        return health.state[0]
      })
      .join('')
  }
  t.equal(statesOf('--------+'), 'sssssssuh')
  t.equal(statesOf('-+-+--+'), 'shhhhuh')
  const image = { command: ['x'], intervalMs: 1e-6, timeoutMs: 1e30, startMs: 0, retries: 9 }
  t.same(effectiveCheck({ retries: 1 }, image), { ...image, intervalMs: 1_000, timeoutMs: 86_400_000, retries: 1 })
  t.equal(effectiveCheck({ command: [] }, image), undefined)
})

t.test('a check waits for an open port or for its interval, and does not count during initialization', async t => {
  const check = { command: ['true'], intervalMs: 10_000, timeoutMs: 1_000, retries: 1, startMs: 0 }
  t.equal(postponeIfEarly(STARTING, check, 0, 'serving'), null)
  t.match(postponeIfEarly(STARTING, check, 9_900, 'unknown'), { nextMs: 10_000 })
  t.equal(postponeIfEarly(STARTING, check, 10_000, 'unknown'), null)
  const waiting = afterCheck(STARTING, check, '', 20_000, true)
  t.equal(waiting.state, 'starting')
  t.equal(afterCheck(waiting, check, 'failed', 21_000).state, 'starting', 'the real server may refuse at first')
  t.equal(afterCheck(waiting, check, '', 300_000, true).state, 'healthy', 'the wait has an end')
  t.same(servedPorts(['80/tcp', '81', '53/udp', 'x', '0'], { services: [{ name: 'web', port: 82 }] }), [80, 81, 82])
})

t.test('a round of tests brings a check at once, and a limited number of them while it fails', async t => {
  const healthy = { ...STARTING, state: 'healthy', nextMs: 30_000 } as const
  const failed = (checks: number) => roundAfterCheck({ ...newRound('a'), checks }, 'failed', 100)
  const rounds = [undefined, newRound('a'), roundAfterCheck(newRound('a'), '', 100), failed(0), failed(29)]
  t.same(
    rounds.map(round => nextCheckMs(healthy, round)),
    [30_000, 0, 30_000, 2_100, 30_000]
  )
  t.equal(nextCheckMs({ ...STARTING, nextMs: 500 }, newRound('a')), 500)
})

t.test('the published usage changes seldom, and not at all while it is about the same', async t => {
  const meter = new UsageMeter()
  let cpuSeconds = 0
  const changes = [0, 50, 52, 48, 51, 49, 200, 200, 200, 200].map((percent, round) => {
    cpuSeconds += percent / 20
    return meter.measure([['web', { cpuSeconds, memoryBytes: 2 ** 26 + round * 9_999 }]], round * 5_000) ? 1 : 0
  })
  t.equal(changes.join(''), '1100000010')
  t.same(meter.get('web'), { cpuPercent: 200, memoryMiB: 65 })
})

t.test('the history of a guest has a point for each ten seconds, and ends an hour after the guest', async t => {
  const history = new UsageHistory()
  for (let second = 10; second <= 7_200; second += 5)
    history.add([['web', { cpuSeconds: second / 2, memoryBytes: 7 }]], second * 1_000)
  t.equal(history.get('web').length, 360)
  t.same(history.get('web').at(-1), { at: 7_190_000, cpuPercent: 50, memoryBytes: 7 })
  history.add([], 9_000_000)
  t.equal(history.get('web').length, 180)
  history.add([], 10_800_000)
  t.same(history.get('web'), [])
})
