/**
 * Goal: a consumer cannot use up the disk's reserve with its backlog, and waiting for space repeats none of its mail.
 * Method: a role mails and writes a large record for each sign-up. Its backlog would need more space than the voter's
 * disk has left, and it runs on the voter or on a plain node. Needs root.
 */
import { existsSync, readFileSync } from 'node:fs'
import t from 'tap'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { startSite, until } from '../rig/index.ts'

const MIB = 1024 * 1024
const SIGN_UPS = 150
/** Together they are 73 MiB, of which the disk has room for 60. Its reserve is 40. */
const RECORD_BYTES = 500 * 1024

const sourceOf = (outbox: string, begin: string): string => `
import { appendFileSync, existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'
const SIGNED_UP = defineEvent('signed-up', { name: z.string() })
const WELCOMED = defineEvent('welcomed', { letter: z.string() })
export const role = defineRole({
  name: 'sign-ups', version: '1.0.0', holders: 'one', events: [SIGNED_UP, WELCOMED], proposes: { resources: ['note'] },
  consumes: {
    mail: {
      events: [SIGNED_UP],
      async each({ payload: { name } }, context) {
        for (; !existsSync('${begin}'); await delay(50)) context.progress()
        appendFileSync('${outbox}', name + '\\n')
        await context.resources.create('note', name)
        await context.propose({ type: 'event-appended', body: { event: 'welcomed', payload: { letter: 'x'.repeat(${RECORD_BYTES}) } } })
      }
    }
  }
})`

for (const holder of ['a', 'p']) {
  t.test(
    `a backlog on ${holder} waits for space, and admins still write`,
    { skip: imagesUnavailable('ext4') },
    async t => {
      const site = await startSite({ t, timeout: '60s', nodes: { a: { diskMiB: 160 }, p: { voter: false } } })
      const outbox = site.path('outbox')
      const source = site.write('sign-ups.ts', sourceOf(outbox, site.path('begin')))
      const mails = (): string[] => (existsSync(outbox) ? readFileSync(outbox, 'utf8').trim().split('\n') : [])
      const names = Array.from({ length: SIGN_UPS }, (_, at) => `customer-${at}`)
      const enable = () => site.a.run('role enable', source, '--on', holder)
      await enable()
      await site.a.run('access-token create form --events signed-up')
      await Promise.all(names.map(name => site.a.client.log.append({ type: 'signed-up', payload: { name } })))

      const free = site.a.disk.fill(60 * MIB)
      site.write('begin', '')
      await until('the consumer to wait', async () =>
        /waits for space, because the disk of voter a is nearly full/.test(
          (await site.a.try('consumers -o json')).stdout
        )
      )
      t.ok(mails().length < SIGN_UPS, `${mails().length} mails were sent`)
      await until('the problem', async () => (await site.a.problems('events-refused'))[0])
      await site.a.run('access-token revoke form')
      await site.a.run('role disable sign-ups --yes')

      free()
      await enable()
      await until('all mails', () => mails().includes(names.at(-1) ?? ''))
      await until('all records', async () => (await site.a.json('resource list note')).items.length === SIGN_UPS)
      t.strictSame(mails(), names)
    }
  )
}
