/**
 * Decides which applications only an admin may change. The log cannot check that, because the deployer writes guests
 * with its own rights. Pure.
 *
 * One privileged service makes its whole application admin-only. The services share volumes and names, so a user who
 * changes one of them controls the input of the others.
 */
import { adminOptionsOf, needsAdmin } from '@hivemind/contracts'
import { someOf } from '../lists.ts'
import { type Application, type NamedSpec, servicesOf } from './applications.ts'

const REASONS_MAX = 20

export const isRestricted = ({ spec }: NamedSpec): boolean => needsAdmin(spec) || spec.copy?.isAdminOnly === true

function reasonOf({ name, spec: { rights = {}, volumes, runtime, copy } }: NamedSpec): string {
  const { privileged = false, capAdd = [], devices = [], hostPaths = [] } = rights
  const listed = (title: string, items: readonly string[]): string[] =>
    items.length === 0 ? [] : [`${title} (${someOf(items)})`]
  return `${name} has ${[
    ...(privileged ? ['all privileges'] : []),
    ...listed('more capabilities', capAdd),
    ...listed(
      'devices',
      devices.map(({ source }) => source)
    ),
    ...listed(
      'paths of its node',
      hostPaths.map(({ source }) => source)
    ),
    ...listed(
      'external volumes',
      volumes.flatMap(one => (one.external ? [one.name] : []))
    ),
    ...adminOptionsOf(runtime),
    ...(copy?.isAdminOnly === true ? [`the data of ${copy.of}, which is admin-only`] : [])
  ].join(' and ')}`
}

/**
 * @param running - names of the revisions that still have a guest
 * @param wanted - the services of a new release
 * @returns none if an operator may give the order
 */
export function adminReasons(
  application: Application | undefined,
  running: ReadonlySet<string>,
  wanted: readonly NamedSpec[] = []
): string[] {
  const services = [...wanted, ...(application === undefined ? [] : presentServices(application, running))]
  return [...new Set(services.filter(isRestricted).map(reasonOf))].slice(0, REASONS_MAX)
}

const presentServices = (application: Application, running: ReadonlySet<string>): NamedSpec[] => [
  ...servicesOf(application, application.app.wanted),
  ...servicesOf(application, application.app.serving),
  ...[...application.revisions].flatMap(([name, one]) => (running.has(name) ? [{ ...one, name: one.service }] : []))
]
