/** Goal: a dry run finds every loss. Method: a request that is refused as the cluster refuses it. */
import { checkAccepted, type Loss, lossId } from '@hivemind/base'
import t from 'tap'
import { tryAccepting } from '../src/input/consent.ts'

const opens = (name: string): Loss => ({ kind: 'opens', name, text: `opens ${name}` })

t.test('a dry run finds more losses than one error lists', async t => {
  const losses = Array.from({ length: 250 }, (_, at) => opens(`route${at}`))
  const sent: Array<number | undefined> = []
  const found = await tryAccepting(async accept => {
    sent.push(accept?.length)
    checkAccepted(losses, accept)
    return 'passed'
  })
  t.strictSame(sent, [undefined, 100, 200, 250])
  t.strictSame([found.result, found.losses.map(lossId)], ['passed', losses.map(lossId)])
})
