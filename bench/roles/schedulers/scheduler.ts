/** What the bench `nomad` needs from each product: three voters that run one program on exactly one of them. */
import type { TimedCommand } from '../../measure/processes.ts'

export const NODES = ['a', 'b', 'c'] as const

export interface Scheduler {
  readonly name: string
  /** Each start of the program writes the name of its node and the time in milliseconds to this file. */
  readonly markFile: string
  /** The command that shows the nodes. */
  readonly listing: TimedCommand
  ownsProcess(name: string): boolean
  /** Type the command that starts the program. */
  run(): Promise<void>
  /** Let the program run on this node, from where it is free to fail over. */
  runOn(node: string): Promise<void>
  /** Remove the program, and wait until it has ended. */
  remove(): Promise<void>
  leader(): Promise<string>
  cutPower(node: string): Promise<void>
  /** Start a node again, and wait until it can take the program. */
  boot(node: string): Promise<void>
  stop(): Promise<void>
}
