/**
 * Goal: a node whose disk is full survives the roles that it gets and loses, and a problem names that disk. Method: a
 * real agent on a small disk gets a role with one holder, which has a program and writes a marker file elsewhere.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { isAlive, Site, until } from '../rig/index.ts'

const roleWriting = (marker: string): string => `import { rmSync, writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'marker', version: '1.0.0', holders: 'one', config: z.object({}), select: () => null,
  processes: { idle: { lifetime: 'role', command: ['/bin/sleep', '600'] } },
  async reconcile (_, context) {
    await context.process('idle').start()
    writeFileSync('${marker}', context.self.name)
  },
  release () { rmSync('${marker}', { force: true }) }
})
`

t.test('a role moves to a node whose disk is full, and away from it', { skip: imagesUnavailable('ext4') }, async t => {
  const site = new Site({ t, each: name => (name === 'b' ? { diskMiB: 400 } : {}) })
  t.teardown(() => site.stopProcesses())
  const a = await site.init('a')
  const b = await site.join('b', 'a')
  const code = site.path('code')
  const marker = site.path('marker')
  mkdirSync(code)
  writeFileSync(join(code, 'index.ts'), roleWriting(marker))
  const worksOn = async (node: string): Promise<boolean> =>
    await until(`the role on ${node}`, async () => readFileSync(marker, 'utf8') === node)
  const drain = async (name: string, draining: boolean): Promise<unknown> =>
    await a.client.call('member-drain', { params: { name }, body: { draining } })
  const problems = async (): Promise<string> => (await site.a.try('problems -o json')).stdout

  await drain('b', true)
  await site.a.run('role enable', code, '--in-place', '--on', 'a,b', '--timeout', '60s')
  await worksOn('a')
  const giveBack = site.b.disk.fill(0)
  await drain('b', false)
  await drain('a', true)
  await until('the problem of the role', async () => !isAlive(b.pid) || /role marker .*ENOSPC/.test(await problems()))
  if (!t.ok(isAlive(b.pid), 'the agent still runs')) return
  await until('the problem of the disk', async () => (await problems()).includes(`the disk of ${b.dataDir} is full`))
  t.notOk(existsSync(marker))
  giveBack()
  await worksOn('b')

  const giveBackAgain = site.b.disk.fill(0)
  await drain('a', false)
  await drain('b', true)
  await worksOn('a')
  t.ok(isAlive(b.pid), 'the agent has stopped the program without space for its record')
  giveBackAgain()
})
