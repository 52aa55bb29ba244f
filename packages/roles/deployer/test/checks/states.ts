/** The states in which the tests of checks put the application `shop` and its cluster. */
import {
  ADMIN_ONLY_MARK,
  BACKUP_RECORD,
  GUEST_TOPICS,
  JOBS,
  PROTECTED_VOLUMES,
  RELEASE_SNAPSHOT_SUPPORT,
  REPLICAS_FEATURE,
  ROUTE,
  ROUTE_ACCESS,
  RUNTIME_OPTIONS,
  routeKey,
  STORED_VARIABLES,
  volumeDefinition
} from '@hivemind/contracts'
import { APP, type App, REVISION, RUN, type Run, runName } from '../../src/kinds.ts'
import { sha256, TAGS } from '../../src/state/names.ts'
import { ADMIN, Deployer, imageOf } from '../deployer.ts'

export const CAPABILITIES = [
  RUNTIME_OPTIONS,
  PROTECTED_VOLUMES,
  JOBS,
  STORED_VARIABLES,
  ROUTE_ACCESS,
  RELEASE_SNAPSHOT_SUPPORT.orders
]
export const OWN = { 'hivemind-app': 'shop' }
const MEMBER = { id: 'a', name: 'a', addresses: [], reachable: true }
const KEPT = { id: 'V1', name: 'volume.shop_data', deleteAt: 0, run: null, writtenAt: 0, sizeMiB: 64 }
const KEPT_DISK = { v1: { state: 'stopped', install: 0, problem: '', kept: KEPT } }

// Fields of a service.
export const MOUNT = { volumes: [{ name: 'data', path: '/data' }] }
export const TWO_MOUNTS = { volumes: [...MOUNT.volumes, { name: 'logs', path: '/logs' }] }
export const SITE = { routes: [{ host: 'shop.test', port: 80 }] }
export const CLOSED = { runtime: { unconfined: true } }
export const JOB = { job: true, schedule: { cron: '@daily' } }
export const OFFERS_NETWORK = { runtime: { networkNames: { default: 'backend' } } }

export function upgraded(): Deployer {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: CAPABILITIES })
  deployer.upload(imageOf('v1'))
  return deployer
}

export function patchApp(deployer: Deployer, fields: Partial<App>, name = 'shop'): void {
  deployer.put(APP.name, name, { ...deployer.app(name), ...fields })
}

export function patchRows(deployer: Deployer, kind: string, fields: object): void {
  for (const { name, definition, tags } of deployer.rows(kind))
    deployer.put(kind, name, { ...definition, ...fields }, tags)
}

export function dropCapability({ role }: Deployer, capability: string): void {
  role.apply({ capabilities: CAPABILITIES.filter(one => one !== capability) })
}

export function addBackup(deployer: Deployer, app: string, volumes: readonly string[], hoursAgo = 0): void {
  const counts = { files: 3, bytes: 9, addedBytes: 9, sizeMiB: 2_048 }
  const parts = volumes.map(name => ({ type: 'volume', name: `${app}_${name}`, snapshot: 'a'.repeat(64), ...counts }))
  const at = deployer.nowMs - 1_000 - hoursAgo * 3_600_000
  deployer.put(BACKUP_RECORD.name, `${app}-${hoursAgo}`, {
    subject: `app/${app}`,
    at,
    secret: 'hivemind-backup.a',
    parts
  })
}

export function addBackedUpVolume(deployer: Deployer): void {
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), OWN)
  addBackup(deployer, 'shop', ['data'])
}

export const closeBackups = (deployer: Deployer): void => patchRows(deployer, BACKUP_RECORD.name, { isAdminOnly: true })

export function closeVolume(deployer: Deployer): void {
  const { definition = volumeDefinition() } = deployer.rows('vm').find(({ name }) => name === 'volume.shop_data') ?? {}
  deployer.put('vm', 'volume.shop_data', definition, { ...OWN, ...ADMIN_ONLY_MARK })
}

/** A volume that the preview has created while it was admin-only, and no longer mounts. */
export function closePreviewVolume(deployer: Deployer): void {
  const tags = { ...OWN, ...ADMIN_ONLY_MARK, 'hivemind-preview': deployer.rows(APP.name)[0]?.id ?? '' }
  deployer.put('vm', 'volume.shop_keys', volumeDefinition(), tags)
}

/** Let the node `a` keep the disk that a restore has replaced. */
export function keepDisk(deployer: Deployer, isAdminOnly = false, disposable: readonly string[] = []): void {
  const last = { id: 'V1', node: 'a', fields: {}, isAdminOnly }
  const replaced = { set: 'abc', at: 1, ids: ['V1'], disposable, last }
  deployer.put('vm', 'volume.shop_data', { ...volumeDefinition(), replaced }, OWN)
  deployer.role.apply({ members: [MEMBER], feeds: [feed(GUEST_TOPICS.guests, 'a', KEPT_DISK)] })
}

/** Make `shop` a copy of `origin`, which has had the host origin.test. */
export async function addSource(deployer: Deployer): Promise<void> {
  const name = 'origin'
  await deployer.deploy({ web: MOUNT }, ADMIN, name)
  const [{ definition } = {}] = deployer.rows(REVISION.name).filter(row => row.definition['app'] === name)
  const earlier = REVISION.schema.parse(definition)
  const routes = [{ host: 'origin.test', port: 80 }]
  deployer.put(REVISION.name, 'origin.old.1', { ...earlier, service: 'old', spec: { ...earlier.spec, routes } })
  deployer.put('vm', 'volume.origin_data', volumeDefinition(), { [TAGS.app]: name })
  addBackup(deployer, name, ['data'])
  patchApp(deployer, { copyOf: deployer.rows(APP.name).find(row => row.name === name)?.id })
}

export async function closeSource(deployer: Deployer): Promise<void> {
  await deployer.deploy({ web: { ...MOUNT, ...CLOSED } }, ADMIN, 'origin')
}

export function addReplica(deployer: Deployer): void {
  const tags = { ...OWN, [TAGS.service]: 'web', [TAGS.revision]: `shop.web.${deployer.app().serving || 1}` }
  deployer.put('vm', 'shop.web.1.1', { replica: {}, wanted: 'running', run: 1, ready: true }, tags)
}

export function addRun(deployer: Deployer, fields: Partial<Run> & Pick<Run, 'state'>): void {
  const run = { app: 'shop', service: 'web', number: 1, release: 1, at: 0, note: '', ...fields }
  deployer.put(RUN.name, runName(run), run)
}

export function addToken(deployer: Deployer, pattern: string): void {
  deployer.put('access-token', 'ci', { expiresAt: deployer.nowMs + 1, scope: { apps: [pattern] } })
}

/** The route shop.test, as the rollout of an application writes it. */
export function addRoute(deployer: Deployer, app: string, fields: object = {}): void {
  const match = { host: 'shop.test', path: '/' }
  const tags = { [TAGS.app]: app, [TAGS.service]: 'web' }
  deployer.put(ROUTE.name, match.host, { ...match, to: [`service:${app}-web`], ...fields }, tags)
  const keys = [routeKey(match, sha256)]
  deployer.role.apply({
    resources: deployer.role.resources.map(row => (row.kind === ROUTE.name ? { ...row, keys } : row))
  })
}

/** Let another application serve shop.test. */
export async function serveBlog(deployer: Deployer, fields: object): Promise<void> {
  await deployer.deploy({ web: { ...SITE, ...fields } }, ADMIN, 'blog')
  addRoute(deployer, 'blog')
}

export async function joinNetwork(deployer: Deployer): Promise<void> {
  await deployer.deploy({ web: { networks: [{ name: 'shared', external: { name: 'backend' } }] } }, ADMIN, 'blog')
}

export const beginRollout = async (deployer: Deployer): Promise<unknown> => await deployer.order('restart')

export const feed = (topic: string, origin: string, facts: Record<string, unknown>) => ({
  topic,
  origin,
  boot: 1,
  seq: 1,
  at: 0,
  facts
})
export const NODE = { drivers: ['container'], features: [REPLICAS_FEATURE] }

/** Put all guests on the node `a`, which reports the same about each. */
export function placeGuests(deployer: Deployer, report: object = {}, freeMiB = 100_000): void {
  const placed = { placed: 1, install: 1, installed: true }
  const fact = { state: 'running', run: 1, install: 1, problem: '', ...report }
  const facts = Object.fromEntries(deployer.rows('vm').map(({ id }) => [id.toLowerCase(), fact]))
  const keepsDisk = deployer.rows('vm').some(({ definition }) => 'replaced' in definition)
  deployer.role.apply({
    resources: deployer.role.resources.map(row =>
      row.kind === 'vm' ? { ...row, parent: 'a', definition: { ...row.definition, ...placed } } : row
    ),
    members: [MEMBER],
    feeds: [
      feed(GUEST_TOPICS.hypervisors, 'a', { node: { ...NODE, storages: { local: { freeMiB, floorMiB: 3_800 } } } }),
      feed(GUEST_TOPICS.guests, 'a', { ...facts, ...(keepsDisk && KEPT_DISK) })
    ]
  })
}

/** Each of the nodes offers that much. */
export function offerMemory({ role }: Deployer, memoryMiB: number, ids = ['a']): void {
  role.apply({
    members: ids.map(id => ({ id, name: id, addresses: [], reachable: true })),
    feeds: ids.map(id => feed(GUEST_TOPICS.hypervisors, id, { node: { ...NODE, memoryMiB } }))
  })
}
