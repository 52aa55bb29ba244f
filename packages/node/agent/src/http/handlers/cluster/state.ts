/** The handlers for exporting the applied state, downloading a backup, and resuming work after a restore. */
import { type HandlersOf, one } from '../../call/call.ts'
import { Streamed } from '../../streams/streamed.ts'
import { endHold } from './hold.ts'

export const handlers: HandlersOf<'state'> = {
  async 'state-export'(call) {
    const { chain, state } = await call.node.exportState(call.deadlineMs)
    return one(call, 'State', { chain, state: { ...state } })
  },

  async 'backup-resume'(call) {
    return one(call, 'WorkResumed', await endHold(call), 'linearizable')
  },

  async 'backup-save'(call) {
    const backup = await call.node.backup(call.deadlineMs)
    return new Streamed('application/octet-stream', async function* (disconnected) {
      for await (const piece of backup) {
        if (disconnected.aborted) throw new Error('the backup was interrupted')
        yield piece
      }
    })
  }
}
