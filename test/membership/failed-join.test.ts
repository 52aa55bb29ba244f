/**
 * Goal: a join that fails spends no use of its token and leaves no member behind. Method: real agents; a newcomer kills
 * itself as soon as it reports its approval, so before it is ready.
 */
import { rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { ran } from '../../packages/node/cli/test/running.ts'
import { expectOk, run, Site, until } from '../rig/index.ts'

const site = new Site({ t })

/** The line is written before anything can arrive that follows the approval. */
const KILL_ON_APPROVAL = `import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
const { write } = fs
fs.write = Object.assign((fd, data, ...more) => {
  if (String(data).includes('approved; catching up')) process.kill(process.pid, 'SIGKILL')
  return write(fd, data, ...more)
}, write)
for (const key of Object.getOwnPropertySymbols(write)) fs.write[key] = write[key]
syncBuiltinESMExports()`
const hook = site.path('kill-on-approval.mjs')

const members = async () => (await site.a.client.members()).map(({ name, condition }) => `${name} ${condition}`)
const token = async (): Promise<string> => site.token(['--uses', '1'])

/**
 * Join with a node that dies between its approval and its readiness.
 *
 * @returns the command that was used
 */
async function dieWhileJoining(name: string, secret: string): Promise<readonly string[]> {
  const { dataDir, address } = await site.add(name)
  const command = [
    'join',
    site.a.address,
    '--name',
    name,
    '--data-dir',
    dataDir,
    '--listen',
    address,
    '--token',
    secret
  ]
  const result = await run(command, undefined, { env: { NODE_OPTIONS: `--import ${hook}` } })
  if (result.code === 0) throw new Error(`${name} joined, although it should have died`)
  // The list of members says so as soon as this agent has lost it, and a replacement needs the decision in the log.
  await until(
    `${name} to be declared unreachable`,
    async () => (await site.a.client.call('member-why', { params: { name } })).item.failure?.returned === null
  )
  return command
}

t.before(async () => {
  writeFileSync(hook, KILL_ON_APPROVAL)
  await site.init('a')
})

t.test('a node that joins again continues with the same use', async t => {
  const secret = await token()
  expectOk(await run(await dieWhileJoining('b', secret)))
  site.b.adoptAgent()
  t.match((await site.tryJoin('c', 'a', ['--token', secret])).result, { stderr: /HIVE_TOKEN_USED/ })
})

t.test('a machine that lost its disk joins again with the same token', async t => {
  const secret = await token()
  const command = await dieWhileJoining('d', secret)
  rmSync(site.d.dataDir, { recursive: true })
  expectOk(await run([...command, '--replace', 'd']))
  site.d.adoptAgent()
  t.match((await site.tryJoin('e', 'a', ['--token', secret])).result, { stderr: /HIVE_TOKEN_USED/ })
})

t.test('the approver of a replacement is told that it ends the old node', async t => {
  const { id: old } = await site.d.client.status()
  await site.d.kill()
  rmSync(site.d.dataDir, { recursive: true })
  const { client, dataDir } = site.a
  await until(
    'its failure',
    async () => (await client.call('member-why', { params: { name: 'd' } })).item.failure?.returned === null
  )
  const joined = site.tryJoin('d', 'a', ['--replace', 'd'])
  const { id } = await until(
    'the request',
    async () => (await client.call('join-request-list', { query: { status: 'waiting' } })).items[0]
  )
  const told = `remove the existing d (${old}) permanently`
  t.match((await site.a.try('join-request list')).stdout, 'd (replaces the present one)')
  t.match((await site.a.try('join-request show', id)).stdout, told)
  t.match(await ran(['join-request', 'approve', id, '--data-dir', dataDir], { typed: 'no\n' }), { exit: 6, err: told })
  t.match(await site.a.try('join-request approve', id), { code: 6, stderr: told })
  t.match(await site.a.try('join-request approve', id, '--yes'), { code: 0, stderr: told })
  expectOk((await joined).result)
})

t.test('the next machine joins with the token when the failed one is removed', async t => {
  const secret = await token()
  await dieWhileJoining('f', secret)
  await site.a.run('config set members.failed remove-after=1s')
  await until('f to be removed', async () => !(await members()).some(one => one.startsWith('f ')))
  await site.join('g', 'a', ['--token', secret])
  t.match((await site.tryJoin('h', 'a', ['--token', secret])).result, { stderr: /HIVE_TOKEN_USED/ })
})
