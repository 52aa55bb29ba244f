/** The row that the role adds to `doctor --production`. */
import t from 'tap'
import { noticesRow } from '../src/client/doctor.ts'

const secret = (name: string, role = 'hivemind-notifier') => ({ name, roles: [role] })
const MAIL = { mail: { from: 'a@shop.test', to: ['b@shop.test'] } }

t.test('notices are ok only with a channel that the notifier can use', async t => {
  for (const [config, secrets, verdict] of [
    [{}, [secret('hivemind-webhook')], 'ok'],
    [MAIL, [secret('hivemind-smtp')], 'ok'],
    [MAIL, [], 'warning'],
    [{}, [secret('hivemind-smtp')], 'warning'],
    [{}, [secret('hivemind-heartbeat')], 'warning'],
    [{}, [secret('hivemind-webhook', 'nginx')], 'warning']
  ] as const)
    t.equal(noticesRow(config, secrets)[1], verdict, JSON.stringify([config, secrets]))
})
