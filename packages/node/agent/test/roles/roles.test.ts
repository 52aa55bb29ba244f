/**
 * Goal: a role process that crashes, hangs, floods or leaks is ended and restarted; a role works only while its node
 * holds it; a role that cannot be enabled is refused with the reason. Method: real role processes under the real
 * supervisors, with an applied state that the test writes.
 */
import { readdirSync } from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { type Index, index, wallMs } from '@hivemind/base'
import { type Role, recordChange } from '@hivemind/control'
import t from 'tap'
import { niceOf } from '../../src/processes/spawn.ts'
import type { LocalRoleStatus } from '../../src/roles/process/local-status.ts'
import { makeNode, role, root, SELF, until, writeRole, writeSimpleRole } from '../fixtures/role-node.ts'

process.env['SECRET_OF_THE_AGENT'] = 'x'

const BAD: ReadonlyArray<readonly [name: string, code: string, seen: RegExp]> = [
  ['crashes', 'reconcile: () => { setTimeout(() => { throw new Error("broken at heart") }) }', /exited with code 1/],
  [
    'floods',
    'async reconcile (_, { log }) { for (;;) { log("info", "x"); await new Promise(setImmediate) } }',
    /more than 2000 messages/
  ],
  [
    'leaks',
    'reconcile () { const all = []; for (;;) all.push(new Array(1e6).fill(all.length)) }',
    /ended by SIG|exited with code/
  ],
  ['babbles', 'reconcile () { process.getBuiltinModule("node:fs").writeSync(3, "what?\\n") }', /invalid message/]
]
for (const [name, code, seen] of BAD) {
  t.test(`a role that ${name} is ended, and restarted with backoff`, async t => {
    const { roles, grant, enable } = makeNode()
    enable(role(name, writeSimpleRole(name, code)))
    grant(name, 7)
    const status = await until('two exits', (): LocalRoleStatus | null => {
      const found = roles.localStatus(name, true)
      return (found?.crashes ?? 0) > 1 ? found : null
    })
    t.match(status.lastEnd, seen)
    t.equal(status.state, 'waiting')
    t.ok((status.againMs ?? 0) > 250)
    if (name === 'crashes') t.match(status.words.join(), /broken at heart/)
    await roles.stop()
  })
}

t.test('a role writes under its fence, and stops when the node does not hold it any more', async t => {
  const { roles, grant, enable, drafts } = makeNode()
  enable(
    role(
      'writes',
      writeSimpleRole(
        'writes',
        `async reconcile (_, { propose, signal }) {
    await propose({ type: 'event-appended', body: { event: 'begun', payload: Object.keys(process.env).sort().join() } })
    await new Promise(resolve => signal.addEventListener('abort', resolve))
    await propose({ type: 'event-appended', body: { event: 'late', payload: 0 } })
  }`
      )
    )
  )
  grant('writes', 7)
  await until('its first write', () => drafts.length > 0)
  t.match(drafts[0], {
    type: 'role-wrote',
    actor: 'role:writes@a',
    body: { role: 'writes', member: SELF, fence: 7, fact: { type: 'event-appended', body: { event: 'begun' } } }
  })
  const body = JSON.stringify(drafts[0]?.body)
  t.match(body, /HIVEMIND_ROLE/)
  t.notMatch(body, /OF_THE_AGENT/, "it does not inherit the agent's environment")
  const pid = roles.localStatus('writes')?.pid ?? 0
  t.equal(getPriority(pid), niceOf('background', getPriority()), 'it runs at a lower priority than the agent')
  grant('writes', null)
  await until('the end of its process', () => {
    try {
      process.kill(pid, 0)
      return false
    } catch {
      return true
    }
  })
  t.equal(drafts.length, 1, 'it wrote nothing more')
  t.equal(roles.localStatus('writes'), null)
  await roles.stop()
})

t.test('without a quorum a role is suspended, unless its manifest lets it continue', async t => {
  const { roles, grant, enable, conditions } = makeNode()
  enable(role('stops', writeSimpleRole('stops', 'reconcile () {}')))
  enable(role('goes-on', writeSimpleRole('goes-on', 'reconcile () {}'), { degraded: 'continue' }))
  grant('stops', 7)
  grant('goes-on', 8)
  const states = (): string => ['stops', 'goes-on'].map(name => roles.localStatus(name)?.state).join()
  await until('both roles', () => states() === 'ready,ready')
  const { pid } = roles.localStatus('stops') ?? {}
  conditions.degraded = true
  roles.reconcile()
  await until('one role to be suspended', () => states() === 'suspended,ready')
  conditions.degraded = false
  roles.reconcile()
  await until('both roles again', () => states() === 'ready,ready')
  t.equal(roles.localStatus('stops')?.pid, pid, 'its process was kept')
  await roles.stop()
})

t.test('a role does not start before the capabilities that it needs for that are there', async t => {
  const { roles, grant, enable, conditions } = makeNode()
  enable(role('needy', writeSimpleRole('needy', 'reconcile () {}')))
  enable(role('free', writeSimpleRole('free', 'reconcile () {}')))
  conditions.blocked.add('needy')
  grant('needy', 7)
  grant('free', 8)
  await until('the other role', () => roles.localStatus('free')?.state === 'ready')
  t.equal(roles.localStatus('needy'), null)
  conditions.blocked.clear()
  await until('the role', () => roles.localStatus('needy')?.state === 'ready')
  await roles.stop()
})

t.test('a role that ignores its abort signal is killed', async t => {
  const { roles, grant, enable } = makeNode()
  const path = writeSimpleRole('ignoring', 'reconcile: () => new Promise(() => setInterval(() => {}, 1000))')
  enable(role('ignoring', path))
  grant('ignoring', 7)
  await until('the role', () => roles.localStatus('ignoring')?.state === 'working')
  const pid = roles.localStatus('ignoring')?.pid ?? 0
  await roles.stop()
  t.throws(() => process.kill(pid, 0))
})

t.test('a role is sent the whole state, then changes; code of another major version is refused', async t => {
  const { control, roles, grant, enable } = makeNode()
  const path = writeRole(
    'rows',
    `import { writeFileSync } from 'node:fs'
  export const role = defineRole({
    name: 'rows', version: '1.3.0', holders: 'one', watches: { resources: ['site'] }, config: z.object({}),
    select: ({ resources }) => resources.map(({ name }) => name).sort(),
    reconcile (names) { writeFileSync(\`count-\${names.length}\`, names.join()) }
  })`
  )
  const set = (at: number, kind = 'site'): void => {
    const id = `R${at}`
    control.resources.set(id, {
      id,
      kind,
      name: `s${at}`,
      definition: {},
      tags: {},
      parent: '',
      keys: [],
      version: 1,
      createdIndex: 1 as Index,
      createdAt: wallMs(0),
      changedIndex: 1 as Index,
      changedAt: wallMs(0)
    })
    recordChange(control, id)
  }
  for (let at = 0; at < 450; at++) set(at)
  set(1_000, 'vm')
  enable(role('rows', path))
  grant('rows', 7)
  const found = (name: string) => () => {
    try {
      return readdirSync(join(root, 'roles', 'rows')).includes(name)
    } catch {
      return false
    }
  }
  await until('the rows of three messages at once', found('count-450'))
  t.notOk(
    readdirSync(join(root, 'roles', 'rows')).some(name => name !== 'count-450'),
    'it never sees a part of them'
  )
  set(450)
  for (const id of ['R0', 'R1']) {
    control.resources.delete(id)
    recordChange(control, id)
  }
  roles.reconcile()
  await until('the changes', found('count-449'))
  enable(role('rows', path, { version: '2.0.0', revision: 2 }))
  roles.reconcile()
  const status = await until('the refusal', () => {
    const found = roles.localStatus('rows')
    return found?.state === 'refused' && found
  })
  t.match(status, { problem: /HIVE_ROLE_VERSION: this node has rows 1\.3\.0, but the enabled version is rows 2\.0\.0/ })
  await roles.stop()
})

t.test('observations of a role are facts of its node while the node holds the role', async t => {
  const { roles, grant, enable, control, nodeFacts } = makeNode()
  for (const [id, kind] of [
    ['R1', 'site'],
    ['R2', 'vm']
  ] as const)
    control.resources.set(id, {
      id,
      kind,
      name: id,
      definition: {},
      tags: {},
      parent: '',
      keys: [],
      version: 1,
      createdIndex: index(1),
      createdAt: wallMs(0),
      changedIndex: index(1),
      changedAt: wallMs(0)
    })
  const code = 'observes: ["site"], reconcile (_, { observe }) { observe({ R1: { up: true }, R2: 1, R9: 1 }) }'
  enable(role('sees', writeSimpleRole('sees', code), { observes: ['site'] }))
  grant('sees', 7)
  const value = await until('its observations', () => nodeFacts.get('seen/sees/:r1'))
  t.match(JSON.parse(Buffer.from(value).toString()), { value: { up: true } })
  const seen = [...nodeFacts.keys()].filter(key => key.startsWith('seen/'))
  t.same(seen, ['seen/sees/:r1'], 'missing resources and other kinds are left out')
  grant('sees', null)
  await until('them to be withdrawn', () => nodeFacts.get('seen/sees/:r1') === null)
  await roles.stop()
})

t.test('in a rolling update, the node whose turn it is runs the new version and reports whether it works', async t => {
  const { roles, grant, enable, drafts } = makeNode()
  const old = writeSimpleRole('turns', 'reconcile () {}')
  const version = (name: string, code: string): string =>
    writeRole(
      name,
      `export const role = defineRole({
    name: 'turns', version: '1.3.0', holders: 'one', config: z.object({}), select: () => 0, ${code}
  })`
    )
  const turn = (at: string, revision: number): Role =>
    role('turns', old, {
      update: {
        to: role('turns', at, { version: '1.3.0' }),
        revision,
        done: [],
        turn: SELF,
        failed: null
      }
    })
  enable(role('turns', old))
  grant('turns', 7)
  await until('the old version', () => roles.localStatus('turns')?.state === 'ready')
  const { pid } = roles.localStatus('turns') ?? {}
  enable(turn(version('turns-good', 'reconcile () {}'), 2))
  roles.reconcile()
  const body = (revision: number) =>
    drafts
      .map(({ type, body }) => ({ type, ...(body as { revision: number }) }))
      .find(one => one.type === 'role-update-reported' && one.revision === revision)
  t.match(await until('its report', () => body(2)), { role: 'turns', member: SELF, problem: '' })
  t.not(roles.localStatus('turns')?.pid, pid, 'in another process')
  enable(turn(version('turns-bad', 'reconcile () { process.exit(3) }'), 3))
  roles.reconcile()
  const report = await until('its report on the broken version', () => body(3))
  t.match(report, { problem: /^it exited 3 times: it exited with code 3/ })
  enable(role('turns', old))
  roles.reconcile()
  await until('the old version again', () => roles.localStatus('turns')?.state === 'ready')
  await roles.stop()
})

t.test('a role that cannot be enabled is refused with the reason', async t => {
  const { roles } = makeNode()
  const refused = async (at: string, code: string, config = {}): Promise<unknown> =>
    await t.rejects(roles.inspection.describe({ type: 'path', at }, config), { code }, code)
  await Promise.all([
    refused(join(root, 'nothing'), 'HIVE_ROLE_LOAD'),
    refused(writeRole('broken', 'export const x = {'), 'HIVE_ROLE_LOAD'),
    refused(writeRole('shapeless', 'export const role = defineRole({ name: "Wrong" })'), 'HIVE_ROLE_MANIFEST'),
    refused(
      writeRole(
        'strict',
        `export const role = defineRole({
      name: "strict", version: "1.0.0", holders: "one", config: z.object({ a: z.string() }), select: () => 0,
      reconcile () {}
    })`
      ),
      'HIVE_ROLE_CONFIG'
    ),
    refused(writeRole('quits', 'process.exit(7)'), 'HIVE_ROLE_ENDED')
  ])
  await roles.stop()
})
