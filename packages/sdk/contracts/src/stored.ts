/** What the revisions and manifests that earlier releases have stored lack. Pure. */
import type { ServiceDraft } from './applications/application.ts'
import type { RuntimeOptions } from './applications/runtime-options.ts'

/** The options of a service's volumes, networks and routes that release 0.1.2 does not know. */
export const newResourceOptions = ({
  volumes,
  networks,
  routes
}: Pick<ServiceDraft, 'volumes' | 'networks' | 'routes'>): string[] => [
  ...(networks.some(({ external }) => external) ? ['external networks'] : []),
  ...(volumes.some(({ concurrent }) => concurrent) ? ['concurrent'] : []),
  ...(routes.some(({ settings }) => settings !== undefined) ? ['settings of routes'] : [])
]

const FORMERLY_IGNORED_SYSCTL = /\.(somaxconn|ip_unprivileged_port_start|ping_group_range)$/

/** The options whose keys release 0.1.2 refused. It ignored the others, so an unchanged file may have them. */
export function formerlyRefused(given: RuntimeOptions = {}): RuntimeOptions {
  const { dns, gatewayHosts, groupAdd, hostNetwork, networkOf, unconfined, sysctls = {} } = given
  const hasNewSysctl = Object.keys(sysctls).some(name => !FORMERLY_IGNORED_SYSCTL.test(name))
  const options = {
    dns,
    gatewayHosts,
    global: given.global,
    groupAdd,
    hostNetwork,
    mountOptions: given.mountOptions,
    networkOf,
    unconfined,
    ...(hasNewSysctl && { sysctls })
  }
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))
}

/** A service as release 0.1.3 has it, which accepted `apparmor:unconfined` and loaded no profile. */
export function withoutAppArmor<Spec extends Pick<ServiceDraft, 'appArmor' | 'runtime'>>(spec: Spec): Spec {
  const copy = structuredClone(spec)
  delete copy.appArmor
  delete copy.runtime?.noAppArmor
  return copy
}

/** The capability of hypervisors that read a program whose arguments have any length. */
export const LONG_ARGUMENTS = 'hypervisor.long-arguments/1'

const FORMER_ARGUMENT_MAX = 4_096

interface Programs {
  readonly command?: readonly string[] | undefined
  readonly entrypoint?: readonly string[] | undefined
  readonly healthCheck?: Pick<Programs, 'command'> | undefined
}

/** Why release 0.1.7 could not read a service or guest with these programs; null if it could. */
export function longArgumentProblem({ command = [], entrypoint = [], healthCheck }: Programs): string | null {
  const words = [...command, ...entrypoint, ...(healthCheck?.command ?? [])]
  return words.some(word => word.length > FORMER_ARGUMENT_MAX)
    ? `release 0.1.7 does not support arguments longer than ${FORMER_ARGUMENT_MAX} characters in a command, entry ` +
        'point or health check; upgrade all nodes, and run: hivemind upgrade finish'
    : null
}

/** Why release 0.1.8 could not read a service; null if it could. */
export const mountOptionsProblem = ({ runtime }: Pick<ServiceDraft, 'runtime'>): string | null =>
  runtime?.mountOptions === undefined
    ? null
    : 'release 0.1.8 does not support x-hivemind on a mount; upgrade all nodes, and run: hivemind upgrade finish'
