/** Hetzner Cloud servers and floating IPs. Labels identify servers. */

import * as z from 'zod'
import {
  type Addresses, CLUSTER_LABEL, type Cloud, centsOf, type Instance, MACHINE_LABEL, only, type Provider, type Size
} from '../cloud.ts'
import { type HttpClient, readPages } from '../http-client.ts'

const server = z.object({ id: z.int(), labels: z.record(z.string(), z.string()) })
const meta = z.object({ pagination: z.object({ next_page: z.int().nullable() }) })
const list = z.object({ servers: z.array(server), meta })
const amount = z.object({ gross: z.string().regex(/^\d{1,9}(\.\d+)?$/) }).transform(({ gross }) => Number(gross))
const prices = z.array(z.object({ location: z.string(), price_monthly: amount, price_hourly: amount }))
const pricing = z.object({ pricing: z.object({
  server_types: z.array(z.object({ name: z.string(), prices })),
  primary_ips: z.array(z.object({ type: z.string(), prices }))
}) })
const images = z.object({ images: z.array(z.unknown()) })
const action = z.object({
  action: z.object({ id: z.int(), status: z.string(), error: z.object({ message: z.string() }).nullish() })
}).transform(({ action: { id, status, error } }) =>
  ({ id, isRunning: status === 'running', error: status === 'success' ? null : error?.message ?? status }))
const created = z.object({ server })
const named = z.object({ servers: z.array(z.object({ id: z.int() })) })
const floating = z.object({
  floating_ips: z.array(z.object({ id: z.int(), ip: z.string(), server: z.int().nullable() })), meta
})

/** Budgets take an hour to cost this part of a month. Hetzner reaches its monthly price in fewer hours. */
const HOURS = 672

export const hetzner: Cloud = { title: 'Hetzner Cloud', url: 'https://api.hetzner.cloud/v1', servers, addresses }

function servers (http: HttpClient): Provider {
  return {
    list: async cluster => await readPages<Instance, number>(1, async page => {
      const selector = encodeURIComponent(`${CLUSTER_LABEL}==${cluster}`)
      const path = `/servers?label_selector=${selector}&per_page=50&page=${page}`
      const { servers, meta: { pagination } } = await http.request('GET', path, list)
      const rows = servers.flatMap(({ id, labels }) => {
        const machine = labels[MACHINE_LABEL]
        return labels[CLUSTER_LABEL] === cluster && machine !== undefined ? [{ id: String(id), machine }] : []
      })
      return { rows, next: pagination.next_page }
    }),
    async create ({ cluster, machine: name, region: location, size: server_type, image, userData: user_data }) {
      const labels = { [CLUSTER_LABEL]: cluster, [MACHINE_LABEL]: name }
      const body = { name, location, server_type, image, user_data, labels }
      const { server: { id } } = await http.request('POST', '/servers', created, body)
      return { id: String(id), machine: name }
    },
    delete: async id => await http.delete(`/servers/${encodeURIComponent(id)}`),
    sizes: async () => sizesOf(await http.request('GET', '/pricing', pricing)),
    async hasImage (image) {
      if (/^\d+$/.test(image)) return await http.exists(`/images/${image}`)
      const path = `/images?name=${encodeURIComponent(image)}&include_deprecated=true`
      return (await http.request('GET', path, images)).images.length > 0
    }
  }
}

/** Each server gets an IPv4 address, which is billed beside it. */
function sizesOf ({ pricing: { server_types: types, primary_ips: ips } }: z.output<typeof pricing>): readonly Size[] {
  const ipv4 = ips.find(({ type }) => type === 'ipv4')?.prices ?? []
  return types.map(({ name, prices }) => ({
    name, regions: prices.map(({ location }) => location),
    priceIn (region) {
      const [server, address] = [monthlyIn(prices, region), monthlyIn(ipv4, region)]
      return server === null ? null : centsOf(server + (address ?? 0))
    }
  }))
}

function monthlyIn (rows: z.output<typeof prices>, region: string): number | null {
  const row = rows.find(({ location }) => location === region)
  return row === undefined ? null : Math.max(row.price_monthly, row.price_hourly * HOURS)
}

function addresses (http: HttpClient): Addresses {
  return {
    async find (ip, name) {
      const rows = await readPages(1, async page => {
        const found = await http.request('GET', `/floating_ips?per_page=50&page=${page}`, floating)
        return { rows: found.floating_ips, next: found.meta.pagination.next_page }
      })
      const { id, server: present } = only(rows.filter(one => one.ip === ip), `floating IPs ${ip}`)
      const found = await http.request('GET', `/servers?name=${encodeURIComponent(name)}`, named)
      const wanted = String(only(found.servers, `servers named ${name}`).id)
      return { id: String(id), present: present === null ? null : String(present), wanted }
    },
    assign: async ({ id, wanted }) =>
      await http.perform(`/floating_ips/${id}/actions/assign`, { server: Number(wanted) }, action)
  }
}
