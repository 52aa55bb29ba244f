/** The check of HIVEMIND_PROXY at the start of an agent. */
import t from 'tap'
import { checkProxy } from '../../src/os/http-proxy.ts'

t.test('an invalid proxy is refused without its password, unless it is meant for other programs', async t => {
  const url = 'http://ann:%hunter2@proxy.test'
  t.throws(() => checkProxy({ HIVEMIND_PROXY: url }), { code: 'HIVE_AGENT_SETTINGS', message: /^(?!.*hunter2).*%25/ })
  t.doesNotThrow(() => checkProxy({ HTTPS_PROXY: url }))
})
