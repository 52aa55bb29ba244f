/** DigitalOcean droplets and reserved IPs. Tags identify droplets, as names need not be unique. */

import * as z from 'zod'
import {
  type Addresses,
  type Attachment,
  type Cloud,
  centsOf,
  type Instance,
  machineOnTags,
  type Named,
  only,
  type Power,
  type Provider,
  type Size,
  tagsOf
} from '../cloud.ts'
import { type HttpClient, ProviderError, pageOf, readPages } from '../http-client.ts'

const tags = z.array(z.string()).nullish()
const networks = z.object({ v4: z.array(z.object({ ip_address: z.string(), type: z.string() })).nullish() }).nullish()
const droplet = z.object({ id: z.int(), tags, networks })
const links = z.object({ pages: z.object({ next: z.string().optional() }).optional() }).optional()
const list = z.object({ droplets: z.array(droplet), links })
const sizes = z.object({
  sizes: z.array(z.object({ slug: z.string(), price_monthly: z.number().min(0), regions: z.array(z.string()) })),
  links
})
const action = z
  .object({ action: z.object({ id: z.int(), status: z.string() }) })
  .transform(({ action: { id, status } }) => ({
    id,
    isRunning: status === 'in-progress',
    error: status === 'completed' ? null : status
  }))
const created = z.object({ droplet })
const shown = z.object({ droplet: droplet.extend({ status: z.string() }) })
const named = z.object({ droplets: z.array(z.object({ id: z.int(), name: z.string() })) })
const reserved = z.object({ reserved_ip: z.object({ droplet: z.object({ id: z.int() }).nullable() }) })
const firewall = z.object({ firewall: z.object({ tags }) })
const attachment = z.object({ id: z.union([z.string(), z.int()]).transform(String), name: z.string() })

/** The path of each list, and the field with its rows. */
const ATTACHMENTS = {
  'ssh key': ['/account/keys', 'ssh_keys'],
  firewall: ['/firewalls', 'firewalls'],
  network: ['/vpcs', 'vpcs']
} as const

export const digitalocean: Cloud = {
  title: 'DigitalOcean',
  url: 'https://api.digitalocean.com/v2',
  servers,
  addresses,
  power
}

function servers(http: HttpClient): Provider {
  return {
    list: async cluster =>
      await readPages<Instance, number>(1, async page => {
        const tag = encodeURIComponent(tagsOf({ cluster, machine: '' })[0])
        const { droplets, links } = await http.request(
          'GET',
          `/droplets?tag_name=${tag}&per_page=200&page=${page}`,
          list
        )
        const rows = droplets.flatMap(({ id, tags, networks }) => {
          const machine = machineOnTags(tags ?? [], cluster)
          const address = networks?.v4?.find(({ type }) => type === 'public')?.ip_address ?? null
          return machine === null ? [] : [{ id: String(id), machine, address }]
        })
        return { rows, next: links?.pages?.next === undefined ? null : page + 1 }
      }),
    async create(order) {
      const { machine: name, region, size, image, userData: user_data, sshKeys, firewall, network: vpc_uuid } = order
      const body = {
        name,
        region,
        size,
        image: numberOrName(image),
        user_data,
        ssh_keys: sshKeys?.map(numberOrName),
        vpc_uuid,
        tags: [...tagsOf(order), ...(firewall === undefined ? [] : [await tagOfFirewall(http, firewall)])]
      }
      const {
        droplet: { id }
      } = await http.request('POST', '/droplets', created, body)
      return { id: String(id), machine: name }
    },
    delete: async id => await http.delete(`/droplets/${encodeURIComponent(id)}`),
    sizes: async () =>
      await readPages<Size, number>(1, async page => {
        const { sizes: found, links } = await http.request('GET', `/sizes?per_page=200&page=${page}`, sizes)
        const rows = found.map(({ slug: name, regions, price_monthly: price }) => ({
          name,
          regions,
          priceIn: () => centsOf(price)
        }))
        return { rows, next: links?.pages?.next === undefined ? null : page + 1 }
      }),
    hasImage: async image => await http.exists(`/images/${encodeURIComponent(image)}`),
    attachments: async kind => await listAttachments(http, kind),
    withoutKey: 'it rejects images without a root password, and emails the root password for all other images'
  }
}

const numberOrName = (text: string): number | string => (/^\d+$/.test(text) ? Number(text) : text)

/**
 * A request for a droplet cannot name a firewall. So both get the same tag, which protects the droplet from its start.
 */
async function tagOfFirewall(http: HttpClient, id: string): Promise<string> {
  const tag = `hivemind-firewall:${id}`
  const path = `/firewalls/${encodeURIComponent(id)}`
  try {
    if ((await http.request('GET', path, firewall)).firewall.tags?.includes(tag) === true) return tag
    await http.post('/tags', { name: tag })
    await http.post(`${path}/tags`, { tags: [tag] })
    return tag
  } catch (error) {
    const { message, retryMs } = error as ProviderError
    // No droplet has been ordered, whatever the error.
    throw new ProviderError(message, { refused: true, ...(retryMs === null ? {} : { retryMs }) })
  }
}

async function listAttachments(http: HttpClient, kind: Attachment): Promise<readonly Named[]> {
  const [path, key] = ATTACHMENTS[kind]
  return await readPages<Named, number>(1, async page => {
    const found = await http.request('GET', `${path}?per_page=200&page=${page}`, pageOf(key, attachment, { links }))
    return { rows: found.rows, next: found.links?.pages?.next === undefined ? null : page + 1 }
  })
}

function addresses(http: HttpClient): Addresses {
  return {
    async find(ip, name) {
      const { droplet: present } = (await http.request('GET', `/reserved_ips/${ip}`, reserved)).reserved_ip
      const { droplets } = await http.request('GET', `/droplets?name=${encodeURIComponent(name)}`, named)
      const { id } = only(
        droplets.filter(one => one.name === name),
        `droplets named ${name}`
      )
      return { id: ip, present: present === null ? null : String(present.id), wanted: String(id) }
    },
    assign: async ({ id, wanted }) =>
      await http.perform(`/reserved_ips/${id}/actions`, { type: 'assign', droplet_id: Number(wanted) }, action)
  }
}

function power(http: HttpClient): Power {
  return {
    async read(id, cluster) {
      const { droplet } = await http.request('GET', `/droplets/${encodeURIComponent(id)}`, shown)
      return {
        isOff: droplet.status === 'off',
        status: droplet.status,
        machine: machineOnTags(droplet.tags ?? [], cluster),
        addresses: droplet.networks?.v4?.map(({ ip_address }) => ip_address) ?? []
      }
    },
    cut: async id => await http.begin(`/droplets/${encodeURIComponent(id)}/actions`, action, { type: 'power_off' })
  }
}
