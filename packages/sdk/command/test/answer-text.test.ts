import t from 'tap'
import { answerTextOf } from '../src/roles/answer-text.ts'

const shown = (answer: unknown): string =>
  answerTextOf({ name: 'app show', columns: [] }).whole(answer, { colour: false, width: null, ascii: true })

t.test('large objects with nested ones are shown one below the other, and small ones as a table', async t => {
  const counts = Object.fromEntries([...'abcdefghijkl'].map(name => [name, 0]))
  const text = shown({ reports: [{ verdict: 'different', ...counts, differences: [{ path: '/', field: 'id' }] }] })
  t.match(text, /^ {2}verdict +different$/m)
  t.match(text, /^ {4}PATH +FIELD\n {4}\/ +id$/m)
  t.match(shown({ reports: [{ verdict: 'same', times: { ms: 1 } }] }), /VERDICT +TIMES/)
})
