/** The guarantees of `net.ts` as tests. They run once for each encryption. */
import type { Encryption } from '@hivemind/net'
import type { Test } from 'tap'
import { testAdmission } from './admission.ts'
import { testBroadcasts } from './broadcasts.ts'
import { testCalls } from './calls.ts'
import { testConnections } from './connections.ts'
import { testFrames } from './frames.ts'
import { testJoinRequests } from './join-requests.ts'
import { testPulls } from './pulls.ts'

export function testContract(t: Test, encryption: Encryption): void {
  const options = { encryption: [encryption] }
  testConnections(t, options)
  testAdmission(t, options)
  testFrames(t, options)
  testJoinRequests(t, options)
  testPulls(t, options)
  testCalls(t, options)
  testBroadcasts(t, options)
}
