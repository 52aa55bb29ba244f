/** Commands that define guests, and remove their definitions. */

import { hasDisks, lifeOf, vmKeys } from '@hivemind/contracts'
import { defineAsk, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { restoreVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import { adminOnlyProblem, expectOpen, tagsByAdmin } from '../checks/admin-only.ts'
import { applicationProblem, tagsProblem } from '../checks/applications.ts'
import { resourceProblem } from '../checks/resources.ts'
import { expectUnused, unprotectedPaths } from '../checks/volumes.ts'
import { expectVm, findVms, guestName, guestNames } from '../cluster/lookup.ts'
import { expectNoReplica } from '../cluster/replicas.ts'
import { expectStopped } from '../guests/state.ts'
import { undefine } from '../kept/removal.ts'
import { secretLosses } from '../losses/secrets.ts'
import type { PlacementAskContext, PlacementView } from '../view.ts'
import { type Asks, type Commands, refuse, WRITE_GUESTS, WRITE_ONE } from './asks.ts'
import {
  appliesAtOnce,
  backupOption,
  type DefinitionOptions,
  definitionOptionStyles,
  definitionOptions,
  describeRemoved,
  needsAdmin,
  readOptions,
  roundingNotes,
  runOptions,
  tagsOf,
  withBackup,
  withRunOptions
} from './definition-options.ts'
import { createMissingVolumes } from './disks/volumes.ts'

const NEW = { id: '', kind: VM_KIND, parent: '', keys: [], version: 1 }

/**
 * @returns the tags to write
 * @throws when the guest is invalid, or cannot have its image, its networks, its addresses or its storage
 */
function admitGuest(
  draft: ResourceRow,
  options: DefinitionOptions,
  { view, caller }: PlacementAskContext
): ResourceRow['tags'] {
  const row = { ...draft, tags: tagsOf(options) ?? draft.tags }
  refuse(resourceProblem(row, view))
  if (caller.isAdmin) return tagsByAdmin(row, options.tags !== undefined, view)
  refuse(applicationProblem(row, view) ?? tagsProblem(row, view) ?? adminOnlyProblem(row, view))
  return row.tags
}

/** Make the volumes that the options name. @returns what to tell the user about volumes */
const volumeNotes = async (
  vm: Vm,
  { volume, image }: DefinitionOptions,
  context: PlacementAskContext
): Promise<string[]> => [
  ...(volume === undefined ? [] : await createMissingVolumes(vm, context)),
  ...(volume === undefined && image === undefined ? [] : unprotectedPaths(vm, context.view))
]

function sizeNotes(options: DefinitionOptions & { readonly shmSize?: string | undefined }): string[] {
  const dataSizes = (options['data-disk'] ?? []).map(text => text.split('=')[1]).filter(size => size !== 'none')
  return roundingNotes([options.memory, options.disk, options.shmSize, ...dataSizes])
}

/**
 * Tell the user when a change takes effect.
 *
 * @param image - the value of `--image`, if it was given
 */
function delayedEffectNote(row: ResourceRow, image: string | undefined, { images }: PlacementView): string {
  const { name, definition } = row
  const isDisk = images.some(one => one.name === image && one.format !== 'kernel')
  if (isDisk && hasDisks(lifeOf(row)) && definition['image'] !== image)
    return `its disks stay; ${image} is used after: hivemind vm provision ${name} --name ${name}`
  return definition['wanted'] === 'running' ? 'it is running; the change applies at its next start' : ''
}

export const definitionAsks: Asks = {
  'vm-define': defineAsk(
    z.strictObject({
      name: guestName.describe('Name of the guest.'),
      ...definitionOptions,
      ...runOptions,
      backup: backupOption
    }),
    async ({ name, backup, ...options }, context) => {
      const present = await context.resources.find(VM_KIND, name)
      if (present === null) {
        const definition = withBackup(withRunOptions(readOptions(options, null), options), backup)
        const tags = admitGuest({ ...NEW, name, definition, tags: {} }, options, context)
        context.requireAccepted(secretLosses(name, definition))
        const keys = vmKeys({ keys: [], definition: {} }, definition)
        const notes = [...sizeNotes(options), ...(await volumeNotes(restoreVm('', name, definition), options, context))]
        await context.resources.create(VM_KIND, name, { definition, keys, tags })
        return { name, state: 'defined', note: notes.join('; '), removed: [] }
      }
      let before = present
      // The reconcile loop may assign a node or an address at the same time, so the change is made to the latest row.
      const row = await context.resources.change({ id: present.id }, now => {
        before = now
        expectNoReplica(expectVm(now))
        const changed = { ...now.definition, ...readOptions(options, expectVm(now)) }
        const definition = withBackup(withRunOptions(changed, options), backup)
        const tags = admitGuest({ ...now, definition }, options, context)
        context.requireAccepted(secretLosses(name, definition, now.definition))
        return { definition, keys: vmKeys(now, definition), tags }
      })
      const notes = [...sizeNotes(options), ...(await volumeNotes(expectVm(row), options, context))]
      if (row.version === before.version) return { name, state: 'unchanged', note: notes.join('; '), removed: [] }
      const removed = describeRemoved(expectVm(before), expectVm(row))
      const later = appliesAtOnce(options) ? '' : delayedEffectNote(before, options.image, context.view)
      const note = [...notes, later].filter(text => text !== '').join('; ')
      return { name, state: 'changed', note, removed }
    },
    {
      ...WRITE_ONE,
      stricter: {
        needs: 'admin',
        about: "with the guest's program, its user, its environment or user data",
        when: input => 'command' in input || 'environment' in input || 'user-data' in input || needsAdmin(input)
      }
    }
  ),
  'vm-undefine': defineAsk(
    z.strictObject({ names: guestNames }),
    async ({ names }, context) => {
      await context.refresh()
      const { view } = context
      const vms = findVms(names, view)
      for (const vm of vms) expectNoReplica(vm)
      for (const vm of vms) expectStopped(vm, view)
      expectUnused(vms, view)
      expectOpen(vms, context)
      const notes = await undefine(vms, context)
      return vms.map(({ name }, index) => ({ name, state: 'undefined', note: notes[index] ?? '' }))
    },
    { ...WRITE_GUESTS, announces: true }
  )
}

export const definitionCommands: Commands = {
  'vm define': {
    about: 'Define a virtual machine or container, or change its definition.',
    details:
      'A running guest picks up a changed definition at its next start, and a new image when it is reinstalled. Its ' +
      "driver and storage cannot change while it has disks. --network and --tags replace the whole list. A disk's " +
      'size defaults to the image size, or 1 GiB. A virtual machine sees a data disk as /dev/disk/by-id/virtio-NAME, ' +
      'with the name cut to 20 characters; NAME=none removes one only from a guest that is not installed. Each of ' +
      '--alias, --service and --publish replaces its whole list, and applies at once. Changing a published port does ' +
      'not affect open connections, or a UDP client that keeps sending from the same port. Without --stop-timeout, ' +
      "only a reboot or a move limits a container's shutdown time, to the shutdownSeconds setting.",
    arguments: ['name'],
    files: ['user-data'],
    options: definitionOptionStyles,
    columns: ['name', 'state', 'note'],
    notes: 'removed',
    examples: [
      'hivemind vm define web --image debian-12 --cpus 2 --memory 2G --disk 20G --network lan --user-data web.yaml',
      'hivemind vm define web --memory 4G',
      'hivemind vm define db --driver container --image postgres --volume pgdata:/var/lib/postgresql/data',
      'hivemind vm define app --driver container --image app --environment OPTS=a=1,b=2 --environment TZ=UTC',
      'hivemind vm define db --health-command pg_isready --stop-timeout 2m --shm-size 1G',
      'hivemind vm define web-2 --image debian-12 --tags service=web --node-tags zone=ams'
    ]
  },
  'vm undefine': {
    about: 'Remove the definitions of stopped guests.',
    details:
      'Their disks are kept for some days, during which hivemind vm adopt can recover them. To wipe them at once, ' +
      'run hivemind vm deprovision first.',
    arguments: ['names'],
    columns: ['name', 'state', 'note'],
    confirm: 'remove the definitions of the guests',
    examples: ['hivemind vm undefine web']
  }
}
