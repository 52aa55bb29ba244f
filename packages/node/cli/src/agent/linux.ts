/** An agent runs only on Linux. On other systems the command line works through a context or ssh. */
import { HivemindError } from '@hivemind/base'
import { type AnyCommand, errorOf } from '@hivemind/command'

export const isLinux = (): boolean => process.platform === 'linux'

/** Whether each use of the command is about agents on this machine. */
export const needsLinux = ({ name, isLocal }: AnyCommand): boolean =>
  isLocal === true || name.startsWith('lab ') || name === 'role dev'

/** @throws {HivemindError} HIVE_CLI_SYSTEM */
export function requireLinux(command: string): void {
  if (isLinux()) return
  const system = process.platform === 'darwin' ? 'macOS' : process.platform
  const message = `"${command}" needs Linux, because it works with an agent on this machine; this is ${system}`
  throw new HivemindError(errorOf('HIVE_CLI_SYSTEM', message))
}
