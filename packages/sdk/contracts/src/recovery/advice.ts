/**
 * How to get the data of volumes back, given what exists of it (`data-sources.ts`). Problems, `apply`, `app restore`
 * and `volume restore` all print this advice, so they cannot send a user to each other. It does not depend on the
 * state of an application, and neither do the commands that it names. Pure.
 */
import { type CommandWords, hivemind, remedyText, type Step, step } from '@hivemind/base'
import type { BackupCopy, DataSources, KeptDisk, StandbyCopy, VolumeIdentifier } from './data-sources.ts'

export interface RecoveryAdvice {
  /** A clause that says where the data was. */
  readonly cause: string
  /** Their commands are to be typed in this order. */
  readonly steps: readonly Step[]
  /** The text of the steps. */
  readonly remedy: string
}

type Way = { readonly volume: DataSources } & (
  | { readonly by: 'adopt' | 'undo'; readonly disk: KeptDisk }
  | { readonly by: 'promote'; readonly standby: StandbyCopy }
  | { readonly by: 'restore'; readonly backup: BackupCopy }
  | { readonly by: 'empty' }
)

const keyOf = ({ name, app }: VolumeIdentifier): string => (app === undefined ? name : name.slice(`${app}_`.length))
const capitalize = (steps: readonly Step[]): readonly Step[] =>
  steps.map((one, index) => (index > 0 ? one : { ...one, text: one.text.charAt(0).toUpperCase() + one.text.slice(1) }))

/** Make steps part of a longer sentence, with a text before the first one and a text after the last one. */
export const encloseSteps = (before: string, steps: readonly Step[], after = ''): readonly Step[] =>
  steps.map((one, index) => ({
    ...one,
    text: (index === 0 ? before : '') + one.text + (index === steps.length - 1 ? after : '')
  }))

export const needsRecovery = ({ disk }: DataSources): boolean => disk.state !== 'intact' && disk.state !== 'blank'

export const hasOtherSource = ({ kept, standby, backup }: DataSources): boolean =>
  kept.length > 0 || standby !== undefined || backup !== undefined

/** @param volumes - of one application, or all of none. Without `--volume`, its others would go back too. */
export function restoreCommand(
  volumes: readonly VolumeIdentifier[],
  empty: readonly VolumeIdentifier[] = []
): CommandWords {
  const app = volumes[0]?.app
  const keys = volumes.map(keyOf)
  return app === undefined
    ? hivemind`volume restore ${keys} --empty ${empty.map(keyOf)}`
    : hivemind`app restore ${app} --volume ${keys.join()} --empty ${empty.map(keyOf)}`
}

export function cancelRestoreCommand(volumes: readonly VolumeIdentifier[]): CommandWords {
  const app = volumes[0]?.app
  const keys = volumes.map(keyOf)
  return app === undefined
    ? hivemind`volume restore ${keys} --cancel`
    : hivemind`app restore ${app} --volume ${keys.join()} --cancel`
}

function undoRestoreCommand(volumes: readonly VolumeIdentifier[]): CommandWords {
  const app = volumes[0]?.app
  const keys = volumes.map(keyOf)
  return app === undefined
    ? hivemind`volume restore ${keys} --undo`
    : hivemind`app restore ${app} --volume ${keys.join()} --undo`
}

/**
 * @param afterForce - if the containers cannot run beside the standby, how to go on from there
 * @returns undefined if all these volumes can be used as they are
 */
export function recoveryAdvice(
  volumes: readonly DataSources[],
  afterForce?: readonly Step[]
): RecoveryAdvice | undefined {
  const needy = volumes.filter(needsRecovery)
  if (needy.length === 0) return undefined
  const causes = [...Map.groupBy(needy, one => whereaboutsOf(one, 'is'))].map(([, same]) => {
    const [noun, verb] = same.length === 1 ? ['volume', 'is'] : ['volumes', 'are']
    return `the ${noun} ${same.map(({ name }) => name).join(', ')} ${whereaboutsOf(same[0] as DataSources, verb)}`
  })
  const steps = remedyFor(needy, afterForce)
  return { cause: causes.join(', and '), steps, remedy: remedyText(steps) }
}

/** For a text that has no cause of its own beside it. */
export const adviceText = ({ cause, remedy }: RecoveryAdvice): string => `${cause}. ${remedy}`

function whereaboutsOf({ disk }: DataSources, verb: string): string {
  switch (disk.state) {
    case 'unreachable':
      return `${verb} on ${disk.node}, which is unreachable`
    case 'missing':
      return `${verb} without a usable disk on ${disk.node}`
    case 'lost':
      return `${verb} on a node that has left`
    default:
      return `${verb} gone`
  }
}

function remedyFor(volumes: readonly DataSources[], afterForce: readonly Step[] | undefined): readonly Step[] {
  if (volumes.some(({ replacement }) => replacement === 'underway'))
    return [step('Wait for the restore or promotion that is underway.')]
  if (volumes.some(({ disk, standby }) => disk.state === 'removed' && standby?.node.reachable === true))
    return [step('Wait about a minute for the standby to be listed as a kept disk.')]
  const ways = volumes.map(volume => bestWay(volume, volumes))
  // A node that is only unreachable still has the data, so it is too early to begin without it.
  const [onlyKeeper] = ways.flatMap(({ by, volume }) => (by === 'empty' ? absentKeepersOf(volume) : []))
  if (onlyKeeper !== undefined) {
    return [
      step(`Bring ${onlyKeeper} back, because it has data without a backup.`),
      step('If it is lost for good, remove it from the cluster.')
    ]
  }
  const absent = [...new Set(volumes.flatMap(absentKeepersOf))]
  // A promotion is refused while the containers cannot run beside the standby.
  const [drained] = ways.flatMap(way => (way.by === 'promote' && way.standby.node.isDraining ? way.standby.node : []))
  const steps =
    drained === undefined
      ? [...Map.groupBy(ways, commandKeyOf).values()].flatMap((same, index, { length }) =>
          encloseSteps(index > 0 ? 'then ' : '', stepsOf(same as [Way], afterForce), index < length - 1 ? ';' : '')
        )
      : [
          step(
            `end the drain of ${drained.name}, so that its standby can be promoted: `,
            hivemind`node drain ${drained.name} --undo`
          )
        ]
  return absent.length === 0 ? capitalize(steps) : encloseSteps(`Bring ${absent.join(' or ')} back, or `, steps)
}

/** The unreachable nodes that may have newer data than anything that can be used now. */
function absentKeepersOf(volume: DataSources): readonly string[] {
  const { disk, kept, standby } = volume
  const copies = [
    ...kept.filter(one => one.returnsBy === 'adopt'),
    ...(standby && prefersStandby(volume) ? [standby] : [])
  ]
  const others = copies.flatMap(({ node }) => (node.reachable ? [] : node.name))
  return disk.state === 'unreachable' ? [disk.node, ...others] : others
}

const prefersStandby = ({ standby, backup }: DataSources): boolean => (standby?.at ?? Infinity) >= (backup?.at ?? 0)

/**
 * A kept disk comes first: a restore would take its name, while an adoption replaces nothing. Then comes the newer of
 * standby and backup, and at last the disk that somebody has replaced on purpose.
 */
function bestWay(volume: DataSources, all: readonly DataSources[]): Way {
  const { kept, standby, backup } = volume
  const [own, replaced] = ['adopt', 'undo'].map(by => kept.find(one => one.returnsBy === by && one.node.reachable))
  if (own !== undefined) return { volume, by: 'adopt', disk: own }
  if (standby?.node.reachable === true && all.some(one => one.standby?.group === standby.group && prefersStandby(one)))
    return { volume, by: 'promote', standby }
  if (backup !== undefined) return { volume, by: 'restore', backup }
  return replaced === undefined ? { volume, by: 'empty' } : { volume, by: 'undo', disk: replaced }
}

/** Ways with the same key share a command. A container cannot go on with only some of its volumes restored. */
function commandKeyOf(way: Way): string {
  switch (way.by) {
    case 'adopt':
      return `adopt ${way.disk.wasStandby ? way.disk.id : way.disk.node.id}`
    case 'promote':
      return `promote ${way.standby.group}`
    case 'undo':
      return `undo ${way.volume.app}`
    default:
      return `restore ${way.volume.app}`
  }
}

function stepsOf(ways: readonly [Way, ...Way[]], afterForce: readonly Step[] | undefined): readonly Step[] {
  const [first] = ways
  const volumes = ways.map(({ volume }) => volume)
  switch (first.by) {
    case 'adopt':
      return adoptionSteps(
        first.volume,
        first.disk,
        ways.flatMap(way => ('disk' in way ? way.disk.id : []))
      )
    case 'undo':
      return [step('lose all changes since the last restore or promotion: ', undoRestoreCommand(volumes))]
    case 'promote': {
      const newer = volumes.filter(one => !prefersStandby(one)).map(({ name }) => name)
      const note = newer.length === 0 ? '' : ` (the backup of ${newer.join(', ')} is newer)`
      const steps = promotionSteps(first.volume, volumes, afterForce)
      return encloseSteps(`lose the data written after ${first.standby.atText}${note}: `, steps)
    }
    default:
      return [restoreStep(ways)]
  }
}

/** A promotion is refused during a restore. Without `--force`, it waits for a transfer from a node that answers. */
function promotionSteps(
  { name, disk }: DataSources,
  group: readonly DataSources[],
  afterForce?: readonly Step[]
): readonly Step[] {
  const stuck = group.filter(({ replacement }) => replacement === 'stuck')
  const forced = hivemind`volume promote ${name} --force`
  const steps =
    afterForce === undefined
      ? [step('', disk.state === 'missing' ? forced : hivemind`volume promote ${name}`)]
      : [step('', forced, '.'), ...afterForce]
  return stuck.length === 0 ? steps : [step('', cancelRestoreCommand(stuck)), ...encloseSteps('and ', steps)]
}

/** A standby has another name than its volume, and no tags. */
function adoptionSteps(
  { name, app, backup, kept }: DataSources,
  disk: KeptDisk,
  ids: readonly string[]
): readonly Step[] {
  const others = [
    ...(backup ? [`the backup of ${backup.atText}`] : []),
    ...(kept.length > 1 ? ['other kept disks'] : [])
  ]
  const doubt = others.length === 0 ? '' : `, which may be newer or older than ${others.join(' and ')}`
  const purpose = `let an admin use the data that ${disk.node.name} keeps${doubt}: `
  if (!disk.wasStandby) return [step(purpose, hivemind`volume adopt ${ids} --node ${disk.node.name}`)]
  const adoption = step(purpose, hivemind`volume adopt ${ids} --node ${disk.node.name} --as ${name}`)
  return app === undefined ? [adoption] : [adoption, step('and ', hivemind`volume define ${name} --app ${app}`)]
}

function restoreStep(ways: readonly Way[]): Step {
  const [oldest] = ways.flatMap(way => (way.by === 'restore' ? way.backup : [])).sort((one, other) => one.at - other.at)
  const empty = ways.flatMap(({ by, volume }) => (by === 'empty' ? volume : []))
  const names = empty.map(({ name }) => name).join(', ')
  const except = empty.some(({ kept }) => kept.length > 0) ? ' except for earlier copies (hivemind volume disks)' : ''
  const losses = [
    ...(oldest === undefined ? [] : [`lose the data written after ${oldest.atText}`]),
    ...(empty.length === 0 ? [] : [`start over without the data of ${names}, which is lost${except}`])
  ]
  return step(
    `${losses.join(', and ')}: `,
    restoreCommand(
      ways.map(({ volume }) => volume),
      empty
    )
  )
}

/**
 * What a restore has to say before it passes over data that is newer than its own, or may be.
 *
 * @param at - the time of the backup that it takes; undefined if the volume begins empty
 * @param isInUse - whether the user sees the present data at work, and so means to replace an intact disk
 */
export function newerDataWarnings(volume: DataSources, at: number | undefined, isInUse = false): readonly string[] {
  const { name, disk, kept, standby, backup } = volume
  const own = kept.find(({ returnsBy }) => returnsBy === 'adopt')
  const hasNewerStandby = needsRecovery(volume) && standby !== undefined && (standby.at ?? Infinity) > (at ?? 0)
  const promotion =
    standby?.node.reachable === true && disk.state !== 'removed'
      ? `; to use that instead: ${remedyText(promotionSteps(volume, [volume]))}`
      : ''
  return [
    ((disk.state === 'intact' && !isInUse) || disk.state === 'unreachable') &&
      `this replaces the newer data of ${name} on ${disk.node}, which stays there as a kept disk`,
    own !== undefined && `${own.node.name} keeps a disk of ${name} that may have newer data: hivemind volume disks`,
    hasNewerStandby &&
      `the standby of ${name} on ${standby.node.name} has newer data, up to ${standby.atText}${promotion}`,
    backup !== undefined && backup.at > (at ?? 0) && `the last backup of ${name} has newer data, up to ${backup.atText}`
  ].filter(warning => warning !== false)
}
