/** The names and tags of what an application has in the cluster. They are in the log, so they keep their form. Pure. */
import { createHash } from 'node:crypto'
import {
  APPLICATION_TAG, type ApplicationSettings, LOG_TAGS, type Match, portHostOf, routeKey, routeName, type ServiceSpec,
  volumeResourceName
} from '@hivemind/contracts'

export const TAGS = {
  /** On everything that the deployer may change. */
  app: APPLICATION_TAG,
  service: 'hivemind-service',
  /** Name of the resource of the revision. */
  revision: 'hivemind-revision',
  /** Number of the release during which the replica or shadow was made. */
  release: LOG_TAGS.release,
  /** ID of the replica's application. */
  appId: LOG_TAGS.appId,
  /** Number of the run that the guest is for. */
  run: 'hivemind-run',
  /** The machine of a pool that the replica is for. */
  machine: 'hivemind-machine',
  /** The replica leaves its volumes to another revision. */
  yields: 'hivemind-yields',
  /** How often in a row the replica was restarted for failing its health check. */
  healed: 'hivemind-healed',
  /** ID of the node for the successor of a replica whose own node has too many. */
  movesTo: 'hivemind-moves-to'
} as const

const LABEL_MAX = 63
const COPY_NAME_MAX = 40

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

const withDigest = (name: string, of: string): string =>
  `${name.slice(0, LABEL_MAX - 9).replace(/[.-]+$/, '')}-${sha256(of).slice(0, 8)}`

type Volume = ServiceSpec['volumes'][number]

/** As Compose names it. The name of an application has no underscore. */
export const volumeName = (app: string, volume: string): string => `${app}_${volume}`
export const volumeResource = (app: string, { name, external }: Pick<Volume, 'name' | 'external'>): string =>
  volumeResourceName(external ? name : volumeName(app, name))

/** The application that tries a release as a shadow. No other one has a dot in its name. */
export const cloneName = (app: string, release: number): string => `${app}.shadow-${release}`
/** @returns the name itself, unless it is that of a clone */
export const originalOf = (name: string): string => name.replace(/\.shadow-\d+$/, '')

/** Of a volume within a clone, whose name is long. An external one may have the name of another. */
export const copyName = ({ name, external }: Volume): string =>
  external || name.length > COPY_NAME_MAX
    ? `${name.slice(0, COPY_NAME_MAX - 9)}-${sha256(`${external} ${name}`).slice(0, 8)}`
    : name

/**
 * Guests would notice if the gateway of their network came or went, so an internal network is another one. So is the
 * sealed network of a copy.
 */
export function networkName (
  app: string, { name, internal, external }: ServiceSpec['networks'][number], { copy }: Pick<ServiceSpec, 'copy'>
): string {
  if (external?.resource !== undefined) return external.resource
  const full = `${app}.${name}${copy !== undefined ? '.sealed' : internal ? '.internal' : ''}`
  return full.length > LABEL_MAX ? withDigest(full, full) : full
}

/** Of the instances of one revision, in a route. */
export const groupName = ({ number }: { readonly number: number }): string => `revision-${number}`

/** A route of a service. */
export interface Entrance {
  readonly match: Match
  /** Name and unique key of its resource. */
  readonly route: string
  readonly key: string
  /** The service of the cluster that it leads to, which the replicas offer at `port`. */
  readonly offer: string
  readonly port: number
  readonly test: string
  readonly isHttp: boolean
  readonly isPublic: boolean
  readonly settings?: ApplicationSettings | undefined
}

/** Without a digest, `a-b` with the service `c` and `a` with `b-c` would share their traffic. */
function offerName (app: string, service: string, suffix: string): string {
  const name = `${app.replace('.', '-')}-${service}${suffix}`
  const isPlain = !app.includes('-') && suffix === '' && name.length <= LABEL_MAX
  return isPlain ? name : withDigest(name, `${app}/${service}/${suffix}`)
}

const known = new WeakMap<ServiceSpec, readonly Entrance[]>()

/** Those for HTTP first. No name depends on a port of the container, so that a release can change it. */
export function entrancesOf (app: string, { name, spec }: { name: string, spec: ServiceSpec }): readonly Entrance[] {
  const present = known.get(spec)
  if (present !== undefined) return present
  const httpPorts = [...new Set(spec.routes.map(({ port }) => port))]
  const entrance = (match: Match, suffix: string) =>
    ({ match, route: routeName(match, sha256), key: routeKey(match, sha256), offer: offerName(app, name, suffix) })
  const entrances = [
    ...spec.routes.map(({ host, path, port, test, settings, public: isPublic }) => ({
      ...entrance({ host, path }, port === httpPorts[0] ? '' : `-${httpPorts.indexOf(port) + 1}`),
      port, test, settings, isHttp: true, isPublic
    })),
    ...spec.ports.map(one => ({
      ...entrance({ host: portHostOf(one), path: '/' }, `-${one.published}${one.protocol ?? ''}`),
      port: one.target, test: '', isHttp: false, isPublic: one.public
    }))
  ]
  known.set(spec, entrances)
  return entrances
}
