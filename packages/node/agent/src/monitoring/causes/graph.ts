/**
 * What depends on what, and what is missing or switched off. The core knows parents, roles, secrets and services; the
 * catalogue adds what the definitions of shipped kinds refer to. Pure.
 */
import type { Cause } from '@hivemind/api'
import { hivemind, remedyText, type Step, step } from '@hivemind/base'
import { roleToEnable } from '@hivemind/catalogue'
import type { Dependency } from '@hivemind/catalogue/dependencies'
import { type Control, holdersOf, type Member, runsOn } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import type { Registration } from '../targets.ts'
import { type DefiningTables, Definitions, objectOf, partsOf, wantedIn } from './definitions.ts'

/** The parts of the applied state that the graph reads. */
type Tables = DefiningTables & Readonly<Pick<Control, 'members' | 'roles' | 'grants' | 'secrets' | 'failures'>>

export interface Observations {
  readonly problems: readonly ClusterProblem[]
  /** The nodes of each service; null if no voter has answered. */
  readonly registrations: readonly Registration[] | null
  /** Without a quorum, the names of the nodes that do not answer this one. Null while there is a quorum. */
  readonly silent: readonly string[] | null
}

type Reported = 'since' | 'nodes' | 'nodeCount'

/** A problem, or a state that explains one. */
export type Fault = Omit<Cause, Reported | 'path'> &
  Partial<Pick<ClusterProblem, Reported | 'role' | 'impact' | 'adminOnly' | 'dependsOn'>>

const link = (object: string, on: string): Dependency => ({
  object,
  on,
  type: /^(node|role|secret)\//.test(on) ? 'shared' : 'part'
})

/** An instance with an ID is an object of its own, between its service and its node. */
const registrationLinks = ({ service, node, id }: Registration): readonly Dependency[] =>
  id === undefined
    ? [link(`service/${service}`, `node/${node}`)]
    : [link(`service/${service}`, `service/${service}/${id}`), link(`service/${service}/${id}`, `node/${node}`)]

/** `app/shop` for its part `app/shop/web`. */
export const wholeOf = (object: string): string => object.split('/', 2).join('/')

/** A consumer, as in `role/ledger/orders`, has no place of its own in the graph, and counts as its role. */
export const subjectOf = (object: string): string => (object.startsWith('role/') ? wholeOf(object) : object)

/** @param text - a name, or an object */
export const isNamed = (object: string, text: string): boolean =>
  object.endsWith(text) && object.includes('/') && (object === text || partsOf(object).name === text)

export const isTunnel = (object: string): boolean => object.startsWith('tunnel/')

export const endsOf = (tunnel: string): readonly string[] => tunnel.split('/').slice(1)

/**
 * The dependencies that problems report in `dependsOn`, and those of the named objects on their parts. A problem may
 * name a whole object although it needs only one part of it. So a pair that the definitions call `related` keeps that
 * weaker type, and a part that they do not know is only `shared`.
 */
function reportedLinks(problems: readonly ClusterProblem[], definitions: Definitions): Dependency[] {
  const named = new Set(problems.flatMap(({ dependsOn = [] }) => dependsOn))
  const related = new Set(
    [...named]
      .flatMap(object => definitions.about(object))
      .flatMap(one => ('on' in one && one.type === 'related' ? `${one.on} ${one.object}` : []))
  )
  return problems.flatMap(({ object, dependsOn = [] }) => [
    ...dependsOn.map(
      (on): Dependency => (related.has(`${object} ${on}`) ? { object, on, type: 'related' } : link(object, on))
    ),
    ...(wholeOf(object) !== object && named.has(wholeOf(object))
      ? [{ object: wholeOf(object), on: object, type: 'shared' } as const]
      : [])
  ])
}

/** The reports about a split network merge into one, which names one tunnel. Its nodes may have more that fail. */
function furtherTunnels(problems: readonly ClusterProblem[]): Dependency[] {
  const inUse = problems.filter(({ object, severity }) => isTunnel(object) && severity === 'critical')
  return problems
    .filter(({ dependsOn }) => dependsOn?.some(isTunnel))
    .flatMap(({ object, nodes, dependsOn }) =>
      inUse
        .filter(tunnel => !dependsOn?.includes(tunnel.object) && tunnel.nodes.every(node => nodes.includes(node)))
        .map(tunnel => link(object, tunnel.object))
    )
}

const advice = (...steps: readonly Step[]): Pick<Fault, 'remedy' | 'steps'> => ({ remedy: remedyText(steps), steps })

interface GraphOptions {
  /** The graph mentions no other object, and leads to none. */
  readonly isVisible?: (object: string) => boolean
}

export class DependencyGraph {
  readonly #control: Tables
  readonly #seen: Observations
  readonly #members: ReadonlyMap<string, Member>
  readonly #problems: ReadonlyMap<string, readonly ClusterProblem[]>
  readonly #definitions: Definitions
  readonly #observed: ReadonlyMap<string, readonly Dependency[]>
  readonly #isVisible: (object: string) => boolean
  /** Many walks pass through the same objects, so what they find there is kept. */
  readonly #passed = new Map<string, { dependencies: readonly Dependency[]; faults: readonly Fault[] }>()
  /** The pairs of a network and a node that has a guest in it. Only a broken tunnel needs them. */
  #attached: ReadonlySet<string> | undefined

  constructor(control: Tables, seen: Observations, { isVisible = () => true }: GraphOptions = {}) {
    const definitions = Definitions.of(control)
    this.#control = control
    this.#seen = seen
    this.#isVisible = isVisible
    this.#members = new Map([...control.members.values()].map(one => [`node/${one.name}`, one]))
    this.#problems = Map.groupBy(seen.problems, ({ object }) => subjectOf(object))
    this.#definitions = definitions
    this.#observed = Map.groupBy(
      [
        ...reportedLinks(seen.problems, definitions),
        ...furtherTunnels(seen.problems),
        ...(seen.registrations ?? []).flatMap(registrationLinks),
        ...(seen.silent ?? []).map(node => link('cluster', `node/${node}`))
      ],
      ({ object }) => object
    )
  }

  /**
   * The objects with a name that have a problem or a link, and the services and secrets that something asks for.
   *
   * @param text - a name, or an object
   */
  mentioned(text: string): readonly string[] {
    const { linked, wanted } = this.#definitions
    const observed = this.#observed
    return [this.#problems.keys(), linked.keys(), observed.keys(), wanted, wantedIn([...observed.values()].flat())]
      .flatMap(objects => [...Iterator.from(objects).filter(object => isNamed(object, text))])
      .filter(this.#isVisible)
  }

  /** The key under which the object index has the entries about an object. */
  keyOf(object: string): string {
    return (this.#definitions.resource(object) ?? this.#members.get(object))?.id ?? object
  }

  get nodeCount(): number {
    return this.#members.size
  }

  /** @param network - as an object, such as `network/shop.default` */
  hasGuestOn(network: string, node: string): boolean {
    this.#attached ??= new Set(
      [...this.#definitions.linked].flatMap(([object, stated]) => {
        const home = this.#control.members.get(this.#definitions.resource(object)?.parent as Member['id'])
        return stated.flatMap(one =>
          home !== undefined && 'on' in one && one.on.startsWith('network/') ? `${one.on} ${home.name}` : []
        )
      })
    )
    return this.#attached.has(`${network} ${node}`)
  }

  /** @param isAsked - whether the question is about this object itself */
  dependencies(object: string, isAsked: boolean): readonly Dependency[] {
    return isAsked ? this.#dependencies(object, true) : this.#pass(object).dependencies
  }

  faults(object: string, isAsked: boolean): readonly Fault[] {
    return isAsked ? this.#faults(object, true) : this.#pass(object).faults
  }

  #pass(object: string) {
    const found = this.#passed.get(object) ?? {
      dependencies: this.#dependencies(object, false),
      faults: this.#faults(object, false)
    }
    this.#passed.set(object, found)
    return found
  }

  #dependencies(object: string, isAsked: boolean): readonly Dependency[] {
    const { kind, name } = partsOf(object)
    const implied = kind === 'role' ? this.#ofRole(name, isAsked) : this.#ofResource(object)
    return [
      ...this.#definitions
        .about(object)
        .filter(one => 'on' in one)
        .filter(({ onlyWith }) => onlyWith === undefined || this.#hasProblem(object, onlyWith)),
      ...(this.#observed.get(object) ?? []),
      ...implied.map(on => link(object, on)),
      // Much goes on without a quorum, but nothing is repaired.
      ...(isAsked && this.#seen.silent !== null ? [{ object, on: 'cluster', type: 'related' } as const] : [])
    ].filter(({ on }) => this.#isVisible(on))
  }

  /** A muted problem has its real severity, since it breaks as much as before. */
  #faults(object: string, isAsked: boolean): readonly Fault[] {
    const problems = (this.#problems.get(object) ?? [])
      .map(problem => ({ ...problem, severity: problem.muted?.severity ?? problem.severity }))
      .filter(({ severity, impact }) => isAsked || severity !== 'info' || impact === 'outage')
    const halts = this.#definitions
      .about(object)
      .filter(one => 'cause' in one)
      .slice(0, 1)
      .filter(({ listedAs }) => listedAs === undefined || !this.#hasProblem(object, listedAs))
      .map(
        ({ listedAs, ...halt }) => ({ ...halt, ...advice(...halt.steps), type: 'halted', severity: 'info' }) as const
      )
    const absence = problems.some(({ severity }) => severity === 'critical') ? null : this.#absence(object)
    const severity = isAsked && absence?.type === 'missing' ? 'info' : 'critical'
    return [...(absence === null ? [] : [{ ...absence, object, severity } as const]), ...problems, ...halts]
  }

  #hasProblem(object: string, type: string): boolean {
    return this.#problems.get(object)?.some(one => one.type === type) === true
  }

  #ofResource(object: string): readonly string[] {
    const { resources, members, kinds, roles } = this.#control
    const resource = this.#definitions.resource(object)
    if (resource === undefined) return []
    const parent = resources.get(resource.parent)
    const node = members.get(resource.parent as Member['id'])
    const role = kinds.get(resource.kind)?.role ?? ''
    return [
      ...(parent === undefined ? [] : [objectOf(parent)]),
      ...(node === undefined ? [] : [`node/${node.name}`]),
      ...(roles.has(role) ? [`role/${role}`] : [])
    ]
  }

  /**
   * The nodes and secrets that a role depends on. An object that only uses the role depends on none of its secrets, and
   * on its nodes only while none of them holds it.
   */
  #ofRole(name: string, isAsked: boolean): readonly string[] {
    const control = this.#control
    const role = control.roles.get(name)
    if (role === undefined) return []
    const secrets = isAsked ? [...control.secrets.values()] : []
    const holders = holdersOf(control, role)
    const matters = ({ id }: Member): boolean =>
      holders.length === 0 || (isAsked && role.holders === 0)
        ? runsOn(control, role, id)
        : isAsked && holders.includes(id)
    return [
      ...[...this.#members].filter(([, member]) => matters(member)).map(([object]) => object),
      ...secrets.filter(({ roles }) => roles.includes(name)).map(({ id }) => `secret/${id}`)
    ]
  }

  #absence(object: string): Pick<Fault, 'type' | 'cause' | 'remedy' | 'steps'> | null {
    const { kind, name } = partsOf(object)
    const { registrations, silent } = this.#seen
    const missing = (cause: string, remedy: Step) => ({ type: 'missing', cause, ...advice(remedy) })
    if (kind === 'role' && !this.#control.roles.has(name)) {
      return missing(
        `role ${name} is not enabled`,
        step('Enable it: ', hivemind`role enable ${roleToEnable(name, this.#control.roles) ?? 'SOURCE'}`)
      )
    }
    if (kind === 'secret' && !this.#control.secrets.has(name))
      return missing(`there is no secret ${name}`, step('Set it: ', hivemind`secret set ${name} --roles ROLE`))
    const isKnown = this.#definitions.linked.has(object) || this.#observed.has(object) || this.#problems.has(object)
    if (kind === 'service' && registrations !== null && !isKnown) {
      return missing(
        `no node has registered a service ${name}`,
        step('Correct the name, or run on its node: ', hivemind`service register ${name} --port PORT`)
      )
    }
    return kind !== 'node' || silent?.includes(name) !== true
      ? null
      : {
          type: 'silent',
          cause: `node ${name} does not answer, but cannot be marked unreachable without a quorum`,
          ...advice(
            step(`On ${name}, find out why the agent is not running: `, hivemind`doctor`, '.'),
            step('If the agent is running, repair the network.'),
            step('For the evidence: ', hivemind`member why ${name}`)
          )
        }
  }
}
