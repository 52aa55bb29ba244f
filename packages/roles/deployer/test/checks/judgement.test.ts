/** Goal: a caller reads only what a check shows to it, and a refusal holds even if its text is hidden. */
import t from 'tap'
import type { Change } from '../../src/checks/change.ts'
import { type Check, judge, note, refuse, requireAdmin } from '../../src/checks/check.ts'

function textsFor(isAdmin: boolean, ...checks: readonly Check[]): string[] {
  const change = { app: 'shop', origin: 'start', changed: true, caller: { isAdmin } } as Change
  return judge(change, checks).consequences.map(({ text }) => text)
}

const secret = (shownTo: Check['shownTo']): Check => ({ run: () => refuse('secret'), shownTo })

t.test('a hidden refusal still refuses', async t => {
  t.strictSame(textsFor(false, secret('admin')), ['only an admin may see why shop cannot be changed in this way'])
  t.strictSame(textsFor(true, secret('admin')), ['secret'])
})

t.test('a caller without the rights cannot tell whether a hidden check has found anything', async t => {
  const closed: Check = { run: () => requireAdmin('it is closed'), shownTo: 'anybody' }
  t.strictSame(textsFor(false, closed, secret('may-change')), textsFor(false, closed))
  t.strictSame(textsFor(false, secret('may-change')), ['secret'])
})

t.test('a line comes once, and one for accepted orders not at all in a refused one', async t => {
  const routes: Check = { run: () => note('routes'), shownTo: 'accepted' }
  t.strictSame(textsFor(false, routes, routes), ['routes'])
  t.strictSame(textsFor(false, routes, secret('anybody')), ['secret'])
})
