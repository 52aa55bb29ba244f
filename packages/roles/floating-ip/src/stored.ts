/** The form in which the log stores a check. Pure. */
import { withPort } from '@hivemind/role'
import { parseProbe } from '@hivemind/system'
import { checkProblem } from './address.ts'

/** Every release since 0.1.1 stores a TCP check as `tcp://HOST:PORT`, however the user has spelled it. */
export function storedCheck(check: string): string {
  const probe = check === '' || checkProblem(check) !== null ? null : parseProbe(check)
  return probe?.type === 'tcp' ? `tcp://${withPort(probe.host, probe.port)}` : check
}
