/** What nearly every scenario needs. The folders beside this file have hosts, programs, clients, fixtures and steps. */
export { Cleanup, runSystem, unavailable } from './cleanup.ts'
export {
  type CommandResult,
  expectOk,
  HIVEMIND,
  lite,
  type RunningCommand,
  type RunOptions,
  run,
  startCommand
} from './commands.ts'
export { enterOwnNetwork, networkUnavailable } from './hosts/network.ts'
export type { Node } from './node.ts'
export { freePort } from './ports.ts'
export { isAlive } from './processes.ts'
export { Site, startSite } from './site.ts'
export { until } from './until.ts'
