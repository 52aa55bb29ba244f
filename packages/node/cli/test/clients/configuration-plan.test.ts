/** What a plan tries and writes when the cluster cannot check a change, or does not let the caller. */
import { EXIT, HivemindError } from '@hivemind/base'
import { type Change, oneByOne, type Section, type Session } from '@hivemind/command/configuration'
import t from 'tap'
import { Plan } from '../../src/configuration/plan.ts'

const SESSION = {
  context: { accepted: new Set(), progress: { step() {}, clear() {} }, io: { stop: new AbortController().signal } },
  cluster: { roles: [{ name: 'nginx' }] }
} as unknown as Session

/** A route gets another name. @param errorOfDryRun - for the new one */
function renaming(errorOfDryRun: () => object | null) {
  const written: string[] = []
  const perform = oneByOne(async ({ key, wanted }, { isDryRun }) => {
    const details = wanted === undefined ? null : errorOfDryRun()
    if (details !== null) throw new HivemindError({ message: 'no', ...details } as HivemindError['details'])
    if (!isDryRun) written.push(key)
    return {}
  })
  const section = { noun: 'route', roleOf: () => 'nginx', perform } as unknown as Section
  const changes: Change[] = [
    {
      section,
      key: 'new',
      wanted: { key: 'new', spec: {}, place: { file: 'f', line: 1, key: '' } },
      present: undefined
    },
    { section, key: 'old', wanted: undefined, present: { key: 'old', spec: {}, version: 1 } }
  ]
  return { plan: new Plan(changes, SESSION), written }
}

t.test('a route is not pruned while its replacement waits for a balancer', async t => {
  let hasBalancer = false
  const { plan, written } = renaming(() => (hasBalancer ? null : { code: 'HIVE_ROLE_ELSEWHERE', retry: 'yes' }))
  await plan.check(false)
  t.same(
    plan.steps.map(({ state }) => state),
    ['waiting', 'waiting']
  )
  await plan.write(async () => {})
  t.same(written, [])
  hasBalancer = true
  await plan.write(async () => {})
  t.same(written, ['new', 'old'])
})

t.test('a caller who may not write gets a plan, and cannot apply it', async t => {
  for (const [code, exit] of [
    ['HIVE_API_FORBIDDEN', EXIT.permission],
    ['HIVE_WRITE_DENIED', EXIT.policy]
  ] as const) {
    const { plan } = renaming(() => ({ code, exit }))
    await plan.check(true)
    t.match(plan.steps[0], { state: 'planned', notes: [/not checked/] })
    await t.rejects(plan.check(false), { code, message: /^route new: / })
  }
})
