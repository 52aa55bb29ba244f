/** Errors are made from rows of a table. */
import t from 'tap'
import { defineErrors, EXIT, errorFactory, HivemindError } from '../src/error.ts'
import { errors as shared } from '../src/errors.ts'
import { invariant } from '../src/invariant.ts'

const errorOf = errorFactory(
  defineErrors({
    HIVE_TEST_FULL: {
      about: 'It is full.',
      hint: 'Delete something.',
      exit: 6,
      status: 409,
      changed: 'no',
      retry: 'yes'
    }
  })
)

t.test('an error has the fields of its row and a message', async t => {
  t.same(errorOf('HIVE_TEST_FULL', '3 of 3'), {
    code: 'HIVE_TEST_FULL',
    message: '3 of 3',
    hint: 'Delete something.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'yes'
  })
})

t.test('hint and outcome can be overridden', async t => {
  const over = { hint: 'Wait.', changed: 'unknown' } as const
  t.match(errorOf('HIVE_TEST_FULL', '', over), { ...over, exit: 6 })
})

t.test('a thrown error has a code and its cause', async t => {
  const cause = new Error('ENOSPC')
  const error = new HivemindError(errorOf('HIVE_TEST_FULL', '3 of 3'), { cause })
  t.match(error, { name: 'HivemindError', code: 'HIVE_TEST_FULL', message: '3 of 3', hint: 'Delete something.' })
  t.equal(error.cause, cause)
})

t.test('exit codes are unique, and every shared error has one of them', async t => {
  const codes = Object.values(EXIT)
  t.equal(new Set(codes).size, codes.length)
  for (const [code, row] of Object.entries(shared)) {
    t.match(code, /^HIVE_[A-Z_]+$/)
    t.ok(codes.includes(row.exit), code)
    t.ok(row.status >= 400 && row.status < 600, code)
    for (const text of [row.about, row.hint]) t.match(text, /^[A-Z].*\.$/, `${code} has full sentences`)
  }
})

t.test('a broken invariant names the expectation', async t => {
  t.doesNotThrow(() => invariant(true, 'a'))
  t.throws(() => invariant(false, 'one leader a term'), /invariant broken: one leader a term/)
})
