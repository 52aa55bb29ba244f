/** Who gets a tunnel into a guest, and what the audit log learns of it. */
import t from 'tap'
import { copyAsk } from '../../src/hypervisor/commands/copy.ts'
import { attachAsks, execAsks } from '../../src/hypervisor/commands/exec.ts'
import { forwardAsk } from '../../src/hypervisor/commands/forward.ts'
import { offerTunnel } from '../../src/hypervisor/commands/tunnels.ts'

const unused = (): never => {
  throw new Error('no client comes')
}

t.test('a caller has 20 tunnels on a node, and the last 8 are for admins', async t => {
  const { signal } = new AbortController()
  const callers = ['account:root', 'token:one', 'token:two', 'token:three', 'person:ann']
  const counts = await Promise.all(
    callers.map(async actor => {
      const offers = await Promise.allSettled(
        Array.from(
          { length: 21 },
          async (_, node) =>
            await offerTunnel(
              { signal, caller: { author: `${actor}@${node}`, isAdmin: !actor.startsWith('token') } },
              unused
            )
        )
      )
      return offers.filter(({ status }) => status === 'fulfilled').length
    })
  )
  t.strictSame(counts, [20, 20, 16, 0, 8])
})

t.test('the records of exec, run, cp and forward name the application', async t => {
  const replica = { application: 'shop', service: 'web', revision: '1', image: 'a'.repeat(64) }
  const view = { vms: new Map([['R1', { name: 'shop.web.1.1', definition: { replica } }]]) }
  const input = { vm: 'R1', command: ['sh', 'secret'], direction: 'out', path: '/etc', port: 80 }
  const asks = [execAsks(unused)['exec'], attachAsks(unused)['attach'], copyAsk(unused), forwardAsk(unused)]
  t.strictSame(
    asks.map(ask => typeof ask?.audit === 'function' && ask.audit(input as never, { view } as never)),
    [' sh', '', ' out /etc', ' 80'].map(rest => `R1 (shop.web.1.1 of application shop)${rest}`)
  )
})
