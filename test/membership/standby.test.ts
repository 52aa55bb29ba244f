/**
 * Goal: an agent that starts before it knows a cluster joins when it is told to, also after refused joins and restarts.
 * Method: real processes, started as by a service unit.
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, freePort, lite, type RunningCommand, run, Site, startCommand, until } from '../rig/index.ts'

const site = new Site({ t })
t.before(() => site.init('a'))

/** Start an agent as a service unit does, and wait until it is on standby. */
async function standby(name: string): Promise<RunningCommand & { readonly dataDir: string }> {
  const dataDir = site.path(name)
  const running = startCommand(['agent', 'run', '--standby', '--data-dir', dataDir])
  await until(`${name} to wait`, async () => running.written().includes('waiting for a cluster'))
  return { ...running, dataDir }
}

const pidOf = (dataDir: string): string => readFileSync(join(dataDir, 'agent.pid'), 'utf8').trim()

t.test('an agent on standby becomes a member without a restart', async t => {
  const { dataDir } = await standby('b')
  t.notOk(
    existsSync(join(dataDir, 'identity.key')),
    'an agent on standby has no identity yet, so its disk can be copied'
  )
  for (const result of [await run(['status', '--data-dir', dataDir]), await lite(['--data-dir', dataDir])]) {
    t.equal(result.code, 3)
    t.match(result.stderr, /HIVE_CLI_WAITING[\s\S]*hivemind join PEER/)
  }
  const pid = pidOf(dataDir)
  const { pid: joined, client } = await site.join('b', 'a')
  t.equal(String(joined), pid)
  t.equal((await client.status()).phase, 'member')
})

t.test('a refused agent logs the reason, and is on standby again after its unit restarts it', async t => {
  const { ended, child, dataDir } = await standby('c')
  const { result } = await site.tryJoin('c', 'a', ['--token', await site.token(), '--voter'])
  t.match(result.stderr, /HIVE_TOKEN_NOT_FOR_VOTER/)
  await ended
  t.equal(child.exitCode, 1, 'the unit to restart it')
  const again = await standby('c')
  await site.join('c', 'a')
  expectOk(await run(['agent', 'stop', '--data-dir', dataDir]))
  await again.ended
  t.equal(again.child.exitCode, 0)
  const back = startCommand(['agent', 'run', '--standby', '--data-dir', dataDir])
  await until('the member to return', async () => (await site.c.client.status()).phase === 'member')
  back.child.kill('SIGTERM')
  await back.ended
})

t.test('a join that the cluster refuses is forgotten, one that fails locally is kept', async t => {
  const { ended, child, dataDir } = await standby('e')
  const { address } = site.a
  const settle = (listen: string): string => {
    const start = { type: 'join', peers: [address], voter: true, tokenFile: 'join-token' }
    const settings = JSON.stringify({ name: 'e', listen: [listen], start })
    writeFileSync(join(dataDir, 'agent.json.new'), settings)
    renameSync(join(dataDir, 'agent.json.new'), join(dataDir, 'agent.json'))
    return settings
  }
  writeFileSync(join(dataDir, 'join-token'), await site.token()) // As a provisioning tool does.
  settle(`127.0.0.1:${await freePort()}`)
  await ended
  t.equal(child.exitCode, 1)
  t.notOk(existsSync(join(dataDir, 'agent.json')), 'the token cannot add a voter')
  const settings = settle(address)
  const waiting = startCommand(['agent', 'run', '--standby', '--data-dir', dataDir])
  await until('the agent to wait for its port', async () => waiting.written().includes('HIVE_NET_LISTEN'))
  waiting.child.kill('SIGTERM')
  await waiting.ended
  t.equal(readFileSync(join(dataDir, 'agent.json'), 'utf8'), settings)
})

t.test('an agent on standby can found a cluster, and stops at once if it is told to before', async t => {
  const idle = await standby('d')
  idle.child.kill('SIGTERM')
  await idle.ended
  t.equal(idle.child.exitCode, 0)
  t.notOk(existsSync(join(idle.dataDir, 'agent.pid')))
  const other = new Site({ t, each: () => ({ dataDir: idle.dataDir }) })
  await standby('d')
  await other.init('d')
  t.equal((await other.leader()).name, 'd')
})

t.test('init goes on with an agent on standby that had not written its pid file yet', async t => {
  const { dataDir } = await standby('early')
  t.teardown(async () => await run(['agent', 'stop', '--data-dir', dataDir]))
  rmSync(join(dataDir, 'agent.pid'))
  const listen = `127.0.0.1:${await freePort()}`
  const { stdout } = expectOk(await run(['init', '--name', 'early', '--listen', listen, '--data-dir', dataDir]))
  t.match(stdout, /recovery key/i)
  t.match(stdout, `pid ${pidOf(dataDir)},`)
})
