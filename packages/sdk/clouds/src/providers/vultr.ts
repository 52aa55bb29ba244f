/** Vultr instances and reserved IPs. Tags identify instances. The user data is sent in base64. */

import * as z from 'zod'
import {
  type Addresses,
  type Cloud,
  centsOf,
  machineOnTags,
  only,
  type Power,
  type Provider,
  tagsOf
} from '../cloud.ts'
import { type HttpClient, pageOf, readPages } from '../http-client.ts'

const instance = z.object({ id: z.string(), tags: z.array(z.string()).nullish(), main_ip: z.string().nullish() })
const meta = z.object({ links: z.object({ next: z.string() }).optional() }).optional()
const cost = z.number().min(0)
const plan = z.object({
  id: z.string(),
  monthly_cost: cost,
  locations: z.array(z.string()),
  location_cost: z.record(z.string(), z.object({ monthly_cost: cost.optional() })).nullish()
})
const created = z.object({ instance })
const shown = z.object({ instance: instance.extend({ power_status: z.string(), internal_ip: z.string().nullish() }) })
const labelled = z.object({ instances: z.array(z.object({ id: z.string(), label: z.string() })) })
const reserved = z.object({ id: z.string(), subnet: z.string(), instance_id: z.string() })
const attachment = z
  .object({ id: z.string(), name: z.string().optional(), description: z.string().optional() })
  .transform(({ id, name, description }) => ({ id, name: name ?? description ?? '' }))

/** The path of each list, and the field with its rows. */
const ATTACHMENTS = {
  'ssh key': ['/ssh-keys', 'ssh_keys'],
  firewall: ['/firewalls', 'firewall_groups'],
  network: ['/vpcs', 'vpcs']
} as const
/** The address of an instance that has none yet. */
const NO_ADDRESS = '0.0.0.0'

export const vultr: Cloud = { title: 'Vultr', url: 'https://api.vultr.com/v2', servers, addresses, power }

/** All pages of a list, whose rows are in the field `key`. */
async function readAll<Row>(
  http: HttpClient,
  path: string,
  key: string,
  row: z.ZodType<Row>,
  filter: Readonly<Record<string, string>> = {}
): Promise<readonly Row[]> {
  const page = pageOf(key, row, { meta })
  return await readPages<Row, string>('', async cursor => {
    const query = new URLSearchParams({ ...filter, per_page: '500', ...(cursor === '' ? {} : { cursor }) })
    const found = await http.request('GET', `${path}?${query}`, page)
    return { rows: found.rows, next: found.meta?.links?.next || null }
  })
}

function servers(http: HttpClient): Provider {
  return {
    async list(cluster) {
      const [tag] = tagsOf({ cluster, machine: '' })
      return (await readAll(http, '/instances', 'instances', instance, { tag })).flatMap(({ id, tags, main_ip }) => {
        const machine = machineOnTags(tags ?? [], cluster)
        return machine === null ? [] : [{ id, machine, address: main_ip === NO_ADDRESS ? null : main_ip || null }]
      })
    },
    async create(order) {
      const { machine: label, region, size: plan, image, userData, sshKeys, firewall, network } = order
      const body = {
        region,
        plan,
        label,
        hostname: label,
        tags: tagsOf(order),
        user_data: Buffer.from(userData).toString('base64'),
        sshkey_id: sshKeys,
        firewall_group_id: firewall,
        ...(network === undefined ? {} : { attach_vpc: [network] }),
        // Operating systems have numbers, snapshots have UUIDs.
        ...(/^\d+$/.test(image) ? { os_id: Number(image) } : { snapshot_id: image })
      }
      const {
        instance: { id }
      } = await http.request('POST', '/instances', created, body)
      return { id, machine: label }
    },
    delete: async id => await http.delete(`/instances/${encodeURIComponent(id)}`),
    sizes: async () =>
      (await readAll(http, '/plans', 'plans', plan)).map(one => ({
        name: one.id,
        regions: one.locations,
        priceIn: region => centsOf(one.location_cost?.[region]?.monthly_cost ?? one.monthly_cost)
      })),
    hasImage: async image =>
      /^\d+$/.test(image)
        ? (await readAll(http, '/os', 'os', z.object({ id: z.int() }))).some(({ id }) => id === Number(image))
        : z.guid().safeParse(image).success && (await http.exists(`/snapshots/${image}`)),
    attachments: async kind => await readAll(http, ATTACHMENTS[kind][0], ATTACHMENTS[kind][1], attachment)
  }
}

function addresses(http: HttpClient): Addresses {
  return {
    async find(ip, label) {
      const rows = await readAll(http, '/reserved-ips', 'reserved_ips', reserved)
      const { id, instance_id: present } = only(
        rows.filter(({ subnet }) => subnet === ip),
        `reserved IPs ${ip}`
      )
      const { instances } = await http.request('GET', `/instances?label=${encodeURIComponent(label)}`, labelled)
      const { id: wanted } = only(
        instances.filter(one => one.label === label),
        `instances labelled ${label}`
      )
      return { id, present: present || null, wanted }
    },
    async assign({ id, present, wanted }) {
      if (present !== null) await http.post(`/reserved-ips/${id}/detach`)
      await http.post(`/reserved-ips/${id}/attach`, { instance_id: wanted })
    }
  }
}

function power(http: HttpClient): Power {
  return {
    async read(id, cluster) {
      const { instance } = await http.request('GET', `/instances/${encodeURIComponent(id)}`, shown)
      return {
        isOff: instance.power_status === 'stopped',
        status: instance.power_status,
        machine: machineOnTags(instance.tags ?? [], cluster),
        addresses: [instance.main_ip, instance.internal_ip].flatMap(ip => (ip && ip !== NO_ADDRESS ? [ip] : []))
      }
    },
    async cut(id) {
      await http.post(`/instances/${encodeURIComponent(id)}/halt`)
      return null
    }
  }
}
