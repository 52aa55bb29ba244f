/** Turns the sign-ups of a web form into users of the ssh proxies, and reports those that it must refuse. */
import { type Context, defineEvent, defineKind, defineRole, isRefusal, text } from '@hivemind/role'
import { USER } from '@hivemind/role/ssh'
import { z } from 'zod'

const signUp = { name: text().max(63), publicKey: text().max(4_096) }
export const SIGNED_UP = defineEvent('customer.signed-up', signUp, { needs: 'admin' })

const refusal = { signUp: z.int().describe('The log index of the sign-up.'), name: text(), reason: text() }
export const REFUSED = defineEvent('customer.refused', refusal, { needs: 'role' })

/** A crash can repeat a sign-up. Without this record, we would add a user again whom an admin has since removed. */
const DECISION = defineKind('sign-up-decision', {
  signUp: z.int().default(0),
  reason: text().default('').describe('Why the sign-up was refused; empty if it was accepted.')
})

const config = z.object({ megabytes: z.int32().min(1).default(50_000).describe('The monthly quota of a new user.') })

export const role = defineRole({
  name: 'sign-ups',
  version: '1.0.0',
  holders: 'one',
  config,
  events: [SIGNED_UP, REFUSED],
  kinds: [DECISION],
  proposes: { resources: [USER, DECISION] },
  protects: { admin: [DECISION.name] }, // Otherwise an operator could make us skip sign-ups.

  consumes: {
    customers: {
      events: [SIGNED_UP],
      async each(event, context) {
        const decisions = context.resources.of(DECISION)
        let last = (await decisions.find('last')) ?? (await decisions.create('last', { definition: {} }))
        if (last.definition.signUp < event.index) {
          const reason = await addUser(event.index, event.payload.name, event.payload.publicKey, context)
          last = await decisions.change(last, { definition: { signUp: event.index, reason } })
        }
        if (last.definition.signUp === event.index && last.definition.reason !== '')
          context.append(REFUSED, { ...last.definition, name: event.payload.name }, { after: event })
      }
    }
  }
})

/** @returns why the user is refused, or an empty string */
async function addUser(index: number, name: string, key: string, context: Context<z.output<typeof config>>) {
  const users = context.resources.of(USER)
  const definition = { keys: [key], quota: `${context.config.megabytes}MB/month` }
  try {
    await users.create(name, { definition, tags: { 'sign-up': String(index) } }, { cause: index })
    return ''
  } catch (error) {
    if (!isRefusal(error)) throw error // The cluster could not decide, so the event is delivered again.
    // The tag tells a user whom we added just before a crash from another customer with that name.
    return (await users.find(name))?.tags['sign-up'] === String(index) ? '' : error.message
  }
}
