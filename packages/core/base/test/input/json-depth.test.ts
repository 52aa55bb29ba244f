/** JSON from other nodes and from roles is refused before its depth can overflow the stack. */
import t from 'tap'
import { isNestedTooDeeply, parseBoundedJson } from '../../src/index.ts'

const nested = (levels: number): string => `${'['.repeat(levels)}${']'.repeat(levels)}`

t.test('1,024 levels are read, and one more is refused', async t => {
  t.equal(JSON.stringify(parseBoundedJson(nested(1_024))), nested(1_024))
  t.throws(() => parseBoundedJson(nested(1_025)), { name: 'SyntaxError', message: /deeper than 1024/ })
  t.equal(isNestedTooDeeply({ flat: 1, deep: JSON.parse(nested(100_000)) }), true)
})
