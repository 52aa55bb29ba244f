/** The parts of the client with which `hivemind lab app` packs its demo and shows a rollout. */
export { listFiles, writeLayout } from './images/packed-files.ts'
export { type Rollout, rolloutText } from './rollout/result.ts'
