/** When the kernel's counters show that a client is gone. */
import t from 'tap'
import { judge, trafficOf } from '../../src/ssh-proxy/gate/liveness.ts'

/** A sample is `SEGMENTS TIMER`. */
const CASES = [
  ['an idle client answers a probe', '9 keepalive,119min,0; 10 keepalive,900ms,0', 'alive'],
  ['a lossy link loses the first probes', '9 keepalive,1sec,0; 9 keepalive,1sec,5; 10 keepalive,1sec,0', 'alive'],
  ['a slow link delivers between retransmissions', '9 on,3sec,2; 10 on,3sec,2', 'alive'],
  ['a client that does not read is not probed', '9 persist,50sec,0; 9 persist,42sec,0', 'unknown'],
  ['one packet is unanswered', '9 persist,1sec,0; 9 persist,1min40sec,1', 'unknown'],
  ['no probe is answered', '9 keepalive,119min,0; 9 keepalive,1sec,2', 'dead'],
  ['no retransmission is answered', '9 on,6.400ms,5; 9 on,12sec,6', 'dead'],
  ['a keep-alive of sshd takes the place of the probes', '9 keepalive,1sec,7; 9 on,200ms,0', 'dead']
] as const

t.test('a client is dead only if it is silent although it was asked repeatedly', async t => {
  for (const [what, samples, expected] of CASES) {
    const lines = samples
      .split('; ')
      .map(sample => sample.split(' '))
      .map(([segments, timer]) => `ESTAB 0 0 [::1]:1 [::1]:2 timer:(${timer}) segs_in:${segments} data_segs_in:3`)
    t.equal(judge(lines.map(trafficOf)), expected, what)
  }
  t.equal(judge([]), 'unknown', 'the kernel does not list the socket')
})
