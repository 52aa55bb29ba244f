/** What `hivemind doctor`, `node drain` and `node remove` say about the nodes that run guests. */

import type { MemberShown, Role } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { DoctorExtension, DrainForecast } from '@hivemind/command/clients'
import { askWarnings } from '@hivemind/command/roles'
import { warningOf } from '../warning-types.ts'

const hasPlacement = (roles: readonly Role[]): boolean => roles.some(({ name }) => name === 'placement')

export const doctor: DoctorExtension = {
  warnings: async (roles, client) => (hasPlacement(roles) ? await askWarnings(client, 'placement') : [])
}

/** @returns undefined if `placement` cannot tell */
export async function forecastDrain(
  context: Context,
  node: string,
  awaited?: DrainForecast['awaited']
): Promise<DrainForecast | undefined> {
  const client = await context.client()
  if (!hasPlacement((await client.call('role-list')).items)) return { stranded: [], interrupted: [] }
  try {
    const input = { node, ...(awaited && { awaited: [...awaited] }) }
    const reply = await client.askRole({ role: 'placement', ask: 'drain-forecast', input, reads: true })
    // The other type of reply is a stream, which this ask never returns.
    return reply.type === 'reply' ? (reply.reply.item.answer as unknown as DrainForecast) : undefined
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    context.progress.warn(
      warningOf('no-forecast', `it is not known whether its guests fit elsewhere: ${error.message}`)
    )
    return undefined
  }
}

export function removalNotes({ name, roles = [], data = [], draining }: MemberShown): readonly string[] {
  if (!roles.includes('hypervisor')) return []
  const advice = draining === true ? '' : `; hivemind node drain ${name} would move them first`
  return [
    `any replicas on ${name} shut down now${advice}`,
    ...(data.length === 0
      ? []
      : ['its other guests keep running until you run this on the node: hivemind agent stop --guests'])
  ]
}
