/** The high-water marks with which a role appends events exactly once. It can read only its own. */
import { followUpSeries, HivemindError, seriesOf, turnOf } from '@hivemind/base'
import { type Control, type Draft, type EntryBodies, errorFromCode, eventIn, highWaterMark } from '@hivemind/control'
import { FOLLOW_UP_REQUEST, followUpRequest, SEQUENCE_REQUEST, sequenceRequest } from '@hivemind/role/protocol'
import type { NodeServices } from '../process/node-services.ts'
import type { RequestHandlers } from './role-requests.ts'

const FRESH_MS = 5_000

export const highWaterMarkRequests = ({
  self,
  control,
  catchUp,
  events
}: NodeServices): RequestHandlers<'last-sequence' | 'last-follow-up'> => ({
  async [SEQUENCE_REQUEST]({ role }, input) {
    const { type } = sequenceRequest.parse(input)
    if (await catchUp(FRESH_MS)) return highWaterMark(control(), role.id, self.id, type)?.ordinal[0] ?? 0
    const message = `this node could not read from a quorum within ${FRESH_MS / 1_000} s`
    throw new HivemindError(errorFromCode('HIVE_TIMEOUT', message))
  },

  /**
   * A follow-up before the stored position needs no record, because the position cannot survive a restore without it.
   */
  async [FOLLOW_UP_REQUEST]({ role }, input) {
    const { consumer, after } = followUpRequest.parse(input)
    const mark = highWaterMark(control(), role.id, self.id, followUpSeries(consumer))
    return mark !== undefined && mark.index > after ? await events.positionAt(mark.index) : null
  }
})

/** Marks only rise, so even a node that is behind can tell a repetition. A long replay then writes no entries. */
export function isKnownRepetition(control: Control, draft: Draft): boolean {
  const { role, member, once } = draft.body as EntryBodies['role-wrote']
  const event = eventIn(draft)
  if (once === undefined || event === null) return false
  return turnOf(once, highWaterMark(control, role, member, seriesOf(event.event, once))?.ordinal) === 'repeated'
}
