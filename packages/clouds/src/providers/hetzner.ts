/** Hetzner Cloud servers and floating IPs. Labels identify servers. */

import * as z from 'zod'
import {
  type Addresses,
  CLUSTER_LABEL,
  type Cloud,
  type Instance,
  MACHINE_LABEL,
  only,
  type Provider
} from '../cloud.ts'
import { type HttpClient, readPages } from '../http-client.ts'

const server = z.object({ id: z.int(), labels: z.record(z.string(), z.string()) })
const list = z.object({
  servers: z.array(server),
  meta: z.object({ pagination: z.object({ next_page: z.int().nullable() }) })
})
const amount = z.string().regex(/^\d{1,9}(\.\d+)?$/).transform(Number)
const pricing = z.object({ pricing: z.object({ server_types: z.array(z.object({
  name: z.string(), prices: z.array(z.object({ location: z.string(), price_monthly: z.object({ gross: amount }) }))
})) }) })
const created = z.object({ server })
const named = z.object({ servers: z.array(z.object({ id: z.int() })) })
const floating = z.object({
  floating_ips: z.array(z.object({ id: z.int(), ip: z.string(), server: z.int().nullable() }))
})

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
    async price (size, region) {
      const { server_types: types } = (await http.request('GET', '/pricing', pricing)).pricing
      const found = types.find(({ name }) => name === size)?.prices.find(({ location }) => location === region)
      return found === undefined ? null : Math.ceil(found.price_monthly.gross * 100)
    }
  }
}

function addresses (http: HttpClient): Addresses {
  return {
    async find (ip, name) {
      const { floating_ips: rows } = await http.request('GET', '/floating_ips?per_page=50', floating)
      const { id, server: present } = only(rows.filter(one => one.ip === ip), `floating IPs ${ip}`)
      const found = await http.request('GET', `/servers?name=${encodeURIComponent(name)}`, named)
      const wanted = String(only(found.servers, `servers named ${name}`).id)
      return { id: String(id), present: present === null ? null : String(present), wanted }
    },
    assign: async ({ id, wanted }) => await http.post(`/floating_ips/${id}/actions/assign`, { server: Number(wanted) })
  }
}
