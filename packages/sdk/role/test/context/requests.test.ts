/** The table of requests gives both sides their types. `npm run check:types` checks the expected errors. */
import t from 'tap'
import { intercept, type LocalHandlers, type SendRequest } from '../../src/context/requests.ts'

const unanswered: SendRequest = async name => {
  throw new Error(`${name} was passed on`)
}
const handlers = { secret: ({ name }) => ({ value: name }) } satisfies Partial<LocalHandlers>
const request = intercept(unanswered, handlers)

t.test('a request goes to its handler, or is passed on', async t => {
  t.strictSame(await request('secret', { name: 'key' }), { value: 'key' })
  await t.rejects(request('addresses', null), /addresses was passed on/)
})

t.test('a wrong field or a missing handler does not compile', async t => {
  // @ts-expect-error The field of the request is `name`.
  const answer = await request('secret', { title: 'key' })
  // @ts-expect-error The field of the answer is `value`.
  t.equal(answer.text, undefined)
  // @ts-expect-error A handler must answer with `value` too.
  intercept(unanswered, { secret: () => ({ text: '' }) })
  // @ts-expect-error The other requests have no handler.
  void (handlers satisfies LocalHandlers)
})
