/**
 * The PAM services of the role's own sshd, so that the rules of the machine's sshd stay as they are and do not apply.
 *
 * Users log in with a key and only forward connections, so no password is asked for and no session is set up.
 */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { readIfAny, replaceFileSync } from '@hivemind/system'
import { PERL } from '../accounting/socket-counters.ts'
import { FILES } from '../sessions.ts'
import { directoryOf, ownerComment } from './comment.ts'

/** Before OpenSSH 9.8, the PAM service has the name by which sshd was started. Later versions have a setting for it. */
export type PamService = typeof FILES.sshd | typeof FILES.sharedSshd
const fileOf = (service: PamService): string => `/etc/pam.d/${service}`

/**
 * A Perl script that asks the listener whether the key may log in. It runs as an account rule, because that is the only
 * way to show a text to a client that has proved its key and has no shell. It finds the listener's socket in the
 * working directory of the session's leader.
 */
const ASK = [
  '$session = getpgrp(getppid)',
  'socket(S, AF_UNIX, SOCK_STREAM, 0)',
  `connect(S, pack_sockaddr_un("/proc/$session/cwd/${FILES.socket}")) or exit`,
  String.raw`syswrite(S, "login $session\n")`,
  '$refusal = <S> or exit',
  'print $refusal',
  'exit 1'
].join('; ')
const EXPLAIN = `account  [system_err=die default=ignore] pam_exec.so quiet stdout ${PERL} -MSocket -e [${ASK}]`

const FIRST_LINE = '# Written by hivemind for its ssh proxies. Without this line, it is left as it is.'
const NO_PASSWORDS = 'auth     required pam_deny.so\npassword required pam_deny.so'
const RULES: Readonly<Record<PamService, string>> = {
  [FILES.sshd]: `${NO_PASSWORDS}
${EXPLAIN}
account  required pam_nologin.so
account  required pam_unix.so
session  optional pam_loginuid.so
session  required pam_limits.so
`,
  [FILES.sharedSshd]: `${NO_PASSWORDS}
${EXPLAIN}
account  required pam_permit.so
session  required pam_permit.so
`
}
/** The second line names the directory of the role, since several agents of a computer use the same service. */
const headOf = (): string => `${FIRST_LINE}\n# ${ownerComment()}\n`

export function writePamService(service: PamService = FILES.sshd): void {
  const present = readIfAny(fileOf(service))
  if (present === null || (present.startsWith(FIRST_LINE) && (!present.endsWith(RULES[service]) || isOrphan(present))))
    replaceFileSync(fileOf(service), `${headOf()}${RULES[service]}`)
}

/** Whether the role that has written a file is gone, so that nobody would remove it. */
function isOrphan(text: string): boolean {
  const directory = directoryOf(text.split('\n')[1] ?? '')
  return directory !== null && !existsSync(directory)
}

/** Whether a PAM service has the rule that asks the listener. An admin may have replaced the file. */
export const explainsRefusals = (service: PamService): boolean => readIfAny(fileOf(service))?.includes(EXPLAIN) === true

/** Whether PAM asks the listener about each login. Only an sshd that runs as root uses PAM. */
export const asksListener = (service: PamService): boolean => process.getuid?.() === 0 && explainsRefusals(service)

/** Remove the file if this role has written it. One that it may not read is that of another agent, which is root. */
export async function removePamService(service: PamService = FILES.sshd): Promise<void> {
  try {
    if (readIfAny(fileOf(service))?.startsWith(headOf()) === true) await rm(fileOf(service))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error
  }
}
