/** Which entries `log search --actor` selects. */
import t from 'tap'
import { isActor } from '../src/log-objects.ts'

const ACTORS = ['person:ann', 'person:anna@b']

t.test('a whole name selects one actor, and any other text selects all that contain it', async t => {
  for (const [wanted, expected] of Object.entries({
    ann: ACTORS,
    'person:': ACTORS,
    '@b': ['person:anna@b'],
    'person:ann': ['person:ann'],
    'person:anna': ['person:anna@b'],
    'person:anna@b': ['person:anna@b']
  })) {
    const selected = ACTORS.filter(actor => isActor(actor, wanted))
    t.strictSame(selected, expected, wanted)
  }
})
