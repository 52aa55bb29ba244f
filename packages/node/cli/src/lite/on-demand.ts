/**
 * What `hivemind-lite` needs only for a remote agent, a stream or a failure. It is most of the program's code, so it
 * has a bundle of its own (scripts/bundle.ts). Import this file only with `import()`.
 */
export { connect } from '@hivemind/api'
export { errorOf } from '@hivemind/api/internal'
export { destinationOf } from '@hivemind/command'
export { explainUnreachable } from '../agent/unreachable.ts'
