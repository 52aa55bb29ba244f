/** The types of problems that the role reports. Pure. */
import { SCRATCH_ADVICE, volumeAdvice } from '@hivemind/contracts'
import { type CommandWords, defineProblem, hivemind, problemFactory, type Step, step } from '@hivemind/role'
import { someOf } from './lists.ts'

interface OfApp {
  readonly app: string
}
interface OfService extends OfApp {
  readonly service: string
}
interface OfRelease extends OfApp {
  readonly release: number
  readonly serving: number
  readonly reason: string
}
interface OfRun extends OfService {
  readonly number: number
  readonly note: string
}

/** The way back for lost volumes, which commands advise too. */
type Recovery = readonly Step[] | undefined

/** Why a replica does not work, as far as that decides the remedy. */
export type ReplicaObstacle =
  | { readonly type: 'program' | 'no-node' }
  | { readonly type: 'absent-node'; readonly node: string; readonly recovery: Recovery }
  | { readonly type: 'lost-volumes'; readonly recovery: readonly Step[] }
  | UnfitNode
  | AbsentHome

/** A replica waits for the node on which it writes to host paths. */
interface AbsentHome {
  readonly type: 'home'
  readonly node: string
  readonly paths: readonly string[]
  readonly state: 'silent' | 'left' | 'drained' | 'unfit'
}

/** The node with its volumes cannot run a replica. Another node is of use only if a standby brings the data there. */
interface UnfitNode {
  readonly type: 'unfit-node'
  readonly node: string
  readonly volume: string
  /** That of the node, if the image is for another. */
  readonly architecture: string | undefined
  readonly standbyNode: string | undefined
}

interface MissingReplicas extends OfService {
  readonly passed: number
  readonly wanted: number
  readonly isDown: boolean
  readonly replica: string
  readonly note: string
  /** The unhealthy replica that this one is to replace. */
  readonly replaced: string | undefined
  readonly obstacle: ReplicaObstacle
  /** Whether a refresh has brought the present data, and can be undone. */
  readonly followsRefresh?: boolean
}

interface StalledRemoval extends OfApp {
  readonly phase: 'removing'
  readonly left: { readonly replica: string; readonly node: string | undefined } | undefined
  readonly absentNode: string | undefined
}

interface StalledStart extends OfApp {
  readonly phase: 'starting'
  readonly release: number
  readonly isFirst: boolean
  readonly late: { readonly service: string; readonly note: string } | undefined
  readonly runningJob: string | undefined
  readonly recovery: Recovery
}

/** A volume, a host path or a service's written files that have no backup, by the reason for that. */
export type UnsavedData = { readonly name: string } & (
  | { readonly type: 'unscheduled' | 'default-off' | 'external' | 'host-path' }
  | { readonly type: 'unconverted'; readonly why: string }
  | { readonly type: 'written'; readonly service: string; readonly isFile: boolean }
)

export const problemTypes = {
  'replicas-missing': defineProblem({
    about: ['app'],
    severity: {
      rule: 'critical if no replica works, otherwise warning',
      of: ({ isDown }) => (isDown ? 'critical' : 'warning')
    },
    meaning:
      'A service has been short of working replicas for 30 seconds, or its last replica is failing its health check.',
    advice: 'Read `app logs`. If a volume is lost, promote its standby or restore it.',
    cause: ({ passed, wanted, replaced, replica, note }: MissingReplicas) =>
      `${passed} of ${wanted} replicas work: ` +
      `${replaced === undefined ? '' : `${replaced} fails its health check; `}${replica}: ${note}`,
    remedy: missing => [
      ...(missing.followsRefresh && missing.obstacle.type === 'program'
        ? [step('If its last data refresh is the cause, undo it: ', hivemind`app restore ${missing.app} --undo`, '.')]
        : []),
      ...replicaSteps(missing)
    ]
  }),

  'service-stopped': defineProblem({
    about: ['app'],
    severity: {
      rule: 'critical if it has a route or port and no maintenance page, otherwise info',
      of: ({ isExposed }) => (isExposed ? 'critical' : 'info')
    },
    meaning: 'A service or a scheduled job was stopped with `app stop`.',
    advice: 'Run `app start`.',
    cause: ({ isExposed }: OfService & { isExposed: boolean }) =>
      `it was stopped${isExposed ? ', so its clients get errors' : ''}`,
    remedy: ({ app, service }) => [step('Start it: ', hivemind`app start ${app} ${service}`)]
  }),

  'app-reveals-secret': defineProblem({
    about: ['app'],
    severity: 'warning',
    meaning:
      'The command, entry point, health check or route of a service contains what looks like a secret, which ' +
      '[stays in the log](../how-to/secrets.md#if-a-password-got-into-the-log).',
    advice: 'Change that secret, and pass the new one in a variable.',
    cause: ({ keys }: OfService & { keys: readonly string[] }) =>
      `every viewer can read what looks like a secret in its ${keys.join(' and ')}, and the log cannot be erased`,
    remedy: () => [
      step('Change that secret, and give the Compose file a variable in its place.'),
      step('Set the new value in .env or as a stored variable, and run: ', hivemind`apply`)
    ]
  }),

  'data-unkept': defineProblem({
    about: ['app'],
    severity: 'warning',
    meaning: 'A service with a `pool` has written data [outside volumes](compose.md#data-outside-volumes).',
    advice: 'Store the data in another service, or mark the mount as `scratch`.',
    cause: ({ path }: OfService & { path: string }) =>
      `it has written data to ${path}, which is deleted whenever its pool shrinks or a replica is replaced`,
    remedy: ({ app, service, path }) => [
      step(
        'Copy the files (',
        hivemind`app cp ${app} ${`${service}:${path}`} FOLDER`,
        '), and store such data in another service.'
      ),
      step('If they need not be kept, give the mount "x-hivemind: { scratch: true }".')
    ]
  }),

  'volume-unmounted': defineProblem({
    about: ['app'],
    severity: 'warning',
    meaning:
      'A release failed after its new volume was [filled](compose.md#data-outside-volumes). The service has returned ' +
      'to its earlier files, and what it wrote during that release is only in the volume.',
    advice: 'Apply a file that mounts the volume, or remove the volume.',
    cause: ({ volume, path, release }: OfService & { volume: string; path: string; release: number }) =>
      `it has returned to its earlier files at ${path}; what it wrote there during the failed release ${release} is ` +
      `only in the volume ${volume}`,
    remedy: ({ app, service, volume, path }) => [
      step(
        'Copy the present files (',
        hivemind`app cp ${app} ${`${service}:${path}`} FOLDER`,
        '), and apply a file that mounts the volume again.'
      ),
      step('If its data is not needed: ', hivemind`volume remove ${volume}`)
    ]
  }),

  'dependency-stopped': defineProblem({
    about: ['app'],
    severity: 'critical',
    meaning: 'A service is stopped or scaled to 0, and a service that depends on it is failing.',
    advice: 'Start it or scale it up, or stop its dependents too.',
    cause: ({ dependents, isStopped }: OfService & { dependents: readonly string[]; isStopped: boolean }) =>
      `it is ${isStopped ? 'stopped' : 'scaled to 0 replicas'}, and its dependents fail: ${dependents.join(', ')}`,
    remedy: ({ app, service, isStopped }) =>
      isStopped
        ? [step('Start it: ', hivemind`app start ${app} ${service}`)]
        : [step('Scale it up: ', hivemind`app scale ${app} ${service}=1`)]
  }),

  'dependent-fails': defineProblem({
    about: ['app'],
    severity: 'critical',
    meaning: 'A service has been failing its route test or health check since a dependency was changed or stopped.',
    advice: 'Start or fix the dependency.',
    cause: ({ why }: OfService & { why: string }) => `a service that it depends on was changed or stopped, and ${why}`,
    remedy: ({ app, service }) => [
      step('See whether those services run (', hivemind`app show ${app}`, '),'),
      step('and read: ', hivemind`app logs ${app} ${service}`)
    ]
  }),

  'replica-restarts': defineProblem({
    about: ['app'],
    severity: { rule: 'warning, or info once healthy for a minute', of: ({ isOver }) => (isOver ? 'info' : 'warning') },
    meaning:
      'A replica was restarted more than once for failing its health check, without staying ' +
      'healthy for ten minutes in between.',
    advice: 'Fix the service or its health check.',
    cause: ({ replica, restarts }: OfService & { replica: string; restarts: number; isOver: boolean }) =>
      `${replica} was restarted ${restarts} times, because it kept failing its health check`,
    remedy: ({ app, service }) => [
      step('Read its output (', hivemind`app logs ${app} ${service}`, '), and correct the service or its health check.')
    ]
  }),

  'job-failed': defineProblem({
    about: ['app'],
    severity: 'warning',
    meaning: 'A run of a scheduled job has failed.',
    advice: 'Read its output, then run `app trigger`.',
    cause: ({ number, note }: OfRun & { replica: string }) => `run ${number} has failed: ${note}`,
    remedy: ({ app, service, replica }) => [
      step('Read its output (', hivemind`app logs ${app} --replica ${replica}`, '),'),
      runAgain(app, service)
    ]
  }),

  'job-missed': defineProblem({
    about: ['app'],
    severity: 'warning',
    meaning: 'A scheduled run was missed.',
    advice: 'Read `app runs`, then run `app trigger`.',
    cause: ({ number, at, note }: OfRun & { at: number }) =>
      `run ${number} of ${new Date(at).toISOString()} was missed: ${note}`,
    remedy: ({ app, service }) => [
      step('See what blocked it (', hivemind`app runs ${app} ${service}`, '),'),
      runAgain(app, service)
    ]
  }),

  'release-failed': defineProblem({
    about: ['app'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'The newest release has failed.',
    advice: 'Read `app logs`, correct the release, and apply it again.',
    cause: (failure: OfRelease & OfService & { hasRunJob: boolean; hasOutput: boolean; recovery: Recovery }) => {
      const { release, serving, service, reason, hasRunJob } = failure
      const state = serving === 0 ? 'has failed' : `has failed, and ${serving} serves`
      const caution = hasRunJob ? '; a job had begun, so the data may have changed' : ''
      return `release ${release} ${state}: ${service}: ${reason}${caution}`
    },
    remedy: ({ app, service, hasOutput, recovery }) => {
      if (recovery !== undefined) return thenApply(recovery)
      if (!hasOutput) return [step('Correct it, and run: ', hivemind`apply`)]
      const output = hivemind`app logs ${app} ${service}`
      return [step('Correct it (its output: ', output, '),'), step('and run: ', hivemind`apply`)]
    }
  }),

  'release-stopped': defineProblem({
    about: ['app'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'A shadow test has blocked the release.',
    advice: 'Read `app show`, correct the release, and apply it again.',
    cause: ({ release, serving, reason }: OfRelease) =>
      `release ${release} was stopped by its shadow, and ${serving} serves: ${reason}`,
    remedy: ({ app }) => [
      step('See why (', hivemind`app show ${app}`, '),'),
      step('correct it, and run: ', hivemind`apply`)
    ]
  }),

  'snapshot-dropped': defineProblem({
    about: ['app'],
    severity: 'warning',
    impact: 'aside',
    meaning:
      'The [snapshot before a release](../how-to/restores.md#snapshots-before-releases) was lost before its upload. ' +
      'The next regular backup clears the problem.',
    advice: 'Check the data, and run `app backup`. Enlarge the volume if it lacked space.',
    cause: ({ release, reason }: Omit<OfRelease, 'serving'>) =>
      `the snapshot before release ${release} was dropped before its upload: ${reason}`,
    remedy: ({ app }) => [
      step(
        'Only earlier backups can undo that release. If the data is correct, back it up: ',
        hivemind`app backup ${app}`
      )
    ]
  }),

  'data-not-backed-up': defineProblem({
    about: ['app'],
    severity: 'warning',
    impact: 'aside',
    meaning:
      'The cluster has a backup repository, but no backup covers a volume, a writable host path, or ' +
      '[data outside volumes](compose.md#data-outside-volumes).',
    advice: 'Give the volume a schedule, or [say that it needs none](../how-to/backups.md#choose-what-is-backed-up).',
    cause: ({ unsaved }: { unsaved: readonly UnsavedData[] }) => `no backup covers ${someOf(unsaved.map(unsavedText))}`,
    remedy: ({ unsaved }) =>
      [...Map.groupBy(unsaved, ({ type }) => type).values()].flatMap(([first]) => (first ? unsavedSteps(first) : []))
  }),

  'rollout-stalls': defineProblem({
    about: ['app'],
    severity: 'warning',
    meaning: 'Services have been starting for 30 minutes, or a removal has taken two minutes.',
    advice: 'Read `app show`. Stop a hung job with `app stop`, or run `app rollback`.',
    cause: (stall: StalledRemoval | StalledStart) =>
      stall.phase === 'removing'
        ? `it is not removed yet${stall.left ? `: ${stall.left.replica} on ${stall.left.node} has not stopped` : ''}`
        : `release ${stall.release} is stuck${stall.late ? `: ${stall.late.service}: ${stall.late.note}` : ''}`,
    remedy: stall => (stall.phase === 'removing' ? removalSteps(stall.app, stall.absentNode) : startSteps(stall))
  }),

  'app-unreadable': defineProblem({
    about: ['app'],
    severity: 'critical',
    meaning: 'A resource of the application is missing or invalid. Its replicas are left alone.',
    advice: 'Apply it again.',
    cause: ({ app }: OfApp) => `a resource of ${app} is missing or invalid, so its replicas are left as they are`,
    remedy: () => [step('Apply it again: ', hivemind`apply`)]
  }),

  'owner-unconfirmed': defineProblem({
    about: ['vm', 'network'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'A volume or network has the tag of an admin-only application, but an operator may have prepared it.',
    advice:
      'Remove it, or check it and ' +
      '[hand it over](../how-to/applications.md#what-an-admin-only-application-adopts).',
    cause: ({ name, app }: OfApp & { name: string; handOver: CommandWords }) =>
      `${name} has the tag of the admin-only application ${app}, but an operator may have prepared it`,
    remedy: ({ handOver }) => [step('Remove it, or check it and hand it over: ', handOver)]
  }),

  'guest-unconfirmed': defineProblem({
    about: ['vm'],
    severity: 'warning',
    impact: 'aside',
    adminOnly: true,
    meaning: "A guest uses a volume or network of an admin-only application without an admin's confirmation.",
    advice: 'Remove the guest, or check it and give it the tag `hivemind-admin-only=true`.',
    cause: ({ guest, part, app }: OfApp & { guest: string; part: string; admit: CommandWords }) =>
      `${guest} uses ${part} of the admin-only application ${app} without an admin's confirmation`,
    remedy: ({ admit }) => [step('Remove the guest, or check all its volumes and networks, and confirm them: ', admit)]
  }),

  'app-write-refused': defineProblem({
    about: ['app'],
    severity: 'warning',
    meaning: 'The cluster log rejects a write, for example because a name is taken.',
    advice: 'Remove or rename the conflicting resource.',
    cause: (refusal: string) => refusal,
    remedy: () => [step('Remove or rename the conflicting resource. The write is retried automatically.')]
  })
}

export const problem = problemFactory(problemTypes)

const runAgain = (app: string, service: string): Step =>
  step('then run it again: ', hivemind`app trigger ${app} ${service}`)

const thenApply = (recovery: readonly Step[]): readonly Step[] => [
  ...recovery.slice(0, -1),
  ...recovery.slice(-1).map(last => ({ ...last, text: last.text.replace(/\.?$/, '.') })),
  step('Then run: ', hivemind`apply`)
]

export function removalSteps(app: string, absentNode: string | undefined): readonly Step[] {
  if (absentNode === undefined) return [step('See what is left: ', hivemind`app show ${app}`)]
  return [
    step('Bring that node back.'),
    step('If it is lost for good: ', hivemind`node remove ${absentNode} --force --reason TEXT`)
  ]
}

/** A rollback does not always help: a first release has nothing to go back to, and a hanging job would run on. */
function startSteps({ app, isFirst, runningJob, recovery }: StalledStart): readonly Step[] {
  if (recovery !== undefined) return thenApply(recovery)
  const next =
    runningJob !== undefined
      ? step('If its job hangs, end it: ', hivemind`app stop ${app} ${runningJob}`)
      : isFirst
        ? step('Correct it, and run: ', hivemind`apply`)
        : step('To go back: ', hivemind`app rollback ${app}`)
  return [step('See why (', hivemind`app show ${app}`, ').'), next]
}

function replicaSteps({ app, service, obstacle }: MissingReplicas): readonly Step[] {
  const show = step('See what it waits for: ', hivemind`app show ${app}`)
  switch (obstacle.type) {
    case 'program':
      return [
        step('Read its output (', hivemind`app logs ${app} ${service}`, '),'),
        step('then try: ', hivemind`app restart ${app} ${service}`)
      ]
    case 'no-node':
      return [step('Add a node that can run it, or make room on one.'), show]
    case 'absent-node':
      return [step(`Its volumes are on ${obstacle.node}.`), ...(obstacle.recovery ?? [step('Bring that node back.')])]
    case 'lost-volumes':
      return obstacle.recovery
    case 'unfit-node':
      return unfitNodeSteps(obstacle, show)
    case 'home':
      return [
        step(`It writes to ${obstacle.paths.join(', ')} on ${obstacle.node}.`),
        ...homeSteps(app, service, obstacle)
      ]
  }
}

function homeSteps(app: string, service: string, { node, state }: AbsentHome): readonly Step[] {
  switch (state) {
    case 'silent':
      return removalSteps(app, node)
    case 'left':
      return [
        step('That node has left the cluster. Put a copy of the files on another node, and apply a constraint for it.'),
        step('To start without the files, accept that loss in: ', hivemind`app restart ${app} ${service}`)
      ]
    case 'drained':
      return [step('Cancel the drain of that node: ', hivemind`node drain ${node} --undo`)]
    case 'unfit':
      return [step('Give that node the capacity and the tags that it needs: ', hivemind`app show ${app}`)]
  }
}

function unfitNodeSteps({ node, volume, architecture, standbyNode }: UnfitNode, show: Step): readonly Step[] {
  const correction =
    architecture === undefined
      ? 'Give that node the capacity and the tags that it needs'
      : `Apply it with "platform: linux/${architecture}" to match that node's CPU architecture`
  const first = `Its volumes are on ${node}. ${correction}`
  if (standbyNode === undefined) return [step(`${first}.`), show]
  return [
    step(`${first},`),
    step(`or move them to ${standbyNode} without data loss: `, hivemind`volume promote ${volume}`)
  ]
}

function unsavedText(gap: UnsavedData): string {
  if (gap.type === 'written') return `what ${gap.service} has written to ${gap.name}`
  return `the ${gap.type === 'host-path' ? 'host path' : 'volume'} ${gap.name}${'why' in gap ? ` (${gap.why})` : ''}`
}

function unsavedSteps(gap: UnsavedData): readonly Step[] {
  const { name } = gap
  const entry = (schedule: string): string => `"${name}: { x-hivemind: { backup: ${schedule} } }"`
  const declineVolume = `If it needs no backup, write ${entry('none')} under "volumes" at the top of the file.`
  const declineMount = 'If it needs no backup, give its mount "x-hivemind: { backup: none }".'
  switch (gap.type) {
    case 'written':
      return [
        step(gap.isFile ? `Keep the file ${name} in a folder with a volume.` : volumeAdvice(gap.service, name)),
        step(SCRATCH_ADVICE)
      ]
    case 'unscheduled':
      return [step(`Write ${entry('daily')} under "volumes" at the top of the file, or "none" if it needs no backup.`)]
    case 'default-off':
      return [
        step('Back up such volumes daily: ', hivemind`role update hivemind-deployer --set dailyBackups=true`, '.'),
        step(declineVolume)
      ]
    case 'unconverted':
      return [step(`${name} gets daily backups once that cause is gone.`), step(declineVolume)]
    case 'external':
      return [step('Give it a schedule: ', hivemind`volume define ${name} --backup daily`, '.'), step(declineMount)]
    case 'host-path':
      return [step(`Move the data of ${name} into a volume.`), step(declineMount)]
  }
}
