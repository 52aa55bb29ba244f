/** A provider that fails is asked less and less often, and not before the time that it names. */
import t from 'tap'
import { Assignments } from '../../packages/roles/floating-ip/src/assignments.ts'
import { accountAt, FakeProvider } from '../../packages/sdk/clouds/test/fake-provider.ts'

type Keep = Parameters<Assignments['keep']>

/** The seconds of the first two minutes in which the provider gets a request. */
async function secondsAsked(fault: FakeProvider['faults'][number]): Promise<readonly number[]> {
  await using fake = await new FakeProvider('hetzner').listen()
  const context = { ...accountAt('hetzner', fake), self: { name: 'a' }, report() {}, log() {} } as unknown as Keep[1]
  const asked: number[] = []
  let second = 0
  const assignments = new Assignments(new Map(), () => second * 1_000)
  for (; second < 120; second++) {
    fake.faults[0] = fault
    await assignments.keep({ ip: '203.0.113.10', provider: 'hetzner' } as Keep[0], context, () => {})
    if (fake.requests.length > asked.length) asked.push(second)
  }
  return asked
}

t.test('the pause after errors doubles up to 30 seconds', async t => {
  t.same(await secondsAsked({ status: 500 }), [0, 1, 3, 7, 15, 31, 61, 91])
})

t.test('the pause that the provider asks for is kept', async t => {
  t.same(await secondsAsked({ status: 429, headers: { 'retry-after': '50' } }), [0, 50, 100])
})
