/**
 * Goal: each raised problem has a remedy whose commands work, and a link that leads to a page of the console. Method:
 * three real agents with all shipped roles, in networks of their own. A type that is quick to cause is raised there;
 * the others come from the real function that finds them. All commands are typed on the real cluster.
 *
 * Roles: all.
 */
import { existsSync } from 'node:fs'
import { underCauses } from '@hivemind/api/health'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import t, { type Test } from 'tap'
import { commandsOf } from '../rig/clients/remedies.ts'
import { enterOwnNetwork, type Site, unavailable, until } from '../rig/index.ts'
import { NO_BROWSER } from '../rig/programs/browser.ts'
import { readProblemTypes } from '../rig/repository.ts'
import { appsUnavailable, loseNode } from '../rig/steps/applications.ts'
import { AGENT, LOST_VOTER, SPLIT_CLUSTER } from './agent-cases.ts'
import type { Case, Raised } from './case.ts'
import { GUESTS } from './guest-cases.ts'
import { HOST } from './host-cases.ts'
import { Links } from './links.ts'
import { DEAD_NODE, NO_QUORUM, REMOVED_NODE, UNSERVED } from './loss-cases.ts'
import { OPERATION } from './operation-cases.ts'
import { runLines, startRemedySite, typeLine } from './site.ts'
import { TRAFFIC } from './traffic-cases.ts'

const skip = appsUnavailable() || unavailable('sshd', 'ssh-keygen', 'openssl', 'restic', 'btrfs') || NO_BROWSER
if (skip === false) enterOwnNetwork()

const RUNNING = [...TRAFFIC, ...GUESTS, ...AGENT, ...HOST, ...OPERATION, ...LOST_VOTER]
const ALL = [...RUNNING, ...DEAD_NODE, ...REMOVED_NODE, ...UNSERVED, ...SPLIT_CLUSTER, ...NO_QUORUM]
/** With a problem, these print their findings and exit with another code than 0. */
const DIAGNOSING = /^((role )?doctor|dns check|status|cp peers)\b/

const typesOf = (cases: readonly Case[]): readonly string[] =>
  [...new Set(cases.flatMap(({ from, raises }) => raises.map(one => `${from} ${one.split(' ')[0]}`)))].sort()

const select = (problems: readonly Raised[], wanted: string): readonly Raised[] =>
  problems.filter(({ type, object }) =>
    wanted.includes(' ') ? `${type} ${object}`.startsWith(wanted) : type === wanted
  )

await t.test('each case names a declared type of problem', async t => {
  const packageOf = (role: string): string =>
    SHIPPED_ROLES.find(({ name }) => name === role)
      ?.module.split('/')[1]
      ?.slice('role-'.length) ?? 'agent'
  const declared = [...(await readProblemTypes(SHIPPED_ROLES))].flatMap(([role, types]) =>
    Object.keys(types).map(type => `${packageOf(role)} ${type}`)
  )
  t.strictSame(
    typesOf(ALL).filter(type => !declared.includes(type)),
    []
  )
  t.comment(`${typesOf(ALL).length} types, ${typesOf(ALL.filter(({ compute }) => !compute)).length} on real agents`)
})

async function raise(site: Site, { raises, compute }: Case): Promise<readonly Raised[]> {
  const among = (problems: readonly Raised[]): readonly Raised[] =>
    raises.flatMap(wanted => {
      const found = select(problems, wanted)
      if (found.length === 0) throw new Error(`no "${wanted}" in ${problems.map(one => `${one.type} ${one.object}`)}`)
      return found
    })
  return compute === undefined
    ? await until(raises.join(', '), async () => among(await site.a.problems()))
    : among(await compute(site))
}

/** Raise all problems first, because they take ten seconds to appear, and one remedy may end several. */
async function tryRemedies(t: Test, site: Site, links: Links, cases: readonly Case[]): Promise<void> {
  for (const line of cases.flatMap(({ make = [] }) => make)) await t.resolves(runLines(site, line), line)
  const raised = new Map<Case, readonly Raised[]>()
  for (const one of cases) await t.resolves(async () => raised.set(one, await raise(site, one)), `${one.raises} appear`)
  t.same(await links.follow([...raised.values()].flat()), [], 'each link leads to a page with its problem')
  const typed = new Set<string>()
  for (const [one, problems] of raised) {
    for (const line of one.before ?? []) await t.resolves(runLines(site, line), line)
    for (const { type, object, cause, remedy } of problems) {
      t.comment(`${type} ${object}: ${cause} -> ${remedy}`)
      if (/^(app\/|vm\/)shop\b/.test(object)) t.notMatch(remedy, /hivemind vm /, 'a replica gets no vm command')
      for (const line of commandsOf(remedy, one).filter(line => !typed.has(line))) {
        typed.add(line)
        const { exit, out, err } = await typeLine(site, line, one.on, one.input)
        const hasDiagnosed = DIAGNOSING.test(line) && out !== '' && !err.includes('HIVE_')
        t.ok(exit === 0 || hasDiagnosed, `hivemind ${line}`, { exit, out, err })
      }
    }
  }
  for (const wanted of cases.flatMap(({ ends, raises }) => (ends ? raises : [])))
    await t.resolves(
      until(wanted, async () => select(await site.a.problems(), wanted).length === 0),
      `${wanted} ends`
    )
}

await t.test('remedies and links work', { skip }, async t => {
  const site = await startRemedySite(t)
  const links = await Links.open(site)
  t.teardown(async () => await links.close())

  const hasKvm = existsSync('/dev/kvm') && 'this machine may use KVM'
  await t.test('a node without KVM says so', { skip: hasKvm || unavailable('qemu-system-x86_64') }, async t => {
    t.match(await runLines(site, 'vm nodes'), /^a .* emulated$/m)
  })

  await t.test('while all nodes run', async t => await tryRemedies(t, site, links, RUNNING))

  await t.test('after the death of a node, under which its effects are listed', async t => {
    await loseNode(site, 'b')
    const effects = [
      'not-as-ordered',
      'volume-lost',
      'standby-behind',
      'replicas-missing app/shop',
      'no-instance route/queue'
    ]
    await t.resolves(
      until('the effects', async () => {
        const group = underCauses(await site.a.problems()).find(({ problem }) => problem.object === 'node/b')
        return effects.every(wanted => select(group?.effects ?? [], wanted).length > 0)
      })
    )
    t.notMatch(await runLines(site, 'problems'), /guest volume\./)
    await tryRemedies(t, site, links, DEAD_NODE)
  })

  await t.test('after its removal, when no remedy asks to bring it back', async t => {
    await t.resolves(
      until('other remedies', async () =>
        (await site.a.problems()).every(({ remedy }) => !/bring .*back/i.test(remedy))
      )
    )
    await tryRemedies(t, site, links, [...UNSERVED, ...REMOVED_NODE])
  })

  await t.test('without a quorum', async t => {
    for (const cases of [SPLIT_CLUSTER, NO_QUORUM]) await tryRemedies(t, site, links, cases)
  })
})
