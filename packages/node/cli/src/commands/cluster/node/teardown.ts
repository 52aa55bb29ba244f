/** What `leave` and `node remove` do before the node departs: check that it may, drain it, and tear it down. */

import type { Client, MemberShown } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, throwIfInterrupted } from '@hivemind/command'
import { reasonOf } from '@hivemind/command/output'
import { warningOf } from '../../../warning-types.ts'
import { waitForDataToMove, waitForHandover } from './drain.ts'

/** Elected roles never hold up a departure. They move anyway once the node is gone. */
const HANDOVER_MS = 5_000

/** An agent of 0.1.8 does not say whether it can, and cannot. */
export const willTearDown = ({ canTearDown }: MemberShown, force: boolean): boolean => canTearDown === true && !force

/** @throws {HivemindError} why the node may not depart */
export async function checkDeparture(client: Client, { id }: MemberShown): Promise<void> {
  await client.call('member-teardown', { params: { name: id }, body: { dryRun: true } })
}

/** @throws {HivemindError} HIVE_LOSS_REFUSED if a role fails, HIVE_MEMBER_LEAVING after the time, HIVE_MEMBER_DATA */
export async function tearDown(
  context: Context,
  client: Client,
  member: MemberShown,
  { reason, waitMs }: { readonly reason: string | undefined; readonly waitMs: number }
): Promise<void> {
  const { progress, io } = context
  const { id, name } = member
  const params = { name: id }
  const undo = `hivemind node drain ${name} --undo`
  if (member.leaving !== true) {
    const { item } = await client.call('member-drain', { params, body: reasonOf(reason) })
    const moving = item.roles.filter(role => item.staying?.includes(role) !== true)
    await waitForHandover(context, client, id, moving, HANDOVER_MS)
    const left = await waitForDataToMove(context, client, id, waitMs)
    for (const one of left) progress.failed(one)
    if (left.length > 0) progress.hint(`${name} stays drained until you run: ${undo}`)
  }
  for (const untilMs = performance.now() + waitMs; ;) {
    throwIfInterrupted(io.stop, `Run the command again, or keep the node: ${undo}`)
    progress.step(`tearing down ${name}`)
    try {
      const { item } = await client.call('member-teardown', { params, body: reasonOf(reason) })
      if (item.isTornDown) return progress.done(`the teardown of ${name} has ended`)
      return progress.warn(warningOf('node-unreachable', `${name} is unreachable, so it is not torn down`))
    } catch (error) {
      const isUnderWay = error instanceof HivemindError && error.code === 'HIVE_MEMBER_LEAVING'
      if (!isUnderWay || performance.now() >= untilMs) throw error
    }
  }
}

/** Without its consent, the request that removes the node would have a failed teardown tried again. */
export const acceptedSkips = ({ accepted }: Context, member: MemberShown): readonly string[] =>
  member.canTearDown === true ? [...accepted].filter(loss => loss.startsWith('skips:')) : []
