/**
 * A web form that appends sign-ups over HTTPS with a producer token, in one session, and a role that answers each of
 * them with a mail and a follow-up.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import { readFileSync } from 'node:fs'
import { connect } from '@hivemind/api'
import type { Test } from 'tap'
import { HOSTS } from '../../rig/steps/guests.ts'
import { until } from '../../rig/until.ts'
import { hivemind, json, site } from './upgrade-steps.ts'

const OUTBOX = site.write('outbox', '')
const MAILER = `import { appendFileSync } from 'node:fs'
import { defineEvent, defineRole, text } from '@hivemind/role'
const SIGNED_UP = defineEvent('signed-up', { to: text() })
const WELCOMED = defineEvent('welcomed', { to: text() }, { needs: 'role' })
export const role = defineRole({
  name: 'welcomer', version: '1.0.0', holders: 'one', events: [SIGNED_UP, WELCOMED],
  consumes: {
    welcome: {
      events: [SIGNED_UP],
      each (event, context) {
        appendFileSync(${JSON.stringify(OUTBOX)}, event.payload.to + '\\n')
        context.append(WELCOMED, event.payload, { after: event })
      }
    }
  }
})`

const certificates = new Map<string, string>()
/** The sign-ups so far. The place of each is its number in the session. */
const recipients: string[] = []
let token = ''

/** @returns the result of the one event */
async function append(node: string, session: string, sequence: number, type: string, to: string): Promise<unknown> {
  const addr = `https://${site.network.ip(node)}:7443`
  const client = connect({ addr, token, certificate: certificates.get(node) ?? '', deadlineMs: 60_000 })
  try {
    const body = { session, sequence, events: [{ type, payload: { to } }] }
    return (await client.call('log-append', { body })).items[0]
  } finally {
    client.close()
  }
}

export async function startMailer(t: Test): Promise<void> {
  await hivemind('old', 'a', ['role', 'enable', site.write('welcomer.ts', MAILER), '--on', HOSTS.join()])
  for (const node of HOSTS) {
    await hivemind('old', node, ['agent', 'https', 'on'])
    certificates.set(node, await hivemind('old', node, ['agent', 'https', '--pem']))
  }
  token = (await hivemind('old', 'a', ['access-token', 'create', 'form', '--events', 'signed-up'])).trim()
  await signUp(t)
}

/** Through each voter, whichever release it runs, repeat the last sign-up and append a new one. */
export async function signUp(t: Test): Promise<void> {
  for (const node of HOSTS) {
    recipients.push(`user-${recipients.length + 1}`)
    for (const [at, to] of [...recipients.entries()].slice(-2))
      t.hasStrict(await append(node, 'form', at + 1, 'signed-up', to), { type: 'appended' }, `${to} through ${node}`)
  }
  const welcomed = await until('the last follow-up', async () => {
    const { items = [] } = await json('new', 'a', 'log tail --type welcomed -n 100')
    const names = items.map(({ payload }) => Object(payload).to)
    return names.at(-1) === recipients.at(-1) && names
  })
  t.strictSame(welcomed, recipients, 'each sign-up has one follow-up')
  t.strictSame(readFileSync(OUTBOX, 'utf8').trim().split('\n'), recipients, 'each has got one mail')
}

export async function limitProducer(t: Test): Promise<void> {
  for (const node of HOSTS) {
    const session = crypto.randomUUID()
    await t.rejects(append(node, session, 1, 'other', 'eve'), { code: 'HIVE_API_FORBIDDEN' }, `another type at ${node}`)
    await t.rejects(append(node, session, 1, 'signed-up', 'e\0ve'), { code: 'HIVE_EVENT_INVALID' }, `a NUL at ${node}`)
  }
}

export async function revokeProducer(t: Test): Promise<void> {
  await hivemind('new', 'a', ['access-token', 'revoke', 'form'])
  await t.rejects(append('a', 'form', recipients.length + 1, 'signed-up', 'eve'), { code: 'HIVE_API_UNAUTHENTICATED' })
  await hivemind('new', 'a', ['role', 'disable', 'welcomer', '--yes'])
}
