/** What the commands load at their start. `npm run bench -- startup` measures the time. */
import { readFileSync } from 'node:fs'
import t from 'tap'

const bundle = (name: string): string =>
  readFileSync(new URL(`../packages/cli/bundle/${name}.js`, import.meta.url), 'utf8')

t.test('hivemind-lite contains none of the commands of hivemind', async t => {
  t.ok(bundle('main').includes('join-token create'))
  t.notOk(/"debug bundle"/.test(bundle('lite-main')))
  t.ok(bundle('lite-main').length < bundle('main').length / 4)
})

t.test('no command imports node:http, which would load a WebSocket client', async t => {
  for (const name of ['main', 'lite-main']) t.notOk(/from"node:https?"/.test(bundle(name)), name)
})
