/**
 * Goal: when the end of a file is lost, acknowledged entries are there or reported as lost, and an old vote is never
 * used. Method: each file of a small log is cut or zeroed from every byte on.
 */
import t from 'tap'
import { outcomeOf, writtenLog } from '../fixtures/corruption.ts'
import { casesOf } from '../fixtures/sweep.ts'

const written = await writtenLog()

for (const [which, name] of [
  ['sealed', written.sealed],
  ['active', written.active]
] as const) {
  const original = written.image.get(name) as Buffer
  for (const [how, corrupt] of [
    ['cut off', (at: number) => original.subarray(0, at)],
    ['zeroed', (at: number) => Buffer.concat([original.subarray(0, at)], original.length)]
  ] as const) {
    t.test(`the log survives when the ${which} segment is ${how} from any byte on`, async t => {
      const wrong: string[] = []
      const kinds = { intact: 0, damaged: 0, amnesia: 0 }
      for (const at of casesOf(original.length)) {
        const outcome = await outcomeOf(written, name, corrupt(at))
        kinds[outcome.kind]++
        if (outcome.wrong !== null) wrong.push(`from byte ${at}: ${outcome.kind}, ${outcome.wrong}`)
      }
      t.comment(kinds)
      t.strictSame(wrong, [])
      t.ok(kinds.damaged > 0, 'lost records are reported')
      t.equal(kinds.amnesia > 0, which === 'active', 'only the newest segment has the current term and vote')
    })
  }
}

t.test('the log survives when a segment has only zeros', async t => {
  for (const name of [written.sealed, written.active]) {
    const { wrong } = await outcomeOf(written, name, Buffer.alloc(15_000)).catch(error => ({ wrong: String(error) }))
    t.equal(wrong, null, name)
  }
})
