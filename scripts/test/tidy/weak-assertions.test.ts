/** Patterns that match more than they seem to. */
import t from 'tap'
import { source } from '../../tidy/source.ts'
import { weakAssertions } from '../../tidy/weak-assertions.ts'

t.test(
  'an empty list, and a text that its opposite contains, are reported where tap ignores the difference',
  async t => {
    for (const [code, count] of Object.entries({
      't.match(a, { damage: [] })': 1,
      't.has(a, [{ b: { c: [] } }])': 1,
      't.hasStrict(a, b ? [] : [1])': 1,
      "t.match(a, { state: 'healthy' })": 1,
      "t.has(a, { state: 'healthy' })": 0,
      't.same(a, [])': 0,
      't.match(f([]), { damage: { length: 0 }, state: /^healthy$/ })': 0
    }))
      t.equal(weakAssertions(source('test/a.test.ts', code)).length, count, code)
  }
)
