/** Finds out whether `user enable` or `user quota` would end a protection, so that a script must confirm it. */
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { USER } from '@hivemind/contracts'
import { parseExpiry } from '../shared/expiry.ts'
import { typedQuota } from '../shared/quota.ts'

type Input = Readonly<Record<string, unknown>>

/** @returns undefined if the user cannot be read, which the command itself then reports */
async function readUser(context: Context, { name }: Input) {
  const client = await context.client()
  try {
    const { item } = await client.call('resource-show', { params: { name: `${USER.name}/${name}` } })
    return USER.schema.safeParse(item.definition).data
  } catch (error) {
    if (error instanceof HivemindError && error.details.retry === 'no') return undefined
    throw error
  }
}

function meansNone(typed: unknown, parse: (text: string) => string): boolean {
  try {
    return typeof typed === 'string' && parse(typed) === ''
  } catch {
    return false
  }
}

export async function liftedByEnabling(context: Context, input: Input): Promise<string | null> {
  const user = await readUser(context, input)
  if (user === undefined) return null
  if (!user.enabled) return `enable the disabled user ${input['name']}`
  const removesExpiry = user.expires !== '' && meansNone(input['expires'], parseExpiry)
  return removesExpiry ? `remove the expiry date of ${input['name']}` : null
}

export async function liftedByQuota(context: Context, input: Input): Promise<string | null> {
  if (!meansNone(input['quota'], typedQuota)) return null
  return (await readUser(context, input))?.quota ? `remove the quota of ${input['name']}` : null
}
