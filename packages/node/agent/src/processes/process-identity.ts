/** Finds a process again after the agent restarts, and sends signals to it. */
import { environmentOf, identityOf, type ProcessIdentity, processIds, sendSignal, statOf } from '@hivemind/system'

/** Environment variable by which a process is found whose pid was not saved in time. */
export const HOME_VARIABLE = 'HIVEMIND_PROCESS_HOME'

/** Find the process group leader that was started for a directory, when its pid is unknown. */
export function findByHome (home: string): ProcessIdentity | null {
  const variable = `${HOME_VARIABLE}=${home}`
  const found = processIds().find(pid => pid > 1 && environmentOf(pid).includes(variable) && statOf(pid)?.group === pid)
  return found === undefined ? null : identityOf(found)
}

/** Signal the process group of a process. @returns why that failed, or an empty string */
export const signalGroup = ({ pid }: ProcessIdentity, name: NodeJS.Signals): string => sendSignal(-pid, name)

export const signalProcess = ({ pid }: ProcessIdentity, name: NodeJS.Signals): string => sendSignal(pid, name)
