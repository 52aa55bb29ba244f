/**
 * What only an admin may order. The deployer writes guests with its own rights, so it decides this itself. Pure.
 *
 * The rule is about a whole application: its services share volumes and names, so a user who changes one of them can
 * feed another.
 */
import { adminOptionsOf, needsAdmin, type ServiceSpec } from '@hivemind/contracts'
import { type Application, servicesOf } from '../applications.ts'
import { someOf } from './plan/changes.ts'

interface Service { readonly name: string, readonly spec: ServiceSpec }

const REASONS_MAX = 20

function reasonOf ({ name, spec: { rights = {}, volumes, runtime, copy } }: Service): string {
  const { privileged = false, capAdd = [], devices = [], hostPaths = [] } = rights
  const listed = (title: string, items: readonly string[]): string[] =>
    items.length === 0 ? [] : [`${title} (${someOf(items)})`]
  return `${name} has ${[
    ...privileged ? ['all privileges'] : [], ...listed('more capabilities', capAdd),
    ...listed('devices', devices.map(({ source }) => source)),
    ...listed('paths of its node', hostPaths.map(({ source }) => source)),
    ...listed('external volumes', volumes.flatMap(one => one.external ? [one.name] : [])),
    ...adminOptionsOf(runtime), ...copy?.isAdminOnly === true ? [`the data of ${copy.of}, which is admin-only`] : []
  ].join(' and ')}`
}

/**
 * @param running - names of the revisions that still have a guest
 * @param wanted - the services of a new release
 * @returns none if an operator may give the order
 */
export function adminReasons (
  application: Application | undefined, running: ReadonlySet<string>, wanted: readonly Service[] = []
): string[] {
  const services = [...wanted, ...application === undefined ? [] : presentServices(application, running)]
  const restricted = services.filter(({ spec }) => needsAdmin(spec) || spec.copy?.isAdminOnly === true)
  return [...new Set(restricted.map(reasonOf))].slice(0, REASONS_MAX)
}

const presentServices = (application: Application, running: ReadonlySet<string>): Service[] => [
  ...servicesOf(application, application.app.wanted), ...servicesOf(application, application.app.serving),
  ...[...application.revisions].flatMap(([name, one]) => running.has(name) ? [{ ...one, name: one.service }] : [])
]
