/**
 * Goal: a role that leaks or crashes harms no agent, and its new versions reach one member after the other. Method:
 * a voter, and a hand-written role on two plain members.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Role } from '@hivemind/api'
import t from 'tap'
import { expectOk, Site, until } from '../rig/index.ts'

const site = new Site()
const room = mkdtempSync(join(tmpdir(), 'hm-roles-'))
t.teardown(async () => {
  await site.stop()
  rmSync(room, { recursive: true, force: true })
})

t.before(async () => {
  await site.init('a')
  for (const name of ['c', 'd']) await site.join(name, 'a')
})

const shown = async (agent: string, name: string): Promise<Role> =>
  (await site.node(agent).client.call('role-show', { params: { name } })).item

/** A role with two holders and this `reconcile`. */
function versioned(version: string, reconcile: string, health = 'null'): string {
  const at = join(room, `versioned-${version}.ts`)
  writeFileSync(
    at,
    `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: 'versioned', version: '${version}', holders: 'every', config: z.object({}), select: () => 0,
    reconcile () { ${reconcile} }, health: () => ${health}
  })`
  )
  return at
}

t.test(
  'a leaking role is stopped without harm to its agent; new versions are rolled out member by member, or stopped',
  async t => {
    const { client } = site.d
    const { agent: before } = await client.status()
    const leaks = versioned('1.0.0', 'const all = []; for (;;) all.push(new Array(1e6).fill(all.length))')
    t.match(await site.a.try('role enable', leaks, '--on', 'c,d'), { code: 10, stderr: /is not ready on/ })
    await until('its crash loop', async () => ((await shown('d', 'versioned')).here?.crashes ?? 0) >= 3)
    t.match(await site.d.run('role list'), /versioned +1\.0\.0 .*crash loop, \d+ times/)
    const sick = await site.d.try('role doctor versioned')
    t.equal(sick.code, 1)
    // Between two crashes on this node, the doctor shows the other holder.
    t.match(sick.stdout, /crashes +(on c: )?\d+; the last: it (was ended by SIG|exited|used)/)
    const { agent: after, health } = await client.status()
    t.same([after.pid, health], [before.pid, 'healthy'], 'the agent is healthy')
    t.ok(
      after.rssBytes - before.rssBytes < 48e6,
      `the agent has not grown: ${before.rssBytes} to ${after.rssBytes} bytes`
    )
    await client.log.append({ type: 'test.written', payload: {} })

    const good = expectOk(await site.a.try('role update versioned', versioned('1.1.0', '')))
    t.match(good.stdout, /updating versioned to 1\.1\.0, revision 2/)
    t.match(good.stderr, /versioned runs version 1\.1\.0 on 2 nodes/)
    // If the crash loop has lasted long enough to be a problem, that ends only some checks later.
    await until('the doctor to find nothing', async () => expectOk(await site.d.try('role doctor versioned')))
    const bad = await site.a.try('role update versioned', versioned('1.2.0', 'process.exit(3)'))
    t.equal(bad.code, 10)
    t.match(bad.stderr, /versioned 1\.2\.0 failed on [cd], which returned to 1\.1\.0: it exited 3 times/)
    const stopped = await shown('a', 'versioned')
    t.match(stopped, { version: '1.1.0', update: { version: '1.2.0', done: 0, left: 2, turn: null } })
    await site.a.run('role update versioned --abort')
    const unhealthy = await site.a.try('role update versioned', versioned('1.3.0', '', '"it is mute"'))
    t.match(unhealthy, { code: 10, stderr: /1\.3\.0 failed on [cd], .*it is mute/ })
    await site.a.run('role update versioned --abort')
    for (const name of ['c', 'd'])
      await until(`${name} to be healthy again`, async () => (await shown(name, 'versioned')).here?.state === 'ready')
    await site.a.client.call('role-disable', { params: { name: 'versioned' } })
  }
)
