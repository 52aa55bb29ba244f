/** Finds the ports of a process on which another program listens. The cluster knows only its own ports. */
import type { ProcessDefinition } from '@hivemind/control'
import { programsAt, readListeners, unlessGone } from '@hivemind/system/sockets'

/** Call it while the process does not run. */
export function takenPorts({ endpoints }: ProcessDefinition): readonly number[] {
  const listeners = endpoints.length === 0 ? [] : (unlessGone(() => readListeners('tcp')) ?? [])
  return endpoints.map(({ port }) => port).filter(port => listeners.some(one => one.port === port))
}

export function takenText(port: number): string {
  const [program = 'another program'] = unlessGone(() => programsAt(port, ['tcp'])) ?? []
  return `port ${port} is taken by ${program}`
}
