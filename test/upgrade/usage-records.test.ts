/**
 * Goal: the role accounts of 0.1.8 and today's read each other's usage, so that a voter of either can hold the role.
 * Method: that release's own role in its own harness, and today's, take turns on the same resources.
 *
 * Roles: ssh-proxy.
 */
import { join } from 'node:path'
import type { FeedRow, MemberRow, ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t from 'tap'
import { role } from '../../packages/roles/ssh-proxy/src/accounts/index.ts'
import {
  countUsage,
  EMPTY_LEDGER,
  type Ledger,
  USAGE,
  usageFacts
} from '../../packages/roles/ssh-proxy/src/shared/accounting.ts'
import { RELEASES } from '../rig/old-release.ts'
import { bundleReleased, isInHistory, releasedModules } from './released-code.ts'

const COMMIT = RELEASES['0.1.8']
const skip = !isInHistory(COMMIT) && 'the history does not contain the commit'
/** They fill two parts of each proxy. */
const NAMES = Array.from({ length: 100 }, (_, index) => `user-${100 + index}`)

async function releasedHolder(folder: string): Promise<() => Harness> {
  const modules = releasedModules(COMMIT, folder)
  const [accounts, sdk] = await Promise.all(
    ['role-ssh-proxy/accounts', 'role/harness'].map(async (name, index) => {
      await bundleReleased(modules, `@hivemind/${name}`, join(folder, `${index}.mjs`))
      return await import(join(folder, `${index}.mjs`))
    })
  )
  return () => sdk.harness(accounts.role)
}

t.test('holders of both releases take turns, and count every byte once', { skip }, async t => {
  const holders = { old: await releasedHolder(t.testdir()), new: () => harness(role) }
  let now = 0
  t.intercept(Date, 'now', { value: () => now })
  let resources: readonly ResourceRow[] = NAMES.map(name => ({
    id: `R${name}`,
    kind: 'user',
    name,
    definition: {},
    tags: {},
    parent: '',
    keys: [],
    version: 1
  }))
  const ledgers = new Map<string, Ledger>([
    ['a', EMPTY_LEDGER],
    ['b', EMPTY_LEDGER]
  ])
  const members = (): MemberRow[] =>
    [...ledgers.keys()].map(id => ({ id, name: id, addresses: [], reachable: true, publishes: [USAGE] }))

  /** Each user moves 1,000 bytes through each proxy, and a holder does its work. */
  async function hold(release: keyof typeof holders, day: string, removed = ''): Promise<void> {
    now = Date.parse(day)
    const moved = NAMES.map(user => ({ id: `${day}/${user}`, user, bytes: 1_000 }))
    for (const [id, ledger] of ledgers) ledgers.set(id, countUsage(ledger, moved, now))
    const feeds = Array.from(
      ledgers,
      ([origin, ledger]): FeedRow => ({
        topic: USAGE,
        origin,
        boot: 1,
        seq: now,
        at: now,
        facts: usageFacts(ledger, now)
      })
    )
    const holder = holders[release]()
    await holder.apply({ resources, members: members(), feeds }).grant().settled()
    if (ledgers.delete(removed)) await holder.apply({ members: members() }).settled()
    for (let round = 0; round < 3; round++)
      for (const work of ['months', 'saved', 'compaction']) await holder.run(`every.${work}`)
    resources = holder.resources
    await holder.stop()
  }

  /** Both releases must find this total for every user, in the log alone. */
  async function expect(month: string, bytes: number, complete: boolean): Promise<void> {
    for (const [release, start] of Object.entries(holders)) {
      const holder = start()
      await holder.apply({ resources, members: members() }).grant().settled()
      const rows = (await holder.ask('user-usage', { month })) as ReadonlyArray<Record<string, unknown>>
      const totals = rows.map(row => [row['bytes'], row['complete']])
      t.same(
        totals,
        NAMES.map(() => [bytes, complete]),
        `${release}: ${month}`
      )
      await holder.stop()
    }
  }

  await hold('old', '2030-01-10')
  await expect('2030-01', 2_000, false)
  await hold('new', '2030-01-11')
  t.ok(
    resources.some(({ definition }) => 'budget' in definition && 'users' in definition),
    'it has saved counts'
  )
  await expect('2030-01', 4_000, false)
  await hold('old', '2030-01-12')
  await hold('new', '2030-02-01', 'b')
  await expect('2030-01', 6_000, true)
  await hold('new', '2030-03-01')
  await expect('2030-01', 6_000, true)
  await hold('old', '2030-04-01')
  await hold('new', '2030-04-02')
  await expect('2030-01', 6_000, true)
  await expect('2030-02', 2_000, true)
})
