/**
 * The one list of checks, which `commitOrder` runs for every order. A check judges what a change makes worse, so an
 * order that only takes away, such as `app stop`, passes on a full disk, over a quota and without a tunnel.
 *
 * A line holds for every order that its `except` does not name, unless it is about a part that only some orders have:
 *
 * - `ofRelease`: the release of `apply`, `rollback`, `restart`, `env` and `copy`; `ofNewRelease`, if it differs.
 * - `ofRestore`: the volumes of `restore`; `ofRefresh`, if they go into a copy with `--replace`.
 * - `ofRun`: the container of `run`, `trigger` and `cp`.
 * - `ofVariables`: the values of `env set`.
 *
 * `onlyFor`, which a permission check cannot use, limits a line to the orders that it names, or to those that bring
 * about one of these:
 *
 * - `new release` and `refresh`: as above.
 * - `first start`: services start after `apply --no-start`, up to and with the first rollout.
 * - `new scale`: the numbers of `app scale` change, which `start` and `stop` leave alone.
 *
 * So `app start` is checked by the lines without any such word, and a first start also by those that name it. A comment
 * behind a line says when its subject arises, if not with every service that starts.
 */

import * as access from './access.ts'
import {
  type Check,
  ofNewRelease,
  ofRefresh,
  ofRelease,
  ofRestore,
  ofRun,
  ofVariables,
  onlyFor,
  type PermissionCheck
} from './check.ts'
import * as copies from './copies.ts'
import * as dataLoss from './data-loss.ts'
import * as interruptions from './interruptions.ts'
import * as network from './network.ts'
import * as notes from './notes.ts'
import * as owners from './owners.ts'
import * as restores from './restores.ts'
import * as rights from './rights.ts'
import * as services from './services.ts'
import * as space from './space.ts'
import * as backups from './storage/backups.ts'
import * as hostPaths from './storage/host-paths.ts'
import * as secrets from './storage/secrets.ts'
import * as timing from './timing.ts'

/** The orders that only take away. */
const ENDINGS = ['stop', 'remove', 'cancel'] as const

/** Who may order it? */
export const PERMISSION_CHECKS: readonly PermissionCheck[] = [
  { run: rights.adminOnlyServices, shownTo: 'anybody' },
  { run: rights.reservedName, shownTo: 'anybody' }, // If the application does not exist yet.
  { run: rights.adminOnlyVolumes, shownTo: 'anybody', except: ENDINGS },
  { run: owners.adminOnlyDisposableVolumes, shownTo: 'anybody' }, // If a preview is removed, or is to expire sooner.
  // A token may run what an operator has started. But a variable can choose the code, even if it replaces no service.
  {
    run: rights.hostsAndGrantsOfToken,
    shownTo: 'anybody',
    except: ENDINGS,
    exceptOnceStarted: ['apply', 'rollback', 'restart', 'scale', 'start', 'promote', 'restore', 'run']
  },
  // Once a release has been started, its doubtful parts are reported as problems.
  {
    run: rights.partsPreparedByOperators,
    shownTo: 'admin',
    except: ENDINGS,
    exceptOnceStarted: ['apply', 'rollback', 'restart', 'env', 'scale', 'start', 'promote', 'restore', 'run']
  },
  { run: ofRelease(rights.adminOnlyRoutes), shownTo: 'anybody' },
  { run: ofRelease(rights.systemJournalTags), shownTo: 'anybody' },
  { run: ofRestore(rights.adminOnlyBackup), shownTo: 'anybody' },
  { run: ofRestore(owners.adminOnlyKeptDisks), shownTo: 'anybody' },
  { run: ofRefresh(rights.adminOnlySource), shownTo: 'anybody' },
  { run: ofRun(rights.networksOutsideToken), shownTo: 'anybody' }
]

export const CHECKS: readonly Check[] = [
  ...PERMISSION_CHECKS,

  // Is this the time for it?
  { run: timing.removalUnderway, shownTo: 'anybody', except: ['remove'] }, // A removal may be repeated.
  { run: timing.unreadableApplication, shownTo: 'anybody' }, // If the order could create it, as `apply` can.
  { run: onlyFor(['new release', 'first start'], timing.restoreUnderway), shownTo: 'anybody' },
  { run: timing.stopBeforeUpgrade, shownTo: 'anybody' }, // If a service stops, and for `apply --no-start`.
  { run: timing.stopDuringRollout, shownTo: 'anybody' }, // If a service stops.
  { run: timing.startAheadOfRollout, shownTo: 'anybody' }, // If only some services start after `--no-start`.
  { run: ofRelease(timing.stoppedApplication), shownTo: 'anybody' },
  { run: ofRelease(timing.jobsWithStoppedServices), shownTo: 'anybody' },
  { run: ofRelease(timing.concurrentOrder), shownTo: 'anybody' },
  { run: ofRestore(timing.restoreDuringRollout), shownTo: 'anybody' },
  { run: ofRun(timing.stoppedJob), shownTo: 'anybody' },
  { run: ofRun(timing.otherRuns), shownTo: 'anybody' },

  // Does the data stay?
  { run: ofNewRelease(dataLoss.movedVolumes), shownTo: 'anybody' },
  // A copy gets its volumes after its release.
  { run: dataLoss.lostVolumes, shownTo: 'may-change', except: ['copy'] },
  { run: dataLoss.startBeforeSnapshot, shownTo: 'anybody' }, // If only some services start after `--no-start`.
  { run: dataLoss.incompleteFileCopies, shownTo: 'anybody' },
  { run: ofRun(dataLoss.deletionInUse), shownTo: 'anybody' },
  { run: onlyFor(['first start'], dataLoss.unfilledVolumes), shownTo: 'anybody' },
  { run: dataLoss.severalWriters, shownTo: 'anybody' },
  { run: hostPaths.crowdedHostPaths, shownTo: 'anybody' },
  { run: ofNewRelease(hostPaths.abandonedHostPaths), shownTo: 'anybody' },
  { run: hostPaths.hostPathsOfOthers, shownTo: 'may-change' },
  { run: ofNewRelease(hostPaths.routesWithoutHostPaths), shownTo: 'may-change' },
  { run: onlyFor(['apply'], hostPaths.hostPathsOfPools), shownTo: 'anybody' },
  { run: onlyFor(['remove'], dataLoss.volumesOfRemovedApplication), shownTo: 'anybody' },
  { run: dataLoss.filesOutsideVolumes, shownTo: 'anybody' }, // If replicas end or are replaced.
  { run: backups.endedBackups, shownTo: 'anybody' }, // If a release drops a backup or a standby.
  // A rollback must be able to return to the files that its release had.
  { run: ofNewRelease(dataLoss.hiddenVolumes), shownTo: 'anybody', except: ['rollback'] },
  { run: ofRelease(dataLoss.emptyReplacements), shownTo: 'anybody' },
  { run: ofNewRelease(dataLoss.otherProject), shownTo: 'anybody' },
  { run: ofNewRelease(dataLoss.routesWithoutData), shownTo: 'anybody' },
  { run: ofNewRelease(copies.routesToOldData), shownTo: 'anybody' },
  { run: ofRefresh(copies.liveCopy), shownTo: 'anybody' },
  { run: ofRefresh(copies.disposableDisks), shownTo: 'anybody' },
  { run: ofRestore(restores.intactVolumes), shownTo: 'anybody' },
  { run: ofRestore(restores.incompleteSet), shownTo: 'anybody' },
  { run: ofRestore(restores.healthyVolumes), shownTo: 'anybody' },
  { run: ofRestore(restores.newerData), shownTo: 'anybody' },
  { run: onlyFor(['restore', 'copy'], restores.mixedBackups), shownTo: 'anybody' },

  // Can its services run, and reach each other?
  { run: services.missingImages, shownTo: 'anybody' },
  { run: ofRelease(services.lostValues), shownTo: 'may-change' },
  { run: ofNewRelease(services.invalidSchedules), shownTo: 'anybody' },
  { run: ofNewRelease(services.impossibleShadow), shownTo: 'anybody' },
  { run: ofRelease(services.untestedVersions), shownTo: 'anybody' },
  { run: ofRelease(services.ineffectiveSettings), shownTo: 'anybody' },
  { run: onlyFor(['new release', 'first start', 'remove'], network.sharedNetworks), shownTo: 'anybody' },
  { run: ofRelease(network.impossibleTakeover), shownTo: 'anybody' },
  { run: network.takenHostsAndNames, shownTo: 'anybody' },
  // The way back to a release that has served stays open while a tunnel is down.
  { run: network.missingTunnels, shownTo: 'anybody', except: ['rollback'] },
  { run: ofNewRelease(network.lockedOutTokens), shownTo: 'anybody' },
  { run: ofNewRelease(network.newNetworks), shownTo: 'anybody' },

  // Is there room?
  { run: onlyFor(['new release', 'new scale'], space.replicaLimits), shownTo: 'anybody' },
  // A stopped service keeps its share of the quota, so a start needs none.
  { run: onlyFor(['new release', 'new scale', 'env', 'run', 'refresh'], space.quotaOfToken), shownTo: 'anybody' },
  // These orders repeat a release that has fitted before, and are needed to repair or rescue a full node.
  { run: space.freeDisk, shownTo: 'may-change', except: ['rollback', 'restart', 'env'] },
  { run: space.statedMemory, shownTo: 'may-change', except: ['rollback'] },
  { run: ofNewRelease(space.releaseLimits), shownTo: 'anybody' },
  { run: ofVariables(space.variableLimits), shownTo: 'may-change' },

  // Who gets in afterwards?
  { run: onlyFor(['new release', 'first start'], access.volumesChangingHands), shownTo: 'admin' },
  { run: ofRelease(access.routeRules), shownTo: 'accepted' },
  { run: ofNewRelease(access.invalidUsers), shownTo: 'anybody' },
  { run: onlyFor(['apply'], access.networksWithHostBits), shownTo: 'may-change' }, // Other orders repeat stored lists.
  // These orders repeat stored hashes, which keep working.
  { run: ofRelease(access.costlyHashes), shownTo: 'may-change', except: ['rollback', 'restart', 'copy'] },
  { run: ofRestore(access.backupWithOtherRights), shownTo: 'anybody' },
  { run: ofRestore(owners.keptDisksWithOtherRights), shownTo: 'may-change' },
  { run: ofRelease(owners.readersOfNewCopy), shownTo: 'may-change' },
  { run: ofRefresh(owners.readersOfRefreshedCopy), shownTo: 'may-change' },
  { run: ofRefresh(copies.reachOfData), shownTo: 'anybody' },
  { run: ofNewRelease(copies.widerReachOfData), shownTo: 'accepted' },
  { run: ofRefresh(copies.sourceWithOtherRights), shownTo: 'anybody' },

  // Does a secret get into the log?
  { run: onlyFor(['apply'], ofNewRelease(secrets.secretsInSpecs)), shownTo: 'anybody' }, // Others repeat stored specs.
  { run: ofRun(secrets.secretsInArguments), shownTo: 'anybody' },

  // What stops serving?
  { run: interruptions.abortedRollout, shownTo: 'anybody' }, // If `scale` takes away a service that is on trial.
  { run: onlyFor(['new release', 'promote'], interruptions.replacedReplicas), shownTo: 'anybody' },
  { run: interruptions.stoppedDependencies, shownTo: 'anybody' }, // If a service loses its last replica.
  { run: onlyFor(['stop'], interruptions.endedJobs), shownTo: 'anybody' },
  { run: ofNewRelease(interruptions.removedServices), shownTo: 'anybody' },
  { run: ofRelease(interruptions.abandonedHosts), shownTo: 'anybody' },
  { run: ofNewRelease(interruptions.endedEarlyStarts), shownTo: 'anybody' },

  // What else is worth knowing? Advice about a file is of no use for a copy, which has none.
  { run: ofRelease(notes.aboutTerms), shownTo: 'anybody', except: ['copy'] },
  { run: ofRelease(notes.aboutSchedules), shownTo: 'anybody', except: ['copy'] },
  { run: ofRelease(notes.aboutServices), shownTo: 'anybody', except: ['copy'] },
  { run: ofNewRelease(notes.aboutNewVolumes), shownTo: 'anybody', except: ['copy'] },
  { run: ofRelease(copies.isolation), shownTo: 'anybody' },
  { run: notes.aboutFewerReplicas, shownTo: 'anybody' }, // If a number of replicas falls.
  { run: onlyFor(['remove'], notes.aboutLeftovers), shownTo: 'anybody' },
  { run: ofRestore(restores.untouchedParts), shownTo: 'anybody' },
  { run: ofRefresh(copies.keptParts), shownTo: 'anybody' }
]
