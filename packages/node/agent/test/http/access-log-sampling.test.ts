/**
 * The access log of an NDJSON RPC connection: the first append at once, the number of those that follow, all other
 * calls.
 */
import { test } from 'tap'
import { AccessLogSampler } from '../../src/http/routing/access-log.ts'

interface LoggedLine {
  readonly fields: object
  readonly message: string
}

function makeSampler(): { sampler: AccessLogSampler; lines: LoggedLine[] } {
  const lines: LoggedLine[] = []
  const write = (fields: object, message: string): void => {
    lines.push({ fields, message })
  }
  return { sampler: new AccessLogSampler({ debug: write, info: write, warn: write, error: write }), lines }
}
const call = (nth: number, status = 200) =>
  ({ req: `r-${nth}`, method: 'POST', route: 'log-append', status, ms: nth === 2 ? 70 : 1, who: 'unix' }) as const

test('appends after the first are logged together', t => {
  const { sampler, lines } = makeSampler()
  for (const nth of [1, 2, 3]) sampler.log(call(nth), true)
  t.match(lines, [{ fields: { req: 'r-1', calls: undefined } }])
  sampler.flush()
  sampler.flush()
  t.strictSame(lines.slice(1), [{ fields: { ...call(3), ms: 70, calls: 2 }, message: 'api call' }])
  sampler.log(call(4), true)
  sampler.flush()
  t.match(lines.slice(2), [{ fields: call(4) }], 'a single call has a line of its own')
  t.end()
})

test('a call that failed, or whose answer was not sent, is logged at once', t => {
  const { sampler, lines } = makeSampler()
  sampler.log(call(1), true)
  sampler.log(call(2, 503), true)
  sampler.log(call(3), false)
  t.match(lines.slice(1), [{ fields: { req: 'r-2', status: 503 } }, { message: 'api call interrupted' }])
  sampler.flush()
  t.equal(lines.length, 3)
  t.end()
})

test('every other write has a line of its own', t => {
  const { sampler, lines } = makeSampler()
  for (const nth of [1, 2]) sampler.log({ ...call(nth), route: 'member-remove' }, true)
  t.match(lines, [{ fields: { req: 'r-1' } }, { fields: { req: 'r-2' } }])
  t.end()
})
