/** `hivemind volume`: makes volumes, lets them grow, shows and removes them. */
import { APPLICATION_TAG, applicationName, hasDisks } from '@hivemind/contracts'
import { coversApp, defineAsk, didYouMean, notFound, type ResourceRow, steadyNow } from '@hivemind/role'
import * as z from 'zod'
import { isProtected, isStandby, isVolume, VM_KIND, type Vm, type Volume } from '../../../shared/vm.ts'
import { resourceNameOf, SIZE_DEFAULT_MIB, sizeOf, volumeDefinition, volumeName } from '../../../shared/volume.ts'
import { expectOpen, tagsByAdmin } from '../../checks/admin-only.ts'
import { applicationProblem } from '../../checks/applications.ts'
import { resourceProblem } from '../../checks/resources.ts'
import { expectUnused } from '../../checks/volumes.ts'
import { containersOf } from '../../cluster/groups.ts'
import { allKept } from '../../cluster/kept-disks.ts'
import { expectVm, volumeResource } from '../../cluster/lookup.ts'
import { lastFact, withRealSize } from '../../cluster/nodes.ts'
import { guestState, stateWithoutHolder } from '../../guests/state.ts'
import { undefine } from '../../kept/removal.ts'
import { sizeText } from '../../scheduler/scoring.ts'
import { standbyStatus, standbyText } from '../../standbys/status.ts'
import type { PlacementAskContext, PlacementView } from '../../view.ts'
import { type Asks, type Commands, refuse, WRITE_ONE } from '../asks.ts'
import { backupOption, parseMiB, roundingNotes, standbyOption, withBackup, withStandby } from '../definition-options.ts'
import { backupStatuses } from './backup-status.ts'

const name = volumeName.describe('Name of the volume.')
const NEW = { id: '', kind: VM_KIND, tags: {}, parent: '', keys: [], version: 1 }

const volumesIn = ({ vms }: PlacementView): readonly Volume[] =>
  [...vms.values()].filter(isVolume).filter(volume => !isStandby(volume))

export function findVolume(name: string, view: PlacementView): Volume {
  const found = volumeResource(name, view)
  if (found?.type === 'volume') return found
  const hint =
    didYouMean(
      name,
      volumesIn(view).map(one => one.volumeName)
    ) || '; hivemind volume list shows all'
  throw notFound(`there is no volume "${name}"${hint}`)
}

async function create(
  name: string,
  definition: ResourceRow['definition'],
  context: PlacementAskContext
): Promise<void> {
  refuse(resourceProblem({ ...NEW, name: resourceNameOf(name), definition }, context.view))
  await context.resources.create(VM_KIND, resourceNameOf(name), { definition })
}

/** Make the volumes that a container names for the first time. @returns what to tell the user */
export async function createMissingVolumes(
  { volumes = [], storage }: Vm,
  context: PlacementAskContext
): Promise<readonly string[]> {
  const made: string[] = []
  for (const name of new Set(volumes.map(one => one.name))) {
    if ((await context.resources.find(VM_KIND, resourceNameOf(name))) !== null) continue
    await create(name, volumeDefinition(SIZE_DEFAULT_MIB, storage), context)
    made.push(`the volume ${name} is new, and has ${sizeText(SIZE_DEFAULT_MIB)}`)
    const earlier = allKept(context.view).find(one => one.name === resourceNameOf(name))
    if (earlier !== undefined)
      made.push(`${earlier.host.name} keeps an earlier volume of that name: hivemind volume disks`)
  }
  return made
}

const backupsIn = ({ rows }: PlacementView) => backupStatuses([...rows.values()], steadyNow())

function describeVolume(volume: Volume, { view, isHolder, caller }: PlacementAskContext, backups = backupsIn(view)) {
  const { state, node, problem } = isHolder ? guestState(volume, view) : stateWithoutHolder(volume, view)
  const usedPercent = lastFact(volume, view)?.usedPercent ?? null
  const sizeMiB = sizeOf(withRealSize(volume, view.hosts))
  const standby = standbyStatus(volume, view, steadyNow())
  const application = volume.tags[APPLICATION_TAG]
  const containers = containersOf(volume, view).filter(({ replica }) => coversApp(caller.scope, replica?.application))
  return {
    name: volume.volumeName,
    state: state !== 'stopped' ? state : hasDisks(volume) ? 'ready' : 'empty',
    node,
    size: sizeText(sizeMiB),
    used: usedPercent === null ? '' : `${usedPercent} %`,
    containers: containers.map(vm => vm.name).sort(),
    problem,
    id: volume.id,
    storage: volume.storage,
    sizeMiB,
    usedPercent,
    ...(volume.grows === true && { grows: true }),
    ...(application !== undefined && { application }),
    ...(volume.backup !== undefined && { backup: volume.backup }),
    ...(backups.get(volume.volumeName) ?? (volume.backup !== undefined && { saved: 'never' })),
    ...(standby !== undefined && { standby, copy: standbyText(standby, steadyNow()) })
  }
}

/**
 * What to tell the user about `--backup` and `--standby`.
 *
 * @throws for the volume of an application, because the deployer would undo the change
 */
function protectionNotes(
  volume: Volume,
  options: Readonly<Record<'backup' | 'standby', string | undefined>>,
  view: PlacementView
): readonly string[] {
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  const [key] = given[0] ?? []
  if (key === undefined) return []
  const app = volume.tags[APPLICATION_TAG]
  if (app !== undefined && containersOf(volume, view).some(({ replica }) => replica?.application === app))
    refuse(`the volume ${volume.volumeName} belongs to the application ${app}; set x-hivemind.${key} in its file`)
  return given.some(([, value]) => value !== 'none') && hasDisks(volume) && !isProtected(volume)
    ? [
        'its node converts it for snapshots as soon as no container uses it; restart any ' +
          'running containers: hivemind vm reboot'
      ]
    : []
}

export const volumeAsks: Asks = {
  'volume-define': defineAsk(
    z.strictObject({
      name,
      size: z.string().max(32).optional().describe('Size, such as 20G; 2G for a new volume.'),
      storage: z.string().min(1).max(63).optional().describe('Storage for the volume; local for a new volume.'),
      backup: backupOption,
      standby: standbyOption,
      app: applicationName.optional().describe('Hand an existing volume over to this application.')
    }),
    async ({ name, size, storage, backup, standby, app }, context) => {
      await context.refresh()
      const sizeMiB = size === undefined ? undefined : parseMiB(size)
      const notes = roundingNotes([size])
      if (app === undefined && volumeResource(name, context.view) === undefined) {
        await create(name, withStandby(withBackup(volumeDefinition(sizeMiB, storage), backup), standby), context)
        return { name, state: 'defined', notes }
      }
      notes.push(...protectionNotes(findVolume(name, context.view), { backup, standby }, context.view))
      let before = 0
      const { version } = await context.resources.change({ id: findVolume(name, context.view).id }, now => {
        before = now.version
        const present = expectVm(now)
        const definition = {
          ...withStandby(withBackup(now.definition, backup), standby),
          ...volumeDefinition(sizeMiB ?? sizeOf(present), storage ?? present.storage)
        }
        const realMiB = sizeOf(withRealSize(present, context.view.hosts))
        const shrinks = sizeOf(definition) !== sizeOf(present) && sizeOf(definition) < realMiB
        if (hasDisks(present) && (shrinks || definition.storage !== present.storage))
          refuse(`the volume ${name} has ${sizeText(realMiB)} in the storage ${present.storage}, and can only grow`)
        refuse(resourceProblem({ ...now, definition }, context.view))
        if (!context.caller.isAdmin) refuse(applicationProblem({ ...now, definition }, context.view))
        expectOpen([now], context)
        if (app === undefined) return { definition }
        const tags = { ...now.tags, [APPLICATION_TAG]: app }
        return { definition, tags: tagsByAdmin({ ...now, tags }, true, context.view) }
      })
      return { name, state: version === before ? 'unchanged' : 'changed', notes }
    },
    { ...WRITE_ONE, stricter: { needs: 'admin', about: 'with --app', when: input => 'app' in input } }
  ),
  'volume-list': defineAsk(
    z.strictObject({}),
    (_, context) => {
      const backups = backupsIn(context.view)
      return volumesIn(context.view)
        .filter(({ tags }) => coversApp(context.caller.scope, tags[APPLICATION_TAG]))
        .map(one => describeVolume(one, context, backups))
        .sort((one, other) => (one.name < other.name ? -1 : 1))
    },
    { fromLog: true, scoped: { app: null } }
  ),
  'volume-show': defineAsk(
    z.strictObject({ name }),
    ({ name }, context) => describeVolume(findVolume(name, context.view), context),
    { fromLog: true }
  ),
  'volume-remove': defineAsk(
    z.strictObject({ name }),
    async ({ name }, context) => {
      await context.refresh()
      const { view } = context
      const volume = findVolume(name, view)
      expectUnused([volume], view)
      expectOpen([volume], context)
      const [note = ''] = await undefine([volume], context)
      return { name, state: 'removed', note }
    },
    { ...WRITE_ONE, announces: true }
  )
}

export const volumeCommands: Commands = {
  'volume define': {
    notes: 'notes',
    about: 'Create or expand a volume for containers, or change its backup schedule or standby.',
    details:
      'The volume is placed on a node and allocated when its first container starts. It can be expanded while in use.',
    arguments: ['name'],
    columns: ['name', 'state'],
    examples: ['hivemind volume define pgdata --size 20G --backup hourly']
  },
  'volume list': {
    about: 'List volumes with their nodes, disk usage, containers, and the age of their standbys and backups.',
    details: 'SAVED is the last backup. CHECKED is the last integrity check of a part of its repository.',
    columns: ['name', 'state', 'node', 'size', 'used', 'containers', 'copy', 'saved', 'checked', 'problem'],
    examples: ['hivemind volume list']
  },
  'volume show': { about: 'Show a volume.', arguments: ['name'], examples: ['hivemind volume show pgdata'] },
  'volume remove': {
    about: 'Remove an unused volume.',
    details: 'Its content is kept for some days, during which hivemind volume adopt can recover it.',
    arguments: ['name'],
    columns: ['name', 'state', 'note'],
    examples: ['hivemind volume remove pgdata']
  }
}
