/** Every order of the deployer as a dry run that concerns the service `web`, and the states that tests put it in. */
import {
  ADMIN_ONLY_MARK,
  BACKUP_RECORD,
  GUEST_TOPICS,
  JOBS,
  type Plan,
  PROTECTED_VOLUMES,
  RELEASE_SNAPSHOT_SUPPORT,
  REPLICAS_FEATURE,
  ROUTE_ACCESS,
  RUNTIME_OPTIONS,
  STORED_VARIABLES,
  volumeDefinition
} from '@hivemind/contracts'
import { APP, type App } from '../../src/kinds.ts'
import { ADMIN, compiled, Deployer, imageOf, type Services } from '../deployer.ts'

export type Terms = NonNullable<Parameters<Deployer['order']>[2]>

const CAPABILITIES =
  [RUNTIME_OPTIONS, PROTECTED_VOLUMES, JOBS, STORED_VARIABLES, ROUTE_ACCESS, RELEASE_SNAPSHOT_SUPPORT.orders]
export const OWN = { 'hivemind-app': 'shop' }

export function upgraded (): Deployer {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: CAPABILITIES })
  deployer.upload(imageOf('v1'))
  return deployer
}

export function patchApp (deployer: Deployer, fields: Partial<App>, name = 'shop'): void {
  deployer.put(APP.name, name, { ...deployer.app(name), ...fields })
}

export function addBackedUpVolume (deployer: Deployer): void {
  const counts = { files: 3, bytes: 9, addedBytes: 9, sizeMiB: 2_048 }
  const parts = [{ type: 'volume', name: 'shop_data', snapshot: 'a'.repeat(64), ...counts }]
  const at = deployer.nowMs - 1_000
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), OWN)
  deployer.put(BACKUP_RECORD.name, 'last', { subject: 'app/shop', at, secret: 'hivemind-backup.a', parts })
}

export function closeVolume (deployer: Deployer): void {
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), { ...OWN, ...ADMIN_ONLY_MARK })
}

export const feed = (topic: string, origin: string, facts: Record<string, unknown>) =>
  ({ topic, origin, boot: 1, seq: 1, at: 0, facts })
export const NODE = { drivers: ['container'], features: [REPLICAS_FEATURE] }

/** Put all guests on the node `a`, which reports the same about each. */
export function placeGuests (deployer: Deployer, report: object = {}, freeMiB = 100_000): void {
  const placed = { placed: 1, install: 1, installed: true }
  const fact = { state: 'running', run: 1, install: 1, problem: '', ...report }
  deployer.role.apply({
    resources: deployer.role.resources
      .map(row => row.kind === 'vm' ? { ...row, parent: 'a', definition: { ...row.definition, ...placed } } : row),
    members: [{ id: 'a', name: 'a', addresses: [], reachable: true }],
    feeds: [
      feed(GUEST_TOPICS.hypervisors, 'a', { node: { ...NODE, storages: { local: { freeMiB, floorMiB: 3_800 } } } }),
      feed(GUEST_TOPICS.guests, 'a', Object.fromEntries(deployer.rows('vm').map(({ id }) => [id.toLowerCase(), fact])))
    ]
  })
}

/** The file that serves, and the one to which `apply`, `rollback`, `promote` and a first start lead. */
export interface Files { readonly present: Services, readonly next: Services }

type Preparation = (deployer: Deployer, files: Files) => Promise<unknown>

const serve: Preparation = async (deployer, { present }) => await deployer.deploy(present, ADMIN)
const create: Preparation = async (deployer, { next }) => await deployer.apply(next, { noStart: true }, ADMIN)
const serveAnd = (verb: string, input = {}): Preparation => async (deployer, files) => {
  await serve(deployer, files)
  await deployer.order(verb, input, ADMIN)
}
const serveBoth: Preparation = async (deployer, files) => {
  await deployer.deploy(files.next, ADMIN)
  await serve(deployer, files)
}
const tryCanary: Preparation = async (deployer, files) => {
  await serve(deployer, files)
  await deployer.apply(files.next, { canaryPercent: 10 }, ADMIN)
  deployer.end('canary')
}

const ORDERS = {
  'apply': [serve, 'apply', {}],
  'apply --no-start': [create, 'apply', { noStart: true }],
  'rollback': [serveBoth, 'rollback', {}],
  'restart': [serve, 'restart', {}],
  'env': [serve, 'env-set', { variables: [{ name: 'KEY', value: 'new' }] }],
  'scale up': [serve, 'scale', { replicas: { web: 2 } }],
  'scale from 0': [serveAnd('scale', { replicas: { web: 0 } }), 'scale', { replicas: { web: 1 } }],
  'scale to 0': [serve, 'scale', { replicas: { web: 0 } }],
  'start': [serveAnd('stop'), 'start', {}],
  'first start': [create, 'start', {}],
  'stop': [serve, 'stop', { services: ['web'] }],
  'promote': [tryCanary, 'promote', {}],
  'restore': [serve, 'restore', {}],
  'remove': [serve, 'remove', {}]
} as const

export type Order = keyof typeof ORDERS
export const ALL_ORDERS = Object.keys(ORDERS) as Order[]

/** Bring a new cluster to where the order makes sense, let `disturb` change it, and try the order. */
export async function tryOrder (
  order: Order, files: Files, disturb: (deployer: Deployer) => unknown, terms: Terms
): Promise<Plan> {
  const [prepare, verb, input] = ORDERS[order]
  const deployer = upgraded()
  closeVolume(deployer) // While the volume is closed, an admin can give it to any file.
  // `apply --no-start` must find another file than the one that it brings.
  await prepare(deployer, order === 'apply --no-start' ? { ...files, next: files.present } : files)
  addBackedUpVolume(deployer)
  await disturb(deployer)
  const subject = verb === 'apply' ? { application: compiled(files.next) } : { name: 'shop' }
  return await deployer.role.ask(`app-${verb}`, { ...subject, ...input }, { ...terms, dryRun: true }) as Plan
}
