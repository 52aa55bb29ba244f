export { allCheckers } from './checkers/index.ts'
export type { Checker, Failure, Mark, Observation } from './history.ts'
export { isLinearizable, type Model, type Operation } from './linearize.ts'
export {
  type Link,
  linksOf,
  PROGRESS_TICKS,
  type Progress,
  randomCuts,
  runWithCuts,
  someNodeReachesQuorum
} from './raft/partial-partitions.ts'
export {
  add,
  failureText,
  newSummary,
  type Run,
  type RunOptions,
  run,
  SIMULATIONS,
  type SimulationName,
  type Summary
} from './run.ts'
export { runSwim, type ScenarioSummary, type Spread, type SwimOptions, swimText } from './swim/run.ts'
export { type Outcome, runScenario, SCENARIO_NAMES } from './swim/scenarios.ts'
