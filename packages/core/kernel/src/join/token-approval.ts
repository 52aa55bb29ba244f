/**
 * Approval of a join request by its token. The leader approves a new request at once (join-admission.ts), and decides
 * any that is still open in its reconcile loop. A preflight makes the same check, and writes nothing.
 *
 * Pure. `checkTokenApproval` of @hivemind/control has the rules, and checks them again when the approval is applied.
 */
import type { ErrorDetails } from '@hivemind/base'
import { checkTokenApproval, type EntryBodies, type JoinRequest } from '@hivemind/control'
import { replacesUnready } from '../proposals/never-ready.ts'
import type { Kernel } from '../state.ts'

/** Whether the token of a request would admit it now; null when it does. */
export const tokenError = (kernel: Kernel, request: JoinRequest): ErrorDetails | null =>
  checkTokenApproval(kernel.control, request, kernel.now, replacesUnready(kernel, request))

/** Leader: the body of the entry that approves a request by its token. */
export const tokenApproval = (kernel: Kernel, id: string, request: JoinRequest): EntryBodies['join-approved'] => ({
  request: id,
  by: 'token',
  ...(replacesUnready(kernel, request) && { neverReady: true })
})
