/** Vultr instances and reserved IPs. Tags identify instances. The user data is sent in base64. */

import * as z from 'zod'
import { type Addresses, type Cloud, type Instance, machineOnTags, only, type Provider, tagsOf } from '../cloud.ts'
import { type HttpClient, readPages } from '../http-client.ts'

const instance = z.object({ id: z.string(), tags: z.array(z.string()).nullish() })
const list = z.object({
  instances: z.array(instance),
  meta: z.object({ links: z.object({ next: z.string() }).optional() }).optional()
})
const plans = z.object({ plans: z.array(z.object({ id: z.string(), monthly_cost: z.number().min(0) })) })
const created = z.object({ instance })
const labelled = z.object({ instances: z.array(z.object({ id: z.string(), label: z.string() })) })
const reserved = z.object({
  reserved_ips: z.array(z.object({ id: z.string(), subnet: z.string(), instance_id: z.string() }))
})

export const vultr: Cloud = { title: 'Vultr', url: 'https://api.vultr.com/v2', servers, addresses }

function servers (http: HttpClient): Provider {
  return {
    list: async cluster => await readPages<Instance, string>('', async cursor => {
      const query = new URLSearchParams({
        tag: tagsOf({ cluster, machine: '' })[0], per_page: '500', ...cursor === '' ? {} : { cursor }
      })
      const { instances, meta } = await http.request('GET', `/instances?${query}`, list)
      const rows = instances.flatMap(({ id, tags }) => {
        const machine = machineOnTags(tags ?? [], cluster)
        return machine === null ? [] : [{ id, machine }]
      })
      return { rows, next: meta?.links?.next || null }
    }),
    async create (order) {
      const { machine: label, region, size: plan, image, userData } = order
      const body = {
        region, plan, label, hostname: label, tags: tagsOf(order), user_data: Buffer.from(userData).toString('base64'),
        // Operating systems have numbers, snapshots have UUIDs.
        ...(/^\d+$/.test(image) ? { os_id: Number(image) } : { snapshot_id: image })
      }
      const { instance: { id } } = await http.request('POST', '/instances', created, body)
      return { id, machine: label }
    },
    delete: async id => await http.delete(`/instances/${encodeURIComponent(id)}`),
    async price (size) {
      const found = (await http.request('GET', '/plans?per_page=500', plans)).plans.find(({ id }) => id === size)
      return found === undefined ? null : Math.ceil(found.monthly_cost * 100)
    }
  }
}

function addresses (http: HttpClient): Addresses {
  return {
    async find (ip, label) {
      const { reserved_ips: rows } = await http.request('GET', '/reserved-ips?per_page=500', reserved)
      const { id, instance_id: present } = only(rows.filter(({ subnet }) => subnet === ip), `reserved IPs ${ip}`)
      const { instances } = await http.request('GET', `/instances?label=${encodeURIComponent(label)}`, labelled)
      const { id: wanted } = only(instances.filter(one => one.label === label), `instances labelled ${label}`)
      return { id, present: present || null, wanted }
    },
    async assign ({ id, present, wanted }) {
      if (present !== null) await http.post(`/reserved-ips/${id}/detach`)
      await http.post(`/reserved-ips/${id}/attach`, { instance_id: wanted })
    }
  }
}
