/**
 * Goal: a mailer with `each` sends at most the mail in hand twice, whatever an admin does meanwhile. Method: a voter
 * and a plain member, and a role that writes each mail into a file. One mail hangs until the role is told to stop.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { stopAgent } from '../rig/fixtures/roles/ledger.ts'
import { problemOf } from '../rig/fixtures/roles/recorder.ts'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, timeout: '60s', nodes: { a: {}, b: { voter: false } } })
const outbox = site.path('outbox')
const source = site.path('mailer.ts')
const sent = (): string[] => (existsSync(outbox) ? readFileSync(outbox, 'utf8').trim().split('\n') : [])

writeFileSync(
  source,
  `
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'
const SIGNED_UP = defineEvent('signed-up', { to: z.string() })
const WELCOMED = defineEvent('welcomed', { to: z.string() })
export const role = defineRole({
  name: 'mailer', version: '1.0.0', holders: 'one', events: [SIGNED_UP, WELCOMED],
  config: z.object({ sender: z.string().default('') }),
  consumes: {
    welcome: {
      events: [SIGNED_UP],
      async each (event, context) {
        const { to } = event.payload
        if (to === 'bad') throw new Error('no such mailbox')
        appendFileSync(${JSON.stringify(outbox)}, to + '\\n')
        const isFirstTry = readFileSync(${JSON.stringify(outbox)}, 'utf8').split(to).length === 2
        if (to.startsWith('slow') && isFirstTry) await once(context.signal, 'abort')
        if (to.startsWith('usual')) await sleep(300)
        if (!to.startsWith('usual')) context.append(WELCOMED, { to }, { after: event })
      }
    }
  }
})`
)

/** Append sign-ups at once, and wait until the mailer hangs at the slow one. */
async function signUp(recipients: readonly string[]): Promise<void> {
  const { log } = site.a.client
  await Promise.all(recipients.map(to => log.append({ type: 'signed-up', payload: { to } })))
  const slow = recipients.find(to => to.startsWith('slow'))
  await until(`the mail to ${slow}`, () => sent().at(-1) === slow)
}

/** The recipients of the latest follow-ups, once they end with that one. */
const welcomed = (last: string, count: number) =>
  until(`the follow-up for ${last}`, async () => {
    const { items } = await site.a.json(`log tail --type welcomed -n ${count}`)
    const recipients = items.map(({ payload }: { payload: { to: string } }) => payload.to)
    return recipients.at(-1) === last && recipients
  })

const withSlowTwice = (recipients: readonly string[]) =>
  recipients.flatMap(to => (to.startsWith('slow') ? [to, to] : to))

await site.a.run(`role enable ${source} --on b`)

t.test('one bad address among 100, and an update, repeat one mail and no follow-up', async t => {
  const all = Array.from({ length: 100 }, (_, at) => ({ 30: 'slow-update', 60: 'bad' })[at] ?? `user-${at}`)
  const good = all.filter(to => to !== 'bad')
  // An update would stop at an event that the old version has not met yet, so the bad address comes afterwards.
  await signUp(all.slice(0, 60))
  await site.a.run('role update mailer --set sender=shop')
  await Promise.all(all.slice(60).map(to => site.a.client.log.append({ type: 'signed-up', payload: { to } })))
  await problemOf(site, 'a', 'consumer-failing', 'mailer')
  await site.a.run('role seek mailer welcome --to next --yes')
  t.strictSame(await welcomed('user-99', 200), good)
  t.strictSame(sent(), withSlowTwice(good))
})

for (const [change, ...commands] of [
  ['moved', 'role update mailer --on a --yes'],
  ['disabled', 'role disable mailer --yes', `role enable ${source} --on b`]
]) {
  t.test(`a role that is ${change} repeats only the mail in hand`, async t => {
    const recipients = ['first', 'second', 'slow', 'last'].map(name => `${name}-${change}`)
    const before = sent().length
    await signUp(recipients)
    for (const command of commands) await site.a.run(command)
    t.strictSame(await welcomed(`last-${change}`, recipients.length), recipients)
    t.strictSame(sent().slice(before), withSlowTwice(recipients))
  })
}

t.test('restarts, an update and a pause let a mail of usual length finish, and repeat none', async t => {
  const before = sent().length
  const recipients = Array.from({ length: 150 }, (_, at) => `usual-${at}`)
  for (const to of recipients) await site.a.client.log.append({ type: 'signed-up', payload: { to } })
  await until('the first mail', () => sent().length > before)
  await stopAgent(site, 'b')
  await site.b.start()
  for (const command of ['role restart mailer', 'role update mailer --set sender=post', 'role disable mailer --yes']) {
    const count = sent().length
    await until('another mail', () => sent().length > count || sent().at(-1) === 'usual-149')
    await site.a.run(command)
  }
  const { stderr } = await site.a.try(`role enable ${source} --on b`)
  t.notMatch(stderr, 'role seek', 'a consumer that has kept its position needs no advice')
  await until('the last mail', () => sent().at(-1) === 'usual-149')
  t.strictSame(sent().slice(before), recipients)
})
