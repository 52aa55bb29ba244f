/**
 * Goal: after the only voter is lost and a member with an older log is recovered, the other members follow as the plan
 * says, and no acknowledged write vanishes silently. Method: real agents, and the commands of docs/how-to/recovery.md.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { convergedLogs } from '../rig/clients/logs.ts'
import { expectOk, run, Site, until } from '../rig/index.ts'

const WRITES = 40
const site = new Site({ t })

async function stop(name: string): Promise<void> {
  await site.node(name).run('agent stop')
  site.node(name).pid = 0
}

async function vouch(name: string): Promise<void> {
  await site.node(name).run('agent start --peer', site.node('old').address)
  site.node(name).adoptAgent()
}

/** Wait until `hivemind status` on a node prints something. @returns the problems with their remedies */
const statusWith = (name: string, text: RegExp): Promise<string> =>
  until(
    `${text} in the status of ${name}`,
    async () => {
      const { stdout } = await site.node(name).try('status')
      return text.test(stdout)
        ? (await site.node(name).try('problems')).stdout
        : await new Promise<null>(resolve => setTimeout(resolve, 500, null))
    },
    60_000
  )

// `old` and `level` miss the last writes. `ahead` and `away` have them, and `late` has joined among them.
const a = await site.init('a')
const old = await site.join('old', 'a')
const others = [await site.join('level', 'a'), await site.join('ahead', 'a'), await site.join('away', 'a')]
await convergedLogs([a, old, ...others])
for (const name of ['level', 'old']) await stop(name)
for (let payload = 0; payload < WRITES; payload++) await a.client.log.append({ type: 'test.lost', payload })
const late = await site.join('late', 'a')
await convergedLogs([a, site.node('ahead'), site.node('away'), late])
await site.a.kill()
await stop('away')
writeFileSync(join(site.node('ahead').dataDir, 'disk-of-a-guest'), 'data')

t.test('the plan names a running member that has more entries, and those that it could not ask', async t => {
  const { stdout, stderr } = expectOk(await run(['recover', 'plan', old.dataDir]))
  t.match(stdout, /LONGER LOG: ahead has \d+ committed entries that old lacks/)
  t.match(stdout, /Not reached.*away, level/)
  t.match(stdout, `hivemind agent start --peer ${old.address}`)
  t.match(stderr, /next: stop the agent of ahead/)
  const hash = /^plan (\w+)$/m.exec(stdout)?.[1] ?? ''
  expectOk(await run(['recover', 'apply', old.dataDir, '--plan', hash, '--reason', 'a burnt', '--yes']))
  await site.node('old').start()
})

t.test('a member that does not follow yet shows in the status on both sides, with the command', async t => {
  for (const name of ['ahead', 'old'])
    t.match(await statusWith(name, /ahead has the log from before/), `agent start --peer ${old.address}`)
})

t.test('one command lets each member follow, whether it runs or was off', async t => {
  // Without its pid file, `agent stop` would overlook an agent that is archiving its log.
  const started: string[] = []
  const overlooked = new Set<string>()
  const watch = setInterval(() => {
    for (const name of started) if (!existsSync(join(site.node(name).dataDir, 'agent.pid'))) overlooked.add(name)
  }, 1)
  t.teardown(() => clearInterval(watch))
  for (const { name } of others) {
    await vouch(name)
    started.push(name)
  }
  for (const { name, client, dataDir } of others) {
    // One whose log fits may follow for a moment, before it hears that its epoch is over and joins again.
    await until(`${name} to archive its log`, async () => existsSync(join(dataDir, 'archive')), 60_000)
    await until(`${name} to follow`, async () => (await client.status()).leader?.name === 'old', 60_000)
  }
  t.same([...overlooked], [], 'the pid file stays while the process runs')
  await old.client.log.append({ type: 'test.after', payload: 1 })
  const logs = await convergedLogs([old, ...others])
  t.equal(new Set(logs.map(log => log.at(-1)?.hash)).size, 1)
  t.equal(readFileSync(join(site.node('ahead').dataDir, 'disk-of-a-guest'), 'utf8'), 'data')
})

t.test('a member that the recovered log does not know asks to join', async t => {
  await vouch('late')
  const request = await until(
    'its request',
    async () =>
      /J-\w+/.exec(
        (await site.node('old').try('join-request list')).stdout.split('\n').find(line => line.includes('late')) ?? ''
      )?.[0],
    60_000
  )
  await site.node('old').run('join-request approve', request)
  t.ok(await until('late to follow', async () => (await late.client.status()).leader?.name === 'old', 60_000))
})

t.test('entries that a member gave up are in a file, which the status names until it is removed', async t => {
  for (const name of ['ahead', 'away']) {
    const status = await statusWith(name, new RegExp(`${name} discarded \\d+ entries`))
    const file = new RegExp(`${site.node(name).dataDir}/archive/\\w+/dropped.ndjson`).exec(status)?.[0] ?? ''
    const rows = readFileSync(file, 'utf8')
      .trim()
      .split('\n')
      .map(line => JSON.parse(line) as { type: string })
    t.equal(rows.filter(({ type }) => type === 'test.lost').length, WRITES)
    t.notOk(
      rows.some(({ type }) => type === 'cluster-created'),
      'entries that both logs have are left out'
    )
    rmSync(file)
  }
})
