/** A small cluster for tests: nodes, services and static records, and a responder for their zones. */
import type { PublishedService } from '@hivemind/role'
import { config as schema } from '../src/config.ts'
import { Responder, type ResponderOptions } from '../src/queries/responder.ts'
import type { Host, StaticRecord } from '../src/view.ts'
import { type Name, type NameKey, parseName } from '../src/wire/name.ts'
import { ZoneBuilder, type ZoneChange } from '../src/zone/builder.ts'
import type { ZoneHistory } from '../src/zone/history.ts'
import { hostRecords, nodeName, type Records, staticRecords } from '../src/zone/records.ts'
import { ServiceAvailability } from '../src/zone/service-availability.ts'
import type { Zone } from '../src/zone/zone.ts'

export interface View {
  readonly hosts: readonly Host[]
  readonly records: readonly StaticRecord[]
}

export const CONFIG = schema.parse({
  zone: 'hive.test',
  zones: ['shop.test'],
  reverse: ['10.in-addr.arpa', 'd.f.ip6.arpa']
})
export const host = (name: string, over: Partial<Host> = {}): Host => ({
  id: `12D3KooW${name}`,
  name,
  addresses: [],
  reachable: true,
  seq: null,
  services: [],
  server: null,
  ...over
})
export const service = (name: string, over: Partial<PublishedService> = {}): PublishedService => ({
  name,
  port: 80,
  protocol: 'tcp',
  tags: [],
  address: null,
  health: 'passing',
  reason: '',
  standby: false,
  ...over
})
export const record = (text: string, ttlSeconds: number | null = null): StaticRecord => {
  const [name = '', type = '', ...values] = text.split('|')
  return { resource: `${type}.${name}`, name, type, values, ttlSeconds }
}

export const VIEW: View = {
  hosts: [
    host('a', {
      addresses: ['10.0.0.1', 'fd00::1'],
      services: [service('web', { tags: ['blue'] }), service('dying', { health: 'failing', reason: 'HTTP 503' })]
    }),
    host('b', {
      addresses: ['10.0.0.2'],
      services: [service('web', { port: 81, address: '10.9.9.9' }), service('log', { protocol: 'udp', port: 514 })]
    }),
    host('gone', { addresses: ['10.0.0.3'], reachable: false, services: [service('web'), service('lost')] }),
    host('n1', { addresses: ['10.0.0.8'], server: { host: '0.0.0.0', port: 53 } })
  ],
  records: [
    record('www.hive.test|CNAME|web.service.hive.test'),
    record('out.hive.test|CNAME|elsewhere.example'),
    record('circle.hive.test|CNAME|circle.hive.test'),
    record('*.apps.hive.test|A|10.5.5.5', 60),
    record('one.apps.hive.test|TXT|here'),
    record('sub.hive.test|NS|ns.sub.hive.test'),
    record('ns.sub.hive.test|A|10.6.6.6'),
    record('shop.test|MX|10 a.node.hive.test'),
    record('shop.test|TXT|v=spf1 "quoted"'),
    record(`long.hive.test|TXT|${'x'.repeat(600)}`)
  ]
}

const APEXES = {
  main: parseName('hive.test') as Name,
  all: ['hive.test', 'shop.test', '10.in-addr.arpa', 'd.f.ip6.arpa'].map(text => parseName(text) as Name)
}

/** Zones that follow a view. */
export class Zones {
  readonly #builder = new ZoneBuilder(APEXES.all)
  #sources: ReadonlyMap<string, Records> = new Map()

  constructor(view: View = VIEW, minSerial = 100) {
    this.follow(view, minSerial)
  }

  get histories(): ReadonlyMap<NameKey, ZoneHistory> {
    return this.#builder.zones
  }
  get zones(): ReadonlyMap<NameKey, Zone> {
    return new Map([...this.histories].map(([key, { zone }]) => [key, zone]))
  }
  get problems(): readonly string[] {
    return this.#builder.problems
  }

  follow({ hosts, records }: View, minSerial = 100): readonly ZoneChange[] {
    const availability = new ServiceAvailability()
    for (const one of hosts) availability.set(one)
    const sources = new Map<string, Records>([
      ...hosts.map(one => [`host/${one.id}`, hostRecords(one, APEXES, CONFIG, availability)] as const),
      ...records.map(one => [`record/${one.resource}`, staticRecords(one, CONFIG)] as const)
    ])
    for (const source of this.#sources.keys()) if (!sources.has(source)) this.#builder.set(source, null)
    for (const [source, found] of sources) this.#builder.set(source, found)
    this.#sources = sources
    return this.#builder.commit({
      soa: { primary: nodeName('n1', APEXES.main), minimum: 5 },
      minSerial: () => minSerial
    })
  }
}

export function responder(choices: Partial<ResponderOptions> = {}, zones = new Zones()): Responder {
  const options = { transfers: { allow: [], key: null }, responsesPerSecond: 0, lookUpStatus: () => null, ...choices }
  return new Responder(options, zones.zones, zones.histories)
}
