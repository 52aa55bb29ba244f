/**
 * The resource kind `vm`: what users define and order, and the node that `placement` assigns. Pure.
 *
 * The log stores four things under this kind, because they are placed, moved and kept in the same way: machines,
 * containers, replicas and volumes. `readVm` parses a record once into the tagged union `Vm`. Its `type` is derived,
 * and is never stored. The object has all fields of the record, because teams' drivers and scorers get it. Its type
 * shows only those of its variant, and hides the life cycle, which `life-cycle/` of the contracts interprets.
 */
import {
  addedField,
  backupSchedule,
  diskFields,
  diskProperties,
  GUEST_KINDS,
  hostNames,
  keepingFields,
  type LifeRecord,
  linkOf,
  programExit,
  type ReplicaFields,
  relationFields,
  replicaFields,
  restoredFrom,
  type StandbyRecord,
  type StateChange,
  type StateFields,
  standbySeconds,
  volumeCopy
} from '@hivemind/contracts'
import { parseSelector, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { importedFrom } from './archive.ts'
import { exposureFields, exposureProperties } from './exposure.ts'
import { argument, CONTAINER_FIELDS, programWords, runFields, runSchema } from './run-options.ts'
import { VOLUME_DRIVER, volumeMount, volumeNameOf } from './volume.ts'

export const VM_KIND = GUEST_KINDS.guest

/**
 * The name of a driver, disk or storage. It becomes part of file names and command lines, so few characters are safe.
 */
const word = z.string().regex(/^[a-z0-9][a-z0-9-]{0,30}$/, 'expected lower-case letters, digits and dashes')

function isSelector(text: string): boolean {
  try {
    return parseSelector(text).length >= 0
  } catch {
    return false
  }
}

const disk = z.object({
  name: word.describe('Name of the disk.'),
  sizeMiB: z
    .int()
    .min(0)
    .max(67_108_864)
    .default(0)
    .describe('0 for the image size. The first disk starts as a copy of the image; the others start empty.')
})
export type Disk = z.output<typeof disk>

/** The file beside a machine's data disk which says that the disk has existed. */
export const markName = (name: string): string => `disk-${name}.made`

const networkCard = z.object({
  network: z.string().min(1).max(63).describe('Name of a `network` resource.'),
  address: z.ipv4().or(z.literal('')).default('').describe('Unique key; empty until `placement` assigns it.'),
  mac: z
    .string()
    .regex(/^([0-9a-f]{2}(:[0-9a-f]{2}){5})?$/i, 'expected a MAC such as 02:00:0a:14:00:05')
    .default('')
    .describe('Unique key; empty until `placement` assigns it.')
})
export type NetworkCard = z.output<typeof networkCard>

/** The fields that users define. */
const settings = z.object({
  driver: word.default('qemu').describe('`qemu`, `container`, or a custom driver.'),
  image: z.string().max(63).default('').describe('Name of an `image` resource.'),
  cpus: z.int().min(1).max(1_024).default(1).describe('Number of CPUs.'),
  memoryMiB: z.int().min(8).max(67_108_864).default(512).describe('Its memory.'),
  processor: word
    .optional()
    .describe('CPU model of a virtual machine; by default `best`, which uses `commonProcessor`.'),
  firmware: z.enum(['bios', 'uefi']).optional().describe('Firmware of an x86 virtual machine; by default `bios`.'),
  disks: z
    .array(disk)
    .max(16)
    .default([{ name: 'root', sizeMiB: 0 }])
    .describe('Its disks.'),
  networks: z.array(networkCard).max(8).default([]).describe('Its network cards.'),
  ...exposureFields,
  userData: z.string().max(12_000).default('').describe('User data for cloud-init.'),
  command: programWords
    .default([])
    .describe("For containers: overrides the image's command, as in `docker run IMAGE COMMAND`."),
  environment: z
    .record(z.string().regex(/^[A-Za-z_][\w.-]{0,127}$/), argument)
    .default({})
    .describe("For containers: environment variables added to the image's."),
  volumes: z.array(volumeMount).max(16).optional().describe('For containers: the volumes that they mount.'),
  ...runFields,
  backup: addedField(backupSchedule).describe('For a volume or a virtual machine: how often it is backed up.'),
  standbySeconds: addedField(standbySeconds).describe('For a volume: how often it is replicated to another node.'),
  storage: word.default('local').describe('Storage of its disks.'),
  hint: z.string().max(63).default('').describe('Name or id of the node that `placement` prefers.'),
  nodeTags: z
    .string()
    .max(500)
    .refine(isSelector, 'expected a selector such as zone=ams')
    .default('')
    .describe('Selector: the guest runs only on nodes with these tags.'),
  whenLost: z
    .enum(['wait', 'restart'])
    .default('wait')
    .describe('Action when its node is lost. `restart` needs shared storage, and the node must be confirmed off.')
})
export type VmSettings = z.output<typeof settings>

const fields = z.object({
  ...settings.shape,

  // The desired state. Orders are counters instead of commands, so a node that sees an order twice carries it out once.
  wanted: z.enum(['running', 'stopped']).default('stopped').describe('Whether it should run.'),
  run: z
    .int()
    .min(0)
    .default(0)
    .describe('Number of the requested start. A guest still running from an earlier start is restarted.'),
  commonProcessor: z
    .string()
    .max(31)
    .optional()
    .describe('Best CPU model that all hypervisors supported when that start was requested; by default Westmere.'),
  force: z.boolean().default(false).describe('Whether to stop the guest without a graceful shutdown.'),
  ...diskFields,
  imported: importedFrom.optional().describe('The archive that its first installation comes from.'),
  restored: addedField(restoredFrom).describe('The backup that its first installation comes from.'),
  hostNames: addedField(hostNames).describe('For a volume: the host names of the services that write to it.'),
  ...relationFields,
  problem: z.string().default('').describe('Why `placement` could not carry out the request.'),
  task: z
    .string()
    .default('')
    .describe('ID of the task that made the last request, so that a retry does not repeat it.'),
  ...keepingFields,

  // Fields for applications. They are not part of the definition that a node records at a start or in an archive, so
  // neither a node nor an archive can bring them into the log.
  replica: replicaFields
    .optional()
    .describe('Marks the guest as an application replica, which only the deployer changes.'),
  secret: z
    .string()
    .max(63)
    .optional()
    .describe('The secret with the environment and secret files of a replica, or with the keys of a backup.'),
  ready: z.boolean().optional().describe("For a replica: whether its service's names resolve to it."),
  exit: programExit.optional().describe('For a replica: the final exit status of its program.'),
  grows: z.boolean().optional().describe('For a replica or volume: whether its disk grows before it is full.'),
  architecture: addedField(z.string().max(16)).describe(
    'For a volume being restored: the CPU architecture that its replicas need.'
  ),
  copy: volumeCopy
    .optional()
    .describe('Marks a volume as a copy for an application clone. It is removed with the clone.')
})
type VmFields = Omit<z.output<typeof fields>, keyof StateFields>

/** The fields to write. Those of the life cycle can only come from a transition. */
export type VmChange = Partial<VmFields> & StateChange

/** A node runs the same loop for all variants, so a volume has `wanted` and `run` too, and stays stopped. */
type CommonField =
  | 'driver'
  | 'disks'
  | 'storage'
  | 'hint'
  | 'nodeTags'
  | 'wanted'
  | 'run'
  | 'force'
  | 'problem'
  | 'task'
  | 'imported'
  | 'restored'
  | 'replaced'
  | 'secret'
type GuestField = 'image' | 'cpus' | 'memoryMiB' | 'networks' | 'whenLost' | 'stopSeconds' | keyof typeof exposureFields
type MachineField = GuestField | 'processor' | 'commonProcessor' | 'firmware' | 'userData' | 'backup'
type ContainerField = GuestField | 'command' | 'environment' | 'volumes' | keyof typeof runFields
/** Any `Vm` can be asked whether it has one of these. In the other variants, their type is undefined. */
type Feature = 'replica' | 'volumes' | 'copy' | 'grows' | 'backup' | 'standbySeconds' | 'hostNames'

type Variant<Own extends keyof VmFields> = LifeRecord &
  Pick<ResourceRow, 'tags'> &
  Pick<VmFields, CommonField | Own> &
  Partial<Record<Exclude<Feature, Own>, undefined>>

/** A guest of QEMU, or of a team's own driver. */
export interface Machine extends Variant<MachineField> {
  readonly type: 'machine'
}
/** A container that a person has defined. */
export interface Container extends Variant<ContainerField> {
  readonly type: 'container'
}
/** A container of an application, which only the deployer changes. */
export interface Replica extends Variant<ContainerField | 'replica' | 'ready' | 'exit' | 'grows'> {
  readonly type: 'replica'
  readonly replica: ReplicaFields
}
/** A disk that containers mount. It never runs. */
export interface Volume extends Variant<'backup' | 'standbySeconds' | 'grows' | 'copy' | 'hostNames'> {
  readonly type: 'volume'
  /** The name that containers and commands use. The name of the resource has a prefix before it. */
  readonly volumeName: string
}
/** The copy of a volume on another node. No container can mount it. */
export type Standby = Volume & StandbyRecord
export type Vm = Machine | Container | Replica | Volume

/**
 * A `Vm` with the settings of all variants. The log accepts each setting for each variant, and `vm` commands accept a
 * volume. So the code that validates, shows or reserves what a record says must not go by its type.
 */
export type Declared = Vm & VmFields
export const declared = (vm: Vm): Declared => vm as Declared

/** The whole record, as teams' drivers and scorers get it. */
export type PublishedVm = Declared & StateFields

/** Derive the type of a record. */
function classify(record: Pick<ResourceRow, 'id' | 'name' | 'parent' | 'tags'> & VmFields): Declared {
  const { driver, replica } = record
  if (driver === VOLUME_DRIVER) return { ...record, type: 'volume', volumeName: volumeNameOf(record) } as Declared
  if (replica !== undefined) return { ...record, type: 'replica' } as Declared
  return { ...record, type: driver === 'container' ? 'container' : 'machine' } as Declared
}

/** A guest or volume as it will be after a write. */
export const withChange = (vm: Vm, change: VmChange, parent = vm.parent): Declared =>
  classify({ ...declared(vm), ...change, parent })

export const isVolume = (vm: Vm): vm is Volume => vm.type === 'volume'

/** Whether a guest can be reinstalled on any node, because nothing but its own disks ties it to one. */
export const mayBeginElsewhere = (vm: Vm): boolean =>
  vm.type !== 'volume' && vm.type !== 'replica' && (vm.volumes ?? []).length === 0

export const isStandby = (vm: Vm): vm is Standby => vm.type === 'volume' && linkOf(vm) !== undefined

/** A guest is anything that can run: a machine, a container or a replica. */
export const isGuest = (vm: Vm): vm is Exclude<Vm, Volume> => vm.type !== 'volume'

export const isContainer = (vm: Vm): vm is Container | Replica => vm.type === 'container' || vm.type === 'replica'

export const isReplica = (vm: Vm): vm is Replica => vm.type === 'replica'

/** A job is a replica that runs to its end, instead of serving until it is replaced. */
export const isJob = (vm: Vm): boolean => vm.type === 'replica' && vm.replica.job

/** A replica that runs until it is replaced. Its node may restart it, which it never does with a job. */
export const isServiceReplica = (vm: Vm): boolean => vm.type === 'replica' && !vm.replica.job

/** Whether an admin has given a replica any power over its node. */
export const hasExtraRights = ({ runtime = {}, rights = {} }: ReplicaFields): boolean =>
  [runtime.hostNetwork, runtime.unconfined, runtime.noAppArmor, ...Object.values(rights)].some(right =>
    Array.isArray(right) ? right.length > 0 : right === true
  )

/**
 * A replica with rights on its node starts afresh from its image after a move. With the other node's files, it could
 * run that node's programs here with those rights. So does the replica of a preview, whose shared disk stays. Their
 * data is in their volumes, which do move.
 */
export const leavesFilesBehind = ({ replica }: Vm): boolean =>
  replica !== undefined && (hasExtraRights(replica) || replica.diskGroup !== undefined)

/** A guest or volume has no node until `placement` assigns one, and again after its node has left the cluster. */
export const hasNode = ({ parent }: Pick<Vm, 'parent'>): boolean => parent !== ''

export const QEMU_DRIVER = 'qemu'

/** Only machines of QEMU have a processor, firmware and backups. Other machines have a team's own driver. */
export const isQemuMachine = ({ driver }: Vm): boolean => driver === QEMU_DRIVER

/** Backups and standbys are made from snapshots, so a volume that has either of them needs btrfs. */
export const needsProtection = (vm: Vm): boolean => (vm.backup ?? vm.standbySeconds ?? linkOf(vm)) !== undefined

/** Whether it is a volume with btrfs. */
export const isProtected = (vm: Vm): boolean => isVolume(vm) && (needsProtection(vm) || vm.restored !== undefined)

const text = { type: 'string' } as const
const count = { type: 'integer', minimum: 0 } as const

export const VM = { name: VM_KIND, schema: fields }

/**
 * The JSON Schema that the log enforces. A team may have had its own kind `vm` before it enabled this role. So that
 * those resources stay valid, other fields are allowed, and no field is a unique key: `placement` claims the keys
 * itself.
 */
export const vmSchema = {
  type: 'object',
  properties: {
    driver: text,
    image: text,
    cpus: { type: 'integer', minimum: 1 },
    memoryMiB: { type: 'integer', minimum: 8 },
    disks: {
      type: 'array',
      maxItems: 16,
      items: { type: 'object', required: ['name'], properties: { name: text, sizeMiB: count } }
    },
    networks: {
      type: 'array',
      maxItems: 8,
      items: {
        type: 'object',
        required: ['network'],
        properties: { network: text, address: text, mac: text }
      }
    },
    processor: text,
    commonProcessor: text,
    firmware: { type: 'string', enum: ['bios', 'uefi'] },
    ...exposureProperties,
    userData: text,
    command: { type: 'array', maxItems: 256, items: text },
    environment: { type: 'object' },
    volumes: {
      type: 'array',
      maxItems: 16,
      items: {
        type: 'object',
        required: ['name', 'path'],
        properties: { name: text, path: text, readOnly: { type: 'boolean' } }
      }
    },
    ...runSchema,
    storage: text,
    hint: text,
    nodeTags: text,
    whenLost: { type: 'string', enum: ['wait', 'restart'] },
    wanted: { type: 'string', enum: ['running', 'stopped'] },
    run: count,
    force: { type: 'boolean' },
    ...diskProperties,
    imported: { type: 'object' },
    problem: text,
    task: text
  }
}

/** An unchanged row is parsed only once, because parsing thousands of rows takes longer than deciding about them. */
const cache = new WeakMap<ResourceRow, Vm | string>()

/** @returns the machine, container, replica or volume, or the reason why the resource is invalid */
export function readVm(row: ResourceRow): Vm | string {
  const present = cache.get(row)
  if (present !== undefined) return present
  const read = fields.safeParse(row.definition)
  const vm = read.success
    ? classify({ ...read.data, id: row.id, name: row.name, parent: row.parent, tags: row.tags })
    : firstIssueText(read.error)
  cache.set(row, vm)
  return vm
}

function firstIssueText({ issues: [issue] }: z.ZodError): string {
  return `${issue?.path.join('.') ?? 'definition'}: ${issue?.message ?? 'invalid'}`
}

/** The fields that a guest is started with. A change of them waits for its next start. */
const STARTED_WITH = [
  ...CONTAINER_FIELDS,
  'processor',
  'commonProcessor',
  'firmware',
  'driver',
  'image',
  'cpus',
  'memoryMiB',
  'disks',
  'volumes',
  'networks',
  'userData',
  'command',
  'environment',
  'storage'
] as const satisfies ReadonlyArray<keyof VmFields>

const DEFINED = settings.keyof().options

/** The definition of a guest without its orders, and without the state that `placement` records. */
export const definedFields = (vm: Vm): Readonly<Record<string, unknown>> =>
  Object.fromEntries(DEFINED.map(field => [field, declared(vm)[field]]).filter(([, value]) => value !== undefined))

export const startDefinition = (vm: Vm): Readonly<Record<string, unknown>> => ({
  ...Object.fromEntries(STARTED_WITH.map(field => [field, declared(vm)[field]])),
  // A change of this field applies at once. It is recorded only for a node that shuts down, and cannot read the log.
  ...(declared(vm).stopSeconds === undefined ? {} : { stopSeconds: declared(vm).stopSeconds })
})

/** A guest as it was started. Fields that the definition lacks are as they are now. */
export function withDefinition(vm: Vm, definition: Readonly<Record<string, unknown>>): Declared {
  const started = fields.parse(definition)
  // An optional field that the record lacks was unset at the start. An empty record, however, tells nothing.
  const isKnown = Object.keys(definition).length > 0
  const known = STARTED_WITH.filter(
    field => definition[field] !== undefined || (isKnown && started[field] === undefined)
  )
  return withChange(vm, Object.fromEntries(known.map(field => [field, started[field]])))
}

export const isChangedSince = (definition: Readonly<Record<string, unknown>>, vm: Vm): boolean =>
  STARTED_WITH.some(
    field =>
      definition[field] !== declared(vm)[field] &&
      JSON.stringify(definition[field]) !== JSON.stringify(declared(vm)[field])
  )

/** Rebuild a guest from a saved definition, without a resource. */
export const restoreVm = (id: string, name: string, definition: Readonly<Record<string, unknown>>): Declared =>
  classify({ ...fields.parse(definition), id, name, parent: '', tags: {} })

/** A guest that nobody has defined yet, with the defaults. */
export const newVm = (name: string): Declared => restoreVm('', name, {})
