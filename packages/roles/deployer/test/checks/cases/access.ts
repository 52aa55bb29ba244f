/** The conditions of the checks of who gets in after a change. */
import { PRIVATE_NETWORKS, ROUTE_ACCESS } from '@hivemind/contracts'
import { REVISION } from '../../../src/kinds.ts'
import { compiled, type Deployer } from '../../deployer.ts'
import {
  addRoute,
  addSource,
  addToken,
  closeBackups,
  closeSource,
  closeVolume,
  dropCapability,
  keepDisk,
  MOUNT
} from '../states.ts'
import { APPLIES, type Cases, RELEASES } from './case.ts'

const cheapLine = (user: string): string => `${user}:$6$salt$${'x'.repeat(86)}\n`
const costlyLine = (user: string): string => `${user}:$2y$12$${user.padEnd(53, 'x')}\n`
const withUsers = (users: string) => ({
  routes: [{ host: 'shop.test', port: 80, auth: 'staff' }],
  secretTexts: { staff: btoa(users) }
})

/** Release 0.1.5 stored hashes of any cost. */
function storeCostlyHash(deployer: Deployer): void {
  const { secret } = REVISION.schema.parse(deployer.rows(REVISION.name)[0]?.definition)
  deployer.role.setSecret(secret, JSON.stringify({ environment: {}, secrets: { staff: btoa(costlyLine('ann')) } }))
}

export const ACCESS: Cases = {
  volumesChangingHands: {
    next: MOUNT,
    disturb: closeVolume,
    line: /^(loss opens:shop: lets operators|opens: this release needs no admin, so operators will be able to) read/,
    orders: ['apply', 'rollback', 'first start', 'apply --no-start', 'early start']
  },
  routeRules: {
    web: { routes: [{ host: 'shop.test', port: 80, public: false }] },
    next: { routes: [{ host: 'shop.test', port: 80, public: true }] },
    disturb: deployer => addRoute(deployer, 'shop', { allow: PRIVATE_NETWORKS }),
    line: /^loss opens:shop.test: removes the allow list of shop.test\/, which opens it to everybody/,
    orders: APPLIES,
    spared: ['rollback', 'restart', 'env']
  },
  invalidUsers: {
    web: withUsers(cheapLine('ann')),
    disturb: deployer => dropCapability(deployer, ROUTE_ACCESS),
    line: /^refusal: service web: release 0.1.4 does not support auth/,
    orders: RELEASES,
    spared: ['remove', 'scale to 0']
  },
  networksWithHostBits: {
    next: { routes: [{ host: 'shop.test', port: 80, settings: { allow: ['10.0.0.0/8', '203.0.113.7/3'] } }] },
    line: /^refusal: service web: allow: 203.0.113.7\/3 has host bits set; write 203.0.113.7 .* or 192.0.0.0\/3/,
    orders: APPLIES
  },
  costlyHashes: {
    web: { ...MOUNT, ...withUsers(cheapLine('ann')) },
    templates: { environment: [], secrets: { staff: [{ name: 'KEY', operator: '-', operand: [cheapLine('ann')] }] } },
    options: {
      apply: { application: compiled({ web: withUsers(costlyLine('bob')) }), templating: undefined },
      'env-set': { variables: [{ name: 'KEY', value: costlyLine('bob') }] }
    },
    disturb: storeCostlyHash,
    line: /^refusal: service web: the secret staff of auth: .* is so costly/,
    orders: [...APPLIES, 'env'],
    spared: ['rollback', 'restart', 'copy']
  },
  backupWithOtherRights: {
    web: MOUNT,
    disturb: closeBackups,
    line: /^loss opens:shop: lets operators read the data of an admin-only backup/,
    orders: ['restore'],
    spared: ['copy', 'undo']
  },
  keptDisksWithOtherRights: {
    web: MOUNT,
    disturb: deployer => keepDisk(deployer, true),
    line: /^loss opens:shop: lets operators read the earlier data of .*shop_data/,
    orders: ['undo'],
    spared: ['restore']
  },
  readersOfNewCopy: {
    web: MOUNT,
    disturb: deployer => addToken(deployer, 'st*'),
    line: /^(loss reveals:staging: means that|refusal:) deployer tokens that do not cover shop can read its data and secrets in staging: ci/,
    orders: ['copy', 'verify']
  },
  readersOfRefreshedCopy: {
    web: MOUNT,
    disturb: deployer => addToken(deployer, 'shop'),
    line: /^loss reveals:shop: means that deployer tokens that do not cover origin can read its data and secrets in shop: ci/,
    orders: ['refresh'],
    spared: ['restore']
  },
  reachOfData: {
    web: MOUNT,
    line: /^opens: these services have egress/,
    orders: ['refresh'],
    spared: ['restore', 'copy']
  },
  widerReachOfData: {
    web: MOUNT,
    next: { routes: [{ host: 'shop.test', port: 80, public: true }] },
    disturb: addSource,
    line: /^loss opens:shop.test: lets anyone access the data of origin through shop.test\/$/,
    orders: [...APPLIES, 'rollback'],
    spared: ['restart', 'env']
  },
  sourceWithOtherRights: {
    web: MOUNT,
    disturb: closeSource,
    line: /^refusal: the data of origin is admin-only, but operators could read it in shop/,
    orders: ['refresh'],
    spared: ['restore']
  }
}
