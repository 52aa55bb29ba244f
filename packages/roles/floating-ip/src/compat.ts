/** X */
import { withPort } from '@hivemind/role'
import { parseProbe } from '@hivemind/system'
import { checkProblem } from './address.ts'

/** A check as the log has it: nodes of release 0.1.1 read only `tcp://HOST:PORT`. */
export function storedCheck (check: string): string {
  const probe = check === '' || checkProblem(check) !== null ? null : parseProbe(check)
  return probe?.type === 'tcp' ? `tcp://${withPort(probe.host, probe.port)}` : check
}
