/** What the calls about a role ask of it, and whom they show its output. Method: the real handlers, a fake role. */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { roleCallHandlers } from '../../src/roles/reach/handlers.ts'

const SELF = nodeId('a')
const VOTER = nodeId('b')
const MEMBER = nodeId('c')
const { signal } = new AbortController()

function makeNode() {
  const world = { isDown: false, asks: 0 }
  const roles = {
    async ask(role: string) {
      world.asks++
      if (world.isDown) throw new Error('the role restarts')
      return [{ name: role }]
    },
    localStatus: (_role: string, withErrors: boolean) => ({ withErrors }),
    programOutput: () => []
  }
  const control = { roles: new Map(), voters: [VOTER] }
  const handlers = roleCallHandlers({ self: SELF, roles: async () => roles, control: () => control } as never)
  const commands = async (role: string) => await handlers['role-commands']({ role }, SELF, signal)
  return { world, handlers, commands }
}

t.test('callers share a request for the commands of one role only while it runs', async t => {
  const { world, commands } = makeNode()
  const lists = await Promise.all(['web', 'web', 'dns'].map(commands))
  t.strictSame([lists.flat().map(({ name }) => name), world.asks], [['web', 'web', 'dns'], 2])
  await commands('web')
  t.equal(world.asks, 3)
})

t.test('a failed request for the commands is not remembered', async t => {
  const { world, commands } = makeNode()
  world.isDown = true
  await t.rejects(commands('web'), /restarts/)
  world.isDown = false
  t.strictSame(await commands('web'), [{ name: 'web' }])
})

t.test('only this node and voters get the errors and the output of a role', async t => {
  const { handlers } = makeNode()
  const statusFor = async (from: typeof SELF) =>
    await handlers['role-status']({ role: 'web', withPrograms: true }, from, signal)
  const whole = { withErrors: true, programs: [] }
  t.strictSame(await Promise.all([SELF, VOTER, MEMBER].map(statusFor)), [whole, whole, { withErrors: false }])
})
