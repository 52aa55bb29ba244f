/** The roles that an application needs, and how `apply` enables them on a new cluster. */
import type { Role } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError, shellWord } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import { agrees } from '@hivemind/command/input'
import { awaitReady } from '@hivemind/command/roles'
import { DEPLOYER, type ServiceDraft } from '@hivemind/contracts'

const READY_MS = 120_000
const TERMS = 'https://letsencrypt.org/repository/'
/** No public CA gives certificates for these (RFC 2606, RFC 6762), for an address, or for a single word. */
const PRIVATE_HOST = /(^|\.)(test|example|invalid|localhost|local|internal|example\.(com|net|org)|\d+)$|^[^.]*$/

/** A role with the arguments of `hivemind role enable`. */
export interface NeededRole {
  readonly name: string
  readonly members: readonly string[]
  readonly selector: string
  readonly config: Readonly<Record<string, boolean>>
}

type Specs = ReadonlyArray<{ readonly spec: Pick<ServiceDraft, 'routes' | 'ports' | 'pool'> }>
type Enabled = Pick<Role, 'name' | 'members' | 'selector'>

/** The roles that the services need and the cluster lacks. Only `certificates`, for HTTPS, is optional. Pure. */
export function missingRoles(services: Specs, enabled: readonly Enabled[]): readonly NeededRole[] {
  const specs = services.map(({ spec }) => spec)
  const hosts = specs.flatMap(({ routes }) => routes.map(({ host }) => host))
  const everywhere = (name: string): NeededRole => ({ name, members: [], selector: '', config: {} })
  // Only a balancer on a hypervisor reaches guests.
  const { members = [], selector = null } = enabled.find(({ name }) => name === 'hypervisor') ?? {}
  const balancer = { ...everywhere('nginx'), ...(selector === null ? { members } : { selector }) }
  return [
    everywhere('hypervisor'),
    everywhere(DEPLOYER),
    ...(hosts.length > 0 || specs.some(({ ports }) => ports.length > 0) ? [balancer] : []),
    ...(specs.some(({ pool }) => pool !== undefined) ? [everywhere('fleet')] : []),
    ...(hosts.some(host => !PRIVATE_HOST.test(host))
      ? [{ ...everywhere('certificates'), config: { agreed: true } }]
      : [])
  ].filter(({ name }) => !enabled.some(role => role.name === name))
}

export const enableLine = ({ name, members, selector, config }: NeededRole): string =>
  [
    `hivemind role enable ${name}`,
    ...(members.length === 0 ? [] : [`--on ${members.join()}`]),
    ...(selector === '' ? [] : [`-l '${selector}'`]),
    ...Object.entries(config).map(pair => `--set ${shellWord(pair.join('='))}`)
  ].join(' ')

export const isForHttps = ({ name }: NeededRole): boolean => name === 'certificates'

export const httpsNote = (role: NeededRole): string =>
  `HTTPS needs an admin who accepts the terms of Let's Encrypt (${TERMS}): hivemind apply --agree-terms, or ` +
  enableLine(role)

export async function findMissingRoles(context: Context, services: Specs): Promise<readonly NeededRole[]> {
  return missingRoles(services, (await (await context.client()).call('role-list', {})).items)
}

/** System packages of the hypervisor that containers do not need. */
const FOR_VIRTUAL_MACHINES = ['qemu-kvm', 'qemu-utils', 'genisoimage']

export interface Consent {
  readonly yes: boolean
  readonly 'agree-terms': boolean
}

/**
 * Enable the missing roles, if the caller is an admin and agrees.
 *
 * @returns ok when these roles are ready
 * @throws {HivemindError} HIVE_CLI_ROLES_OFF
 */
export async function enableRoles(context: Context, services: Specs, consent: Consent): Promise<ExitCode> {
  const missing = await findMissingRoles(context, services)
  if (consent['agree-terms'] && !missingRoles(services, []).some(isForHttps))
    context.progress.hint('--agree-terms has no effect, because no route has a host name that a public CA accepts')
  if (missing.length === 0) return EXIT.ok
  const client = await context.client()
  const enabled: Array<Pick<Role, 'name' | 'revision'>> = []
  for (const role of await chooseRoles(context, missing, consent)) {
    const { name, members, selector, config } = role
    context.progress.hint(`$ ${enableLine(role)}`)
    const body = { source: { type: 'package', at: name } as const, members: [...members], selector, config }
    const {
      item: { role: written }
    } = await client.call('role-enable', { body })
    enabled.push(written, ...(written.companion === undefined ? [] : [{ name: written.companion, revision: 1 }]))
  }
  for (const role of enabled) {
    const code = await awaitReady(context, role, READY_MS, FOR_VIRTUAL_MACHINES)
    if (code !== EXIT.ok) return code
  }
  return EXIT.ok
}

async function chooseRoles(
  context: Context,
  missing: readonly NeededRole[],
  consent: Consent
): Promise<readonly NeededRole[]> {
  const required = missing.filter(role => !isForHttps(role))
  const https = missing.find(isForHttps)
  const {
    item: { decision }
  } = await (await context.client()).call('access-show', { query: { route: 'role-enable' } })
  const isAdmin = decision?.allowed === true
  const names = required.map(({ name }) => name).join(', ')
  const lines = required.map(enableLine)
  const question = `The application needs these roles:\n  ${lines.join('\n  ')}\nEnable them?`
  if (required.length > 0 && !(isAdmin && (consent.yes || (await agrees(context, question))))) {
    const hint = `${isAdmin ? 'Add --yes to enable them, or type' : 'Ask an admin to type'}: ${lines.join(' && ')}`
    throw new HivemindError(errorOf('HIVE_CLI_ROLES_OFF', `the application needs the roles ${names}`, { hint }))
  }
  if (https === undefined) return required
  // Terms are a contract with somebody else, which --yes does not sign.
  const terms = `Order certificates for HTTPS from Let's Encrypt, and accept its terms (${TERMS})?`
  const isNew = required.length > 0 && !consent.yes
  if (isAdmin && (consent['agree-terms'] || (isNew && (await agrees(context, terms))))) return missing
  context.progress.hint(httpsNote(https))
  return required
}
