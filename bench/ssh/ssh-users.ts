/**
 * Time until a change of one of 5,000 users is in effect on 20 ssh proxies, and until the 20 sessions of a disabled
 * user have ended. Limits: 5 s (p99), and 1 s (longest).
 *
 * Starts agents, sshd and ssh clients on loopback. `--members 20`, `--users 5000`, `--changes 50`, `--runs 10`,
 * `--json`.
 *
 * A change counts from the request to the role until sshd has it, on each node. The users are imported before the
 * other nodes join, because 20 proxies that follow an import would overload one machine.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { Client } from '@hivemind/api'
import { expectOk, freePort, run, until } from '../../test/rig/index.ts'
import { userTable } from '../../test/rig/steps/user-imports.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { quantilesOf } from '../measure/quantiles.ts'
import { startHivemindGroup } from '../membership/groups/hivemind-group.ts'

const CHANGE_P99_MS_MAX = 5_000
const DISABLE_MS_MAX = 1_000
const SESSIONS = 20
const START_MS = 600_000
/** Only they change users without an access token. */
const VOTERS = ['a', 'b', 'c']

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '20' },
    users: { type: 'string', default: '5000' },
    changes: { type: 'string', default: '50' },
    runs: { type: 'string', default: '10' },
    json: { type: 'boolean', default: false }
  }
})
const members = Number(values.members)
const users = Number(values.users)
const changes = Number(values.changes)
const runs = Number(values.runs)
const login = userInfo().uid === 0 ? 'nobody' : userInfo().username
const group = await startHivemindGroup()

async function command(words: readonly string[], input = ''): Promise<void> {
  expectOk(await run([...words, '--data-dir', group.directory('a')], undefined, { input }))
}

const ask = async (ask: string, input: object, client: Client = group.client('a')): Promise<void> => {
  await client.askRole({ role: 'accounts', ask, input, deadlineMs: 120_000 })
}

/** What the sshd of a node has applied, and its sessions. */
const stateOf = (name: string): ListenerState =>
  JSON.parse(
    readFileSync(join(group.directory(name), 'roles', 'ssh-proxy', 'connections.json'), 'utf8')
  ) as ListenerState
interface ListenerState {
  readonly applied: string
  readonly connections: ReadonlyArray<{ readonly user: string }>
}

/** A node that still works on an earlier change would seem to have the next one too soon. */
async function untilSynced(): Promise<void> {
  await until(
    'all proxies to have all users',
    async () => {
      const { item } = await group.client('a').call('role-look', { params: { name: 'ssh-proxy', ask: 'user-sync' } })
      return (item.answer as Array<{ state: string }>).filter(({ state }) => state === 'synced').length === members
    },
    START_MS
  )
}

/** @returns how long each node took */
async function measureChange(names: readonly string[], change: () => Promise<void>): Promise<readonly number[]> {
  const before = new Map(names.map(name => [name, stateOf(name).applied]))
  const startMs = performance.now()
  const timesMs: number[] = []
  const followed = until('the change on all nodes', async () => {
    for (const [name, applied] of before) {
      if (stateOf(name).applied === applied) continue
      before.delete(name)
      timesMs.push(performance.now() - startMs)
    }
    return before.size === 0
  })
  await Promise.all([change(), followed])
  return timesMs
}

/** @returns when the last session has ended */
async function measureDisable(clients: readonly ChildProcess[]): Promise<number> {
  const startMs = performance.now()
  const lastEnd = Promise.all(
    clients.map(
      async client => await new Promise<number>(resolve => client.on('exit', () => resolve(performance.now())))
    )
  )
  await ask('user-disable', { name: 'ada' })
  return Math.max(...(await lastEnd)) - startMs
}

function connect(key: string, host: string, port: number): ChildProcess {
  const options = ['IdentitiesOnly=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'BatchMode=yes']
  const words = ['-F', 'none', '-q', '-N', '-i', key, '-p', String(port), ...options.flatMap(one => ['-o', one])]
  return spawn('ssh', [...words, `${login}@${host}`], { stdio: 'ignore' })
}

const sessionsOn = (name: string): number => stateOf(name).connections.filter(({ user }) => user === 'ada').length

try {
  await command(['role', 'enable', 'accounts', '--on', VOTERS.join()])
  const importMs = performance.now()
  await command(['user', 'import', '-'], userTable('u', users))
  console.error(`imported ${users} users in ${((performance.now() - importMs) / 1_000).toFixed(1)} s`)
  await group.grow(members)
  const names = group.running()
  const hosts = Object.fromEntries(names.map((name, at) => [name, `127.0.1.${at + 1}`]))
  const port = await freePort()
  const config = { port, address: hosts, targets: ['127.0.0.1:1'], groups: { dba: ['127.0.0.1:2'] } }
  const body = { source: { type: 'package', at: 'ssh-proxy' }, config } as const
  await group.client('a').call('role-enable', { body }, { deadlineMs: 120_000 })
  await untilSynced()
  const key = join(group.directory('a'), 'ada.key')
  spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key])
  await measureChange(
    names,
    async () => await ask('user-add', { name: 'ada', key: readFileSync(`${key}.pub`, 'utf8') })
  )
  const changeMs: number[] = []
  for (let change = 0; change < changes; change++) {
    const from = group.client(VOTERS[change % VOTERS.length] ?? 'a')
    changeMs.push(
      ...(await measureChange(
        names,
        async () => await ask('user-group', { name: `u${change}`, groups: ['dba'] }, from)
      ))
    )
  }
  const disableMs: number[] = []
  for (let count = 0; count < runs; count++) {
    const clients = Array.from({ length: SESSIONS }, (_, at) =>
      connect(key, hosts[names[at % names.length] ?? 'a'] ?? '', port)
    )
    await until('all sessions', async () => names.reduce((sum, name) => sum + sessionsOn(name), 0) === SESSIONS)
    disableMs.push(await measureDisable(clients))
    await untilSynced()
    await measureChange(names, async () => await ask('user-enable', { name: 'ada' }))
  }
  group.check()
  const change = quantilesOf(changeMs)
  const disable = quantilesOf(disableMs)
  const isMet = change.p99Ms <= CHANGE_P99_MS_MAX && disable.maxMs <= DISABLE_MS_MAX
  if (!isMet) process.exitCode = 1
  const row = (what: string, { count, p50Ms, p99Ms, maxMs }: typeof change): string =>
    `| ${what} | ${count} | ${[p50Ms, p99Ms, maxMs].map(ms => ms.toFixed(0)).join(' | ')} |`
  console.log(
    values.json
      ? JSON.stringify({ members, users, change, disable })
      : [
          `| ${members} nodes, ${users} users | count | p50 ms | p99 ms | max ms |`,
          '|---|---|---|---|---|',
          row('a change is in effect on a node', change),
          row(`the last of ${SESSIONS} sessions of a disabled user ended`, disable),
          `limits: ${CHANGE_P99_MS_MAX} ms (p99), ${DISABLE_MS_MAX} ms (max); ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  // sshd outlives an agent that only stops.
  for (const name of group.running()) await run(['agent', 'stop', '--processes', '--data-dir', group.directory(name)])
  await group.stop()
}
process.exit()
