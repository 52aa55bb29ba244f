/**
 * Contents of the files of the role's own sshd.
 *
 * Pure.
 */
import type { Access } from '../shared/access.ts'
import type { Config } from './config.ts'

export interface SshdPaths {
  readonly hostKey: string
  readonly authorizedKeys: string
  readonly grep: string
  /** A text that clients see when they connect; null for none. */
  readonly notice: string | null
}

/** How users log in. */
export type Login =
  /** All as this account. */
  | { readonly accounts: 'shared', readonly login: string }
  /** Each as himself, by a PAM service. Some releases of sshd have a setting for its name. */
  | { readonly accounts: 'system', readonly pamService: string, readonly hasServiceSetting: boolean }

/** A change of one user must not cost writing the lines of thousands. */
const written = new WeakMap<Access, string>()

/**
 * The lines of authorized_keys, for each user one text: options, type, key, user, and a space that ends the name.
 * Forwarding to the user's targets is all that they permit.
 */
export const authorizedKeys = (access: readonly Access[]): readonly string[] => access.map(one => {
  const before = written.get(one)
  if (before !== undefined) return before
  const { name, keys, targets, refusal } = one
  const options = ['restrict', 'port-forwarding', ...targets.map(target => `permitopen="${target}"`)].join()
  const lines = refusal === null ? keys.map(({ type, blob }) => `${options} ${type} ${blob} ${name} \n`).join('') : ''
  written.set(one, lines)
  return lines
})

/** Those of the next lines whose keys the same users have in the present ones; the same list if these are all. */
export function linesOfPresentKeys (next: readonly string[], present: readonly string[]): readonly string[] {
  const [before, after] = [new Set(present), new Set(next)]
  const replaced = new Set(present.filter(lines => !after.has(lines)).flatMap(lines => linesOf(lines).map(keyAndUser)))
  const left = next.map(lines => before.has(lines)
    ? lines
    : linesOf(lines).filter(line => replaced.has(keyAndUser(line))).join(''))
  return left.every((lines, at) => lines === next[at]) ? next : left
}

export const linesOf = (text: string): readonly string[] => text.split(/(?<=\n)/)
const keyAndUser = (line: string): string => line.split(' ').slice(2, 4).join(' ')

/**
 * sshd_config(5). The account that users log in as cannot read the role's directory, so a command prints the line of
 * the key. It also spares sshd reading thousands of lines.
 *
 * @param owner - the account that may read the files
 */
export const sshdConfigText = (
  { targets, groups }: Pick<Config, 'targets' | 'groups'>, paths: SshdPaths, login: Login, owner: string
): string => `HostKey "${paths.hostKey}"
AuthorizedKeysFile none
AuthorizedKeysCommand ${paths.grep} -F -- ${patternFor(login)} "${paths.authorizedKeys.replaceAll('%', '%%')}"
AuthorizedKeysCommandUser ${owner}
${loginLines(login)}
AuthenticationMethods publickey
PasswordAuthentication no
KbdInteractiveAuthentication no
PermitRootLogin no
MaxSessions 0
PermitTTY no
PermitUserRC no
AllowTcpForwarding local
PermitOpen ${[...new Set([...targets, ...Object.values(groups).flat()])].join(' ') || 'none'}
PermitListen none
AllowStreamLocalForwarding no
AllowAgentForwarding no
X11Forwarding no
PermitTunnel no
GatewayPorts no
LoginGraceTime 30
ClientAliveInterval 30
ClientAliveCountMax 3
UseDNS no
PidFile none
Banner ${paths.notice === null ? 'none' : `"${paths.notice}"`}
`

/** With accounts of their own, a key opens only that of its user. */
const patternFor = ({ accounts }: Login): string => accounts === 'shared' ? '%k' : '"%k %u "'

const loginLines = (login: Login): string => login.accounts === 'shared'
  ? `AllowUsers ${login.login}\nUsePAM no`
  : `UsePAM yes${login.hasServiceSetting ? `\nPAMServiceName ${login.pamService}` : ''}`
