/**
 * The PAM service of the role's own sshd, so that the rules of the machine's sshd stay as they are and do not apply.
 *
 * Users log in with a key and only forward connections, so no password is asked for and no session is set up.
 */
import { rm } from 'node:fs/promises'
import { basename } from 'node:path'
import { readIfAny, replaceFileSync } from '@hivemind/system'
import { FILES } from '../sessions.ts'
import { commentOf } from './passwd-sync.ts'

/** sshd takes its own name for that of the service, until release 9.8; since then the name is a setting. */
export const PAM_SERVICE = basename(FILES.sshd)
const FILE = `/etc/pam.d/${PAM_SERVICE}`

const FIRST_LINE = '# Written by hivemind for its ssh proxies. Without this line, it is left as it is.'
const RULES = `auth     required pam_deny.so
password required pam_deny.so
account  required pam_nologin.so
account  required pam_unix.so
session  optional pam_loginuid.so
session  required pam_limits.so
`
/** The second line names the directory of the role, since several agents of a computer use the same service. */
const headOf = (): string => `${FIRST_LINE}\n# ${commentOf()}\n`

export function writePamService (): void {
  const present = readIfAny(FILE)
  if (present === null || (present.startsWith(FIRST_LINE) && !present.endsWith(RULES)))
    replaceFileSync(FILE, `${headOf()}${RULES}`)
}

/** Remove the file if this role has written it. One that it may not read is that of another agent, which is root. */
export async function removePamService (): Promise<void> {
  try {
    if (readIfAny(FILE)?.startsWith(headOf()) === true) await rm(FILE)
  } catch (error) { if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error }
}
