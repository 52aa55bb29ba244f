/** Announces what ends when an agent or the processes of roles stop on a node. These commands ask no question. */

import type { Client, Role } from '@hivemind/api'
import { hasNoQuorum, isLogStalled } from '@hivemind/api/health'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { announce } from '@hivemind/command/input'
import { lossesOfRole } from '@hivemind/command/roles'
import { warningOf } from '../warning-types.ts'

/** An agent may be stopped because it hangs. */
const QUERY = { deadlineMs: 2_000 }

export async function announceAgentStop(context: Context): Promise<void> {
  try {
    const client = await context.client('this-agent')
    const { items } = await client.call('role-list', {}, QUERY)
    const held = items.filter(({ here }) => here !== null)
    const moving = held
      .filter(({ holders }) => holders > 0)
      .map(({ name }) => name)
      .join(', ')
    if (moving !== '')
      await announce(
        context,
        [warningOf('role-stops', `interrupts these roles until a node runs them again: ${moving}`)],
        { yes: true }
      )
    const ending = held.filter(({ holders, here }) => holders === 0 && here?.state === 'ready')
    if (ending.length > 0) await announceStop(context, ending, (await client.status(QUERY)).name, true)
    await announceLostQuorum(context, client)
  } catch (error) {
    if (!(error instanceof HivemindError) || context.io.stop.aborted) throw error
  }
}

/** A node that is alone in its cluster stops nobody else. */
async function announceLostQuorum(context: Context, client: Client): Promise<void> {
  const status = await client.status(QUERY)
  const { voters, needed, reachable, stalled = [] } = status.quorum
  const left = reachable - stalled.length - 1
  if (left >= needed || status.members.total === 1 || hasNoQuorum(status) || isLogStalled(status)) return
  const { items } = await client.call('control-plane-list', {}, QUERY)
  if (!items.some(peer => peer.self && peer.raft === 'voter' && peer.stalled !== true)) return
  const text =
    `leaves the cluster without a quorum, so nothing can be changed until ${status.name} runs again: ` +
    `${left} of ${voters} voters would be left working, and it needs ${needed}`
  await announce(context, [warningOf('quorum-lost', text)], { yes: true })
}

/** @param on - undefined for the only holder */
export async function announceRestart(context: Context, name: string, on: string | undefined): Promise<void> {
  const { item: role } = await (await context.client()).call('role-show', { params: { name } })
  const [holder, other] = role.holding.filter(one => on === undefined || one.name === on || one.id === on)
  if (holder !== undefined && other === undefined) await announceStop(context, [role], holder.name, false)
}

async function announceStop(context: Context, roles: readonly Role[], node: string, withAgent: boolean): Promise<void> {
  const losses = await Promise.all(roles.map(role => lossesOfRole(context, role, [{ type: 'stop', node, withAgent }])))
  await announce(context, losses.flat(), { yes: true })
}
