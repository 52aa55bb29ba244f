/** The handlers for exporting the applied state, and downloading a backup. */
import { type HandlersOf, one } from '../../call/call.ts'
import { Streamed } from '../../streams/streamed.ts'

export const handlers: HandlersOf<'state'> = {
  async 'state-export'(call) {
    const { chain, state } = await call.node.exportState(call.deadlineMs)
    return one(call, 'State', { chain, state: { ...state } })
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
