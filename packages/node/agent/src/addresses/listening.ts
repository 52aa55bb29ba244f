/**
 * Listening when an address or port is not there yet: a node may boot before its address is assigned, and an earlier
 * process may still hold the port. The agent waits for both, and says so in its log and in `last-error.json`.
 */
import { rmSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import type { Logger } from '../logging.ts'
import { notifySupervisor } from '../readiness.ts'
import type { DataDirectory } from '../storage/data-directory.ts'

const RETRY_MS = 500
/** Causes that may pass. EACCES and the like need another configuration. */
const MAY_PASS = /EADDRINUSE|EADDRNOTAVAIL|ENOTFOUND|EAI_AGAIN|ENETDOWN|ENODEV/

interface ListeningNeeds {
  readonly directory: Pick<DataDirectory, 'file' | 'writeLastError'>
  readonly log: Pick<Logger, 'info' | 'warn'>
  readonly stop: AbortSignal
}

/**
 * Listen as soon as the addresses can be used.
 *
 * @throws {HivemindError} HIVE_NET_LISTEN when that needs another configuration, or `stop` is aborted
 */
export async function listenWhenPossible (
  listen: () => Promise<void>, { directory, log, stop }: ListeningNeeds
): Promise<void> {
  for (let waitsFor = ''; ;) {
    try {
      await listen()
      if (waitsFor === '') return
      rmSync(directory.file('last-error.json'), { force: true })
      return log.info('the address can be used now')
    } catch (error) {
      if (stop.aborted) rmSync(directory.file('last-error.json'), { force: true })
      if (!(error instanceof HivemindError) || !MAY_PASS.test(error.message) || stop.aborted) throw error
      if (error.message !== waitsFor) {
        log.warn({ code: error.code, hint: error.hint }, `${error.message}; the agent waits until it can`)
        directory.writeLastError(error.details)
        notifySupervisor(`STATUS=waiting: ${error.message}`)
      }
      waitsFor = error.message
    }
    await delay(RETRY_MS, undefined, { signal: stop }).catch(() => {})
  }
}
