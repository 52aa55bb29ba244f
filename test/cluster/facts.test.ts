/**
 * Goal: every member can show the facts of every node; a node collects its own without a configuration file, also after
 * a restart, and they disappear with the node. Method: a real cluster of three voters and two members; the facts of one
 * node are read from all of them.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import { join } from 'node:path'
import type { HostFacts } from '@hivemind/api'
import t from 'tap'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })

const factsOf = async (name: string, via: string): Promise<HostFacts | null> =>
  (await site.node(via).client.call('member-show', { params: { name } })).item.facts

const known = (name: string, via: string, more: (facts: HostFacts) => boolean = () => true): Promise<HostFacts> =>
  until(`facts of ${name} at ${via}`, async () => {
    const facts = await factsOf(name, via)
    return facts !== null && more(facts) ? facts : null
  })

t.before(async () => {
  await site.voters(3)
  await site.join('d', 'a')
  await site.join('e', 'b')
})

t.test('the facts of a member are correct and the same on all voters', async t => {
  const all = await Promise.all(['a', 'b', 'c'].map(via => known('d', via)))
  for (const facts of all) t.same({ ...facts, ageMs: 0 }, { ...all[0], ageMs: 0 })
  const [facts] = all
  t.equal(facts?.host?.name, os.hostname())
  t.equal(facts?.cpu?.threads, os.cpus().length)
  t.equal(facts?.memory?.totalBytes, os.totalmem())
  t.match(facts?.os?.kernel, os.release())
  t.equal(facts?.agent?.nodeVersion, process.versions.node)
  t.ok((facts?.boot ?? 0) > 0, 'the facts have the number of the current process start')
})

t.test('a member without the facts of others requests what it has to show', async t => {
  const facts = await known('d', 'e')
  t.same({ ...facts, ageMs: 0 }, { ...(await factsOf('d', 'a')), ageMs: 0 })
  t.equal((await known('a', 'd')).host?.name, os.hostname())
  t.equal((await factsOf('e', 'e'))?.host?.name, os.hostname(), 'a member always has its own facts')
})

t.test('node show prints facts as text and as JSON', async t => {
  const { code, stdout, stderr } = await site.b.try('node show d')
  t.equal(code, 0, stderr)
  for (const name of [
    'facts +updated ',
    'platform',
    'OS',
    `CPU +${os.cpus().length} x`,
    'memory +\\d',
    'agent +hivemind \\d'
  ])
    t.match(stdout, new RegExp(`^${name}`, 'm'), name)
  const json = await site.b.try('node show d --json')
  const { item } = JSON.parse(json.stdout) as { item: { facts: HostFacts } }
  t.equal(item.facts.host?.name, os.hostname())
})

t.test('the state that a role observes is shown beside the definition of a resource, and is no log entry', async t => {
  const path = join(site.d.dataDir, 'watcher')
  mkdirSync(path)
  writeFileSync(
    join(path, 'index.ts'),
    `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'watcher', version: '1.0.0', holders: 'every', degraded: 'continue', config: z.object({}),
  watches: { resources: ['vm'] }, observes: ['vm'], select: ({ resources }) => resources,
  reconcile (vms, { observe }) {
    observe(Object.fromEntries(vms.map(({ id, definition }) => [id, { cpus: definition.cpus, up: true }])))
  }
})`
  )
  await site.a.run('role enable', path, '--on', 'd')
  await site.a.run('resource create vm web-1 -d {"cpus":2} --parent d')
  const seen = async (via: string): Promise<string> => (await site.node(via).try('resource show vm/web-1')).stdout
  for (const via of ['a', 'b', 'e']) {
    await until(`the observed state at ${via}`, async () =>
      /^definition +\{"cpus":2\}\nobserved +\{"cpus":2,"up":true\} {2}d, role watcher, /m.test(await seen(via))
    )
  }
  t.match((await site.b.try('node show d')).stdout, /^observes +vm\/web-1 +\{"cpus":2,"up":true\}/m)
  await site.a.run('resource change web-1 -d {"cpus":4}')
  await until('the current observation', async () => /observed +\{"cpus":4/.test(await seen('a')))
  t.match(await seen('a'), /^version +2$/m, 'an observation does not change the definition')
  await site.a.run('role disable watcher --yes')
  await until('the observation to be withdrawn', async () => !/observed/.test(await seen('a')))
})

t.test('facts survive the restart of a member, and newer ones of a restarted node replace them', async t => {
  const before = await known('d', 'b')
  await site.a.restart()
  t.equal((await known('d', 'a')).boot, before.boot)
  await site.d.kill()
  t.same(
    { ...(await factsOf('d', 'b')), ageMs: 0 },
    { ...before, ageMs: 0 },
    'the last facts of a stopped node are shown'
  )
  await site.d.start()
  for (const via of ['a', 'b', 'c']) {
    const after = await known('d', via, ({ boot }) => boot > before.boot)
    t.not(after.agent?.startedAt, before.agent?.startedAt, via)
  }
})

t.test('removed nodes have no facts any more, and neither have those that left', async t => {
  t.equal((await site.a.try('node remove d --yes')).code, 0)
  t.equal((await site.node('e').try('leave --yes')).code, 0)
  site.node('e').pid = 0
  for (const via of ['a', 'b', 'c']) {
    for (const name of ['d', 'e']) {
      await until(
        `the facts of ${name} to disappear at ${via}`,
        async () => (await site.node(via).try('node show', name)).code === 5
      )
    }
    await until('the facts of both to disappear', async () =>
      /^hivemind_feed_origins 3$/m.test(await site.node(via).client.call('metrics'))
    )
  }
})
