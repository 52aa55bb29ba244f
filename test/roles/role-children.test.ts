/**
 * Goal: what a role has started ends with the role and with its agent, apart from what is meant to outlive them.
 * Method: one agent, and roles whose scripts each create a file with the pid of a child in its name.
 *
 * Roles: host.
 */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { isAlive, Site, until } from '../rig/index.ts'

const site = new Site({ t })
const SCRIPT = site.path('script')
const PIDS = site.path('pids')
const ROLES = {
  leased: "holders: 'one'",
  declared: "holders: 'every', endsChildren: true",
  older: "holders: 'every'"
}

const source = (name: string, fields: string): string => `import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: '${name}', version: '1.0.0', ${fields}, config: z.object({}), select: () => 0,
  processes: { server: { lifetime: 'role', command: ['${SCRIPT}', '${name}-program'] } },
  async reconcile (_view, context) {
    await context.process('server').start()
    spawn('${SCRIPT}', ['${name}-child'], { stdio: 'ignore' })
    spawn('${SCRIPT}', ['${name}-detached'], { stdio: 'ignore', detached: true })
    writeFileSync('${PIDS}/${name}.' + process.pid, '')
  }
})
`

interface Started {
  readonly name: string
  readonly pid: number
}

const running = (): readonly Started[] =>
  readdirSync(PIDS)
    .map(file => file.split('.'))
    .map(([name = '', pid]) => ({ name, pid: Number(pid) }))
    .filter(({ pid }) => isAlive(pid))
const namesOf = (all: readonly Started[]): readonly string[] =>
  [...new Set(all.filter(({ pid }) => isAlive(pid)).map(({ name }) => name))].sort()

/** Four processes of each role, and the check. */
const allStarted = async (): Promise<readonly Started[]> =>
  await until('all processes', () => namesOf(running()).length === 13 && running())

const SURVIVORS = [
  'declared-detached',
  'declared-program',
  'leased-detached',
  'older-child',
  'older-detached',
  'older-program'
]

t.before(async () => {
  mkdirSync(PIDS)
  writeFileSync(SCRIPT, `#!/bin/sh\nsleep 600 &\n: >"${PIDS}/$1.$!"\nwait\n`, { mode: 0o755 })
  await site.init('a')
  for (const [name, fields] of Object.entries(ROLES)) {
    const path = site.path(`${name}.ts`)
    writeFileSync(path, source(name, fields))
    await site.a.run('role enable', path)
  }
  await site.a.run('role enable host')
  const check = ['--check', JSON.stringify([SCRIPT, 'check']), '--interval', '10m', '--within', '10m']
  await site.a.run('service register slow --port 80', ...check)
})

t.teardown(async () => {
  if (site.a.pid !== 0) await site.a.kill()
  for (const { pid } of running()) process.kill(pid, 'SIGKILL')
})

t.test('a killed role takes its children with it, if it has a lease or declares that', async t => {
  const started = (await allStarted()).filter(({ name }) => name !== 'check')
  for (const { name, pid } of started) if (name in ROLES) process.kill(pid, 'SIGKILL')
  await until('the end of the children', () => namesOf(started).length <= SURVIVORS.length)
  t.same(namesOf(started), SURVIVORS)
})

t.test('a killed agent takes frozen roles, their children and running checks with it', async t => {
  const started = await allStarted()
  for (const { name, pid } of started) if (name === 'leased' || name === 'declared') process.kill(pid, 'SIGSTOP')
  await site.a.kill()
  await until('the end of the children', () => namesOf(started).length <= SURVIVORS.length)
  t.same(namesOf(started), SURVIVORS)
})
