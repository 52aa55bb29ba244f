/** What the role learns about faults of nginx itself, and that a visitor cannot make any of it up. */
import { appendFileSync, chmodSync, readFileSync, rmSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { FILES } from '../../src/files.ts'
import { RouteMonitor } from '../../src/monitoring/route-monitor.ts'
import { withoutRequests } from '../../src/nginx/exits.ts'
import { problem } from '../../src/problem-types/index.ts'
import { notAnsweringProblem, routeProblem, withCauses } from '../../src/problems.ts'
import { WorkerCrashes } from '../../src/program/crashes.ts'
import { findExhaustion, testWrites } from '../../src/program/shortages.ts'
import { balancedPool } from '../../src/routes/groups.ts'
import { Nginx, route, skip } from '../nginx.ts'

const exitLine = (how: string): string => `2027/01/01 00:00:00 [alert] 1#1: worker process 7 exited ${how}\n`

async function eventually(holds: () => boolean): Promise<void> {
  while (!holds()) await delay(20)
}

function nginxFor(t: Test): Nginx {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  return nginx
}

t.test('workers that are killed count as crashes, and lines that a visitor has forged do not', { skip }, async t => {
  const nginx = nginxFor(t)
  // Some errors of requests have the level of the master's lines, such as that of a regular expression with its path.
  await nginx.start(
    [],
    `server { listen unix:alert.sock; set $hive_route "";
    location / { content_by_lua_block { ngx.log(ngx.ALERT, ngx.var.uri) } } }`
  )
  const forged = exitLine('on signal 11')
  await nginx.ask('a.test', `/${encodeURIComponent(`\n${forged.repeat(3)}`)}`, { socket: 'alert.sock' })
  await eventually(() => nginx.output.includes(`\n${forged}`))
  const crashes = new WorkerCrashes()
  const look = (): string | undefined => {
    crashes.update(null, () => true)
    return crashes.found?.how
  }
  t.equal(look(), undefined)
  for (const expected of [undefined, undefined, 'exited on signal 9']) {
    const [pid = 0] = nginx.workers
    process.kill(pid, 'SIGKILL')
    await eventually(() => readFileSync(FILES.masterLog, 'utf8').includes(`process ${pid} `))
    await eventually(() => nginx.workers.every(one => one > 0 && one !== pid))
    t.equal(look(), expected)
  }
  crashes.update(null, () => true, Date.now() + 61_000)
  t.equal(crashes.found, null)
})

t.test('a worker that cannot be started again is a crash until there are workers', async t => {
  process.chdir(t.testdir())
  const crashes = new WorkerCrashes()
  appendFileSync(FILES.masterLog, exitLine('with fatal code 2 and cannot be respawned'))
  const found = [false, false, true].map(hasWorkers => {
    crashes.update(null, () => hasWorkers)
    return crashes.found?.how
  })
  t.strictSame(found, ['exited with fatal code 2', 'exited with fatal code 2', undefined])
})

t.test("errors of nginx are told from an application's, and the folder at fault is found", { skip }, async t => {
  const nginx = nginxFor(t)
  const shop = route('shop.test', '/', 'service:shop', { cache: '1m' })
  await nginx.start([shop])
  const pools = { [balancedPool(shop)]: [await nginx.serve('a', (_, answer) => answer.writeHead(500).end())] }
  await nginx.putInstances(pools)
  const after = async (body: string) => {
    const monitor = new RouteMonitor()
    await monitor.update([shop], pools)
    for (let count = 0; count < 3; count++) await nginx.ask('shop.test', '/', { method: 'POST', body }).catch(() => {})
    let hasFailedItself = false
    // nginx counts a request when it ends, which may be after the client has its answer.
    do {
      const { failedBytes } = await monitor.update([shop], pools)
      hasFailedItself ||= failedBytes !== null
      await delay(20)
    } while ((monitor.statusOf(shop, pools, '').errors?.errors ?? 0) < 3)
    return [routeProblem(monitor.statusOf(shop, pools, ''))?.type, hasFailedItself]
  }
  t.strictSame(await after('.'.repeat(50_000)), ['server-errors', false])
  t.equal(await testWrites(50_000), null)
  t.match(await testWrites(2 ** 60), { folder: 'temp/body', error: /^No space left/ })
  chmodSync('cache', 0o500)
  t.match(await testWrites(0), { folder: 'cache', error: /^Permission denied$/ })
  rmSync('temp/body', { recursive: true })
  t.strictSame(await after('.'.repeat(50_000)), ['balancer-errors', true])
  t.match(await testWrites(0), { folder: 'temp/body', error: /^No such file or directory$/ })
  t.equal(findExhaustion(nginx.workers), null)
  t.strictSame(findExhaustion(nginx.workers, 4), { what: 'connections', limit: 4 })
})

t.test('the last output of nginx is quoted only if no request can have written it', async t => {
  const output = '; its last output: nginx: [emerg] unknown directive'
  for (const [reason, mayOthersWrite, expected] of [
    ['it exited with code 1', false, 'it exited with code 1: unknown directive'],
    ['it exited with code 1 (7 in a row)', false, 'it exited with code 1: unknown directive'],
    ['it exited with code 1', true, 'it exited with code 1'],
    ['it exited with code 0', false, 'it exited with code 0'],
    ['it was ended by SIGKILL', false, 'it was ended by SIGKILL']
  ] as const)
    t.equal(
      withoutRequests(reason + output, () => mayOthersWrite),
      expected
    )
  const exited = 'it exited with code 1'
  for (const line of ['2027/01/02 03:04:05 [error] 7#7: *1 open() "/a', 'a" failed, client: 192.0.2.1, server: x'])
    t.equal(
      withoutRequests(`${exited}; its last output: ${line}`, () => false),
      exited,
      'its worker has ended'
    )
  const disguised = 'it was ended by SIGKILL; its last output: exited with code 1; its last output: x'
  t.equal(
    withoutRequests(disguised, () => false),
    'it was ended by SIGKILL'
  )
})

t.test('symptoms depend on the role only while its workers are down', async t => {
  const others = [notAnsweringProblem('it hangs'), problem('bucket-keys', 'role/nginx', 'they are not set')]
  const crash = problem('workers-crash', 'role/nginx', { how: 'exited on signal 11', changed: null })
  t.strictSame(
    withCauses([crash], others).map(one => one.dependsOn),
    [undefined, ['role/nginx'], undefined]
  )
  t.strictSame(withCauses([], others), others)
})
