/** The conditions of the checks of who may order a change. */
import { APP } from '../../../src/kinds.ts'
import { ADMIN, OPERATOR } from '../../deployer.ts'
import { ALL_ORDERS } from '../orders.ts'
import {
  CLOSED,
  closeBackups,
  closePreviewVolume,
  closeSource,
  closeVolume,
  joinNetwork,
  keepDisk,
  MOUNT,
  OFFERS_NETWORK,
  SITE,
  serveBlog
} from '../states.ts'
import { APPLIES, type Cases, RELEASES, SHRINKING, TAKEOVER, token } from './case.ts'

const ENDINGS = ['stop', 'remove', 'cancel'] as const

export const RIGHTS: Cases = {
  adminOnlyServices: {
    web: { ...MOUNT, ...CLOSED },
    terms: token(),
    disturb: closeVolume,
    line: /^refusal: only an admin may change (shop|staging): web has/,
    orders: ALL_ORDERS
  },
  reservedName: {
    terms: OPERATOR,
    disturb(deployer) {
      closeVolume(deployer)
      deployer.put(APP.name, 'shop', null)
    },
    line: /^refusal: only an admin may change shop: it .*removed/,
    orders: ['apply', 'env', 'restore', 'apply --no-start', 'env before start', 'cancel']
  },
  adminOnlyVolumes: {
    next: MOUNT,
    disturb: closeVolume,
    terms: token(),
    line: /^refusal: only an admin may change shop: these volumes are admin-only/,
    orders: [
      'apply',
      'rollback',
      'first start',
      'apply --no-start',
      'early start',
      'run before start',
      'cp before start'
    ],
    spared: ENDINGS
  },
  adminOnlyDisposableVolumes: {
    before: async deployer => await deployer.apply({ web: {} }, { expiresSeconds: 3_600 }, ADMIN),
    disturb: closePreviewVolume,
    terms: OPERATOR,
    options: { apply: { expiresSeconds: 1 } },
    line: /^refusal: only an admin may change shop: removing it deletes these admin-only volumes/,
    orders: ['remove', 'apply'],
    spared: ['restart', 'stop']
  },
  hostsAndGrantsOfToken: {
    web: SITE,
    terms: token(),
    line: /^refusal: service web: the host shop.test is not allowed for this token/,
    orders: [...RELEASES, 'first start', 'apply --no-start', 'env before start', 'early start', 'run before start'],
    spared: [...SHRINKING, ...ENDINGS, 'start', 'promote', 'trigger']
  },
  partsPreparedByOperators: {
    web: CLOSED,
    next: { volumes: [{ name: 'keys', path: '/keys' }] },
    disturb: deployer => deployer.put('vm', 'spy', { volumes: [{ name: 'shop_keys' }] }),
    line: /^refusal: shop is admin-only, and the guest spy would share/,
    orders: ['apply', 'rollback', 'first start', 'apply --no-start', 'early start', 'run before start'],
    spared: ENDINGS
  },
  adminOnlyRoutes: {
    next: SITE,
    options: TAKEOVER,
    terms: OPERATOR,
    disturb: async deployer => await serveBlog(deployer, CLOSED),
    line: /^refusal: only an admin may change shop: it takes routes from blog/,
    orders: APPLIES
  },
  systemJournalTags: {
    next: { runtime: { journald: { tag: 'sshd' } } },
    terms: OPERATOR,
    line: /^refusal: service web: the journald tag sshd belongs to a system program/,
    orders: APPLIES,
    spared: ['rollback']
  },
  adminOnlyBackup: {
    web: MOUNT,
    disturb: closeBackups,
    terms: OPERATOR,
    line: /^refusal: only an admin may change shop: it was admin-only when that backup was made/,
    orders: ['restore', 'refresh']
  },
  adminOnlyKeptDisks: {
    web: MOUNT,
    disturb: deployer => keepDisk(deployer, true),
    terms: OPERATOR,
    line: /^refusal: only an admin may change shop: the earlier data of these volumes is admin-only/,
    orders: ['undo'],
    spared: ['restore']
  },
  adminOnlySource: {
    web: MOUNT,
    disturb: closeSource,
    terms: OPERATOR,
    line: /^refusal: only an admin may change shop: its source origin is admin-only/,
    orders: ['refresh'],
    spared: ['restore']
  },
  networksOutsideToken: {
    web: { ...MOUNT, ...OFFERS_NETWORK },
    disturb: joinNetwork,
    terms: token(),
    line: /^refusal: an application that this token does not cover is in the network backend/,
    orders: ['run', 'run job', 'cp'],
    spared: ['trigger']
  }
}
