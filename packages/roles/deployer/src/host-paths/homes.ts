/**
 * The *home* of a service is the nodes on which it has data in host paths. Its replicas run only there, until a release
 * says that it `leaves` them. Pure.
 */
import { pathsOverlap, type ServiceMount, type ServiceSpec, serviceMounts, tiesToNode } from '@hivemind/contracts'
import { parseSelector, selects } from '@hivemind/role'
import type { Home } from '../kinds.ts'
import { type Application, type NamedSpec, ownValue } from '../state/applications.ts'
import type { Replica, Snapshot } from '../state/snapshot.ts'

export type HomeNode = Home['nodes'][number]

/** The record of a home must fit into one definition. */
const NODES_MAX = 64

const tiedPathsIn = (mounts: readonly ServiceMount[]): string[] => mounts.filter(tiesToNode).map(({ source }) => source)

/** The host paths that keep a service on its nodes. The replicas of a pool follow its machines instead. */
export const tiedPathsOf = (spec: ServiceSpec): string[] =>
  spec.pool === undefined && spec.rights?.hostPaths !== undefined ? tiedPathsIn(serviceMounts(spec)) : []

const distinct = (nodes: readonly HomeNode[]): HomeNode[] =>
  [...Map.groupBy(nodes, ({ id }) => id).values()].flatMap(same => same.slice(0, 1))

/** The IDs of the nodes that a service gives up in a release. */
export const nodesLeftIn = (application: Application | undefined, release: number, service: string): string[] =>
  ownValue(application?.releases.get(release)?.leaves ?? {}, service) ?? []

/** The homes as the log has them, brought up to date by where the replicas run. */
export function homesOf(app: string, snapshot: Snapshot, replicas = snapshot.replicasOf(app)): readonly Home[] {
  const application = snapshot.applications.get(app)
  const serving = application?.app.serving ?? 0
  // A move counts only once its release has passed, because a failure brings the service back to its old node.
  const isMoving = ({ release, service }: Replica): boolean =>
    release > serving && nodesLeftIn(application, release, service).length > 0
  const writers = Map.groupBy(
    replicas.filter(one => one.hasRun && one.hostData.some(tiesToNode) && !isMoving(one)),
    ({ service }) => service
  )
  const recorded = new Map(snapshot.recordedHomesOf(app).map(({ definition }) => [definition.service, definition]))
  return [...new Set([...recorded.keys(), ...writers.keys()])].flatMap(service => {
    const left = nodesLeftIn(application, serving, service)
    const record = recorded.get(service)
    const known = record?.nodes.filter(({ id }) => !left.includes(id)) ?? []
    const own = writers.get(service)?.filter(({ node }) => node !== undefined && !left.includes(node.id)) ?? []
    const live = own.filter(({ isLive }) => isLive)
    const witnesses = live.length > 0 || known.length > 0 ? live : own
    const present = witnesses.flatMap(({ node }) => (node ? { id: node.id, name: node.name } : []))
    const place = ({ id }: HomeNode): number => known.findIndex(one => one.id === id)
    const nodes = distinct([...present.sort((one, other) => place(one) - place(other)), ...known]).slice(0, NODES_MAX)
    const paths = witnesses[0] === undefined ? (record?.paths ?? []) : tiedPathsIn(witnesses[0].hostData)
    return nodes.length === 0 ? [] : { app, service, paths, nodes }
  })
}

/** The homes of other services that write to the same paths. A renamed service finds its data through them. */
export const relatedHomes = ({ name, spec }: NamedSpec, homes: readonly Home[]): readonly Home[] =>
  homes.filter(({ service, paths }) => service !== name && pathsOverlap(paths, tiedPathsOf(spec)))

export const isMember = ({ id }: HomeNode, { view }: Snapshot): boolean => view.members.some(one => one.id === id)

/** Whether a node is in the cluster, and meets the constraints of a service. */
export function mayRunOn({ container: { nodeTags } }: ServiceSpec, node: HomeNode, { view }: Snapshot): boolean {
  const member = view.members.find(({ id }) => id === node.id)
  return member !== undefined && (!nodeTags || selects(parseSelector(nodeTags), member.tags ?? {}))
}

export const allHomes = (snapshot: Snapshot): Home[] =>
  snapshot.possibleHomeOwners.flatMap(app => homesOf(app, snapshot))

/**
 * The nodes to which a service is tied: those of its own home, or else those of the most closely related homes that it
 * may use. The homes of other applications count too, because under Docker it would find their files.
 */
export function homeNodesOf(app: string, service: NamedSpec, snapshot: Snapshot): readonly HomeNode[] {
  const paths = tiedPathsOf(service.spec)
  if (paths.length === 0) return []
  const homes = homesOf(app, snapshot)
  const own = homes.find(home => home.service === service.name)
  if (own !== undefined) return own.nodes
  const others = allHomes(snapshot).filter(home => home.app !== app && pathsOverlap(home.paths, paths))
  const same = others.filter(home => home.paths.some(path => paths.includes(path)))
  // The files of a removed application are older than those of one that has moved away from them since.
  const present = same.filter(home => snapshot.applications.has(home.app))
  const usableNodes = (some: readonly Home[]): HomeNode[] =>
    distinct(some.flatMap(({ nodes }) => nodes)).filter(node => mayRunOn(service.spec, node, snapshot))
  return [relatedHomes(service, homes), present, same, others].map(usableNodes).find(nodes => nodes.length > 0) ?? []
}
