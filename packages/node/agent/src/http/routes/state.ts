/** Routes that export the applied state as JSON, and create a backup with the history. */
import { type Handler, one, Streamed } from '../service.ts'

export const exportState: Handler<'state-export'> = async call => {
  const { chain, state } = await call.node.exportState(call.deadlineMs)
  return one(call, 'State', { chain, state: { ...state } })
}

export const saveBackup: Handler<'backup-save'> = async call => {
  const backup = await call.node.backup(call.deadlineMs)
  return new Streamed('application/octet-stream', async function * (disconnected) {
    for await (const piece of backup) {
      if (disconnected.aborted) throw new Error('the backup was interrupted')
      yield piece
    }
  })
}
