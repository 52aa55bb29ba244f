/** Hetzner Cloud servers and floating IPs. Labels identify servers. */

import * as z from 'zod'
import {
  type Addresses,
  type Attachment,
  CLUSTER_LABEL,
  type Cloud,
  centsOf,
  type Instance,
  MACHINE_LABEL,
  type Named,
  type Order,
  only,
  type Power,
  type Provider,
  type Size
} from '../cloud.ts'
import { type HttpClient, pageOf, readPages } from '../http-client.ts'

const server = z.object({
  id: z.int(),
  labels: z.record(z.string(), z.string()),
  public_net: z.object({ ipv4: z.object({ ip: z.string() }).nullish() }).nullish()
})
const meta = z.object({ pagination: z.object({ next_page: z.int().nullable() }) })
const list = z.object({ servers: z.array(server), meta })
const amount = z.object({ gross: z.string().regex(/^\d{1,9}(\.\d+)?$/) }).transform(({ gross }) => Number(gross))
const prices = z.array(z.object({ location: z.string(), price_monthly: amount, price_hourly: amount }))
const pricing = z.object({
  pricing: z.object({
    server_types: z.array(z.object({ name: z.string(), prices })),
    primary_ips: z.array(z.object({ type: z.string(), prices }))
  })
})
const images = z.object({ images: z.array(z.unknown()) })
const action = z
  .object({
    action: z.object({ id: z.int(), status: z.string(), error: z.object({ message: z.string() }).nullish() })
  })
  .transform(({ action: { id, status, error } }) => ({
    id,
    isRunning: status === 'running',
    error: status === 'success' ? null : (error?.message ?? status)
  }))
const created = z.object({ server, action: z.object({ id: z.int() }) })
const shown = z.object({
  server: server.extend({ status: z.string(), private_net: z.array(z.object({ ip: z.string().nullish() })).nullish() })
})
const attachment = z.object({ id: z.int().transform(String), name: z.string() })
const named = z.object({ servers: z.array(z.object({ id: z.int() })) })
const floating = z.object({
  floating_ips: z.array(z.object({ id: z.int(), ip: z.string(), server: z.int().nullable() })),
  meta
})

/** The name of each list, in its path and in its answer. */
const ATTACHMENTS = { 'ssh key': 'ssh_keys', firewall: 'firewalls', network: 'networks' } as const

/** Budgets divide a monthly price by this many hours. Hetzner reaches its monthly price in fewer hours. */
const HOURS = 672

export const hetzner: Cloud = { title: 'Hetzner Cloud', url: 'https://api.hetzner.cloud/v1', servers, addresses, power }

function servers(http: HttpClient): Provider {
  return {
    list: async cluster =>
      await readPages<Instance, number>(1, async page => {
        const selector = encodeURIComponent(`${CLUSTER_LABEL}==${cluster}`)
        const path = `/servers?label_selector=${selector}&per_page=50&page=${page}`
        const {
          servers,
          meta: { pagination }
        } = await http.request('GET', path, list)
        const rows = servers.flatMap(({ id, labels, public_net: net }) => {
          const machine = labels[MACHINE_LABEL]
          if (labels[CLUSTER_LABEL] !== cluster || machine === undefined) return []
          return [{ id: String(id), machine, address: net?.ipv4?.ip ?? null }]
        })
        return { rows, next: pagination.next_page }
      }),
    async create(order) {
      const { server, action } = await http.request('POST', '/servers', created, bodyOf(order))
      return { id: String(server.id), machine: order.machine, action: action.id }
    },
    readAction: async id => await http.request('GET', `/actions/${id}`, action),
    delete: async id => await http.delete(`/servers/${encodeURIComponent(id)}`),
    sizes: async () => sizesOf(await http.request('GET', '/pricing', pricing)),
    async hasImage(image) {
      if (/^\d+$/.test(image)) return await http.exists(`/images/${image}`)
      const path = `/images?name=${encodeURIComponent(image)}&include_deprecated=true`
      return (await http.request('GET', path, images)).images.length > 0
    },
    attachments: async kind => await listAttachments(http, kind),
    withoutKey: 'it emails a root password for each machine'
  }
}

function bodyOf({ cluster, machine: name, region, size, image, userData, sshKeys, firewall, network }: Order): object {
  return {
    name,
    location: region,
    server_type: size,
    image,
    user_data: userData,
    ssh_keys: sshKeys?.map(Number),
    labels: { [CLUSTER_LABEL]: cluster, [MACHINE_LABEL]: name },
    ...(firewall === undefined ? {} : { firewalls: [{ firewall: Number(firewall) }] }),
    ...(network === undefined ? {} : { networks: [Number(network)] })
  }
}

async function listAttachments(http: HttpClient, kind: Attachment): Promise<readonly Named[]> {
  const key = ATTACHMENTS[kind]
  return await readPages<Named, number>(1, async page => {
    const found = await http.request('GET', `/${key}?per_page=50&page=${page}`, pageOf(key, attachment, { meta }))
    return { rows: found.rows, next: found.meta.pagination.next_page }
  })
}

/** Each server gets an IPv4 address, which is billed beside it. */
function sizesOf({ pricing: { server_types: types, primary_ips: ips } }: z.output<typeof pricing>): readonly Size[] {
  const ipv4 = ips.find(({ type }) => type === 'ipv4')?.prices ?? []
  return types.map(({ name, prices }) => ({
    name,
    regions: prices.map(({ location }) => location),
    priceIn(region) {
      const server = monthlyIn(prices, region)
      const address = monthlyIn(ipv4, region)
      return server === null ? null : centsOf(server + (address ?? 0))
    }
  }))
}

function monthlyIn(rows: z.output<typeof prices>, region: string): number | null {
  const row = rows.find(({ location }) => location === region)
  return row === undefined ? null : Math.max(row.price_monthly, row.price_hourly * HOURS)
}

function addresses(http: HttpClient): Addresses {
  return {
    async find(ip, name) {
      const rows = await readPages(1, async page => {
        const found = await http.request('GET', `/floating_ips?per_page=50&page=${page}`, floating)
        return { rows: found.floating_ips, next: found.meta.pagination.next_page }
      })
      const { id, server: present } = only(
        rows.filter(one => one.ip === ip),
        `floating IPs ${ip}`
      )
      const found = await http.request('GET', `/servers?name=${encodeURIComponent(name)}`, named)
      const wanted = String(only(found.servers, `servers named ${name}`).id)
      return { id: String(id), present: present === null ? null : String(present), wanted }
    },
    assign: async ({ id, wanted }) =>
      await http.perform(`/floating_ips/${id}/actions/assign`, { server: Number(wanted) }, action)
  }
}

function power(http: HttpClient): Power {
  return {
    async read(id, cluster) {
      const { server } = await http.request('GET', `/servers/${encodeURIComponent(id)}`, shown)
      return {
        isOff: server.status === 'off',
        status: server.status,
        machine: server.labels[CLUSTER_LABEL] === cluster ? (server.labels[MACHINE_LABEL] ?? null) : null,
        addresses: [server.public_net?.ipv4, ...(server.private_net ?? [])].flatMap(net => net?.ip ?? [])
      }
    },
    cut: async id => await http.begin(`/servers/${encodeURIComponent(id)}/actions/poweroff`, action)
  }
}
