/** Makes `hivemind node drain --undo` wait for the balancer of the node. */

import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause } from '@hivemind/command'
import { warningOf } from '../warning-types.ts'

const BALANCER_MS = { poll: 500, answer: 10_000, wait: 60_000 }

/** The end of a drain brings clients back to a balancer, which takes some seconds after a boot to serve them. */
export async function waitForBalancer(context: Context, node: string): Promise<void> {
  const {
    progress,
    io: { stop }
  } = context
  const client = await context.client()
  const { items } = await client.call('role-list')
  const holder = items.find(({ name }) => name === 'nginx')?.holding.find(({ id, name }) => [id, name].includes(node))
  if (holder === undefined) return
  const end = performance.now() + BALANCER_MS.wait
  for (let shown = ''; ; await pause(BALANCER_MS.poll, stop)) {
    if (stop.aborted) throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', `${node} is still drained`))
    const obstacle = await askReadiness(client, holder.id)
    if (obstacle === '') return
    if (performance.now() >= end)
      return progress.warn(warningOf('serving-stops', `the balancer of ${node} is not ready: ${obstacle}`))
    if (obstacle !== shown) progress.step(`waiting for the balancer of ${node}: ${obstacle}`)
    shown = obstacle
  }
}

/** @returns why the balancer is not ready; empty if it is ready */
async function askReadiness(client: Client, on: string): Promise<string> {
  try {
    const deadlineMs = BALANCER_MS.answer
    const reply = await client.askRole({ role: 'nginx', ask: 'readiness', on, reads: true, deadlineMs })
    return reply.type === 'reply' ? (reply.reply.item.answer as { readonly obstacle: string }).obstacle : ''
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return error.message
  }
}
