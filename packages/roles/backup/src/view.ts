/**
 * The view of the role, arranged by *subject*. A subject is what is backed up together, into one repository: an
 * application, a single volume, a virtual machine, or the cluster itself. Pure.
 */
import {
  APPLICATION_TAG,
  BACKUP_JOB,
  BACKUP_JOBS,
  BACKUP_RECORD,
  BACKUP_REPOSITORY,
  type BackupJob,
  type BackupJobFact,
  type BackupRecord,
  backupIntervalMs,
  backupJobFact,
  backupSchedule,
  DAMAGE_SIGHTINGS,
  DEFAULT_BACKUPS,
  type DefinitionOf,
  defineKind,
  defineTopic,
  GUEST_KINDS,
  GUEST_TOPICS,
  type HostNames,
  hostNamesIn,
  isMarked,
  lifeOf,
  membershipOf,
  NEEDED_SPACE,
  needsAdmin,
  newestBackupFirst,
  owesBackups,
  PROTECTED_VOLUMES,
  publishersOf,
  READ_BACK,
  RELEASE_SNAPSHOT,
  type ReleaseSnapshot,
  ROTATED_FOLDERS,
  readFacts,
  readRows,
  restoredFrom,
  SAVED_HOST_NAMES,
  serviceSpec,
  VOLUME_DRIVER,
  volumeResourceName
} from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import * as z from 'zod'

export const CLUSTER = 'cluster'

// The fields that this role needs of the kinds and facts of others.
const GUEST = defineKind(GUEST_KINDS.guest, {
  driver: z.string().optional(),
  backup: backupSchedule.optional(),
  restored: restoredFrom.optional(),
  image: z.string().optional(),
  replica: z.unknown().optional(),
  copy: z.unknown().optional()
})
const KERNEL = defineKind(GUEST_KINDS.image, { format: z.literal('kernel'), sha256: z.string() })
const APP = defineKind('hivemind-app', { wanted: z.int(), serving: z.int(), preview: z.object({}).optional() })
const RELEASE = defineKind('hivemind-release', {
  app: z.string(),
  number: z.int(),
  services: z.record(z.string(), z.object({ revision: z.int() }))
})
const REVISION = defineKind('hivemind-revision', {
  app: z.string(),
  service: z.string(),
  number: z.int(),
  images: z.record(z.string(), z.string()),
  spec: z
    .object(serviceSpec.shape)
    .pick({ rights: true, volumes: true, runtime: true })
    .extend({ copy: z.unknown().optional() })
})
const OFFERS = defineTopic(GUEST_TOPICS.hypervisors, z.object({ node: z.object({ images: z.array(z.string()) }) }))

export const READ_KINDS = [
  GUEST.name,
  KERNEL.name,
  GUEST_KINDS.network,
  APP.name,
  RELEASE.name,
  REVISION.name,
  RELEASE_SNAPSHOT.name
]
export const READ_TOPICS = [BACKUP_JOBS, OFFERS.name, DAMAGE_SIGHTINGS.name]

type Logged = Pick<ResourceRow, 'id' | 'name' | 'version'> & { readonly changedIndex: number }

export type Backup = BackupRecord & Logged
export type LoggedSnapshot = ReleaseSnapshot & Logged
export type Job = BackupJob & Logged & { readonly node: string; readonly fact: BackupJobFact | undefined }

/** A volume or virtual machine that has a schedule. */
export interface Source {
  readonly id: string
  readonly type: 'volume' | 'machine'
  readonly name: string
  /** Empty if its node has left the cluster. */
  readonly node: string
  readonly intervalMs: number
  readonly hostNames?: HostNames
}

export interface Subject {
  readonly name: string
  readonly sources: Source[]
  /** The newest first. */
  readonly backups: Backup[]
  readonly jobs: Job[]
  readonly releaseSnapshots: LoggedSnapshot[]
  /** The snapshots that a node is restoring at the moment. */
  readonly restoring: string[]
  /** The nodes that run or restore the subject. Only they handle its images, so no other node needs its password. */
  readonly hosts: string[]
  /** The images of the serving release, of the newest release, and of all releases that are kept for rollbacks. */
  readonly images: Readonly<Record<'serving' | 'wanted' | 'kept', string[]>>
  repository?: DefinitionOf<typeof BACKUP_REPOSITORY> & Logged & Pick<ResourceRow, 'tags'>
  isAdminOnly: boolean
  /** Whether the subject is an application of which no release has served yet. */
  isStarting: boolean
}

export interface Node {
  readonly name: string
  readonly reachable: boolean
  readonly images: readonly string[] | null
}

export interface BackupView {
  readonly lineage: string
  /** Whether hypervisors still have the manifest of a release that knows no backups. */
  readonly awaitsUpgrade: boolean
  /** Whether the log takes the health of repositories. It does not under the stored manifest of release 0.1.3. */
  readonly keepsHealth: boolean
  /** Whether the log takes host names in a record. The stored schema of release 0.1.4 refuses them. */
  readonly keepsHostNames: boolean
  /** Whether a record may have the field `neededMiB`. */
  readonly keepsNeededSpace: boolean
  /** Whether the log takes `savesByDefault`, and restores expect that a backup may lack a volume. */
  readonly knowsDefault: boolean
  /** Whether backups go to new folders after `secret rotate`. A holder of release 0.1.8 would use the old ones. */
  readonly changesFolders: boolean
  /** Where hypervisors say that they have met damage, each with the id of its node. */
  readonly sightings: ReadonlyArray<{ readonly node: string; readonly secret: string; readonly at: number }>
  readonly subjects: Readonly<Record<string, Subject>>
  readonly nodes: Readonly<Record<string, Node>>
  /** Log index of the last backup or release, which the backup of the cluster must include. */
  readonly lastChangeIndex: number
}

type SubjectNamed = (name: string) => Subject

export const emptySubject = (name: string): Subject => ({
  name,
  sources: [],
  backups: [],
  jobs: [],
  restoring: [],
  hosts: [],
  images: { serving: [], wanted: [], kept: [] },
  releaseSnapshots: [],
  isAdminOnly: false,
  isStarting: false
})

/** A backup has either data or images, so that an image that cannot be saved does not hold up a database. */
export const hasData = ({ parts }: BackupRecord): boolean => parts.some(({ type }) => type !== 'image')

/** Schedules and the retention ignore the backups before releases, so that many releases displace no history. */
export const isRegular = (backup: BackupRecord): boolean => hasData(backup) && backup.beforeRelease === undefined

/** The sources that a backup lacks, because their node was down. */
export const sourcesMissingFrom = ({ parts }: Pick<BackupRecord, 'parts'>, { sources }: Subject): Source[] =>
  sources.filter(source => parts.every(({ name }) => name !== source.name))

export const newestWith = ({ backups }: Subject, part: string): Backup | undefined =>
  backups.find(({ parts }) => parts.some(({ name }) => name === part))

export const isWhole = (
  { parts }: { readonly parts: Readonly<Backup['parts']> },
  found: ReadonlyArray<{ readonly id: string }>
): boolean => parts.every(({ snapshot }) => found.some(({ id }) => id === snapshot))

/** A rough size of the repository that has these backups: the largest, and what each has added. */
export function storedBytes(backups: readonly Backup[]): number {
  const largest = Math.max(0, ...backups.map(({ parts }) => parts.reduce((sum, { bytes }) => sum + bytes, 0)))
  return backups.flatMap(({ parts }) => parts).reduce((sum, { addedBytes }) => sum + addedBytes, largest)
}

const logged = ({ id, name, version, changedIndex = 0 }: ResourceRow): Logged => ({ id, name, version, changedIndex })

export function selectView({ resources, members, feeds, lineage = '', capabilities = [] }: RoleState): BackupView {
  const subjects: Record<string, Subject> = { [CLUSTER]: emptySubject(CLUSTER) }
  const subject: SubjectNamed = name => {
    subjects[name] ??= emptySubject(name)
    return subjects[name]
  }
  const mounted = addApplications(resources, subject)
  addGuests(resources, mounted, subject)
  const records = readRows(BACKUP_RECORD, resources).map(({ row, definition }) => ({ ...definition, ...logged(row) }))
  for (const backup of records.sort(newestBackupFirst)) subject(backup.subject).backups.push(backup)
  for (const { row, definition } of readRows(BACKUP_REPOSITORY, resources))
    subject(definition.subject).repository = { ...definition, ...logged(row), tags: row.tags }
  for (const { row, definition } of readRows(BACKUP_JOB, resources)) {
    const facts = feeds.find(({ topic, origin }) => topic === BACKUP_JOBS && origin === row.parent)?.facts
    const { data: fact } = backupJobFact.safeParse(facts?.[row.id.toLowerCase()])
    subject(definition.subject).jobs.push({ ...definition, ...logged(row), node: row.parent, fact })
  }
  for (const { row, definition } of readRows(RELEASE_SNAPSHOT, resources))
    subject(`app/${definition.app}`).releaseSnapshots.push({ ...definition, ...logged(row) })
  const offers = readFacts(OFFERS, feeds)
  const nodes = Object.fromEntries(
    members.map(({ id, name, reachable }) => [
      id,
      { name, reachable, images: offers.get(id)?.facts.node.images ?? null }
    ])
  )
  const news = [...records.filter(one => one.subject !== CLUSTER), ...resources.filter(({ kind }) => kind === APP.name)]
  return {
    lineage,
    subjects,
    nodes,
    lastChangeIndex: news.reduce((last, one) => Math.max(last, one.changedIndex ?? 0), 0),
    keepsHealth: capabilities.includes(READ_BACK),
    keepsHostNames: capabilities.includes(SAVED_HOST_NAMES),
    keepsNeededSpace: capabilities.includes(NEEDED_SPACE),
    knowsDefault: capabilities.includes(DEFAULT_BACKUPS),
    changesFolders: capabilities.includes(ROTATED_FOLDERS),
    sightings: [...readFacts(DAMAGE_SIGHTINGS, feeds)].flatMap(([id, { facts }]) =>
      facts.sightings.map(one => ({ ...one, node: id }))
    ),
    awaitsUpgrade: publishersOf(OFFERS, members).length > 0 && !capabilities.includes(PROTECTED_VOLUMES)
  }
}

/** @returns the volumes of serving and wanted releases, each as `APP/VOLUME` */
function addApplications(resources: readonly ResourceRow[], subject: SubjectNamed): ReadonlySet<string> {
  const mounted = new Set<string>()
  const apps = new Map(readRows(APP, resources).map(({ row, definition }) => [row.name, definition]))
  const releases = new Map(readRows(RELEASE, resources).map(({ definition: one }) => [`${one.app}.${one.number}`, one]))
  for (const [name, { serving }] of apps) subject(`app/${name}`).isStarting = serving === 0
  for (const {
    definition: { app, service, number, images, spec }
  } of readRows(REVISION, resources)) {
    if (spec.copy !== undefined) continue // It was made by `app restore --as`, and its original has the images.
    const found = subject(`app/${app}`)
    found.images.kept.push(...Object.values(images))
    for (const release of ['serving', 'wanted'] as const) {
      if (releases.get(`${app}.${apps.get(app)?.[release]}`)?.services[service]?.revision !== number) continue
      if (apps.get(app)?.preview === undefined) found.images[release].push(...Object.values(images))
      found.isAdminOnly ||= needsAdmin(spec)
      for (const { name, external } of spec.volumes) {
        if (external) subject(`volume/${name}`).isAdminOnly = true
        else mounted.add(`${app}/${app}_${name}`)
      }
    }
  }
  // An application is also admin-only while a replica of an earlier release has such rights, which its networks show.
  for (const {
    kind,
    tags: { [APPLICATION_TAG]: app = '' }
  } of resources.filter(isMarked))
    if (kind === GUEST_KINDS.network && apps.has(app)) subject(`app/${app}`).isAdminOnly = true
  return mounted
}

function addGuests(resources: readonly ResourceRow[], mounted: ReadonlySet<string>, subject: SubjectNamed): void {
  const kernels = new Map(readRows(KERNEL, resources).map(({ row, definition }) => [row.name, definition.sha256]))
  for (const { row, definition } of readRows(GUEST, resources)) {
    const { id, name: rowName, parent: node, tags } = row
    const { driver, backup, restored, image, replica, copy } = definition
    const app = tags[APPLICATION_TAG]
    if (restored !== undefined && membershipOf(lifeOf(row)) !== undefined) {
      subject(restored.subject).restoring.push(restored.snapshot)
      subject(restored.subject).hosts.push(node)
    }
    if (replica !== undefined && app !== undefined) subject(`app/${app}`).hosts.push(node)
    if (backup === undefined || copy !== undefined || !owesBackups(lifeOf(row))) continue
    const isVolume = driver === VOLUME_DRIVER
    const name = isVolume ? rowName.replace(volumeResourceName(''), '') : rowName
    // The tag is not enough: operators can set it, and a volume that has left the file must not hold up the others.
    const isOfApp = isVolume && mounted.has(`${app}/${name}`)
    const owner = isOfApp ? `app/${app}` : `${isVolume ? 'volume' : 'vm'}/${name}`
    if (isMarked(row) || (isVolume && app !== undefined && !isOfApp)) subject(owner).isAdminOnly = true
    const type = isVolume ? 'volume' : 'machine'
    const { sources, hosts, images } = subject(owner)
    const hostNames = hostNamesIn(row.definition)
    sources.push({ id, type, name, node, intervalMs: backupIntervalMs(backup), ...(hostNames && { hostNames }) })
    hosts.push(node)
    // The backup of a disk contains the image that the disk began with. A kernel is on no disk, so it is saved too.
    const kernel = kernels.get(image ?? '')
    if (kernel !== undefined) for (const list of Object.values(images)) list.push(kernel)
  }
}
