/**
 * The role in its harness, with a real web hook and a real mail server on 127.0.0.1, and a clock of the test.
 *
 * Own process: the role sets the CAs that its process trusts.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createServer as createTlsServer } from 'node:tls'
import type { ClusterProblem, ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { NotifierHolder } from '../src/holder.ts'
import { notifierRole } from '../src/index.ts'

const ROUTE: ClusterProblem = {
  role: 'nginx',
  type: 'no-instance',
  object: 'route/shop',
  severity: 'warning',
  cause: 'it has no instance',
  remedy: 'Start one.',
  since: 1_000,
  nodes: ['b'],
  nodeCount: 1
}
const ofAgent = (type: string, object: string): ClusterProblem => ({ ...ROUTE, role: '', type, object, nodes: [] })
const hiding = (type: string, object: string): ClusterProblem => ({ ...ofAgent(type, object), hidesOthers: true })

async function listen(t: Test, server: Server): Promise<number> {
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  return (server.address() as AddressInfo).port
}

async function start(
  t: Test,
  { config = {}, secrets = {}, resources = [] as never[], stepMs = 5_000, timers = ['every.notices'] } = {}
) {
  const hook = {
    status: 204,
    authorization: '',
    bodies: [] as Array<{ text: string; notices: Array<Record<string, string>> }>
  }
  const port = await listen(
    t,
    createHttpServer(async (request, response) => {
      const body = JSON.parse(Buffer.concat(await request.toArray()).toString())
      hook.authorization = request.headers.authorization ?? ''
      if (hook.status === 204) hook.bodies.push(body)
      response.writeHead(hook.status, { connection: 'close' }).end()
    })
  )
  let now = 0
  const holder = new NotifierHolder(() => now)
  const node = harness(notifierRole(holder), {
    config,
    secrets: { 'hivemind-webhook': `http://ann:p%40ss@127.0.0.1:${port}/key\r\n`, ...secrets }
  })
  t.teardown(async () => await node.stop())
  await node.apply({ resources }).grant().settled()
  /** @returns what is sent while the cluster has these problems for so long */
  async function during(seconds: number, problems: readonly ClusterProblem[], complete = true): Promise<string[]> {
    node.clusterProblems = { problems, complete }
    const before = hook.bodies.length
    for (const end = now + seconds * 1_000; now < end; now += stepMs) for (const timer of timers) await node.run(timer)
    return hook.bodies.slice(before).flatMap(({ notices }) => notices.map(one => `${one['state']} ${one['type']}`))
  }
  return { node, holder, hook, during }
}

t.test('a problem that lasts is sent once, again when it gets worse, and so is its end', async t => {
  const { node, hook, during } = await start(t)
  t.same(await during(55, [ROUTE]), [], 'a short one is not')
  t.same(await during(600, []), [])
  t.same(await during(600, [ROUTE]), ['began no-instance'])
  t.equal(hook.bodies[0]?.text, 'Cluster test\nwarning: route/shop: it has no instance (on b)\n  Start one.')
  t.equal(hook.authorization, `Basic ${btoa('ann:p@ss')}`)
  t.same(
    [...(await during(55, [])), ...(await during(600, [{ ...ROUTE, cause: 'other words' }]))],
    [],
    'nor a short break'
  )
  t.same(await during(600, [{ ...ROUTE, severity: 'critical' }]), ['began no-instance'])
  t.same(await during(600, [ROUTE]), [])
  t.same(await during(600, []), ['ended no-instance'])
  t.same(node.resources, [])
})

const FULL = { ...ofAgent('disk-full', 'node/b'), cause: 'its disk is full', remedy: 'Free some space.' }
const EFFECT = { ...ROUTE, causedBy: { role: '', type: 'disk-full', object: 'node/b' }, isCauseInferred: true }

t.test('a cause heads the message and is sent once, although it was found after its effect', async t => {
  const { hook, during } = await start(t)
  await during(30, [ROUTE])
  t.same(await during(600, [EFFECT, FULL]), ['began disk-full', 'began no-instance'])
  t.same(
    hook.bodies.map(({ text }) => text.split('\n')),
    [
      [
        'Cluster test',
        'warning: node/b: its disk is full',
        '  Free some space.',
        '  It affects route/shop (warning, no-instance).'
      ]
    ]
  )
})

t.test('a critical effect of a mild cause shows in the subject, and keeps its words and its remedy', async t => {
  const { hook, during } = await start(t)
  await during(90, [{ ...EFFECT, severity: 'critical' }, FULL])
  t.match(hook.bodies, [
    {
      subject: '2 notices (critical), first warning: node/b',
      text: 'critical: route/shop: it has no instance (on b)\n  This follows from node/b (disk-full).\n  Start one.'
    }
  ])
})

t.test('a later effect on the object of its cause gets no message of its own', async t => {
  const { hook, during } = await start(t)
  await during(30, [FULL])
  await during(600, [FULL, { ...ofAgent('running-out', 'node/b'), causedBy: EFFECT.causedBy }])
  t.match(hook.bodies, { length: 1, 0: { text: 'It affects node/b (warning, running-out).' } })
})

t.test('problems that differ only in their object are told once, and keep their notices', async t => {
  const { hook, during } = await start(t)
  const replicas = ['w.1', 'w.2', 'w.3'].map(name => ({ ...ROUTE, object: `vm/${name}`, cause: `${name} has no node` }))
  t.equal((await during(90, replicas)).length, 3)
  t.same(
    hook.bodies.map(({ text }) => text.split('\n')),
    [
      [
        'Cluster test',
        'warning: vm/w.1: w.1 has no node (on b)',
        '  The same holds for vm/w.2, vm/w.3.',
        '  Start one.'
      ]
    ]
  )
})

t.test('a cause that is muted or was sent before hides no notice', async t => {
  const muted = { severity: 'warning', until: '', reason: 'known', by: 'order' } as const
  for (const cause of [FULL, { ...FULL, muted }]) {
    const { hook, during } = await start(t)
    await during(90, [cause])
    t.same(await during(90, [cause, EFFECT]), ['began no-instance'])
    t.match(hook.bodies.at(-1)?.text, 'This follows from node/b (disk-full).')
  }
})

t.test('the next holder sends the end of a problem, and not its beginning again', async t => {
  const first = await start(t)
  await first.during(90, [ROUTE])
  const next = await start(t, { resources: first.node.resources as never[] })
  t.same(await next.during(600, [ROUTE]), [])
  t.same(await next.during(600, []), ['ended no-instance'])
})

t.test('a problem is not reported as resolved while its node or role cannot report', async t => {
  const { node, during } = await start(t)
  await during(90, [ROUTE])
  t.same(await during(600, [], false), [], 'no voter answers')
  t.same(await during(600, [hiding('role-failing', 'role/nginx')]), ['began role-failing'])
  node.apply({ members: [{ id: 'B', name: 'b', addresses: [], reachable: false }] })
  t.same(await during(600, []), ['ended role-failing'], 'its node is down')
  node.apply({ members: [] })
  t.same(await during(600, [hiding('more-problems', 'node/b')]), ['began more-problems'])
  t.same(
    await during(600, [hiding('more-problems', 'node/c')]),
    ['began more-problems', 'ended no-instance', 'ended more-problems'],
    'other nodes do not matter'
  )
})

t.test('a failing role is not reported as resolved because it was disabled', async t => {
  const { during } = await start(t)
  await during(90, [hiding('role-failing', 'role/nginx')])
  t.same(await during(600, [hiding('unserved', 'role/nginx')]), ['began unserved'])
  t.same(await during(600, []), ['ended role-failing', 'ended unserved'])
})

t.test('without a quorum only the loss of the quorum is sent, and it is recorded later', async t => {
  const { node, during } = await start(t)
  await during(5, [])
  await node.degrade(true)
  t.same(await during(600, [ofAgent('no-quorum', 'cluster'), ROUTE], false), ['began no-quorum'])
  await node.degrade(false)
  t.same(await during(600, []), ['ended no-quorum'])
})

t.test('a problem of the severity info is sent if the setting allows it, but its end is not', async t => {
  const budget = { ...ROUTE, type: 'budget-50', severity: 'info' } as const
  const { node, during } = await start(t)
  t.same([...(await during(600, [budget])), ...(await during(600, []))], ['began budget-50'])
  t.same(node.resources, [])
  t.same(await (await start(t, { config: { severity: 'warning' } })).during(600, [budget]), [])
})

t.test('a channel that fails is a problem, and gets the notice when it works again', async t => {
  const { node, hook, during } = await start(t)
  hook.status = 403
  t.same(await during(600, [ROUTE]), [])
  t.match(await node.problems(), [
    { type: 'not-sent', cause: 'notices cannot be sent by webhook: the web hook answered 403' }
  ])
  await t.rejects(node.ask('notice-test'), { message: 'webhook: the web hook answered 403' })
  hook.status = 204
  t.same(await during(90, [ROUTE]), ['began no-instance'])
  t.same(await node.problems(), [])
  await node.setSecret('hivemind-webhook', 'hooks.example.org/KEY').settled()
  await during(90, [])
  t.match(await node.problems(), [{ cause: /^(?!.*KEY).*is invalid; expected one that begins with https:/ }])
  await node.setSecret('hivemind-webhook', null).settled()
  await during(5, [])
  t.match(await node.problems(), [{ type: 'no-channel' }])
})

/** A mail server without STARTTLS, which refuses the recipient `gone`. @param tls - its key pair, for smtps */
async function mailServer(t: Test, tls?: object) {
  const [mails, commands]: [string[], string[]] = [[], []]
  const serve = (socket: Socket): void => {
    let body: string | null = null
    socket.on('error', () => {}).write('220 ready\r\n')
    createInterface({ input: socket })
      .on('error', () => {})
      .on('line', line => {
        if (body !== null && line !== '.') {
          body += `${line}\n`
          return
        }
        if (body === null) commands.push(line)
        else mails.push(body)
        body = body === null && line === 'DATA' ? '' : null
        const answer =
          body === ''
            ? '354 go on'
            : /^STARTTLS|<gone@/.test(line)
              ? '550 unknown'
              : line.startsWith('EHLO')
                ? '250-hello\r\n250 AUTH PLAIN'
                : line.startsWith('AUTH')
                  ? '235 ok'
                  : '250 ok'
        socket.write(`${answer}\r\n`)
      })
  }
  const server = tls === undefined ? createServer(serve) : createTlsServer(tls, serve)
  return { mails, commands, port: await listen(t, server) }
}
const mailTo = (...names: string[]) => ({ from: 'hive@example.org', to: names.map(name => `${name}@example.org`) })

t.test('many problems are sent as one mail, and their text triggers no mention in a chat', async t => {
  const { mails, port } = await mailServer(t)
  const { node, hook, during } = await start(t, {
    config: { mail: mailTo('ops', 'gone') },
    secrets: { 'hivemind-smtp': `smtp://127.0.0.1:${port}` }
  })
  const many = Array.from({ length: 30 }, (_, at) => ({
    ...ROUTE,
    object: `route/r${at}`,
    cause: `<!channel> @all ${at}`
  }))
  t.equal((await during(600, many)).length, 30)
  t.equal(mails.length, 1)
  t.match(mails[0], /^Subject: test: 30 notices, first warning: route\/r0.*and 10 more/ms)
  t.notMatch(hook.bodies[0]?.text, /<!channel|@all/)
  t.match(await node.problems(), [{ type: 'recipient-refused', cause: /gone@example.org \(550 unknown\)/ }])
  await t.rejects(node.ask('notice-test'), { message: /mail: sent, but not to gone@/ })
})

t.test('a password goes only to a mail server that is trusted, and errors name the cause', async t => {
  const key = join(t.testdir(), 'key.pem')
  const cert = join(t.testdirName, 'cert.pem')
  execFileSync(
    'openssl',
    [
      ...'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail'.split(' '),
      '-addext',
      'subjectAltName=IP:127.0.0.1',
      '-keyout',
      key,
      '-out',
      cert
    ],
    { stdio: 'ignore' }
  )
  const plain = await mailServer(t)
  const secure = await mailServer(t, { key: readFileSync(key), cert: readFileSync(cert) })
  const tried = async (url: string, more = {}): Promise<string> => {
    const { node } = await start(t, { config: { mail: mailTo('ops'), ...more }, secrets: { 'hivemind-smtp': url } })
    return await node.ask('notice-test').then(
      () => 'sent',
      ({ message }) => message
    )
  }
  t.match(await tried(`smtp://ann:pass@127.0.0.1:${plain.port}`), /does not offer STARTTLS/)
  t.match(await tried(`smtps://ann:pass@127.0.0.1:${plain.port}`), /does not use TLS on this port/)
  t.match(await tried(`smtps://ann:pa#ss@127.0.0.1:${secure.port}`), /write # . . in a password as %23/)
  t.match(await tried(`smtps://ann:pass@127.0.0.1:${secure.port}`), /mail: self-signed certificate$/)
  t.notMatch([...plain.commands, ...secure.commands].join(), /AUTH/)
  t.match(await tried(`smtps://ann:pass@127.0.0.1:${secure.port}`, { caFile: key }), /contains no PEM certificate/)
  t.equal(await tried(`smtps://ann:pa%23ss@127.0.0.1:${secure.port}`, { caFile: cert }), 'sent')
  t.match(await tried(`smtps://ann:pass@127.0.0.1:${secure.port}`), /self-signed/, 'the trust ends with the setting')
  t.equal(await tried(`smtp://ann:pass@127.0.0.1:${plain.port}?requireTLS=false`), 'sent')
})

const NOT_SENT = { ...ROUTE, role: 'hivemind-notifier', type: 'not-sent', object: 'channel/webhook' }
const causesOf = async ({ node }: Awaited<ReturnType<typeof start>>): Promise<string[]> =>
  (await node.problems()).map(({ cause }) => cause)

/** @returns the log of a holder whose web hook refuses messages */
async function leftByFailingHolder(t: Test): Promise<never[]> {
  const { node, hook, during } = await start(t)
  hook.status = 403
  await during(90, [ROUTE])
  return node.resources as never[]
}

t.test('a failing channel stays a problem for the next holder, until it accepts a message', async t => {
  const next = await start(t, { resources: await leftByFailingHolder(t) })
  next.hook.status = 500
  await next.during(30, [])
  t.strictSame(await causesOf(next), ['notices cannot be sent by webhook: the web hook answered 403'])
  await next.during(25, [NOT_SENT])
  t.strictSame(await causesOf(next), ['notices cannot be sent by webhook: the web hook answered 500'])
  t.strictSame(next.node.written, [], 'a retry writes nothing')
  next.hook.status = 204
  t.strictSame([await next.during(120, [NOT_SENT]), await causesOf(next)], [['began not-sent'], []])
  await next.during(120, [])
  t.strictSame(next.node.resources, [])
})

t.test('the next holder checks a failed channel within a minute if it has nothing to send', async t => {
  const next = await start(t, { resources: await leftByFailingHolder(t) })
  t.strictSame([await next.during(65, []), await causesOf(next), next.node.resources], [[], [], []])
})

t.test('an incomplete setup is no problem for the holder that starts with the complete one', async t => {
  const secrets = { 'hivemind-smtp': 'smtp://127.0.0.1:1' }
  const first = await start(t, { secrets })
  await first.during(5, [])
  const next = await start(t, { secrets, config: { mail: mailTo('ops') }, resources: first.node.resources as never[] })
  await next.during(5, [])
  t.strictSame([(await causesOf(first)).length, await causesOf(next)], [1, []])
})

t.test('a refused recipient stays a problem for the next holder, unless it has left the settings', async t => {
  const secrets = { 'hivemind-smtp': `smtp://127.0.0.1:${(await mailServer(t)).port}?requireTLS=false` }
  const first = await start(t, { secrets, config: { mail: mailTo('ops', 'gone') } })
  await first.during(90, [ROUTE])
  const resources = first.node.resources as never[]
  for (const [to, causes] of [
    ['gone', ['the mail server refuses gone@example.org']],
    ['ann', []]
  ] as const) {
    const next = await start(t, { secrets, config: { mail: mailTo('ops', to) }, resources })
    await next.during(5, [ROUTE])
    t.strictSame(await causesOf(next), causes)
  }
})

t.test('an idle channel is checked each hour, without a message', async t => {
  const { mails, commands, port } = await mailServer(t)
  let requests = 0
  const server = createHttpServer(() => requests++)
  const secrets = {
    'hivemind-smtp': `smtp://ann:pass@127.0.0.1:${port}?requireTLS=false`,
    'hivemind-webhook': `http://127.0.0.1:${await listen(t, server)}/key`
  }
  const { node, during } = await start(t, { config: { mail: mailTo('ops') }, secrets, stepMs: 600_000 })
  await during(3_700, [])
  t.equal(commands.filter(line => line.startsWith('AUTH')).length, 1)
  t.same([mails, requests, await node.problems()], [[], 0, []])
  server.close()
  await during(3_600, [])
  t.match(await node.problems(), { length: 1, 0: { type: 'not-sent', cause: /webhook: .*ECONNREFUSED/ } })
})

async function startWithMonitor(t: Test, options: Parameters<typeof start>[1] = {}) {
  const monitor = { status: 200, body: 'OK', calls: [] as string[] }
  const port = await listen(
    t,
    createHttpServer(({ method, url }, response) => {
      monitor.calls.push(`${method} ${url}`)
      response.writeHead(monitor.status, { connection: 'close' }).end(monitor.body)
    })
  )
  const started = await start(t, { ...options, timers: ['every.notices', 'every.heartbeat'] })
  await started.during(5, [])
  await started.node.setSecret('hivemind-heartbeat', `http://127.0.0.1:${port}/KEY?status=up\n`).settled()
  async function callsIn(seconds: number, problems: readonly ClusterProblem[] = []): Promise<string[]> {
    await started.during(seconds, problems)
    return monitor.calls.splice(0)
  }
  return { ...started, monitor, callsIn }
}

t.test('the monitor is called every 45 seconds while the cluster has a quorum', async t => {
  const { node, callsIn } = await startWithMonitor(t)
  t.same(await callsIn(5), ['GET /KEY?status=up'])
  t.equal((await callsIn(180, [ROUTE])).length, 4)
  await node.degrade(true)
  t.same(await callsIn(180), [])
  await node.degrade(false)
  t.equal((await callsIn(5)).length, 1)
  await node.setSecret('hivemind-heartbeat', null).settled()
  t.same(await callsIn(180), [])
})

t.test('a heartbeat that the monitor does not accept is a problem', async t => {
  const { node, monitor, during } = await startWithMonitor(t)
  async function causesAfter(status: number, body: string): Promise<readonly string[]> {
    Object.assign(monitor, { status, body })
    await during(60, [])
    return (await node.problems()).map(({ cause }) => cause.replace('the heartbeat cannot be sent: ', ''))
  }
  t.same(await causesAfter(200, 'OK (not found)'), ['the monitor does not know this URL'])
  t.same(await causesAfter(404, '{"ok":false}'), ['the monitor answered 404'])
  await t.rejects(node.ask('notice-test'), { message: 'webhook: sent; heartbeat: the monitor answered 404' })
  t.same(await causesAfter(204, ''), [])
})

t.test('the heartbeat stops when no channel has accepted notices for ten minutes', async t => {
  const { hook, callsIn } = await startWithMonitor(t)
  hook.status = 403
  t.equal((await callsIn(660, [ROUTE])).length, 15)
  t.same(await callsIn(120, [ROUTE]), [])
  hook.status = 204
  t.not((await callsIn(65, [ROUTE])).length, 0)
})

t.test('a move does not bring back the heartbeat that has stopped for a failing channel', async t => {
  const resources = (await leftByFailingHolder(t)).map((row: ResourceRow) => ({
    ...row,
    definition: { ...row.definition, since: Date.now() - 600_000 }
  }))
  const { hook, callsIn } = await startWithMonitor(t, { resources: resources as never[] })
  hook.status = 403
  t.same(await callsIn(120, [ROUTE]), [])
})

t.test('the heartbeat stops when a quorum read fails, before the node knows that it is cut off', async t => {
  const { node, holder, callsIn } = await startWithMonitor(t)
  const beat = holder.beat.bind(holder)
  holder.beat = async context =>
    await beat({
      ...context,
      refresh: async () => {
        throw new Error('no quorum')
      }
    })
  t.same(await callsIn(60), [])
  t.same(await node.problems(), [], 'the monitor is not blamed')
  holder.beat = beat
  t.equal((await callsIn(5)).length, 1)
})

t.test('a refused heartbeat is repeated every 15 seconds', async t => {
  const { monitor, callsIn } = await startWithMonitor(t)
  monitor.status = 503
  t.equal((await callsIn(60)).length, 4)
})

t.test('a heartbeat that cannot be set up stays a problem', async t => {
  const { node, callsIn } = await startWithMonitor(t, { config: { caFile: '/nonexistent/ca.pem' } })
  t.same(await callsIn(60), [])
  t.match(
    (await node.problems()).find(({ type }) => type === 'heartbeat-fails'),
    { cause: /ENOENT/ }
  )
})

t.test('the heartbeat needs no channel for notices', async t => {
  const { node, callsIn } = await startWithMonitor(t)
  await node.setSecret('hivemind-webhook', null).settled()
  t.equal((await callsIn(180, [ROUTE])).length, 4)
})

t.test('the heartbeat goes on while one of two channels accepts notices', async t => {
  const port = await listen(
    t,
    createServer(socket => socket.end('554 no service\r\n'))
  )
  const secrets = { 'hivemind-smtp': `smtp://127.0.0.1:${port}` }
  const { node, callsIn } = await startWithMonitor(t, { config: { mail: mailTo('ops') }, secrets })
  t.equal((await callsIn(765, [ROUTE])).length, 17)
  t.same(
    (await node.problems()).map(({ type }) => type),
    ['not-sent']
  )
})

t.test(
  'an agent that starts sends no notice, even without a delay, unless it stays unconfirmed for a minute',
  async t => {
    const { during } = await start(t, { config: { afterSeconds: 0 } })
    const starting = hiding('unconfirmed', 'node/b')
    t.same([...(await during(55, [starting])), ...(await during(60, []))], [])
    t.same(await during(65, [starting]), ['began unconfirmed'])
    t.same(await during(5, []), ['ended unconfirmed'])
    t.same(
      await during(5, [hiding('unconfirmed', 'role/nginx')]),
      ['began unconfirmed'],
      'that of a role does not wait'
    )
  }
)

t.test('what goes wrong during planned work is sent after the usual minute', async t => {
  const kept = { ...ROUTE, role: 'placement', type: 'kept-disks', object: 'vm/db' }
  const stuck = { ...kept, type: 'not-as-ordered' }
  for (const problem of [hiding('unconfirmed', 'node/b'), ofAgent('unreachable', 'node/b'), stuck, kept]) {
    const { during } = await start(t)
    t.same([await during(60, [problem]), await during(5, [problem])], [[], [`began ${problem.type}`]])
  }
})

t.test('what an upgrade or a restore leaves to do is sent only after a day', async t => {
  const { during } = await start(t, { stepMs: 3_600_000 })
  const left = [ofAgent('upgrade-unfinished', 'cluster'), { ...ofAgent('kept-disks', 'vm/db'), role: 'placement' }].map(
    problem => ({ ...problem, severity: 'info' }) as const
  )
  t.same(await during(86_400, left), [])
  t.same(await during(3_600, left), ['began upgrade-unfinished', 'began kept-disks'])
})
