/**
 * Whether a client has really logged in, for where PAM cannot tell. A client can forge the line in sshd's log, but not
 * the title of a process: only after a login does sshd call one `PROGRAM: ACCOUNT`, without a state such as `[net]`.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { childrenOf, commandLineOf } from '@hivemind/system'

const TITLE = /^[\w-]+: [\w.-]+\s*$/
/** sshd starts that process right after it has logged the login. Only a forger makes us wait this long. */
const WAIT_MS = 500
const POLL_MS = 1

const hasTitle = (pid: number): boolean =>
  childrenOf(pid).some(child => TITLE.test(commandLineOf(child).join(' ')) || hasTitle(child))

/** @param pid - the first process of a session */
export async function hasAuthenticated(pid: number): Promise<boolean> {
  const endMs = performance.now() + WAIT_MS
  while (!hasTitle(pid)) {
    if (performance.now() > endMs) return false
    await delay(POLL_MS)
  }
  return true
}
