/** The names and tags of an application's resources. They are stored in the log, so they must never change. Pure. */
import { hash } from 'node:crypto'
import {
  APPLICATION_TAG,
  APPLICATION_USERS_PREFIX,
  type ApplicationSettings,
  LOG_TAGS,
  type Match,
  portHostOf,
  routeKey,
  routeName,
  SERVICE_TAG,
  type ServiceSpec,
  volumeResourceName
} from '@hivemind/contracts'

export const TAGS = {
  /** The name of the application. The deployer changes only resources that have this tag. */
  app: APPLICATION_TAG,
  service: SERVICE_TAG,
  /** Name of the resource of the revision. */
  revision: 'hivemind-revision',
  /** Number of the release during which the replica or shadow was made. */
  release: LOG_TAGS.release,
  /** ID of the replica's application. */
  appId: LOG_TAGS.appId,
  /** On an application: a digest of the patterns of the deployer's token that has last changed it. */
  scope: 'hivemind-scope',
  /** Number of the run that the guest is for. */
  run: 'hivemind-run',
  /** The machine of a pool that the replica is for. */
  machine: 'hivemind-machine',
  /** Marks a replica that has given up its volumes to another revision. */
  yields: 'hivemind-yields',
  /** Marks a stopped replica that has given up the addresses with which it ran. */
  vacated: 'hivemind-vacated',
  /** How often in a row the replica was restarted for failing its health check. */
  healed: 'hivemind-healed',
  /** ID of the node on which the replica is to be replaced, because its own node has too many. */
  movesTo: 'hivemind-moves-to'
} as const

const LABEL_MAX = 63
const COPY_NAME_MAX = 40

export const sha256 = (text: string): string => hash('sha256', text)

const withDigest = (name: string, of: string): string =>
  `${name.slice(0, LABEL_MAX - 9).replace(/[.-]+$/, '')}-${sha256(of).slice(0, 8)}`

type Volume = ServiceSpec['volumes'][number]

/** The same name that Compose gives a volume. It is unique, because an application's name has no underscore. */
export const volumeName = (app: string, volume: string): string => `${app}_${volume}`
export const volumeResource = (app: string, { name, external }: Pick<Volume, 'name' | 'external'>): string =>
  volumeResourceName(external ? name : volumeName(app, name))

/** The name of the clone that tries a release as a shadow. No real application has a dot in its name. */
export const cloneName = (app: string, release: number): string => `${app}.shadow-${release}`
/** @returns the name itself, unless it is that of a clone */
export const originalOf = (name: string): string => name.replace(/\.shadow-\d+$/, '')

/**
 * The name of a volume's copy within a clone. A digest shortens a long name, since the clone's own name is long, and
 * tells an external volume from an own volume of the same name.
 */
export const copyName = ({ name, external }: Volume): string =>
  external || name.length > COPY_NAME_MAX
    ? `${name.slice(0, COPY_NAME_MAX - 9)}-${sha256(`${external} ${name}`).slice(0, 8)}`
    : name

/**
 * The name of a network's resource. Running guests would break if their gateway came or went. So a network that becomes
 * internal gets another name, and so does the sealed network of a restored copy.
 */
export function networkName(
  app: string,
  { name, internal, external }: ServiceSpec['networks'][number],
  { copy }: Pick<ServiceSpec, 'copy'>
): string {
  if (external?.resource !== undefined) return external.resource
  const full = `${app}.${name}${copy !== undefined ? '.sealed' : internal ? '.internal' : ''}`
  return full.length > LABEL_MAX ? withDigest(full, full) : full
}

/** The name of the group that has the replicas of one revision in a route. */
export const groupName = ({ number }: { readonly number: number }): string => `revision-${number}`

export const usersPrefix = (app: string): string => `${APPLICATION_USERS_PREFIX}${sha256(app).slice(0, 24)}`

/** The name is the same in all releases, so that a route which has inherited a password follows its users. */
export const usersSecretName = (app: string, secret: string): string => usersPrefix(app) + sha256(secret).slice(0, 12)

export const usersSecretsOf = (app: string, { routes }: ServiceSpec): string[] =>
  routes.flatMap(({ auth }) => (auth ? usersSecretName(app, auth) : []))

/** A way in which traffic reaches a service: an HTTP route, or a published port. Each has a route resource. */
export interface Ingress {
  readonly match: Match
  /** Name and unique key of its resource. */
  readonly route: string
  readonly key: string
  /** The name in service discovery to which the route leads. The replicas offer it at `port`. */
  readonly offer: string
  readonly port: number
  readonly test: string
  readonly isHttp: boolean
  readonly isPublic: boolean
  /** The secret of the cluster with the users that the file names; empty if the file declines a password. */
  readonly auth?: string | undefined
  readonly settings?: ApplicationSettings | undefined
  /** Where the route sends its clients instead of to `offer`. */
  readonly redirect?: string | undefined
}

/** The field `to` of its route. */
export const targetsOf = ({ offer, redirect }: Ingress): string[] => [
  redirect === undefined ? `service:${offer}` : `redirect:${redirect}`
]

export const PROBE_PATH = '/hivemind-takeover'

/** The route at which balancers test the replicas for an ingress, while another application has the real route. */
export function probeOf({ match: { host, path } }: Ingress): Pick<Ingress, 'match' | 'route' | 'key'> {
  const match = { host, path: path.replace(/\/$/, '') + PROBE_PATH }
  return { match, route: routeName(match, sha256), key: routeKey(match, sha256) }
}

/** Without a digest, the service `c` of `a-b` and the service `b-c` of `a` would share their traffic. */
function offerName(app: string, service: string, suffix: string): string {
  const name = `${app.replace('.', '-')}-${service}${suffix}`
  const isPlain = !app.includes('-') && suffix === '' && name.length <= LABEL_MAX
  return isPlain ? name : withDigest(name, `${app}/${service}/${suffix}`)
}

const cache = new WeakMap<ServiceSpec, readonly Ingress[]>()

/** The HTTP routes come first. No name depends on a port of the container, so that a release can change that port. */
export function ingressesOf(app: string, { name, spec }: { name: string; spec: ServiceSpec }): readonly Ingress[] {
  const present = cache.get(spec)
  if (present !== undefined) return present
  const httpPorts = [...new Set(spec.routes.map(({ port }) => port))]
  const ingress = (match: Match, suffix: string) => ({
    match,
    route: routeName(match, sha256),
    key: routeKey(match, sha256),
    offer: offerName(app, name, suffix)
  })
  const ingresses = [
    ...spec.routes.map(({ host, path, port, test, settings, auth, redirect, public: isPublic }) => ({
      ...ingress({ host, path }, port === httpPorts[0] ? '' : `-${httpPorts.indexOf(port) + 1}`),
      port,
      test,
      settings,
      redirect,
      isHttp: true,
      isPublic,
      auth: auth && usersSecretName(app, auth)
    })),
    ...spec.ports.map(one => ({
      ...ingress({ host: portHostOf(one), path: '/' }, `-${one.published}${one.protocol ?? ''}`),
      port: one.target,
      test: '',
      isHttp: false,
      isPublic: one.public
    }))
  ]
  cache.set(spec, ingresses)
  return ingresses
}
