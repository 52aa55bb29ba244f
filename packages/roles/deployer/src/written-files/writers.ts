/** Finds the replicas of an application, with the data that they have written outside volumes. Pure. */
import { type WrittenMount, writtenMounts } from '@hivemind/contracts'
import { type Application, type ServiceVersion, servicesOf } from '../state/applications.ts'
import { presentServices } from '../state/history.ts'
import type { Replica, Snapshot } from '../state/snapshot.ts'

/** A replica whose node tells where it has data. */
export interface Writer {
  readonly replica: Replica
  readonly version: ServiceVersion
  readonly written: readonly WrittenMount[]
}

/**
 * The replicas that serve, or would if they had not crashed. One whose node is away is left out: it is replaced
 * whatever anybody orders, and its node saves its files when it returns.
 */
export function writersOf(application: Application, snapshot: Snapshot): Writer[] {
  const versions = new Map(presentServices(application).map(one => [one.revision, one]))
  const serving = new Set(servicesOf(application, application.app.serving).map(({ revision }) => revision))
  return snapshot.replicasOf(application.row.name).flatMap(replica => {
    const { revision, isJob, isLive, hasRun, phase } = replica
    const version = versions.get(revision)
    if (version === undefined || isJob || !hasRun || phase === 'unknown' || phase === 'lost') return []
    if (!isLive && !serving.has(revision)) return []
    return { replica, version, written: writtenMounts(snapshot.mountsOf(version.spec), replica) }
  })
}
