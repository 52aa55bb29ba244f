/** Names that `@hivemind/role/protocol` had in release 0.1.0, kept for code that was written with them. */

export { errorOf as refuseRole } from './errors.ts'
export { isCompatible as fits } from './manifest/manifest.ts'
export { NdjsonStream as Lines } from './protocol/ndjson.ts'
export type { ActionRequest as Act, ActionResult as Acted } from './runner/actions.ts'

/** Release 0.1.4 exports this test of a refusal's message. The agent now gets a `RootNeededError`. */
export const demandsRoot = (message: string): boolean => message.includes(' needs root on the node that answers')
