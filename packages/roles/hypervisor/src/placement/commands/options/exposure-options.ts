/** The options of `hivemind vm define` that say how others find and reach a guest. Pure. */
import * as z from 'zod'
import { type PublishedPort, portText } from '../../../shared/exposure.ts'
import type { VmFields } from '../../../shared/vm.ts'

export const exposureOptions = {
  alias: z.array(z.string().max(63)).max(16).optional()
    .describe('More names in its networks, which several guests can share; "" for none.'),
  service: z.array(z.string().max(70)).max(8).optional()
    .describe('Services of which it is an instance, for routes and DNS: NAME:PORT; "" for none.'),
  publish: z.array(z.string().max(40)).max(32).optional()
    .describe('Ports of its node that lead to it: [ADDRESS:]PORT:PORT[/udp]; "" for none.')
}

type Exposure = Pick<VmFields, 'aliases' | 'services' | 'ports'>

export function readExposure ({ alias, service, publish }: z.output<z.ZodObject<typeof exposureOptions>>): Exposure {
  const given = (texts?: readonly string[]): string[] | undefined => texts?.filter(text => text !== '')
  return { aliases: given(alias), services: given(service)?.map(parseService), ports: given(publish)?.map(parsePort) }
}

function parseService (text: string): { name: string, port: number } {
  const [, name, port] = /^([^:]+):(\d+)$/.exec(text) ?? []
  if (name === undefined) throw new Error(`--service: expected NAME:PORT, such as shop:80; found ${JSON.stringify(text)}`)
  return { name, port: Number(port) }
}

/** As `docker run --publish` takes it. */
export function parsePort (text: string): PublishedPort {
  const [, address = '0.0.0.0', port, target, protocol] =
    /^(?:(\d+(?:\.\d+){3}):)?(\d+):(\d+)(?:\/(tcp|udp))?$/.exec(text) ?? []
  if (port === undefined)
    throw new Error(`--publish: expected [ADDRESS:]PORT:PORT[/udp], such as 8080:80; found ${JSON.stringify(text)}`)
  return {
    ...address === '0.0.0.0' ? {} : { address }, port: Number(port), target: Number(target),
    protocol: protocol === 'udp' ? 'udp' : 'tcp'
  }
}

/** What each option has listed, to tell what a new list removes. */
export const exposureLists = ({ aliases = [], services = [], ports = [] }: Exposure): Record<string, string[]> =>
  ({ alias: aliases, service: services.map(({ name }) => name), 'published port': ports.map(portText) })

/** Whether a running guest needs no restart for these options. */
export const appliesAtOnce = (options: object): boolean => Object.keys(options).every(name => name in exposureOptions)
