/** The problems and metrics of routes, as tables. */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { FloatingAddress } from '../../src/listeners/listeners.ts'
import { proxyMetrics } from '../../src/metrics.ts'
import { ErrorWindow } from '../../src/monitoring/route-monitor.ts'
import {
  notAnsweringProblem,
  notListeningProblem,
  proxyProblems,
  type RouteStatus,
  routeProblem
} from '../../src/problems.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { route } from '../nginx.ts'

const instance = (failure = '') => ({ ...instanceAt('10.0.0.5', 8_000, 'b'), failure })
const WELL: RouteStatus = {
  route: route('shop.test', '/', 'service:shop'),
  instances: [instance()],
  untested: '',
  errors: null,
  ejected: []
}
const refused = instance('connect ECONNREFUSED 10.0.0.5:8000')
const errors = (errors: number, requests: number) => ({ errors: { errors, requests, status: 502 } })
const timeouts = (abandoned: number, errors = 0) => ({ errors: { requests: 20, errors, abandoned, status: 504 } })
const allLeft = (requests: number, impatient: number) => ({
  errors: { requests, errors: 0, abandoned: requests, impatient, status: 0 }
})
const HELD = {
  route: route('shop.test', '/', 'service:shop', { hold: true, groups: [{ name: 'v1', weight: 1, instances: [] }] }),
  instances: []
}

const CASES: ReadonlyArray<readonly [string, Partial<RouteStatus>, RegExp]> = [
  ['a route with an instance', {}, /^$/],
  ['a route to files', { route: route('shop.test', '/', 'files:/srv'), instances: [] }, /^$/],
  ['maintenance', { route: route('shop.test', '/', 'service:shop', { maintenance: 'x' }), ...errors(9, 9) }, /^$/],
  ['no instance', { instances: [], ...errors(9, 9) }, /^critical no-instance: .*service shop that passes/],
  ['a service that moves', HELD, /^warning no-instance: .*holds its requests/],
  ['an unknown server', { route: route('shop.test', '/', 'http://db.test'), instances: [] }, /no address .*db.test/],
  ['no instance that passes the test', { instances: [], untested: 'b answers 500' }, /no-instance: .*b answers 500/],
  ['one instance that fails the test', { untested: 'c answers 500' }, /^warning test-fails: c answers 500/],
  [
    'an application on 127.0.0.1',
    { instances: [refused], ...errors(9, 9) },
    /^critical connection-refused: .*127.0.0.1 only/
  ],
  ['one of two behind a firewall', { instances: [instance(), instance('no answer')] }, /^warning .*: no answer$/],
  [
    'one of two behind a firewall, while the other fails',
    { instances: [instance(), instance('no answer')], ...errors(9, 9) },
    /^critical connection-refused: .*no answer; most requests fail$/
  ],
  ['an ejected instance', { ejected: [{ ...instance(), status: 500 }] }, /^warning instance-ejected: .* on b .*500$/],
  ['two errors', errors(2, 2), /^$/],
  ['a small part of errors', errors(9, 100), /^$/],
  ['a tenth of errors', errors(10, 100), /^warning server-errors: .*502/],
  ['clients that give up', { errors: { requests: 20, errors: 0, abandoned: 19, status: 0 } }, /^critical .*give up/],
  ['clients that leave long polls', { errors: { requests: 20, errors: 0, abandoned: 12, status: 0 } }, /^$/],
  ['a few short waits', allLeft(3, 3), /^$/],
  ['a few long waits', allLeft(3, 0), /^critical .*give up/],
  ['many short waits', allLeft(15, 15), /^critical .*give up/],
  ['a hold that clients do not outlast', { ...HELD, ...timeouts(20) }, /^critical no-instance/],
  ['timeouts of nginx and of clients', timeouts(8, 8), /^critical server-errors/],
  ['timeouts behind a firewall', { instances: [instance(), instance('no answer')], ...timeouts(12) }, /^critical conn/],
  ['only errors', errors(3, 3), /^critical server-errors: most .*502/]
]
t.test('clients that give up on the service of a pool are no reason to restart it', async t => {
  const found = routeProblem({ ...WELL, ...allLeft(15, 15), machinePools: { shop: 'web' } })
  t.match(found, { dependsOn: ['pool/web'], remedy: /overloaded. See whether pool web is growing/ })
  t.notMatch(found?.remedy, /restart/)
  t.notMatch(routeProblem({ ...WELL, ...errors(3, 3), machinePools: { shop: 'web' } })?.remedy, /pool/)
})

for (const [what, over, expected] of CASES) {
  t.test(what, async t => {
    const found = routeProblem({ ...WELL, ...over })
    t.match(found === null ? '' : `${found.severity} ${found.type}: ${found.cause}`, expected)
  })
}

t.test('the remedy for a failed connection names only what can explain it', async t => {
  const hints = ['7457', 'ip route', 'ip neigh', 'hangs', 'ip_local_port_range', 'LimitNOFILE', 'file-max', 'dmesg']
  for (const [failure, local, expected] of [
    ['no answer in 1000 ms', [], ['7457', 'hangs']],
    ['no answer in 1000 ms', [instance()], ['ip route', 'ip neigh', 'hangs']],
    ['connect EHOSTUNREACH', [], ['7457']],
    ['connect ENETUNREACH', [], ['ip route']],
    ['connect EADDRNOTAVAIL', [], ['ip_local_port_range']],
    ['connect EMFILE', [], ['LimitNOFILE']],
    ['connect ENFILE', [instance()], ['file-max']],
    ['connect ENOBUFS', [], ['dmesg']]
  ] as const) {
    const found = routeProblem({ ...WELL, application: 'shop', instances: [instance(failure)], local })
    t.strictSame(
      hints.filter(hint => found?.remedy.includes(hint)),
      expected,
      failure
    )
  }
})

t.test('a balancer whose clients have gone to others only warns, unless requests fail', async t => {
  const severities = (isRelieved: boolean) =>
    [
      notListeningProblem('its port is in use', isRelieved),
      notAnsweringProblem('it hangs', isRelieved),
      ...[{ instances: [] }, { instances: [refused] }, errors(9, 9)].map(fault =>
        routeProblem({ ...WELL, ...fault, isRelieved })
      )
    ].map(found => found?.severity)
  t.strictSame(severities(false), ['critical', 'critical', 'critical', 'critical', 'critical'])
  t.strictSame(severities(true), ['warning', 'warning', 'warning', 'warning', 'critical'])
})

t.test('each command of a remedy is a step of its own', async t => {
  const found = routeProblem({ ...WELL, ...errors(9, 9), application: 'shop' })
  t.strictSame(
    found?.steps?.map(({ command }) => command),
    [
      ['hivemind', 'app', 'logs', 'shop'],
      ['hivemind', 'role', 'logs', 'nginx']
    ]
  )
})

t.test('a shortage on the balancer is not blamed on the instance or its node', async t => {
  t.equal(routeProblem({ ...WELL, instances: [instance('connect EMFILE')] })?.dependsOn, undefined)
})

t.test('an outage depends on the service of its route, and not on the whole application', async t => {
  const found = routeProblem({ ...WELL, instances: [], application: 'shop', service: 'web' })
  t.strictSame(found?.dependsOn, ['app/shop/web'])
})

t.test('faults that do not concern instances are reported as problems too', async t => {
  const invalid = [{ id: 'R1', name: 'shop', match: '', to: '', reason: 'invalid value "soon"' }]
  const auth = new Map([['nginx.staff', 'line 2']])
  t.match(
    proxyProblems({
      routes: [],
      invalid,
      https: 'port 443 is in use',
      buckets: '',
      address: '',
      auth,
      exaggerating: ['px']
    }),
    [
      { type: 'route-refused', object: 'route/shop', cause: /"soon"/ },
      { type: 'https-fails', cause: /443/ },
      { type: 'auth-secret', object: 'secret/nginx.staff' },
      { type: 'false-report', object: 'node/px' }
    ]
  )
})

t.test('the window has the latest 20 requests, or those of five minutes', async t => {
  const window = new ErrorWindow()
  const steps: ReadonlyArray<readonly [seconds: number, requests: number, errors: number, expected: string]> = [
    [0, 1_000, 500, 'none'],
    [5, 1_003, 503, '3/3'],
    [200, 1_003, 503, '3/3'],
    [400, 1_003, 503, 'none'],
    [405, 1_100, 600, '97/97'],
    [410, 1_110, 600, '97/107'],
    [415, 1_120, 600, '0/20'],
    [420, 2, 2, 'none']
  ]
  for (const [seconds, requests, errors, expected] of steps) {
    window.add({ shop: { requests, errors, status: 500 } }, seconds * 1_000)
    const found = window.of('shop')
    t.equal(found === null ? 'none' : `${found.errors}/${found.requests}`, expected, `after ${seconds} s`)
  }
})

t.test('the classes of times become buckets', async t => {
  const classes = Array.from({ length: 32 }, (_, at) => Math.round(1.5 ** (at + 1)))
  const shop = { requests: 6, errors: 1, limited: 0, ms: 20_000, times: { 1: 1, 4: 2, 5: 1, 30: 2 } }
  const [requests, , , , times] = proxyMetrics(
    new Map([
      ['new', 0],
      ['shop', 1]
    ]),
    { classes, routes: { shop, gone: shop } }
  )
  t.same(requests?.samples, [
    [{ route: 'shop' }, 6],
    [{ route: 'new' }, 0]
  ])
  const lines = times?.samples
    .slice(0, 13)
    .map(([{ le }, value, suffix]) => `${le ?? suffix}=${value}`)
    .join(' ')
  t.match(lines, /^0.005=3 0.011=4 .* 7.482=4 \+Inf=6 _count=6 _sum=20$/)
})

t.test('a new process does not take address=0.0.0.0 for a floating address that was removed', async t => {
  t.chdir(t.testdir())
  const problemWith = (address: string): string => {
    writeFileSync(FILES.config, `listen ${address}:80 default_server; listen 0.0.0.0:80;`)
    const floating = new FloatingAddress()
    floating.isFloating(address, 80, [])
    return floating.problem
  }
  t.equal(problemWith('0.0.0.0'), '')
  t.match(problemWith('203.0.113.9'), /no longer a floating address/)
})

t.test('a burst of errors ends with the first good requests, but errors that return do not', async t => {
  const window = new ErrorWindow()
  const readings = [
    [0, 0],
    [4, 4],
    [6, 6],
    [6, 6],
    [7, 6],
    [7, 6],
    [8, 7],
    [9, 7]
  ] as const
  const found = readings.map(([requests, errors], at) => {
    window.add({ shop: { requests, errors, status: 500 } }, at * 5_000)
    return window.hasRecovered('shop')
  })
  t.same(found, [false, false, false, false, true, true, false, false])
})

t.test('earlier successes do not count once every request fails', async t => {
  const window = new ErrorWindow()
  const found = (
    [
      [0, 0],
      [18, 0],
      [20, 2],
      [22, 4],
      [24, 5]
    ] as const
  ).map(([requests, errors], at) => {
    window.add({ shop: { requests, errors, status: 502 } }, at * 5_000)
    return `${window.of('shop')?.errors}/${window.of('shop')?.requests}`
  })
  t.same(found.slice(1), ['0/18', '2/20', '4/4', '5/24'])
})
