/** The section `networks` of a configuration file: networks of guests, with the defaults of `network add`. */
import { NAMES } from '@hivemind/base'
import {
  ask,
  type Change,
  type Cluster,
  duplicates,
  type Entry,
  nameOf,
  type Outcome,
  oneByOne,
  pickFields,
  presentOf,
  type Remark,
  type RoleSection,
  removeResource,
  type Section,
  type Session,
  type Spec,
  shippedRows,
  stateOf,
  writeResource
} from '@hivemind/command/configuration'
import { defaultGateway, freeVxlan, GUEST_KINDS, ipv4BoundsOf } from '@hivemind/contracts'
import * as z from 'zod'
import { NETWORK_DEFAULTS } from '../network-defaults.ts'

const ROLE = 'placement'
const KIND = GUEST_KINDS.network

const schema = z
  .strictObject({
    subnet: z.cidrv4('expected an IPv4 network, such as 10.20.0.0/16'),
    gateway: z.union([z.ipv4(), z.literal('none')], 'expected an IPv4 address, or none'),
    nameServers: z.array(z.ipv4()).max(4),
    range: z.string().max(31),
    bridge: z.string().max(15),
    vxlan: z.int().min(1).max(16_777_215),
    encrypted: z.boolean()
  })
  .partial()
  .required({ subnet: true })
const FIELDS = Object.keys(schema.shape)
/** A spec keeps even the default number of a VXLAN, because in a file a missing number means any free one. */
const { vxlan: DEFAULT_VXLAN, ...DEFAULTS } = NETWORK_DEFAULTS

const boundsOf = ({ subnet }: Spec): readonly [first: number, last: number] => ipv4BoundsOf(String(subnet)) ?? [0, 0]

const isBridged = ({ bridge = '' }: Spec): boolean => bridge !== ''

const gatewayOf = (fields: Spec): string => defaultGateway(String(fields['subnet']), isBridged(fields))

const specOf = (fields: Spec): Spec =>
  pickFields(
    fields,
    FIELDS.filter(name => name !== 'vxlan' || !isBridged(fields)),
    { ...DEFAULTS, gateway: gatewayOf(fields), encrypted: false }
  )

const list: Section['list'] = cluster =>
  shippedRows(cluster, KIND).map(row => {
    const fields = { vxlan: DEFAULT_VXLAN, ...row.definition, gateway: row.definition['gateway'] || 'none' }
    return presentOf(row, row.name, specOf(fields))
  })

export const section: RoleSection = {
  order: 10,
  path: ['networks'],
  noun: 'network',
  kind: KIND,
  schema,
  keyOf: nameOf(NAMES.resource),
  specOf,
  list,
  complete,
  clashes: entries => [
    ...duplicates(
      entries,
      ({ spec: { vxlan } }) => (vxlan === undefined ? [] : [String(vxlan)]),
      ({ key }) => `vxlan: the network ${key} has the same number`
    ),
    ...overlaps(entries)
  ],
  roleOf: () => ROLE,
  dependsOn: [],
  perform: oneByOne(send)
}

/** If the file gives no VXLAN, an existing network keeps its number, and a new one gets the smallest free number. */
function complete(entries: readonly Entry[], cluster: Cluster): readonly Entry[] {
  const numbers = new Map(list(cluster).map(({ key, spec }) => [key, spec['vxlan']]))
  const used = new Set([...numbers.values(), ...entries.map(({ spec }) => spec['vxlan'])])
  return entries.map(entry => {
    if (isBridged(entry.spec) || 'vxlan' in entry.spec) return entry
    const vxlan = numbers.get(entry.key) ?? freeVxlan(used)
    used.add(vxlan)
    return { ...entry, spec: { ...entry.spec, vxlan } }
  })
}

function overlaps(entries: readonly Entry[]): readonly Remark[] {
  const sorted = entries.toSorted((one, other) => boundsOf(one.spec)[0] - boundsOf(other.spec)[0])
  return sorted.flatMap(({ spec, place }, at) => {
    const before = sorted[at - 1]
    return before === undefined || boundsOf(before.spec)[1] < boundsOf(spec)[0]
      ? []
      : [{ ...place, message: `subnet: ${spec['subnet']} overlaps with the network ${before.key}` }]
  })
}

async function send(change: Change, session: Session): Promise<Outcome> {
  const { key: name, wanted, present } = change
  if (wanted === undefined) {
    // The role refuses to remove a network that has guests.
    await ask({ ...session, isDryRun: true }, ROLE, 'network-remove', { name })
    return await removeResource(change, session)
  }
  if (session.isDryRun && present === undefined) {
    const { nameServers: dns, ...options } = wanted.spec
    await ask(session, ROLE, 'network-add', { name, dns, ...options })
  }
  const { gateway = gatewayOf(wanted.spec), ...rest } = wanted.spec
  const definition = { ...stateOf(present, FIELDS), ...rest, ...(gateway !== 'none' && { gateway }) }
  return await writeResource(change, { kind: KIND, name, definition }, session)
}
