/** DigitalOcean droplets and reserved IPs. Tags identify droplets, as names need not be unique. */

import * as z from 'zod'
import {
  type Addresses, type Cloud, centsOf, type Instance, machineOnTags, only, type Provider, type Size, tagsOf
} from '../cloud.ts'
import { type HttpClient, readPages } from '../http-client.ts'

const droplet = z.object({ id: z.int(), tags: z.array(z.string()).nullish() })
const links = z.object({ pages: z.object({ next: z.string().optional() }).optional() }).optional()
const list = z.object({ droplets: z.array(droplet), links })
const sizes = z.object({
  sizes: z.array(z.object({ slug: z.string(), price_monthly: z.number().min(0), regions: z.array(z.string()) })), links
})
const action = z.object({ action: z.object({ id: z.int(), status: z.string() }) })
  .transform(({ action: { id, status } }) =>
    ({ id, isRunning: status === 'in-progress', error: status === 'completed' ? null : status }))
const created = z.object({ droplet })
const named = z.object({ droplets: z.array(z.object({ id: z.int(), name: z.string() })) })
const reserved = z.object({ reserved_ip: z.object({ droplet: z.object({ id: z.int() }).nullable() }) })

export const digitalocean: Cloud = { title: 'DigitalOcean', url: 'https://api.digitalocean.com/v2', servers, addresses }

function servers (http: HttpClient): Provider {
  return {
    list: async cluster => await readPages<Instance, number>(1, async page => {
      const tag = encodeURIComponent(tagsOf({ cluster, machine: '' })[0])
      const { droplets, links } = await http.request('GET', `/droplets?tag_name=${tag}&per_page=200&page=${page}`, list)
      const rows = droplets.flatMap(({ id, tags }) => {
        const machine = machineOnTags(tags ?? [], cluster)
        return machine === null ? [] : [{ id: String(id), machine }]
      })
      return { rows, next: links?.pages?.next === undefined ? null : page + 1 }
    }),
    async create (order) {
      const { machine: name, region, size, image, userData: user_data } = order
      const body = {
        name, region, size, image: /^\d+$/.test(image) ? Number(image) : image, user_data, tags: tagsOf(order)
      }
      const { droplet: { id } } = await http.request('POST', '/droplets', created, body)
      return { id: String(id), machine: name }
    },
    delete: async id => await http.delete(`/droplets/${encodeURIComponent(id)}`),
    sizes: async () => await readPages<Size, number>(1, async page => {
      const { sizes: found, links } = await http.request('GET', `/sizes?per_page=200&page=${page}`, sizes)
      const rows = found.map(({ slug: name, regions, price_monthly: price }) =>
        ({ name, regions, priceIn: () => centsOf(price) }))
      return { rows, next: links?.pages?.next === undefined ? null : page + 1 }
    }),
    hasImage: async image => await http.exists(`/images/${encodeURIComponent(image)}`)
  }
}

function addresses (http: HttpClient): Addresses {
  return {
    async find (ip, name) {
      const { droplet: present } = (await http.request('GET', `/reserved_ips/${ip}`, reserved)).reserved_ip
      const { droplets } = await http.request('GET', `/droplets?name=${encodeURIComponent(name)}`, named)
      const { id } = only(droplets.filter(one => one.name === name), `droplets named ${name}`)
      return { id: ip, present: present === null ? null : String(present.id), wanted: String(id) }
    },
    assign: async ({ id, wanted }) =>
      await http.perform(`/reserved_ips/${id}/actions`, { type: 'assign', droplet_id: Number(wanted) }, action)
  }
}
