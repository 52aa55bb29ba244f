/** Code that exists only for nodes of earlier releases. Pure. */
import { withPort } from '@hivemind/role'
import { parseProbe } from '@hivemind/system'
import { checkProblem } from './address.ts'

/** Release 0.1.1 reads a TCP check only as `tcp://HOST:PORT`, so the log stores it in that form. */
export function storedCheck(check: string): string {
  const probe = check === '' || checkProblem(check) !== null ? null : parseProbe(check)
  return probe?.type === 'tcp' ? `tcp://${withPort(probe.host, probe.port)}` : check
}
