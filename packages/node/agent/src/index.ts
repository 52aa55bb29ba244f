/** Error codes and types of the agent. The agent itself is a program: main.ts. */
export { errors } from './errors.ts'
export type * from './status/local-node.ts'
