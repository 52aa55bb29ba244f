/** The answers of the balancers decide when the turn of a node in a rolling update ends. */
import { setImmediate as settled } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import { ADMISSION, type Admission, roleErrorOf } from '@hivemind/role/protocol'
import t from 'tap'
import { type AdmissionOptions, AdmissionTrial, askAdmission } from '../../src/roles/rolling-update.ts'

type Said = Admission['state'] | 'HIVE_ROLE_ELSEWHERE' | 'HIVE_ROLE_ASK' | 'nonsense'

/** A role that runs on one node for each of the answers. */
const cluster = (said: readonly Said[], performs: readonly string[] = [ADMISSION.capability]): AdmissionOptions => ({
  self: { name: 'a' },
  offered: () => [{ service: 'shop', port: 80 }],
  control: () =>
    ({
      roles: new Map([['gate', { id: 'gate', holders: 0, members: [], performs }]]),
      failures: new Map(),
      members: new Map(said.map((_, at) => [String(at), { id: String(at), name: `n${at}` }]))
    }) as never,
  reach: async () => ({
    async *askNode(node) {
      const state = said[Number(node)]
      if (state === 'HIVE_ROLE_ELSEWHERE') throw new HivemindError(roleErrorOf(state, 'not here'))
      yield { node, part: { answer: { state, reason: 'why' } } as never }
    }
  })
})

for (const [what, said, state] of [
  ['all balancers have it', ['admitted', 'admitted'], 'admitted'],
  ['one does not have it yet', ['admitted', 'waiting'], 'waiting'],
  ['one gets a wrong answer', ['waiting', 'failed', 'admitted'], 'failed'],
  ['one is silent', ['admitted', 'HIVE_ROLE_ELSEWHERE'], 'waiting'],
  ['one answers nonsense', ['nonsense'], 'waiting'],
  ['one is silent, and another knows of no test', ['HIVE_ROLE_ELSEWHERE', 'untested'], 'admitted'],
  ['no node runs the balancer', [], 'admitted']
] as const) {
  t.test(`an instance is ${state} when ${what}`, async t => {
    t.equal((await askAdmission(cluster(said), 'shop', 0)).state, state)
  })
}

t.test('only roles with the capability are asked, and the reason names who gave it', async t => {
  t.equal((await askAdmission(cluster(['failed'], []), 'shop', 0)).state, 'admitted')
  t.equal((await askAdmission(cluster(['admitted', 'failed']), 'shop', 0)).reason, 'service shop: why (gate on n1)')
})

/** @param states - the last one repeats @returns the problem, and the number of questions */
async function runTrial(...states: ReadonlyArray<Admission['state']>): Promise<readonly [string, number]> {
  let asked = 0
  const trial = new AdmissionTrial(
    async () => ({ state: states[Math.min(asked++, states.length - 1)] ?? 'waiting', reason: 'why' }),
    0
  )
  for (let nowMs = 0; ; nowMs += 250) {
    const problem = trial.problem(nowMs)
    if (problem !== null) return [problem, asked]
    await settled()
  }
}

t.test('a trial ends with admission, three wrong answers in a row, or after a minute', async t => {
  t.same(await runTrial('admitted'), ['', 1])
  t.same(await runTrial('failed', 'failed', 'waiting', 'failed', 'admitted'), ['', 5])
  t.same(await runTrial('waiting', 'failed'), ['why', 4])
  t.same(await runTrial('waiting'), ['it got no traffic in 60 s: why', 60])
})
