/** `context.silentMs`: for how long a node has not read the state from the leader. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { named } from '../definition/named.ts'
import type { MemberRow } from '../state/state.ts'

export type Silence = (node: Pick<MemberRow, 'id'>) => Promise<number | null>

/** Name of the request to the agent. */
export const SILENCE_REQUEST = 'silence'
export const silenceRequest = z.strictObject({ member: named(NAMES.reference) })

export const makeSilence =
  (request: (name: string, input: unknown) => Promise<unknown>, signal: AbortSignal): Silence =>
  async ({ id: member }) => {
    signal.throwIfAborted()
    return await request(SILENCE_REQUEST, { member }) as number | null
  }
