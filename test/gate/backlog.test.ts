/**
 * Goal: a consumer cannot use up the disk's reserve with its backlog, and waiting for space repeats none of its mail.
 * Method: a role mails and writes a large record for each sign-up. Its backlog would need more space than the voter's
 * disk has left. It gets them one by one on a plain node, or as one batch on the voter. Needs root.
 */
import { existsSync, readFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { startSite, until } from '../rig/index.ts'

const MIB = 1024 * 1024
const SIGN_UPS = 150
/** Together they are 73 MiB, of which the disk has room for 60. Its reserve is 40. */
const RECORD_BYTES = 500 * 1024

const HANDLERS = {
  each: 'each: welcome',
  apply: 'async apply(events, context) { for (const event of events) await welcome(event, context) }'
}

const sourceOf = (handler: string, outbox: string, begin: string): string => `
import { appendFileSync, existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'
const SIGNED_UP = defineEvent('signed-up', { name: z.string() })
const WELCOMED = defineEvent('welcomed', { letter: z.string() })
async function welcome({ payload: { name } }, context) {
  for (; !existsSync('${begin}'); await delay(50)) context.progress()
  appendFileSync('${outbox}', name + '\\n')
  await context.resources.create('note', name)
  const payload = { letter: 'x'.repeat(${RECORD_BYTES}) }
  await context.propose({ type: 'event-appended', body: { event: 'welcomed', payload } })
}
export const role = defineRole({
  name: 'sign-ups', version: '1.0.0', holders: 'one', events: [SIGNED_UP, WELCOMED], proposes: { resources: ['note'] },
  consumes: { mail: { events: [SIGNED_UP], ${handler} } }
})`

const skip = imagesUnavailable('ext4')
const NAMES = Array.from({ length: SIGN_UPS }, (_, at) => `customer-${at}`)

/** Let the role begin with its backlog on a disk that is too small, and wait until it stops. */
async function startWaiting(t: Test, handler: string, holder: string) {
  const site = await startSite({ t, timeout: '60s', nodes: { a: { diskMiB: 160 }, p: { voter: false } } })
  const outbox = site.path('outbox')
  const source = site.write('sign-ups.ts', sourceOf(handler, outbox, site.path('begin')))
  const mails = (): string[] => (existsSync(outbox) ? readFileSync(outbox, 'utf8').trim().split('\n') : [])
  const enable = () => site.a.run('role enable', source, '--on', holder)
  await enable()
  await site.a.run('access-token create form --events signed-up')
  await Promise.all(NAMES.map(name => site.a.client.log.append({ type: 'signed-up', payload: { name } })))
  const free = site.a.disk.fill(60 * MIB)
  site.write('begin', '')
  await until('the consumer to wait', async () =>
    /waits for space, because the disk of voter a is nearly full/.test((await site.a.try('consumers -o json')).stdout)
  )
  await until('the problem', async () => (await site.a.problems('events-refused'))[0])
  t.ok(mails().length < SIGN_UPS, `${mails().length} mails were sent`)
  const allMails = async (): Promise<string[]> => {
    await until('all records', async () => (await site.a.json('resource list note')).items.length === SIGN_UPS)
    return mails()
  }
  return { site, enable, free, allMails }
}

t.test('a backlog waits for space, and an admin can disable its role', { skip }, async t => {
  const { site, enable, free, allMails } = await startWaiting(t, HANDLERS.each, 'p')
  await site.a.run('access-token revoke form')
  await site.a.run('role disable sign-ups --yes')
  free()
  await enable()
  t.strictSame(await allMails(), NAMES)
})

t.test('a batch that is larger than the reserve waits before its last part', { skip }, async t => {
  const { site, free, allMails } = await startWaiting(t, HANDLERS.apply, 'a')
  await site.a.run('access-token revoke form')
  free()
  t.strictSame(await allMails(), NAMES)
})
