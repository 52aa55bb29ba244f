/**
 * Goal: the programs of a role run as long as the role says, whatever happens to the processes of the role and of the
 * agent, and its services are in the facts of the node meanwhile. Method: real role processes and programs under the
 * real supervisors.
 */
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import type { Role } from '@hivemind/control'
import t from 'tap'
import { ProgramExits } from '../../../src/roles/footprint/program-exits.ts'
import { makeNode, role, until, writeRole, writeSimpleRole } from '../../fixtures/role-node.ts'

const isAlive = (pid: number): boolean => {
  try {
    return !/\) Z/.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}

const SERVER = `const { createServer } = require('node:http')
process.on('SIGHUP', () => { process.title = 'reloaded' })
createServer((_, answer) => answer.end(process.pid + ' ' + process.title + ' ' + process.env.LEVEL))
  .listen(process.env.PORT_HTTP, '127.0.0.1')`

/** A role that runs a server. */
const webRole = (name: string, over = '', more = ''): string =>
  writeRole(
    name,
    `export const role = defineRole({
  name: '${name.split('_')[0]}', version: '1.2.0', holders: 'every', config: z.object({}), select: () => 0,
  publishes: ['services'],
  processes: {
    server: {
      lifetime: 'role', command: [process.execPath, '-e', ${JSON.stringify(SERVER)}], ports: { http: 0 }, ready: 'http',
      environment: { LEVEL: 'info' }, ${over}
    }
  },
  async reconcile (_, context) {
    const { process, serve, log } = context
    const { pid, ports } = await process('server').start()
    await serve('web', { port: ports.http, process: 'server' })
    log('info', 'serves ' + pid + ' ' + ports.http)
  },
  asks: {
    status: { input: z.object({}), reads: true, answer: (_, { process }) => process('server').status() },
    reload: { input: z.object({}), answer: (_, { process }) => process('server').signal('SIGHUP') },
    restart: { input: z.object({}), answer: (_, { process }) => process('server').restart() },
    crash: { input: z.object({}), answer: () => process.exit(3) }
  }, ${more}
})`
  )

const every = (name: string, at: string, over: Partial<Role> = {}): Role =>
  role(name, at, { holders: 0, publishes: ['services'], ...over })

/** What the server on a port answers; null when nobody does. */
const get = (port: number): Promise<string | null> =>
  new Promise(resolve => {
    request({ port, host: '127.0.0.1', agent: false }, answer => {
      answer.setEncoding('utf8').on('data', resolve)
    })
      .on('error', () => resolve(null))
      .end()
  })

interface Seen {
  readonly pid: number
  readonly port: number
}
/** The pids and ports that the role has logged, oldest first. */
const started = (lines: readonly string[]): readonly Seen[] =>
  lines.flatMap(line => {
    const [, pid, port] = /^serves (\d+) (\d+)$/.exec(line) ?? []
    return pid === undefined ? [] : [{ pid: Number(pid), port: Number(port) }]
  })

t.test('a program goes on when the process of its role crashes, and ends when the role is disabled', async t => {
  const node = makeNode()
  const { roles, enable, control, lines, published } = node
  enable(every('web', webRole('web')))
  roles.reconcile()
  const { pid, port } = await until('the server', () => started(lines)[0])
  t.equal(await get(port), `${pid} ${process.title} info`)
  t.match(published.get('services'), { 'service/web': { port, protocol: 'tcp', health: 'passing' } })
  await roles.ask('web', 'reload', {}, false, 5_000)
  await until('the signal', () => lines.length > 0)
  await t.rejects(roles.ask('web', 'crash', {}, false, 5_000), { code: 'HIVE_ROLE_ENDED' })
  await until('the role again', () => started(lines).length === 2)
  t.same(started(lines)[1], { pid, port }, 'the same server')
  t.match(await get(port), /reloaded/)
  control.roles.delete('web')
  roles.reconcile()
  t.same(published.get('services'), {}, 'it gets no traffic from now on')
  await until('its end', () => !isAlive(pid))
  await roles.stop()
})

t.test('a program that exits is started again, and its role reconciles again', async t => {
  const { roles, enable, lines, published } = makeNode()
  enable(every('heals', webRole('heals')))
  roles.reconcile()
  const first = await until('the server', () => started(lines)[0])
  process.kill(first.pid, 'SIGKILL')
  const { pid, port } = await until('another one', () => started(lines)[1])
  t.not(pid, first.pid)
  t.equal(port, first.port)
  t.match(await roles.ask('heals', 'status', {}, true, 5_000), {
    state: 'ONLINE',
    pid,
    exits: 1,
    lastExit: /ended by SIGKILL/
  })
  t.match(published.get('services'), { 'service/web': { health: 'passing' } })
  const again = (await roles.ask('heals', 'restart', {}, false, 20_000)) as { readonly pid: number }
  t.not(again.pid, pid)
  t.notOk(isAlive(pid))
  await roles.stop()
  t.notOk(isAlive(again.pid), 'it ends with the agent')
})

t.test('a program can outlive an update of its role and a restart of the agent', async t => {
  const outlives = `outlives: ['updating', 'stopping']`
  const first = makeNode()
  const one = every('lasts', webRole('lasts', outlives))
  first.enable(one)
  first.roles.reconcile()
  const { pid, port } = await until('the server', () => started(first.lines)[0])
  const next = webRole('lasts_next', outlives)
  first.enable({ ...one, revision: 2, source: { type: 'path', at: next } })
  first.roles.reconcile()
  await until('the new version', () => started(first.lines).length === 2)
  await first.roles.stop()
  t.match(await get(port), `${pid} `, 'no agent runs, and the server does')

  const second = makeNode()
  second.enable({ ...one, revision: 2, source: { type: 'path', at: next } })
  second.roles.reconcile()
  t.match(await until('its service', () => second.published.get('services')), {
    'service/web': { port, health: 'passing' }
  })
  t.same(started(second.lines), [], 'before the role works')
  await until('the role', () => started(second.lines).length === 1)
  t.same([...started(first.lines), ...started(second.lines)], Array(3).fill({ pid, port }))
  const other = webRole('lasts_other', `${outlives}, environment: { LEVEL: 'debug' }`)
  second.enable({ ...one, revision: 3, source: { type: 'path', at: other } })
  second.roles.reconcile()
  const changed = await until('the changed program', () => started(second.lines)[1])
  t.not(changed.pid, pid, 'a changed environment needs a new process')
  await second.roles.stop()

  const third = makeNode()
  await until('the end of the server, since the role was disabled meanwhile', () => !isAlive(changed.pid))
  await third.roles.stop()
})

t.test('a program that keeps exiting makes its role fail and move, with one problem', async t => {
  const { roles, enable, grant, lines, nodeFacts } = makeNode()
  t.teardown(() => roles.stop())
  const own = "{ type: 'down', object: 'role/aware', severity: 'critical', cause: 'it is down', remedy: 'Repair it.' }"
  for (const [name, problems] of [
    ['unaware', ''],
    ['aware', own]
  ] as const) {
    enable(
      role(
        name,
        writeSimpleRole(
          name,
          `problems: () => [${problems}],
      processes: { p: { lifetime: 'role', command: ['/bin/sh', '-c', 'sleep 1.5; echo no disk; exit 1'] } },
      async reconcile (_, { process }) { await process('p').start().catch(() => {}) }`
        )
      )
    )
    grant(name, 7)
  }
  const problem = 'its program p keeps exiting: it exited with code 1'
  await until('the offers to other nodes', () => nodeFacts.has('failed/unaware') && nodeFacts.has('failed/aware'))
  t.hasStrict(roles.localStatus('unaware'), { state: 'failing', problem, lastEnd: 'program p: it exited with code 1' })
  const causes = (await roles.reports.findings()).map(({ cause }) => cause)
  t.strictSame(causes, [`role unaware fails: ${problem}`, 'it is down'])
  t.ok(lines.includes('program p exited (3 in a row): it exited with code 1; its last output: no disk'))
})

t.test('the crash of a Node program is reported with its error', async t => {
  const { roles, enable, grant, lines } = makeNode()
  t.teardown(() => roles.stop())
  const command = JSON.stringify([process.execPath, '-e', 'throw new Error("no disk")'])
  enable(
    role(
      'throws',
      writeSimpleRole(
        'throws',
        `processes: { p: { lifetime: 'role', command: ${command} } },
    async reconcile (_, { process }) { await process('p').start() }`
      )
    )
  )
  grant('throws', 7)
  const report = () => lines.find(line => line.includes('its last output'))
  await until('the report', () => report() !== undefined)
  t.match(report(), /its last output: Error: no disk/)
})

t.test('a program has recovered when it stays online twice as long as before, or for a minute', async t => {
  for (const [runMs, recoveryMs] of [
    [0, 0],
    [2_000, 4_000],
    [50_000, 60_000]
  ] as const) {
    const exits = new ProgramExits()
    for (let run = 0; run < 3; run++) {
      t.equal(exits.crashLoop('p', run * runMs), null)
      exits.online(run * runMs)
      exits.exited('it exited', (run + 1) * runMs)
    }
    exits.online(200_000)
    t.strictSame(
      [0, 1].map(ms => exits.crashLoop('p', 200_000 + recoveryMs + ms)?.crashes),
      [3, undefined]
    )
  }
})

t.test('a role that keeps exiting has its problem also while it is ready between two exits', async t => {
  const { roles, enable, grant } = makeNode()
  t.teardown(() => roles.stop())
  enable(role('late', writeSimpleRole('late', 'reconcile () { setTimeout(() => process.exit(5), 2_000) }')))
  grant('late', 7)
  await until('three exits', () => (roles.localStatus('late')?.crashes ?? 0) >= 3)
  await until('its next start', () => roles.localStatus('late')?.state === 'ready')
  const causes = (await roles.reports.findings()).map(({ cause }) => cause)
  t.strictSame(causes, ['role late keeps exiting: it exited with code 5'])
})
