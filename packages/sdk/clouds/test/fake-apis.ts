/** What the APIs of DigitalOcean, Hetzner Cloud and Vultr take and answer, for `fake-provider.ts`. */
import * as z from 'zod'

export interface Machine {
  readonly id: string
  readonly body: Readonly<Record<string, unknown>>
  /** Its public address, when it has one. */
  address?: string | undefined
}
export interface Reply {
  readonly status: number
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
}
export interface Api {
  readonly path: string
  readonly order: z.ZodType<Readonly<Record<string, unknown>>>
  readonly created: (machine: Machine) => Reply
  readonly page: (machines: readonly Machine[], query: URLSearchParams, self: string) => unknown
  readonly deleted: Reply
  readonly show: (machine: Machine, isOff: boolean) => unknown
  /** The request that cuts the power, below the path of a machine. */
  readonly powerOff: { readonly path: string; readonly body: string; readonly reply: Reply }
  /** Answers by path. In `ams3`, `small` costs 4.51 a month with all that is billed, and `large` 9.00. */
  readonly catalogue: (query: URLSearchParams) => Readonly<Record<string, unknown>>
  readonly soldOut: Reply
  /** The answer to an order that has the right form, and is refused anyway. */
  readonly refusal?: (order: Machine['body']) => Reply | null
}

/** The IDs of what each account has. */
export const ATTACHED = { sshKeys: ['71'], firewall: '72', network: '73' } as const
const [KEY, FIREWALL, NETWORK] = [71, 72, 73] as const
const LAST_PAGE = { meta: { pagination: { next_page: null } } }

/** An image of DigitalOcean that has no root password. */
export const KEY_ONLY_IMAGE = 'debian-12-x64'

const text = z.string().min(1)
const hostname = z.string().regex(/^[a-z0-9][a-z0-9-]{0,61}[a-z0-9]$/)
const tags = z.array(z.string().regex(/^[\w:-]{1,255}$/))

/** The rows of a page, and the mark of the next one. */
function pageOf<Row>(
  rows: readonly Row[],
  query: URLSearchParams,
  max: number
): readonly [readonly Row[], number | null] {
  const size = Math.min(Number(query.get('per_page') ?? 20), max, 3) // Small pages, so that few machines fill several.
  const page = Number(query.get('page') ?? query.get('cursor') ?? 1)
  return [rows.slice((page - 1) * size, page * size), page * size < rows.length ? page + 1 : null]
}
const tagged = ({ body }: Machine, tag: string | null): boolean =>
  tag === null || (body['tags'] as readonly string[]).includes(tag)

const hetznerPrice = (location: string, monthly: string, hourly: string): object => ({
  location,
  price_monthly: { gross: monthly },
  price_hourly: { gross: hourly }
})

export const FAKED = ['digitalocean', 'hetzner', 'vultr'] as const
export type FakedName = (typeof FAKED)[number]

export const APIS: Readonly<Record<FakedName, Api>> = {
  digitalocean: {
    path: '/droplets',
    order: z.strictObject({
      name: hostname,
      region: text,
      size: text,
      image: z.union([text, z.int()]),
      user_data: z.string().max(65_536),
      tags,
      ssh_keys: z.array(z.literal(KEY)).optional(),
      vpc_uuid: z.literal(`${NETWORK}`).optional()
    }),
    refusal: ({ image, ssh_keys: keys }) =>
      image !== KEY_ONLY_IMAGE || keys !== undefined
        ? null
        : {
            status: 422,
            body: { message: 'The image for this droplet does not use root passwords, please use an SSH key.' }
          },
    created: ({ id, body }) => ({ status: 202, body: { droplet: { ...body, id: Number(id), status: 'new' } } }),
    page(machines, query, self) {
      const [rows, next] = pageOf(
        machines.filter(one => tagged(one, query.get('tag_name'))),
        query,
        200
      )
      const droplets = rows.map(({ id, body, address }) => {
        const v4 = [
          { type: 'private', ip_address: '127.9.9.9' },
          { type: 'public', ip_address: address }
        ]
        return { ...body, id: Number(id), status: 'active', networks: { v4: address === undefined ? [] : v4 } }
      })
      const links = next === null ? {} : { pages: { next: `${self}?page=${next}` } }
      return { droplets, links, meta: { total: machines.length } }
    },
    deleted: { status: 204 },
    show: ({ id, body, address }, isOff) => ({
      droplet: {
        ...body,
        id: Number(id),
        status: isOff ? 'off' : 'active',
        networks: { v4: address === undefined ? [] : [{ type: 'public', ip_address: address }] }
      }
    }),
    powerOff: {
      path: '/actions',
      body: '{"type":"power_off"}',
      reply: { status: 201, body: { action: { id: 3, status: 'in-progress' } } }
    },
    catalogue: query => ({
      '/sizes':
        query.get('page') === '2'
          ? { sizes: [{ slug: 'small', price_monthly: 4.51, regions: ['ams3', 'fsn1'] }], links: {} }
          : { sizes: [{ slug: 'large', price_monthly: 9, regions: ['ams3'] }], links: { pages: { next: '?page=2' } } },
      '/images/2136': { image: { id: 2136 } },
      [`/images/${KEY_ONLY_IMAGE}`]: { image: { id: 2137 } },
      '/account/keys': { ssh_keys: [{ id: KEY, name: 'admin' }] },
      '/firewalls': { firewalls: [{ id: `${FIREWALL}`, name: 'proxies' }] },
      '/vpcs': { vpcs: [{ id: `${NETWORK}`, name: 'inner' }] }
    }),
    soldOut: { status: 422, body: { id: 'unprocessable_entity', message: 'Size is not available in this region.' } }
  },
  hetzner: {
    path: '/servers',
    order: z.strictObject({
      name: hostname,
      location: text,
      server_type: text,
      image: text,
      user_data: z.string().max(32_768),
      labels: z.record(z.string(), z.string().regex(/^[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/)),
      ssh_keys: z.array(z.literal(KEY)).optional(),
      networks: z.array(z.literal(NETWORK)).optional(),
      firewalls: z.array(z.strictObject({ firewall: z.literal(FIREWALL) })).optional()
    }),
    created: ({ id, body }) => ({
      status: 201,
      body: {
        server: { ...body, id: Number(id), status: 'initializing' },
        action: { id: Number(id), status: 'running' },
        root_password: body['ssh_keys'] === undefined ? 'expired' : null
      }
    }),
    page(machines, query) {
      const [key = '', value] = (query.get('label_selector') ?? '').split('==')
      const found = machines.filter(({ body }) => (body['labels'] as Readonly<Record<string, string>>)[key] === value)
      const [rows, next] = pageOf(found, query, 50)
      const servers = rows.map(({ id, body, address: ip }) => ({
        ...body,
        id: Number(id),
        public_net: { ipv4: ip === undefined ? null : { ip } }
      }))
      return { servers, meta: { pagination: { next_page: next } } }
    },
    deleted: { status: 200, body: { action: { id: 2, status: 'running' } } },
    show: ({ id, body, address: ip }, isOff) => ({
      server: {
        ...body,
        id: Number(id),
        status: isOff ? 'off' : 'running',
        private_net: [],
        public_net: { ipv4: ip === undefined ? null : { ip } }
      }
    }),
    powerOff: {
      path: '/actions/poweroff',
      body: '',
      reply: { status: 201, body: { action: { id: 3, status: 'running' } } }
    },
    catalogue: query => ({
      '/pricing': {
        pricing: {
          server_types: [
            { name: 'small', prices: [hetznerPrice('fsn1', '3.49', '0.0056'), hetznerPrice('ams3', '4.01', '0.0050')] },
            { name: 'large', prices: [hetznerPrice('ams3', '8.5000', '0.0100')] }
          ],
          primary_ips: [{ type: 'ipv4', prices: ['fsn1', 'ams3'].map(at => hetznerPrice(at, '0.5000', '0.0007')) }]
        }
      },
      '/images': { images: query.get('name') === 'debian-12' ? [{ id: 2136 }] : [] },
      '/images/2136': { image: { id: 2136 } },
      '/ssh_keys': { ssh_keys: [{ id: KEY, name: 'admin' }], ...LAST_PAGE },
      '/firewalls': { firewalls: [{ id: FIREWALL, name: 'proxies' }], ...LAST_PAGE },
      '/networks': { networks: [{ id: NETWORK, name: 'inner' }], ...LAST_PAGE }
    }),
    soldOut: { status: 412, body: { error: { code: 'resource_unavailable', message: 'error during placement' } } }
  },
  vultr: {
    path: '/instances',
    order: z.strictObject({
      region: text,
      plan: text,
      label: text,
      hostname,
      tags,
      user_data: z.base64(),
      os_id: z.int().optional(),
      snapshot_id: text.optional(),
      sshkey_id: z.array(z.literal(`${KEY}`)).optional(),
      firewall_group_id: z.literal(`${FIREWALL}`).optional(),
      attach_vpc: z.array(z.literal(`${NETWORK}`)).optional()
    }),
    created: ({ id, body }) => ({ status: 202, body: { instance: { ...body, id, status: 'pending' } } }),
    page(machines, query) {
      const [rows, next] = pageOf(
        machines.filter(one => tagged(one, query.get('tag'))),
        query,
        500
      )
      return {
        instances: rows.map(({ id, body, address }) => ({ ...body, id, main_ip: address ?? '0.0.0.0' })),
        meta: { links: { next: next === null ? '' : String(next), prev: '' } }
      }
    },
    deleted: { status: 204 },
    show: ({ id, body, address }, isOff) => ({
      instance: {
        ...body,
        id,
        status: 'active',
        power_status: isOff ? 'stopped' : 'running',
        main_ip: address ?? '0.0.0.0',
        internal_ip: ''
      }
    }),
    powerOff: { path: '/halt', body: '', reply: { status: 204 } },
    catalogue: () => ({
      '/plans': {
        plans: [
          {
            id: 'small',
            monthly_cost: 3,
            locations: ['ams3', 'fsn1'],
            location_cost: { ams3: { monthly_cost: 4.51 } }
          },
          { id: 'large', monthly_cost: 9, locations: ['ams3'], location_cost: {} }
        ]
      },
      '/os': { os: [{ id: 2136 }] },
      '/ssh-keys': { ssh_keys: [{ id: `${KEY}`, name: 'admin' }] },
      '/firewalls': { firewall_groups: [{ id: `${FIREWALL}`, description: 'proxies' }] },
      '/vpcs': { vpcs: [{ id: `${NETWORK}`, description: 'inner' }] }
    }),
    soldOut: { status: 400, body: { error: 'The plan is not available in the selected region.', status: 400 } }
  }
}
