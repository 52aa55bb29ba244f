/**
 * What the resources of shipped roles depend on, to find root causes. It is here and not in the roles, because it is
 * needed most when a role is disabled, keeps crashing, or has stopped for lack of a quorum. Pure.
 *
 * Objects are named as problems name them: `route/shop.test`, `service/shop-web`, `app/shop/web`.
 */
import { hivemind, type Step, step } from '@hivemind/base'

export interface Dependency {
  readonly object: string
  readonly on: string
  /**
   * - `part`: it does the work of the object, so even a warning about it may be the cause.
   * - `shared`: many objects use it, so only a critical problem explains a failure of one.
   * - `local`: it is shared, and each node has its own, so the problems on other nodes do not matter.
   * - `related`: the object may depend on it, as a service does on a database that its file does not mention.
   */
  readonly type: 'part' | 'shared' | 'local' | 'related'
  /** It counts only while the object has a problem of this type. */
  readonly onlyWith?: string
}

/** An object that is out of service on purpose, such as a stopped guest. */
export interface Halt {
  readonly object: string
  readonly cause: string
  readonly steps: readonly Step[]
  /** The type of problem that takes its place once it does harm. */
  readonly listedAs?: string
}

interface Row {
  readonly name: string
  readonly definition: unknown
  readonly tags: Readonly<Record<string, string>>
}
type Find = (object: string) => Row | undefined
type Owners = ReadonlyMap<string, ReadonlyArray<{ readonly name: string }>>
type Rule = (row: Row, find: Find, ownersByApp: Map<string, Owners>) => ReadonlyArray<Dependency | Halt>

/** The values at a path such as `volumes.name`, through lists. The log checks only the outline of some kinds. */
function valuesAt(value: unknown, path: string): readonly unknown[] {
  const dot = path.indexOf('.')
  const field: unknown = Object(value)[dot < 0 ? path : path.slice(0, dot)] ?? []
  const found = Array.isArray(field) ? field : [field]
  return dot < 0 ? found : found.flatMap(one => valuesAt(one, path.slice(dot + 1)))
}

const textsAt = (value: unknown, path: string): readonly string[] =>
  valuesAt(value, path)
    .filter(one => typeof one !== 'object' && one !== '')
    .map(String)
const textAt = (value: unknown, path: string): string => textsAt(value, path)[0] ?? ''

const links = (object: string, type: Dependency['type'], prefix: string, names: readonly string[]): Dependency[] =>
  names.map(name => ({ object, on: prefix + name, type }))

const haltIf = (isHalted: boolean, object: string, cause: string, remedy: Step): Halt[] =>
  isHalted ? [{ object, cause, steps: [remedy] }] : []

/** The services of the release that serves, and of the one that is wanted. */
function servicesOf(app: string, find: Find): ReadonlyArray<{ name: string; replicas: string; spec: unknown }> {
  const { definition } = find(`app/${app}`) ?? {}
  return [...new Set([textAt(definition, 'serving'), textAt(definition, 'wanted')])]
    .flatMap(release => valuesAt(find(`release/${app}.${release}`), 'definition.services'))
    .flatMap(services => Object.entries(Object(services)))
    .map(([name, entry]) => ({
      name,
      replicas: textAt(definition, `scale.${name}`) || textAt(entry, 'replicas'),
      spec: valuesAt(find(`revision/${app}.${name}.${textAt(entry, 'revision')}`), 'definition.spec')[0]
    }))
}

const application: Rule = ({ name: app }, find) => [
  ...links(`app/${app}`, 'shared', 'role/', ['hivemind-deployer']),
  ...servicesOf(app, find).flatMap(({ name, replicas, spec }) => {
    const object = `app/${app}/${name}`
    const volumes = valuesAt(spec, 'volumes').map(
      volume => (textAt(volume, 'external') === '' ? `${app}_` : '') + textAt(volume, 'name')
    )
    return [
      ...links(`app/${app}`, 'part', '', [object]),
      ...links(object, 'related', 'app/', [app]),
      ...links(object, 'part', `app/${app}/`, textsAt(spec, 'dependsOn.service')),
      ...links(object, 'part', 'vm/volume.', volumes),
      ...haltIf(
        replicas === '0' && textAt(spec, 'job') !== 'true',
        object,
        'it is scaled to 0 replicas',
        step('Scale it up: ', hivemind`app scale ${app} ${name}=1`)
      ).map(halt => ({ ...halt, listedAs: 'dependency-stopped' }))
    ]
  })
]

const matchOf = (route: unknown): string => textAt(route, 'host') + textAt(route, 'path')
const matchesOf = (spec: unknown): readonly string[] => [
  ...valuesAt(spec, 'routes').map(matchOf),
  ...valuesAt(spec, 'ports').map(port => `${textAt(port, 'protocol') || 'tcp'}:${textAt(port, 'published')}/`)
]

/** The services of an application, by the host and path or the port that they serve. */
const ownersOf = (app: string, find: Find): Owners =>
  Map.groupBy(
    servicesOf(app, find).flatMap(({ name, spec }) => [...new Set(matchesOf(spec))].map(match => ({ name, match }))),
    ({ match }) => match
  )

const route: Rule = ({ name, definition, tags }, find, ownersByApp) => {
  const object = `route/${name}`
  const services = textsAt(definition, 'to').flatMap(target => /^service:([a-z0-9-]+)/.exec(target)?.[1] ?? [])
  const hasHttps = textAt(definition, 'https') !== 'off'
  return [
    ...links(object, 'part', 'service/', services),
    ...links(object, 'shared', 'role/', ['nginx']),
    ...links(object, 'shared', 'secret/', textsAt(definition, 'auth')),
    ...links(object, 'shared', 'certificate/', hasHttps ? textsAt(definition, 'host') : []),
    ...textsAt(tags, 'hivemind-app').flatMap(app => {
      if (!ownersByApp.has(app)) ownersByApp.set(app, ownersOf(app, find))
      const owners = ownersByApp.get(app)?.get(matchOf(definition)) ?? []
      return [
        ...links(`app/${app}`, 'related', '', [object]),
        ...services.flatMap(service =>
          links(
            `service/${service}`,
            'part',
            `app/${app}/`,
            owners.map(one => one.name)
          )
        )
      ]
    }),
    ...haltIf(
      textAt(definition, 'maintenance') !== '',
      object,
      'it is in maintenance, and answers 503',
      step('End the maintenance: ', hivemind`route change ${name} --maintenance ${''}`)
    )
  ]
}

/** A resource of the kind `vm` is a volume, a replica of an application, or a standalone guest. */
const guest: Rule = ({ name, definition, tags }, find) => {
  const object = `vm/${name}`
  const ofAnyGuest = [
    ...links(object, 'part', 'vm/volume.', textsAt(definition, 'volumes.name')),
    ...links(object, 'local', 'role/', ['hypervisor']),
    ...links(object, 'local', 'storage/', textsAt(definition, 'storage')),
    ...links(object, 'local', 'network/', textsAt(definition, 'networks.network')),
    ...links(object, 'shared', 'secret/', textsAt(definition, 'secret'))
  ]
  if (name.startsWith('volume.')) return [...ofAnyGuest, ...links(name.replace('.', '/'), 'part', '', [object])]
  const isStopped = textAt(definition, 'wanted') === 'stopped'
  const app = textAt(definition, 'replica.application')
  const run = textAt(definition, 'run')
  if (app === '') {
    return [
      ...ofAnyGuest,
      ...textsAt(definition, 'services.name').flatMap(service => links(`service/${service}`, 'part', '', [object])),
      ...haltIf(isStopped, object, 'it is stopped, as it was ordered', step('Start it: ', hivemind`vm start ${name}`))
    ]
  }
  // Its service does not miss a one-off run, a replica that was replaced, or a job that has done its work.
  const isSpare =
    'hivemind-run' in tags ||
    (isStopped && run !== '0') ||
    (textAt(definition, 'exit.run') === run && textAt(definition, 'exit.outcome') === 'finished')
  const service = `app/${app}/${textAt(definition, 'replica.service')}`
  // The services that it needs explain why its program fails, but not why it has no node.
  const revision = find(`revision/${textAt(definition, 'replica.revision')}`)
  const peers = links(object, 'part', `app/${app}/`, textsAt(revision, 'definition.spec.dependsOn.service')).map(
    peer => ({ ...peer, onlyWith: 'guest-fails' })
  )
  return [...ofAnyGuest, ...peers, ...links(service, 'part', '', isSpare ? [] : [object])]
}

function user({ name, definition }: Row): ReturnType<Rule> {
  const object = `user/${name}`
  const suspended = textAt(definition, 'suspended')
  return [
    ...links(object, 'shared', 'role/', ['ssh-proxy']),
    ...haltIf(
      textAt(definition, 'enabled') === 'false',
      object,
      'the user is disabled',
      step('Let the user in again: ', hivemind`user enable ${name}`)
    ),
    ...haltIf(
      suspended !== '',
      object,
      `the user is suspended: ${suspended}`,
      step('See ', hivemind`user show ${name}`)
    )
  ]
}

const pool: Rule = ({ name }) => links(`pool/${name}`, 'part', 'budget/', [name, '*'])

const machine: Rule = ({ name, definition }) => [
  ...links(`pool/${textAt(definition, 'pool')}`, 'part', 'machine/', [name]),
  ...links(`machine/${name}`, 'related', 'pool/', textsAt(definition, 'pool')),
  ...links(`machine/${name}`, 'shared', 'node/', [name])
]

const address: Rule = ({ name }) => links(`address/${name}`, 'shared', 'role/', ['floating-ip'])

/** By the role that defines a kind, and the kind: a team may have a kind of its own with one of these names. */
const RULES: ReadonlyMap<string, Rule> = new Map([
  ['hivemind-deployer hivemind-app', application],
  ['nginx route', route],
  ['placement vm', guest],
  ['fleet pool', pool],
  ['fleet machine', machine],
  ['floating-ip address', address]
])

/** Whether `dependenciesOf` reads the resources of a kind. */
export const linksObjects = (role: string, kind: string): boolean => RULES.has(`${role} ${kind}`)

/** What a resource says only about itself. A cluster has many users, so this is found when it is needed. */
export const ownDependenciesOf = (row: Row & { readonly kind: string }, role: string): ReturnType<Rule> =>
  role === 'accounts' && row.kind === 'user' ? user(row) : []

/** All other dependencies and halts. @param roleOf - gives the role that has defined a kind */
export function dependenciesOf(
  rows: ReadonlyArray<Row & { readonly kind: string }>,
  roleOf: (kind: string) => string,
  find: Find
): ReturnType<Rule> {
  // Without this, each route would read all routes of its application.
  const ownersByApp = new Map<string, Owners>()
  return rows.flatMap(row => RULES.get(`${roleOf(row.kind)} ${row.kind}`)?.(row, find, ownersByApp) ?? [])
}
