/**
 * Goal: a node can leave or be removed; a voter only after it stopped voting, and never if that breaks the quorum.
 * Method: a real cluster of three voters and two members that shrinks to one.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { run, Site, until } from '../rig/index.ts'

const site = new Site({ t })

const names = async (via: string): Promise<readonly string[]> =>
  (await site.node(via).client.members()).map(({ name }) => name).sort()

const votersSeenBy = async (via: string): Promise<readonly string[]> =>
  (await site.node(via).client.call('control-plane-list')).items.map(({ name }) => name).sort()

/** The agent exits by itself; mark it as stopped. */
async function ends(name: string): Promise<void> {
  const agent = site.node(name)
  await until(`${name} to end`, async () => !existsSync(join(agent.dataDir, 'agent.sock')))
  agent.pid = 0
}

t.before(async () => {
  await site.voters(3)
  await site.join('d', 'a')
  await site.join('e', 'b')
})

t.test('leave and remove need a confirmation, and change nothing without it', async t => {
  for (const words of [['leave'], ['node', 'remove', 'd'], ['cp', 'remove', 'b']]) {
    const { code, stderr } = await site.a.try(words)
    t.equal(code, 6, words.join(' '))
    t.match(stderr, /HIVE_CLI_UNCONFIRMED/)
  }
  t.same(await names('a'), ['a', 'b', 'c', 'd', 'e'])
})

t.test('a voter cannot be removed before it stops voting', async t => {
  const { code, stderr } = await site.c.try('node remove b --yes')
  t.equal(code, 6)
  t.match(stderr, /HIVE_MEMBER_IS_VOTER: "b" is a voter[\s\S]*hivemind cp remove/)
})

const ROLE = `import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import * as z from 'zod'
export const role = defineRole({
  name: 'tidy', version: '1.0.0', holders: 'every', degraded: 'continue', config: z.object({ file: z.string() }),
  select: () => null, reconcile: async () => {},
  release: async (reason, { config }) => writeFileSync(config.file, reason)
})
`

t.test('a plain member leaves, its roles clean up, its agent exits, and its identity cannot return', async t => {
  const source = site.path('tidy.ts')
  const file = site.path('released')
  writeFileSync(source, ROLE)
  await site.a.run('role enable', source, '--on', 'd', '--set', `file=${file}`)
  const { code, stdout, stderr } = await site.d.try('leave --yes --reason moved')
  t.equal(code, 0, stderr)
  t.match(stdout, /^d left/)
  await ends('d')
  await until('its roles', async () => existsSync(file) && readFileSync(file, 'utf8') !== '')
  t.equal(readFileSync(file, 'utf8'), 'removed')
  t.same(await names('a'), ['a', 'b', 'c', 'e'])
  const show = await site.a.try('node show d')
  t.equal(show.code, 5)
  t.match(show.stderr, /a member with that name left at index \d+/)
  const { address, dataDir } = site.d
  const via = site.a.address
  const again = await run(['join', via, '--name', 'd', '--data-dir', dataDir, '--listen', address])
  t.equal(again.code, 6)
  t.match(again.stderr, /HIVE_CLI_TAKEN: the identity .* cannot be used again: "d" left the cluster/)
})

t.test('a new node can take the name of one that left', async t => {
  const { result } = await site.tryJoin('f', 'c', ['--token', await site.token(), '--name', 'd'])
  t.equal(result.code, 0, result.stderr)
  t.ok(await until('c to know it', async () => (await names('c')).includes('d')))
})

t.test('a failed member can be removed', async t => {
  await site.node('e').kill()
  const { code, stdout, stderr } = await site.b.try('node remove e --yes --reason burnt')
  t.equal(code, 0, stderr)
  t.match(stdout, /^removed e\nindex \d+ .*txid/)
  const back = await site.node('e').runToEnd()
  t.equal(back.code, 79, 'fenced')
  t.match(back.stderr, /HIVE_MEMBER_CUT/)
})

t.test('a leader that leaves transfers leadership, stops voting, and exits', async t => {
  const { name } = await site.leader()
  const { code, stdout, stderr } = await site.node(name).try('leave --yes')
  t.equal(code, 0, stderr)
  t.match(stderr, new RegExp(`${name} is no longer a voter`))
  t.match(stdout, new RegExp(`^${name} left`))
  await ends(name)
  const others = ['a', 'b', 'c'].filter(one => one !== name)
  await until('two voters', async () => (await votersSeenBy(others[0] ?? '')).join() === others.join())
  t.equal((await site.node(others[0] ?? '').client.status()).degraded, false)
  await until('the advice for two voters', async () =>
    /two voters cannot tolerate a failure/.test((await site.node(others[0] ?? '').try('status')).stdout)
  )
})

t.test('a voter cannot leave if that would break the quorum', async t => {
  const [first = '', second = ''] = ['a', 'b', 'c'].filter(name => site.node(name).pid !== 0)
  t.equal((await site.node(first).try('cp add d')).code, 0)
  await site.node('f').kill()
  await until('it to be marked as unreachable', async () =>
    (await site.node(first).client.members()).some(({ condition }) => condition === 'unreachable')
  )
  for (const words of [
    ['leave', '--yes'],
    ['cp', 'remove', second, '--yes']
  ]) {
    const { code, stderr } = await site.node(first).try(words)
    t.equal(code, 6, words.join(' '))
    t.match(stderr, /HIVE_VOTER_LAST: without .* there would be no quorum: 1 of the 2 other voters/)
    t.match(stderr, /Bring d back, or remove it first: hivemind cp remove d/)
  }
  t.same(await votersSeenBy(first), [first, second, 'd'].sort())
})

t.test('the last voter cannot leave', async t => {
  const [first = '', second = ''] = ['a', 'b', 'c'].filter(name => site.node(name).pid !== 0)
  t.equal((await site.node(first).try('cp remove d --yes')).code, 0)
  await until(`${second} to know it`, async () => !(await votersSeenBy(second)).includes('d'))
  t.equal((await site.node(second).try('leave --yes')).code, 0)
  await ends(second)
  const { code, stderr } = await site.node(first).try('leave --yes')
  t.equal(code, 6)
  t.match(stderr, /HIVE_VOTER_LAST: .* is the only voter that stays[\s\S]*cp add/)
  t.equal((await site.node(first).client.status()).degraded, false)
})
