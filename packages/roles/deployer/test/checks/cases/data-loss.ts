/** The conditions of the checks of whether the data stays. */
import { RELEASE_SNAPSHOT_SUPPORT, volumeDefinition } from '@hivemind/contracts'
import { APP, RELEASE, type Run } from '../../../src/kinds.ts'
import { imageOf } from '../../deployer.ts'
import {
  addBackup,
  addReplica,
  addRun,
  addSource,
  CAPABILITIES,
  keepDisk,
  MOUNT,
  OWN,
  patchRows,
  placeGuests,
  SITE,
  serveBlog,
  TWO_MOUNTS
} from '../states.ts'
import { APPLIES, type Cases, RELEASES, RESTORES, SHRINKING, STARTS, TAKEOVER } from './case.ts'

const BROKEN_COPY: Pick<Run, 'state' | 'startedAt' | 'copy'> = {
  state: 'failed',
  startedAt: 1,
  copy: { path: '/data', volumes: ['data'] }
}
const filesAt = (path: string) => ({
  filesImage: imageOf('v1'),
  files: [{ source: 'uploads', path, readOnly: false }]
})

export const DATA_LOSS: Cases = {
  movedVolumes: {
    web: MOUNT,
    next: { volumes: [{ name: 'data', path: '/other' }] },
    line: /^(loss deletes:shop\/web:\/data|unprotects): takes from web its data at \/data, .* now at \/other/,
    orders: ['apply', 'rollback', 'apply --no-start']
  },
  lostVolumes: {
    web: MOUNT,
    disturb: deployer => deployer.put('vm', 'volume.shop_data', null),
    line: /^refusal: .*shop_data.*hivemind app restore shop/,
    orders: [...RELEASES, 'scale from 0', 'start', 'scale up'],
    spared: [...SHRINKING, 'restore', 'copy']
  },
  startBeforeSnapshot: {
    web: MOUNT,
    disturb(deployer) {
      deployer.put('vm', 'volume.shop_data', { ...volumeDefinition(), backup: 'daily' }, OWN)
      placeGuests(deployer, { isProtected: true })
      deployer.role.apply({ capabilities: [...CAPABILITIES, ...Object.values(RELEASE_SNAPSHOT_SUPPORT)] })
    },
    line: /^refusal: this could change the data in shop_data before the snapshot/,
    orders: ['early start'],
    spared: ['first start', 'start']
  },
  incompleteFileCopies: {
    web: MOUNT,
    disturb: deployer => addRun(deployer, BROKEN_COPY),
    line: /^refusal: the copy to web:\/data has broken off/,
    orders: [...RELEASES, ...STARTS, 'early start'],
    spared: SHRINKING
  },
  deletionInUse: {
    web: MOUNT,
    others: { twin: MOUNT },
    options: { copy: { service: 'twin', deletes: true } },
    disturb: addReplica,
    line: /^refusal: --delete needs an unused volume.*app stop shop web/,
    orders: ['cp']
  },
  unfilledVolumes: {
    web: MOUNT,
    line: /^unprotects: app cp has not filled these volumes/,
    orders: ['first start', 'early start'],
    spared: ['start']
  },
  severalWriters: {
    web: { volumes: [{ name: 'data', path: '/var/lib/mysql' }] },
    next: { replicas: 2 },
    line: /^refusal: .*replicas.* write to the/,
    orders: ['apply', 'scale up', 'apply --no-start']
  },
  volumesOfRemovedApplication: {
    web: MOUNT,
    disturb: deployer => addRun(deployer, BROKEN_COPY),
    line: /^unprotects: forgets that the copy to web:\/data has broken off/,
    orders: ['remove'],
    spared: ['stop']
  },
  filesOutsideVolumes: {
    web: { ...MOUNT, ...filesAt('/uploads') },
    disturb(deployer) {
      addReplica(deployer)
      placeGuests(deployer, { writtenCopies: [0] })
    },
    line: /^(loss deletes:shop\/web:\/uploads: deletes|deletes, reported:) what web has written to \/uploads/,
    orders: [...RELEASES, ...SHRINKING, 'restore', 'refresh', 'undo'],
    spared: ['start']
  },
  endedBackups: {
    web: { volumes: [{ name: 'data', path: '/data', backup: 'daily' }] },
    next: MOUNT,
    line: /^loss unprotects:shop\/data: ends the backups of the volume data/,
    orders: ['apply', 'apply --no-start'],
    spared: ['rollback']
  },
  hiddenVolumes: {
    web: MOUNT,
    next: { volumes: [], ...filesAt('/data') },
    line: /^refusal: service web: the volume data at \/data would be replaced by a copy of project files/,
    orders: APPLIES,
    spared: ['rollback']
  },
  emptyReplacements: {
    web: MOUNT,
    next: { volumes: [{ name: 'fresh', path: '/data' }] },
    line: /^refusal: service web: \/data has the volume shop_data, and would get the new, empty volume/,
    orders: [...APPLIES, 'rollback']
  },
  otherProject: {
    web: { imageSource: 'shop' },
    next: { imageSource: 'blog' },
    options: { apply: { project: { places: ['b'.repeat(12)], isNamedByFolder: true } } },
    disturb: deployer => patchRows(deployer, RELEASE.name, { places: ['a'.repeat(12)] }),
    line: /^loss deletes:shop: replaces shop, which was applied from another folder/,
    orders: APPLIES,
    spared: ['rollback']
  },
  routesWithoutData: {
    next: { ...SITE, volumes: [{ name: 'posts', path: '/posts' }] },
    options: TAKEOVER,
    disturb: async deployer => await serveBlog(deployer, { volumes: [{ name: 'posts', path: '/posts' }] }),
    line: /^loss skips:blog\/posts: moves the routes of blog without its data/,
    orders: ['apply']
  },
  routesToOldData: {
    web: MOUNT,
    next: { routes: [{ host: 'origin.test', port: 80 }] },
    disturb: addSource,
    line: /^loss skips:origin.test: serves origin.test from the copy shop, which is missing/,
    orders: [...APPLIES, 'rollback']
  },
  liveCopy: {
    web: { ...MOUNT, routes: [{ host: 'origin.test', port: 80 }] },
    line: /^refusal: shop serves origin.test, previously served by origin/,
    orders: ['refresh'],
    spared: ['restore', 'undo']
  },
  intactVolumes: {
    web: MOUNT,
    disturb(deployer) {
      placeGuests(deployer)
      deployer.put(APP.name, 'shop', null)
    },
    line: /^refusal: shop was removed, but these volumes still have newer data/,
    orders: ['restore']
  },
  disposableDisks: {
    web: MOUNT,
    disturb: deployer => keepDisk(deployer, false, ['V1']),
    line: /^deletes: the disks kept by earlier refreshes/,
    orders: ['refresh'],
    spared: ['restore', 'undo']
  },
  incompleteSet: {
    web: TWO_MOUNTS,
    line: /^refusal: web also needs the volume logs, which is lost/,
    orders: RESTORES,
    spared: ['copy']
  },
  healthyVolumes: {
    web: TWO_MOUNTS,
    disturb(deployer) {
      for (const app of ['shop', 'origin']) addBackup(deployer, app, ['data', 'logs'])
      placeGuests(deployer)
    },
    line: /^unprotects: this also rolls back volumes that are not lost: data/,
    orders: ['restore'],
    spared: ['refresh']
  },
  newerData: {
    web: MOUNT,
    options: { restore: { at: '1 hour ago' } },
    disturb(deployer) {
      for (const app of ['shop', 'origin']) addBackup(deployer, app, ['data'], 2)
    },
    line: /^warning: the last backup of shop_data has newer data/,
    orders: ['restore'],
    spared: ['refresh']
  },
  mixedBackups: {
    web: TWO_MOUNTS,
    options: { restore: { volumes: ['data', 'logs'] } },
    disturb(deployer) {
      for (const app of ['shop', 'origin']) addBackup(deployer, app, ['logs'], 2)
    },
    line: /^warning: these volumes come from earlier backups than the others: logs/,
    orders: ['restore', 'refresh', 'copy', 'verify']
  }
}
