/** Goal: a loss passes only if it is named, and the printed words accept exactly what was refused. Method: examples. */
import t from 'tap'
import { type Loss, lossId, lossRefusal, readLoss, refusedLosses } from '../src/index.ts'

const opens = (name: string, group?: string): Loss => ({ kind: 'opens', name, text: `opens ${name}`, group })
const many = (count: number, group: string): Loss[] =>
  Array.from({ length: count }, (_, at) => opens(`${group}${at}`, group))
const refused = (losses: readonly Loss[], ...accept: string[]): string[] => refusedLosses(losses, accept).map(lossId)

t.test('only the kind and the name together accept a loss', async t => {
  const losses = [opens('a'), opens('b'), { ...opens('a'), kind: 'deletes' } as const]
  t.strictSame(refused(losses, 'opens:a', 'opens:*', 'opens', 'b', 'opens:gone'), ['opens:b', 'deletes:a'])
  t.strictSame(refused(losses, 'opens:a', 'opens:b', 'deletes:a'), [])
})

t.test('a group covers its losses only above twenty of one kind', async t => {
  t.equal(refused(many(20, 'shop'), 'opens:shop').length, 20)
  t.strictSame(refused(many(21, 'shop')), ['opens:shop'])
  t.strictSame(refused(many(2_000, 'shop'), 'opens:shop'), [])
  t.strictSame(refused([...many(21, 'shop'), ...many(2, 'blog'), opens('x')], 'opens:shop'), ['opens:blog', 'opens:x'])
  t.strictSame(refused(many(21, 'shop'), ...many(21, 'shop').map(lossId)), [])
})

t.test('losses with one name are listed once, with all their texts', async t => {
  const losses = [opens('a'), opens('a'), { ...opens('a'), text: 'ends its allow list' }]
  t.strictSame(
    refusedLosses(losses).map(({ text }) => text),
    ['opens a, and ends its allow list']
  )
})

t.test('a name cannot end a list or reach a shell, and stays the same when it is read again', async t => {
  const loss = opens("a,b $(c)'\né")
  t.equal(lossId(loss), 'opens:a%2cb%20%24%28c%29%27%0a%c3%a9')
  t.equal(lossId(readLoss(readLoss(loss)) as Loss), lossId(loss))
})

t.test('a value without a known kind, a name and a text is not a loss', async t => {
  for (const value of [null, 'opens:a', { ...opens('a'), kind: 'breaks' }, opens(''), { kind: 'opens', name: 'a' }])
    t.equal(readLoss(value), null)
})

t.test('a hint has each sentence of its remedies once', async t => {
  const losses = ['a', 'b'].map(name => ({ kind: 'opens', name, text: '', remedy: `Add -f. Close ${name}.` }) as const)
  t.equal(lossRefusal(losses, 'Or accept.').hint, 'Add -f. Close a. Close b. Or accept.')
})
