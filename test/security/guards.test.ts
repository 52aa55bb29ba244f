/**
 * Goal: what runs under an agent, and who else uses its machine, gets nothing of the agent's.
 * Method: one real agent that inherited a file itself, with roles, a health check and a managed process.
 *
 * Roles: host.
 */
import { chmodSync, lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { lite, Site, until } from '../rig/index.ts'

const WITH_FILE = ['sh', '-c', 'exec 9>>"$0"; exec "$@"']
const site: Site = new Site({ t, each: () => ({ prefix: [...WITH_FILE, site.path('inherited')] }) })
t.teardown(async () => await site.stopProcesses())

const ROLE = `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'idle', version: '1.0.0', holders: 'every', config: z.object({}), select: () => 0,
  reconcile () { console.log('a role ' + String.fromCharCode(0x9b) + '2J') },
  processes: { sleeper: { command: ['/bin/sleep', '1000'] } }
})
`
/** Every account may pass through these to its own directory. */
const SHARED = ['role-code', 'roles', 'processes']
/** Files that a process has open, without sockets and pipes. */
const openFiles = (pid: number | string): readonly string[] =>
  readdirSync(`/proc/${pid}/fd`)
    .map(file => {
      try {
        return readlinkSync(`/proc/${pid}/fd/${file}`)
      } catch {
        return ''
      }
    })
    .filter(path => path.startsWith('/') && !path.startsWith('/dev/'))
const childrenOf = (pid: number): readonly string[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')

t.before(async () => {
  mkdirSync(site.path('role'))
  writeFileSync(join(site.directory, 'role', 'index.ts'), ROLE)
  await site.init()
  await site.a.run('role enable host')
  await site.a.run('role enable', site.path('role'))
})

t.test('roles, processes and health checks inherit no file of the agent', async t => {
  const { pid, dataDir } = site.a
  t.notOk(openFiles(pid).includes(site.path('inherited')), 'a background agent closes what it inherited')
  await site.a.run('process add idle --template sleeper')
  const found = site.path('check')
  const check = JSON.stringify(['/bin/sh', '-c', `ls -l /proc/$$/fd >${found}.new && mv ${found}.new ${found}`])
  await site.a.run('service register web --port 80 --check', check)
  const ofCheck = await until('the health check', async () => readFileSync(found, 'utf8'))
  t.notMatch(ofCheck, dataDir)

  const children = childrenOf(pid)
  t.equal(children.length, 3)
  const output = join(dataDir, 'processes')
  for (const child of children)
    t.same(
      openFiles(child).filter(path => !path.startsWith(output)),
      []
    )
})

t.test('other accounts can read nothing in a data directory that they may enter', async t => {
  const { dataDir } = site.a
  const open = (): readonly string[] =>
    readdirSync(dataDir).filter(name => !SHARED.includes(name) && (lstatSync(join(dataDir, name)).mode & 0o007) !== 0)
  t.same(open(), [])
  await site.a.kill()
  chmodSync(dataDir, 0o755)
  for (const name of ['db', 'wal', 'agent.json']) chmodSync(join(dataDir, name), 0o755)
  await site.a.start()
  t.same(open(), [], 'a start corrects what an older release left open')
})

t.test('text of users controls no terminal, and JSON output keeps it', async t => {
  const { dataDir, client } = site.a
  const text = 'a\u001b[2J\u009b2J\u202egnp.exe'
  const { index } = await client.log.append({ type: 'note', payload: { text } })
  const at = ['--data-dir', dataDir]
  for (const form of ['table', 'json', 'ndjson']) {
    const outputs = [
      await site.a.try('log show', String(index), '-o', form),
      await site.a.try('log export --from', String(index)),
      await lite(['log', ...at, '-o', form])
    ]
    for (const { stdout } of outputs) {
      t.match(stdout, 'a\\u001b[2J\\u009b2J\\u202egnp.exe')
      t.same(
        ['\u001b', '\u009b', '\u202e'].filter(control => stdout.includes(control)),
        []
      )
    }
  }
  const shown = await site.a.try('log show', String(index), '-o', 'json')
  t.equal((JSON.parse(shown.stdout) as { item: { payload: { text: string } } }).item.payload.text, text)
  const log = await until('the output of the role', async () =>
    /^.*a role .*$/m.exec(readFileSync(join(dataDir, 'agent.log'), 'utf8'))
  )
  t.match(log[0], 'a role \\u009b2J')
})
