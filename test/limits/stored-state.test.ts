/**
 * Goal: whatever a leader accepts can be saved as a snapshot, and is the same afterwards.
 * Method: random histories in which awkward JSON is added to the objects of a body, as data or as an unknown field.
 */
import { deepStrictEqual } from 'node:assert'
import { type Control, type Envelope, exportState, importState, precheck, start } from '@hivemind/control'
import { decodeEnvelope, decodeState, encodeEnvelope, encodeState } from '@hivemind/wire'
import * as fc from 'fast-check'
import t from 'tap'
import { history, write } from '../../packages/core/control/test/fixtures/random-history.ts'
import { awkwardObject } from './awkward-json.ts'

const objectsIn = (value: unknown): Array<Record<string, unknown>> =>
  typeof value !== 'object' || value === null
    ? []
    : [...(Array.isArray(value) ? [] : [Object(value)]), ...Object.values(value).flatMap(objectsIn)]

/** Add the value to every object of the body in which the leader accepts it. */
function withExtras(control: Control, envelope: Envelope, text: string): Envelope {
  const changed = structuredClone(envelope)
  for (const object of objectsIn(changed.body)) {
    object['extra'] = JSON.parse(text)
    if (precheck(control, changed) !== null) delete object['extra']
  }
  return decodeEnvelope(encodeEnvelope(changed))!
}

t.test('a state comes back from its snapshot unchanged, with the same hash', async t => {
  let affected = 0
  const changes = fc.array(awkwardObject, { minLength: 10, maxLength: 10 })
  await fc.assert(
    fc.property(history(), changes, ([founding, ...entries], awkward) => {
      const control = start()
      write(control, founding!)
      for (const [at, { kind, envelope }] of entries.entries()) {
        if (envelope === null) continue
        // No member can propose a recovery; the program writes that entry itself.
        const isOwn = envelope.type === 'cluster-recovered'
        const text = awkward[at % awkward.length]!
        write(control, { kind, envelope: isOwn ? envelope : withExtras(control, envelope, text) })
      }
      const state = exportState(control)
      if (JSON.stringify(state).includes('"extra"')) affected++
      const back = importState(decodeState(encodeState(state)))
      if ('code' in back) throw new Error(back.message)
      deepStrictEqual(JSON.stringify(exportState(back)), JSON.stringify(state))
    }),
    { numRuns: 1_000, seed: 7 }
  )
  t.ok(affected > 50, `${affected} states had awkward values`)
})
