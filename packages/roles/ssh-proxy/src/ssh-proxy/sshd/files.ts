/** Renders the files of the role's own sshd: authorized_keys, the refused keys, and sshd_config. Pure. */
import type { Access } from '../../shared/access.ts'
import { isPattern, parseTarget, permitOpenOf } from '../gate/targets.ts'
import type { PamService } from '../system-accounts/pam.ts'

export interface SshdPaths {
  readonly hostKey: string
  readonly authorizedKeys: string
  readonly refusedKeys: string
  readonly grep: string
  /** A text that clients see when they connect; null for none. */
  readonly notice: string | null
}

/** How users log in. */
export interface Login {
  /** The account that all users share; null if each user has an account. */
  readonly account: string | null
  /** Null without PAM. Some releases of sshd have a setting for the name of the service. */
  readonly pam: { readonly service: PamService; readonly hasSetting: boolean } | null
  /** Whether PAM tells the owner of a key the reason for a refusal. */
  readonly explains: boolean
}

/** What sshd permits at all. */
export interface SshdRules {
  readonly targets: readonly string[]
  readonly loginSeconds: number
}

/** An ssh-agent offers all its keys in turn, and by default sshd would give up after six. */
const KEYS_OFFERED_MAX = 32

/**
 * A session must survive a minute without its link. TCP doubles its pauses meanwhile, so the first keep-alive that was
 * lost may arrive only after two minutes.
 */
const KEEP_ALIVES_MAX = 5

/** A cache, so that a change of one user does not render the lines of thousands again. */
const written = new WeakMap<Access, string>()

/**
 * The lines of authorized_keys, as one string for each user. A line has options, type, key, user and a remark, and
 * permits only forwarding to the user's targets. sshd knows no ranges, so the remark has them for the listener.
 */
export const authorizedKeys = (access: readonly Access[]): readonly string[] =>
  access.map(one => {
    const before = written.get(one)
    if (before !== undefined) return before
    const { name, keys, targets, refusal } = one
    const permitted = new Set(targets.map(target => `permitopen="${permitOpenOf(target)}"`))
    const remark = targets.some(target => target !== permitOpenOf(target)) ? targets.join() : ''
    const lines =
      refusal !== null
        ? ''
        : keys
            .map(({ type, blob, from }) => {
              const options = [
                'restrict',
                'port-forwarding',
                ...permitted,
                ...(from === undefined ? [] : [`from="${from}"`])
              ]
              return `${options.join()} ${type} ${blob} ${name} ${remark}\n`
            })
            .join('')
    written.set(one, lines)
    return lines
  })

/**
 * Drop the patterns from the targets, on a machine where no guard works. Through a pattern, sshd would permit the
 * targets of other users. A user who has only patterns keeps them, so that the listener refuses the login with a
 * reason.
 */
export const withoutPatterns = (access: readonly Access[]): readonly Access[] =>
  access.map(one => {
    const targets = one.targets.filter(target => !isPattern(parseTarget(target)))
    return targets.length === 0 || targets.length === one.targets.length ? one : { ...one, targets }
  })

/**
 * Lines for refused keys, which permit nothing and have the reason as their remark. They let sshd verify that a client
 * owns the key before PAM reveals the reason. A key with `from=` has such a line too, for logins from elsewhere.
 */
export const refusedKeys = (access: readonly Access[]): string =>
  access
    .flatMap(({ name, keys, refusal }) =>
      keys
        .filter(({ from }) => (refusal !== null || from !== undefined) && !/[^\w.-]/.test(name))
        .map(({ type, blob }) => `restrict ${type} ${blob} ${name} ${reasonFor(name, refusal)}\n`)
    )
    .join('')

/**
 * The reason as a client sees it: without the notes of admins, their settings, and the names of nodes. The pattern
 * matches the texts of `shared/admission.ts` and `shared/access.ts`.
 */
function reasonFor(name: string, refusal: string | null): string {
  const [known] =
    /^(?:disabled|expired on [\w:.+-]+|quota of [\w./ ]+? used up|has no target)/.exec(refusal ?? '') ?? []
  return `user ${name}: ${known ?? 'no access'}`
}

/**
 * The new lines without any key that its user does not have yet.
 *
 * @returns `next` itself if no line is left out
 */
export function linesOfPresentKeys(next: readonly string[], present: readonly string[]): readonly string[] {
  const before = new Set(present)
  const after = new Set(next)
  const replaced = new Set(
    present.filter(lines => !after.has(lines)).flatMap(lines => splitLines(lines).map(keyAndUser))
  )
  const left = next.map(lines =>
    before.has(lines)
      ? lines
      : splitLines(lines)
          .filter(line => replaced.has(keyAndUser(line)))
          .join('')
  )
  return left.every((lines, index) => lines === next[index]) ? next : left
}

export const splitLines = (text: string): readonly string[] => text.split(/(?<=\n)/)
const keyAndUser = (line: string): string => line.split(' ').slice(2, 4).join(' ')

/**
 * sshd_config(5). The account that users log in as cannot read the role's directory, so a command prints the line of
 * the key. It also spares sshd reading thousands of lines.
 *
 * @param owner - the account that may read the files
 */
export const sshdConfigText = (
  { targets, loginSeconds }: SshdRules,
  paths: SshdPaths,
  login: Login,
  owner: string
): string => `HostKey "${paths.hostKey}"
AuthorizedKeysFile none
AuthorizedKeysCommand ${paths.grep} -hF -- ${patternFor(login)} ${keyFiles(paths)}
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
PermitOpen ${[...new Set(targets.map(permitOpenOf))].join(' ') || 'none'}
PermitListen none
AllowStreamLocalForwarding no
AllowAgentForwarding no
X11Forwarding no
PermitTunnel no
GatewayPorts no
LoginGraceTime ${loginSeconds}
MaxAuthTries ${KEYS_OFFERED_MAX}
ClientAliveInterval 30
ClientAliveCountMax ${KEEP_ALIVES_MAX}
LogLevel VERBOSE
UseDNS no
PidFile none
Banner ${paths.notice === null ? 'none' : `"${paths.notice}"`}
`

const keyFiles = ({ authorizedKeys, refusedKeys }: SshdPaths): string =>
  [authorizedKeys, refusedKeys].map(path => `"${path.replaceAll('%', '%%')}"`).join(' ')

/**
 * The search pattern for a key. If users have their own accounts, it includes the name, so a key opens only that one.
 */
const patternFor = ({ account }: Login): string => (account === null ? '"%k %u "' : '%k')

const loginLines = ({ account, pam }: Login): string =>
  [
    ...(account === null ? [] : [`AllowUsers ${account}`]),
    `UsePAM ${pam === null ? 'no' : 'yes'}`,
    ...(pam?.hasSetting === true ? [`PAMServiceName ${pam.service}`] : [])
  ].join('\n')
