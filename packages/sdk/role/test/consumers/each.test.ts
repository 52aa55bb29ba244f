/** Goal: a consumer with `each` repeats at most the event in hand, and each event gets its follow-up once. */
import t from 'tap'
import * as z from 'zod'
import { harness } from '../../src/harness.ts'
import { defineEvent, defineRole } from '../../src/index.ts'

const SIGNED_UP = defineEvent('signed-up', { to: z.string() })
const WELCOMED = defineEvent('welcomed', { to: z.string() })
const BASE = { name: 'mailer', version: '1.0.0', holders: 'one', events: [SIGNED_UP, WELCOMED] } as const

function mailer(...recipients: string[]) {
  const sent: string[] = []
  const refused = new Set<string>()
  const role = defineRole({
    ...BASE,
    consumes: {
      welcome: {
        events: [SIGNED_UP],
        each(event, context) {
          const { to } = event.payload
          if (refused.has(to)) throw new Error(`no mailbox ${to}`)
          sent.push(to)
          context.append(WELCOMED, { to }, { after: event })
        }
      }
    }
  })
  const cluster = harness(role).grant()
  for (const to of recipients) cluster.append(SIGNED_UP, { to })
  return { cluster, sent, refused, welcomed: () => cluster.appended(WELCOMED).map(({ to }) => to) }
}

t.test('an error repeats no earlier event', async t => {
  const { cluster, sent, refused, welcomed } = mailer('a', 'b', 'c')
  refused.add('b')
  for (const _attempt of [1, 2]) await t.rejects(cluster.deliver(), /no mailbox b/)
  refused.clear()
  await cluster.deliver()
  t.strictSame(sent, ['a', 'b', 'c'])
  t.strictSame(welcomed(), ['a', 'b', 'c'])
})

t.test('while the log refuses a follow-up, the retries do not call the handler again', async t => {
  const { cluster, sent, welcomed } = mailer('a', 'b')
  cluster.refuseWith({ code: 'HIVE_TIMEOUT', message: 'no answer' })
  for (const _attempt of [1, 2, 3]) await t.rejects(cluster.deliver(), /no answer/)
  await cluster.refuseWith(null).deliver()
  t.strictSame(sent, ['a', 'b'])
  t.strictSame(welcomed(), ['a', 'b'])
})

t.test('the event in hand may finish after the role was told to stop', async t => {
  const [begun, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const wasAborted: boolean[] = []
  const each = async (_event: unknown, { signal }: { signal: AbortSignal }): Promise<void> => {
    begun.resolve()
    await mayEnd.promise
    wasAborted.push(signal.aborted)
  }
  const cluster = harness(defineRole({ ...BASE, consumes: { welcome: { events: [SIGNED_UP], each } } })).grant()
  cluster.append(SIGNED_UP, { to: 'a' })
  const delivered = cluster.deliver()
  await begun.promise
  const revoked = cluster.revoke()
  mayEnd.resolve()
  await Promise.all([delivered, revoked])
  t.strictSame(wasAborted, [false])
})

t.test('each is refused beside apply or resume', async t => {
  for (const over of [{ apply() {} }, { resume: () => null }, { each: 'yes' }]) {
    const definition = { ...BASE, consumes: { welcome: { events: [SIGNED_UP], each() {}, ...(over as object) } } }
    t.throws(() => defineRole(definition), { code: 'HIVE_ROLE_MANIFEST', message: /^consumes\.welcome\.each/ })
  }
})
