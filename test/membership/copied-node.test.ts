/**
 * Goal: the copy of a running node never takes its place, and a disk that went back in time is reported. Method: real
 * agents, whose data directories are copied while they run. A role leaves a marker file for each agent that runs it.
 */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { isAlive, Site, until } from '../rig/index.ts'

const site = new Site({ t })

const ROLE = `import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'store', version: '1.0.0', holders: 'every', config: z.object({}), protects: { data: ['shelf'] },
  select: () => 0, reconcile () { writeFileSync('${site.directory}/ran-' + process.ppid, '') }
})
`
const hasRunRole = (name: string): boolean => existsSync(site.path(`ran-${site.node(name).pid}`))
const fileOf = (name: string, file: string): string => join(site.node(name).dataDir, file)
const stampOf = (name: string): string => readFileSync(fileOf(name, 'disk-stamp'), 'utf8')
const memberOf = async (name: string) => (await site.a.client.members()).find(one => one.name === name)

/** Take a snapshot of a running node, for a machine with another address. */
async function snapshot(name: string, copy: string): Promise<void> {
  const { dataDir, address } = await site.add(copy)
  const original = site.node(name)
  original.freeze()
  cpSync(original.dataDir, dataDir, { recursive: true, filter: path => !/\.(sock|pid)$/.test(path) })
  original.thaw()
  const settings = fileOf(copy, 'agent.json')
  writeFileSync(settings, JSON.stringify({ ...JSON.parse(readFileSync(settings, 'utf8')), listen: [address] }))
}

/** Start a copy, and wait until it or its original has ended. @returns the copy's error */
async function boot(copy: string, original: string): Promise<string> {
  const { pid } = site.node(copy).launch()
  const rival = site.node(original).pid
  await until('one of them to end', async () => !isAlive(pid) || (rival !== 0 && !isAlive(rival)))
  if (isAlive(pid)) throw new Error(`${copy} has stopped its original`)
  return JSON.parse(readFileSync(fileOf(copy, 'last-error.json'), 'utf8')).code
}

async function causeOf(type: string, name: string): Promise<string | undefined> {
  const { items } = JSON.parse((await site.a.try('problems -o json')).stdout) as {
    items: Array<Record<'type' | 'object' | 'cause', string>>
  }
  return items.find(one => one.type === type && one.object === `node/${name}`)?.cause
}

async function expectOriginal(name: string, copy: string): Promise<void> {
  const { address, client } = site.node(name)
  const cause =
    `a copy of ${name} started at ${site.node(copy).address}, and was refused because ${name} still ` +
    `answers at ${address}`
  await until(cause, async () => (await causeOf('node-copied', name)) === cause)
  await until(
    `${name} to be in its place`,
    async () => (await memberOf(name))?.addresses.join() === address && (await client.status()).leader !== null
  )
  await client.log.append({ type: 'still-here', payload: name })
}

t.test('the copy of the only voter is refused', async t => {
  await site.init('a')
  await snapshot('a', 'twin')
  t.equal(await boot('twin', 'a'), 'HIVE_AGENT_CLONED')
  await expectOriginal('a', 'twin')
})

t.test('copies of the leader, a voter and a plain node stop before they run a role', async t => {
  await site.join('b', 'a', ['--voter'])
  await site.join('d', 'a')
  const role = site.path('store.ts')
  const names = ['a', 'b', 'd']
  writeFileSync(role, ROLE)
  await site.a.run('role enable', role, '--on', names.join())
  await site.a.run('resource create shelf orders --parent d')
  await until('the role to run', async () => names.every(hasRunRole))
  for (const name of names) {
    await snapshot(name, `${name}2`)
    t.equal(await boot(`${name}2`, name), 'HIVE_AGENT_CLONED')
    t.equal(hasRunRole(`${name}2`), false)
  }
  for (const name of names) await expectOriginal(name, `${name}2`)
})

t.test('a node that was killed returns at another address, and has lost nothing', async t => {
  await until('a stamp', async () => stampOf('d'))
  await site.d.kill()
  t.equal(await boot('d2', 'd'), 'HIVE_AGENT_CLONED', 'a refused copy does not use the gap')
  const { address } = site.node('twin')
  await site.d.run('agent start --listen', address)
  site.d.adoptAgent()
  await until('d to work there', async () => hasRunRole('d') && (await memberOf('d'))?.addresses.join() === address)
  t.equal(existsSync(fileOf('d', 'rolled-back')), false)
})

t.test('the voters find an original that has moved since the snapshot', async t => {
  rmSync(fileOf('d2', 'refused-copy'))
  t.equal(await boot('d2', 'd'), 'HIVE_AGENT_CLONED')
  const why = `this is a copy of node "d", whose agent answered at ${site.node('twin').address}\n`
  t.equal(readFileSync(fileOf('d2', 'refused-copy'), 'utf8'), why)
})

t.test('a snapshot replaces a silent original, and a problem names the data that went back', async t => {
  await snapshot('d', 'd4')
  await until('a later stamp', async () => stampOf('d') !== stampOf('d4'))
  await until('the voters to have it', async () => {
    const { item } = await site.a.client.call('member-show', { params: { name: 'd' } })
    return Date.parse(item.facts?.at ?? '') >= Number(stampOf('d')) - 1_000
  })
  const { pid } = site.d
  site.d.freeze()
  await site.node('d4').start()
  const cause = await until('the problem', () => causeOf('disk-rolled-back', 'd'))
  t.equal(
    cause.replace(/\S+Z/g, 'TIME'),
    'the disk of d went back in time, so data written from TIME until about TIME may be missing from orders'
  )
  await until('the snapshot to work', async () => hasRunRole('d4'))
  site.d.thaw()
  await until('the replaced original to stop', async () => !isAlive(pid))
  t.equal((await site.node('d4').client.status()).phase, 'member')
})
