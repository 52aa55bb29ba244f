/**
 * Goal: processes of a role run on the nodes that the log assigns, with their own ports, and survive the end of their
 * agent; unmanaged processes are only watched; nodes are drained and removed with commands that can be interrupted.
 * Method: three real agents, and a role with templates for a small server, a process that ignores SIGTERM, and an
 * unmanaged process whose pid file the test writes.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Process } from '@hivemind/api'
import t from 'tap'
import { freePort, isAlive, expectOk as ok, Site, until } from '../rig/index.ts'

const room = mkdtempSync(join(tmpdir(), 'hm-own-processes-'))
const site = new Site()
const begun = new Set<number>()
t.teardown(async () => {
  for (const pid of begun)
    try {
      process.kill(-pid, 'SIGKILL')
    } catch {
      /* The process is gone. */
    }
  await site.stop()
  rmSync(room, { recursive: true, force: true })
})

const SERVER =
  'const { HIVEMIND_PROCESS: name, LEVEL: level } = process.env;' +
  'require("node:http").createServer((_, reply) => reply.end(name + " " + level)).listen(Number(process.env.PORT_HTTP), "127.0.0.1")'
let base = 0

function role(name: string, port: number): string {
  const at = join(room, `${name}.ts`)
  writeFileSync(
    at,
    `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: '${name}', version: '1.0.0', holders: 'one', config: z.object({}), select: () => 0, reconcile () {},
    processes: {
      server: {
        opens: ['instances', 'level'], settings: { level: 'info' }, environment: { LEVEL: '{{level}}' },
        command: [${JSON.stringify(process.execPath)}, '-e', ${JSON.stringify(SERVER)}],
        endpoints: [{ name: 'http', port: ${port}, most: 3 }], check: { type: 'tcp', endpoint: 'http' }
      },
      ...${name === 'site'} ? {
        deaf: {
          command: ['/bin/sh', '-c', 'trap "" TERM; echo deaf; while :; do sleep 0.1; done'],
          stop: { ms: 300, kills: false }
        },
        backup: { managed: false, check: { type: 'pid-file', path: '${room}/{{member}}.pid' } }
      } : {}
    }
  })`
  )
  return at
}

const shown = async (name: string, by = 'a'): Promise<Process> => {
  const { item } = await site.node(by).client.call('process-show', { params: { name } })
  if (item.pid !== null) begun.add(item.pid)
  return item
}
const becomes = async (name: string, state: Process['state']): Promise<Process> =>
  await until(`${name} ${state}`, async () => {
    const item = await shown(name)
    return item.settled && item.state === state ? item : null
  })
const said = async (port: number): Promise<string> => await (await fetch(`http://127.0.0.1:${port}/`)).text()

t.before(async () => {
  base = await freePort(11)
  await site.init('a')
  await site.join('b', 'a')
  await site.join('c', 'a')
  ok(await site.a.try('role enable', role('site', base), '--on', 'b,c', '--timeout', '60s'))
})

t.test('processes get their own ports, survive the end of their agent, and stop on request', async t => {
  const add = ['process', 'add', 'site', '--on', 'b', '--template', 'server', '--set']
  t.match(await site.a.try(add, 'colour=red'), {
    code: 2,
    stderr: /HIVE_PROCESS_SETTING.*"colour" of role site cannot be set: server allows instances, level/s
  })
  const added = ok(await site.a.try(add, 'instances=2', '--set', 'level=debug', '-o', 'env'))
  t.match(
    added.stdout,
    new RegExp(`# b.server-2\\n(.+\\n)*HIVEMIND_NODE=b\\n(.+\\n)*PORT_HTTP=${base + 1}\\nLEVEL=debug\\n`)
  )
  t.same([await said(base), await said(base + 1)], ['b.server-1 debug', 'b.server-2 debug'])
  const full = await site.b.try('process add site --template server --set instances=2')
  t.match(full, { code: 6, stderr: /HIVE_PROCESS_PORTS.*by process\/b\.server-1 \(p\d+-1\)/s })

  const before = await becomes('b.server-1', 'ONLINE')
  await site.b.kill()
  t.ok(isAlive(Number(before.pid)), 'the process runs without its agent')
  await site.b.start()
  t.equal(
    (
      await until('b to report it again', async () => {
        const now = await shown('b.server-1', 'b')
        return now.state === 'ONLINE' ? now : null
      })
    ).pid,
    before.pid
  )
  t.equal(await said(base), 'b.server-1 debug')

  t.match(await site.a.try('process remove b.server-2 --yes'), {
    code: 6,
    stderr: /HIVE_PROCESS_ONLINE/
  })
  const { pid: first } = await shown('b.server-2')
  ok(await site.a.try('process restart b.server-2'))
  const { pid } = await shown('b.server-2')
  t.notOk(isAlive(Number(first)), 'the old process of a restart has ended')
  t.equal(await said(base + 1), 'b.server-2 debug', 'the new process is running')
  ok(await site.a.try('process stop b.server-2'))
  t.notOk(isAlive(Number(pid)))
  ok(await site.a.try('process remove b.server-2 --yes'))
  const { items } = await site.a.client.call('key-list', { query: { family: 'port' } })
  t.same(
    items.map(({ key }) => key.split('/')[1]),
    [String(base)]
  )
})

t.test('a process that ignores SIGTERM is FAILED and can be released; an unmanaged one is only watched', async t => {
  ok(await site.a.try('process add site --on b --template deaf'))
  await until('it ignores the signal', async () => ok(await site.b.try('process logs b.deaf-1')).stdout === 'deaf\n')
  t.equal(ok(await site.a.try('process logs b.deaf-1')).stdout, 'deaf\n', 'a voter asks its node')
  t.equal((await site.a.try('process stop b.deaf-1')).code, 1)
  const left = await becomes('b.deaf-1', 'FAILED')
  ok(await site.a.try('process remove b.deaf-1 --yes'))
  t.ok(isAlive(Number(left.pid)), 'it may not be killed')

  ok(await site.a.try('process add site --on b --template backup'))
  await becomes('b.backup-1', 'OFFLINE')
  writeFileSync(join(room, 'b.pid'), String(process.pid))
  await becomes('b.backup-1', 'ONLINE')
  for (const word of ['stop', 'restart'])
    t.match(await site.a.try('process', word, 'b.backup-1'), { code: 6, stderr: /HIVE_PROCESS_UNMANAGED/ })
  t.match(await site.a.try('process remove b.backup-1 --yes'), {
    code: 6,
    stderr: /process b\.backup-1 is unmanaged and ONLINE since .*Stop it on b.*--force --reason/s
  })
  const listed = ok(await site.a.try('process list -l template=backup')).stdout
  t.match(listed, /b\.backup-1 +b +site +no +watched +ONLINE/)
})

t.test('all processes of a node stop and start, by the cluster or with its agent', async t => {
  const { pid } = await shown('b.server-1')
  t.match(ok(await site.a.try('node stop b')), { stdout: 'stopping b.server-1\n', stderr: /is OFFLINE/ })
  t.notOk(isAlive(Number(pid)))
  t.match(ok(await site.a.try('node stop b')).stdout, /no process of b needs stopping/)
  t.match(ok(await site.a.try('node start b')), { stdout: 'starting b.server-1\n', stderr: /is ONLINE/ })

  const agent = site.b
  const { pid: second } = await becomes('b.server-1', 'ONLINE')
  const stopped = ok(await site.b.try('agent stop --processes'))
  t.match(stopped.stdout, /agent stopped, pid .*\nprocesses stopped: 1\n/)
  t.same([agent.pid, Number(second)].filter(isAlive), [])
  await site.b.start()
  await until('another process', async () => (await becomes('b.server-1', 'ONLINE')).pid !== second)
})

t.test('a drained node moves its roles and gets no new ones', async t => {
  const { client } = site.a
  const holder = async (): Promise<string> =>
    (await client.call('role-show', { params: { name: 'site' } })).item.holding[0]?.name ?? ''
  const before = await until('a holder', holder)
  const other = before === 'b' ? 'c' : 'b'
  t.match(ok(await site.a.try('node drain', before)).stderr, `moved site to ${other}`)
  t.equal(await holder(), other)
  t.match(ok(await site.a.try('node list')).stdout, new RegExp(`${before} +up, draining`))
  t.match(ok(await site.a.try('status')).stdout, /1 draining/)
  const refused = await site.a.try('process add site --on', before, '--dry-run')
  t.match(refused, { code: 6, stderr: /HIVE_MEMBER_DRAINING/ })
  ok(await site.a.try('node drain', before, '--undo'))
})

t.test('node add assigns roles and processes with one entry, or changes nothing', async t => {
  const { client } = site.a
  const { appliedIndex: index } = await client.status()
  const roles = `${role('other', base + 10)},nowhere-to-be-found`
  const none = await site.a.try('node add c --role', roles, '--timeout', '60s')
  t.match(none, { code: 2, stderr: /HIVE_ROLE_LOAD/ })
  t.equal((await client.status()).appliedIndex, index, 'no entry')
  const added = ok(await site.a.try('node add c --role', role('other', base + 10), '--timeout', '60s'))
  t.match(added.stdout, /added .* to c; newly enabled: other\n.*c\.server-1 +c +other/s)
  t.equal(await said(base + 10), 'c.server-1 info')
  ok(await site.a.try('process stop c.server-1'))
})

t.test('node remove shows its plan, considers unmanaged processes, and continues after an interruption', async t => {
  const held = await site.a.try('node remove b --yes')
  t.match(held, {
    code: 6,
    stderr: /HIVE_PROCESS_ONLINE: process b\.backup-1 is unmanaged and ONLINE.*hivemind node remove b --force/s
  })
  rmSync(join(room, 'b.pid'))
  await becomes('b.backup-1', 'OFFLINE')
  const { pid } = await shown('b.server-1')
  const plan = ok(await site.a.try('node remove b --dry-run')).stdout
  t.match(
    plan,
    /1\. drain b\n2\. tear down b\n3\. stop b\.server-1\n4\. wait until b\.server-1.*remove b\.backup-1\n.*7\. remove b permanently/s
  )
  // Continues where an interrupted one stopped.
  ok(await site.a.try('node drain b'))
  ok(await site.a.try('process stop b.server-1 --detach'))
  const { client } = site.a
  await t.rejects(client.call('member-remove', { params: { name: 'b' } }), { code: 'HIVE_MEMBER_PROCESSES' })
  const removed = ok(await site.a.try('node remove b --yes --reason', 'it is sold'))
  t.match(removed, { stdout: /removed b\n/, stderr: /removed b\.backup-1\n.*removed b\.server-1\n/s })
  t.notOk(isAlive(Number(pid)))
  t.same((await client.members()).map(({ name }) => name).sort(), ['a', 'c'])
  t.same(
    (await client.call('process-list')).items.map(({ name }) => name),
    ['c.server-1']
  )
})
