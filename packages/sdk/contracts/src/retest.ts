/**
 * How the deployer has the tests of a running replica repeated. It tags the replica with the name of a *round*. The
 * replica's node then runs the health check, each balancer sends the tests of the routes, and all of them report their
 * results with that name. Pure.
 */
import * as z from 'zod'

export const RETEST_TAG = 'hivemind-retest'

export const testResult = z.object({
  /** The value that the tag had when the test began; empty for none. */
  round: z.string(),
  /** Why the test has failed; empty if it has passed. */
  problem: z.string()
})
export type TestResult = z.output<typeof testResult>
