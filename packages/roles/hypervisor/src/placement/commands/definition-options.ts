/** The options of `hivemind vm define`, and the definition that they make. Pure. */
import { parseSize, type Tags } from '@hivemind/role'
import * as z from 'zod'
import { classify, newVm, type Vm, type VmDefinition, type VmFields } from '../../shared/vm.ts'
import { parseMount } from '../../shared/volume.ts'
import { exposureLists, exposureOptions, readExposure } from './options/exposure-options.ts'
import { dataDisks, machineOptions } from './options/machine-options.ts'

const MIB = 1_048_576

function exactMiB (text: string): number {
  try {
    return parseSize(text.trim().replace(/^([\d.]+\s*[kmgt])$/i, '$1iB')) / MIB
  } catch (error) { throw new Error(`expected ${(error as Error).message}`) }
}

/** Parse `2G`, which means GiB for memory and disks, or any other size. @returns whole MiB; see `roundingNotes` */
export const parseMiB = (text: string): number => Math.ceil(exactMiB(text))

/** What to tell the user about the sizes that `parseMiB` has rounded. */
export const roundingNotes = (sizes: ReadonlyArray<string | undefined>): string[] => sizes.flatMap(text =>
  text === undefined || Number.isInteger(exactMiB(text)) ? [] : [`${text} is rounded up to ${parseMiB(text)} MiB`])

const size = (about: string) => z.string().max(32).optional().describe(about)
const word = z.string().min(1).max(63)

export const definitionOptions = {
  image: word.optional().describe('Image that its first disk begins with: hivemind image list.'),
  cpus: z.int().min(1).max(1_024).optional().describe('Number of CPUs; 1 for a new guest.'),
  memory: size('Memory, such as 2G; 512M for a new guest.'),
  ...machineOptions,
  disk: size('Size of its first disk, such as 20G; by default that of the image, and no limit for a container.'),
  volume: z.array(z.string().max(400)).max(16).optional()
    .describe('Volumes of a container, as NAME:PATH or NAME:PATH:ro. They replace all that it has; "" for none.'),
  network: z.array(z.string().min(1).max(80)).max(8).optional()
    .describe('Networks that it is connected to; NETWORK:ADDRESS for an address of your choice.'),
  ...exposureOptions,
  'user-data': z.string().max(12_000).optional().describe('File with user data for cloud-init.'),
  command: z.array(z.string().max(4_096)).max(256).optional()
    .describe('Program and arguments of a container, as JSON, instead of those of its image.'),
  environment: z.array(z.string().max(4_224)).max(256).optional()
    .describe('Environment variable of a container; repeat it for each. They replace all that it has.'),
  driver: word.optional().describe('Driver that runs it; qemu for a new guest.'),
  storage: word.optional().describe('Storage of its disks; local for a new guest.'),
  tags: z.array(z.string().max(200)).max(64).optional()
    .describe('Tags, such as service=web. Guests with the same tag are spread over nodes.'),
  hint: word.optional().describe('Node that it gets if it fits there.'),
  'node-tags': z.string().max(500).optional().describe('Only nodes with these tags, such as zone=ams.'),
  'when-lost': z.enum(['wait', 'restart']).optional()
    .describe('What happens when its node is lost: restart needs a shared storage.')
}
/** How commands take them. */
export const definitionOptionStyles = { environment: { split: false }, 'node-tags': { join: ',' } } as const

const given = z.object(definitionOptions)
export type DefinitionOptions = z.output<typeof given>

/** @returns undefined if none are given */
export const tagsOf = ({ tags }: DefinitionOptions): Tags | undefined => tags && pairsOf(tags)

const pairsOf = (texts: readonly string[]): Readonly<Record<string, string>> => Object.fromEntries(texts.map(text => {
  const [key = '', ...value] = text.split('=')
  return [key, value.join('=')]
}))

/**
 * The fields that the options change.
 *
 * @param present - the guest; null for a new one
 */
export function readOptions (options: DefinitionOptions, present: Vm | null): Partial<VmFields> {
  const {
    image, cpus, memory, disk, network, command, environment, driver, storage, hint,
    'user-data': userData, 'when-lost': whenLost, 'node-tags': nodeTags
  } = options
  const vm = classify({ ...present ?? newVm(''), ...driver === undefined ? {} : { driver } })
  const [root = { name: 'root', sizeMiB: 0 }] = vm.disks
  const all = {
    processor: options.processor, firmware: options.firmware,
    image, cpus, command, driver, storage, hint, userData, whenLost, nodeTags,
    ...readExposure(options),
    environment: environment && pairsOf(environment),
    volumes: options.volume?.filter(text => text !== '').map(parseMount),
    memoryMiB: memory === undefined ? undefined : parseMiB(memory),
    disks: disk === undefined && options['data-disk'] === undefined ? undefined : [
      disk === undefined ? root : { ...root, sizeMiB: parseMiB(disk) },
      ...dataDisks(options['data-disk'] ?? [], vm, parseMiB)
    ],
    networks: network?.map(text => readCard(text, present?.networks ?? []))
  }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)) as Partial<VmFields>
}

/** A card in a network that the guest has already keeps what is not given. An empty address would be a unique key. */
function readCard (text: string, present: Vm['networks']): NonNullable<VmDefinition['networks']>[number] {
  const [network = '', given = ''] = text.split(/:(.*)/)
  const { address = '', mac = '' } = present.find(card => card.network === network) ?? {}
  const wanted = given || address
  return { network, ...wanted === '' ? {} : { address: wanted }, ...mac === '' ? {} : { mac } }
}

/** What a guest loses, because an option replaces its whole list. */
export function describeRemoved (before: Vm, after: Vm): string[] {
  const lists = ({ environment, tags, networks, volumes = [], ...others }: Vm) => Object.entries({
    'environment variable': Object.keys(environment), tag: Object.keys(tags),
    'mount of the volume': volumes.map(({ name }) => name),
    network: networks.map(({ network }) => network), ...exposureLists(others)
  })
  const kept = new Map(lists(after))
  return lists(before).flatMap(([what, names]) =>
    names.filter(name => kept.get(what)?.includes(name) !== true).map(name => `removed the ${what} ${name}`))
}
