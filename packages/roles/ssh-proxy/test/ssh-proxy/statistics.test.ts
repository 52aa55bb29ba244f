/** When a proxy publishes the traffic of its users. */
import t from 'tap'
import { USAGE } from '../../src/shared/accounting.ts'
import { config } from '../../src/ssh-proxy/config.ts'
import { FILES } from '../../src/ssh-proxy/sessions.ts'
import { Statistics } from '../../src/ssh-proxy/statistics.ts'

t.test('an empty proxy that begins to drain publishes its usage without waiting for the interval', async t => {
  t.chdir(t.testdir({ [FILES.state]: JSON.stringify({ connections: [] }) }))
  t.capture(performance, 'now', () => 0)
  const statistics = new Statistics()
  const publishesUsage = async (isDraining: boolean): Promise<boolean> => {
    const topics: string[] = []
    const context = {
      config: config.parse({}), self: { id: 'a', name: 'a' }, view: { isDraining, users: [], candidates: () => [] },
      publish: (topic: string) => topics.push(topic), report: () => {}, serve: async () => {}, log: () => {}
    } as never
    statistics.renew()
    await statistics.publishSessions(context, '0 users')
    await statistics.publishUsage(context, true)
    return topics.includes(USAGE)
  }
  t.same([await publishesUsage(false), await publishesUsage(false), await publishesUsage(true)], [true, false, true])
})
