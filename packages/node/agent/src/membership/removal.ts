/** What a node stores and says when the cluster does not accept it any more. */
import type { Effect } from '@hivemind/kernel'
import type { Logger } from '../logging.ts'
import { printError } from '../process-exit.ts'
import type { SecretService } from '../secrets/service.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { writeQuarantine } from './quarantine.ts'

interface RemovalNeeds {
  readonly directory: DataDirectory
  readonly log: Logger
  readonly secrets: Pick<SecretService, 'forgetIfRemoved'>
}

export function recordRemoval (
  { error, laterBoot, rejoin, quarantine }: Effect & { type: 'fence' }, { directory, log, secrets }: RemovalNeeds
): void {
  if (laterBoot !== undefined) directory.skipBoots(laterBoot)
  if (quarantine !== undefined) writeQuarantine(directory, error)
  secrets.forgetIfRemoved(error)
  if (rejoin !== undefined) {
    log.warn({ code: error.code, peers: rejoin }, `${error.message}; the node archives its state and rejoins`)
  } else {
    directory.writeLastError(error)
    log.error({ code: error.code, hint: error.hint }, error.message)
    printError(error)
  }
}
