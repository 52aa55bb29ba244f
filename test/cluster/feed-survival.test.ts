/**
 * Goal: facts survive the only node that watches them, so that the next holder decides on those of all nodes. Method:
 * every node publishes a number, one role adds them up on a plain member, and the agent of that member is killed.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { Site, until } from '../rig/index.ts'

const site = new Site()
const directory = mkdtempSync(join(tmpdir(), 'hm-feed-'))
t.teardown(async () => {
  await site.stop()
  rmSync(directory, { recursive: true, force: true })
})

const HEAD = `import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
`
const METER = `${HEAD}
export const role = defineRole({
  name: 'meter', version: '1.0.0', holders: 'every', degraded: 'continue', config: z.object({}), publishes: ['load'],
  select: ({ self }) => self.name, reconcile: (name, { publish }) => publish('load', { name })
})`
const SUM = `${HEAD}
export const role = defineRole({
  name: 'sum', version: '1.0.0', holders: 'one', config: z.object({ directory: z.string() }),
  watches: { feeds: ['load'] }, samples: [{ config: { directory: '.' } }],
  select: ({ feeds }) => feeds.map(({ facts }) => facts.name).sort().join(),
  reconcile: (names, { self, config }) => writeFileSync(config.directory + '/' + self.name, names)
})`

function writeRole(name: string, code: string): string {
  const path = join(directory, name)
  mkdirSync(path)
  writeFileSync(join(path, 'index.ts'), code)
  return path
}
function seenBy(name: string): string {
  try {
    return readFileSync(join(directory, name), 'utf8')
  } catch {
    return ''
  }
}

t.test('the next holder of a role gets the facts of the holder that died', async t => {
  await site.voters(3)
  for (const name of ['d', 'e']) await site.join(name, 'a')
  const { client } = site.a
  const enable = async (at: string, members: readonly string[], config = {}): Promise<unknown> =>
    await client.call('role-enable', { body: { source: { type: 'path', at }, members: [...members], config } })
  await enable(writeRole('meter', METER), [])
  const sum = writeRole('sum', SUM)
  await enable(sum, ['d'], { directory })
  await until('the facts of all nodes', async () => seenBy('d') === 'a,b,c,d,e')
  process.kill(site.d.pid, 'SIGKILL')
  site.d.pid = 0
  await enable(sum, ['d', 'e'], { directory })
  await until('the facts of all nodes, also of the dead one', async () => seenBy('e') === 'a,b,c,d,e')
  t.pass()
})
