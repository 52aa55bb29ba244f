/** Response headers that a real nginx cannot read are named as the cause, and the advice raises their limit. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Problem } from '@hivemind/role'
import t from 'tap'
import { RouteMonitor } from '../../src/monitoring/route-monitor.ts'
import { raisingSteps } from '../../src/problem-types/response-headers.ts'
import { routeProblem } from '../../src/problems.ts'
import { splitDirectives } from '../../src/routes/directive.ts'
import { balancedPool } from '../../src/routes/groups.ts'
import type { Route } from '../../src/routes/route.ts'
import { Nginx, route, skip } from '../nginx.ts'

const cookies = (kB: number): string => `Set-Cookie: a=${'.'.repeat(984)}\r\n`.repeat(kB)
const whole = (headers: string): string => `HTTP/1.1 200 OK\r\n${headers}Connection: close\r\n\r\nshop`
const ANSWERS: Readonly<Record<string, string>> = {
  '/large': whole(cookies(70)),
  '/medium': whole(cookies(10)),
  '/invalid': whole('A name: 1\r\n'),
  '/cut': `HTTP/1.1 200 OK\r\n${cookies(10)}`,
  '/silent': '',
  '/error': 'HTTP/1.1 502 Bad Gateway\r\n\r\n'
}

const shop = (name: string, settings: object = {}): Route => route(`${name}.test`, '/', 'service:shop', settings)
const plain = shop('plain')
const cached = shop('cached', { cache: '1m' })
const small = shop('small', { directives: ['proxy_buffers 4 4k'] })
const own = shop('own', { directives: ['expires 1h', 'proxy_buffer_size 8k', 'proxy_busy_buffers_size 16k'] })

t.test('nginx tells large headers from invalid ones, and the advice lets them pass', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  await nginx.start([plain, cached, small, own])
  const instance = await nginx.serve('a', ({ socket, url = '' }) => void socket.end(ANSWERS[url] ?? ''))
  const pools = { [balancedPool(plain)]: [instance] }
  await nginx.putInstances(pools)

  async function problemAfter(asked: Route, path: string): Promise<Problem | null> {
    const monitor = new RouteMonitor()
    await monitor.update([asked], pools)
    for (let count = 0; count < 3; count++) await nginx.ask(asked.host, path)
    // nginx counts a request when it ends, which may be after the client has its answer.
    for (; (monitor.statusOf(asked, pools, '').errors?.errors ?? 0) < 3; await delay(20))
      await monitor.update([asked], pools)
    return routeProblem(monitor.statusOf(asked, pools, ''))
  }

  for (const [path, type] of [
    ['/invalid', 'headers-invalid'],
    ['/cut', 'headers-invalid'],
    ['/silent', 'server-errors'],
    ['/error', 'server-errors']
  ] as const)
    t.equal((await problemAfter(plain, path))?.type, type, path)

  const raised: Route[] = []
  for (const [asked, path, kiB] of [
    [plain, '/large', 32],
    [cached, '/large', 32],
    [small, '/medium', 4],
    [own, '/medium', 8]
  ] as const) {
    const found = await problemAfter(asked, path)
    t.match(found, { type: 'headers-too-large', cause: new RegExp(`too large .* of ${kiB} KiB`) }, asked.host)
    const directives = splitDirectives(found?.steps?.[0]?.command?.at(-1) ?? '')
    raised.push(route(`raised-${asked.host}`, '/', 'service:shop', { cache: asked.cache, directives }))
  }
  t.strictSame(raised.at(-1)?.directives[0], ['expires', '1h'], 'other directives stay')
  await nginx.reload(raised)
  for (const { host } of raised) {
    let answer = await nginx.ask(host, '/large')
    // A worker from before the reload does not know the host.
    while (answer.status === 404) answer = await nginx.ask(host, '/large')
    t.equal(answer.headers['set-cookie']?.length, 70, host)
  }
})

t.test('the advice neither shows nor drops a directive that may have a credential', async t => {
  const signed = shop('signed', { directives: ['proxy_set_header Authorization hunter2'] })
  const text = JSON.stringify(raisingSteps({ route: signed, limitBytes: 32_768 }))
  t.notMatch(text, 'hunter2')
  t.match(text, '"--directives","DIRECTIVES"')
})
