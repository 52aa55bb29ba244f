/**
 * Sets up and upgrades machines over ssh. Both begin with a survey (`machine/`), which changes nothing. A pure plan
 * turns it into refusals or steps, and `steps.ts` has the installer that performs them.
 */
export type { KnownCluster } from './cluster.ts'
export { type Reporter, Ssh } from './machine/ssh.ts'
export { performSetup, type SetupKeeper } from './setup/perform.ts'
export { setupPlanText } from './setup/plan-text.ts'
export { prepareSetup } from './setup/prepare.ts'
export { upgradePlanText } from './upgrade/plan.ts'
export { performUpgrade, prepareUpgrade } from './upgrade/rolling-upgrade.ts'
export { startingPointRefusal } from './upgrade/starting-point.ts'
