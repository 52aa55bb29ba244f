/** A further provider needs one file and one line, so nothing else may know the names of the providers. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import * as z from 'zod'
import { accountSettings, CLOUD_NAMES, openServers } from '../src/index.ts'

const PACKAGES = join(import.meta.dirname, '..', '..', '..')
/** It recognises hypervisors by the vendors in their firmware, whether or not we have a client for them. */
const VENDOR_NAMES = 'node/agent/src/facts/machine.ts'

t.test('only its own file and the list name a provider', async t => {
  const sources = globSync('*/*/src/**/*.ts', { cwd: PACKAGES, exclude: ['**/generated/**'] })
    .filter(path => path !== VENDOR_NAMES)
    .map(path => ({ path, text: readFileSync(join(PACKAGES, path), 'utf8').toLowerCase() }))
  for (const name of CLOUD_NAMES) {
    const naming = sources.filter(({ text }) => new RegExp(`(?<![a-z])${name}`).test(text)).map(({ path }) => path)
    t.strictSame(naming.sort(), [`sdk/clouds/src/providers/${name}.ts`, 'sdk/clouds/src/providers/index.ts'].sort())
  }
})

t.test('a setting cannot send a token to another machine without TLS', async t => {
  const accepts = (url: string): boolean => z.object(accountSettings).safeParse({ [CLOUD_NAMES[0]]: { url } }).success
  for (const url of ['https://api.example.org/v1', 'http://127.0.0.1:8080']) t.ok(accepts(url), url)
  for (const url of ['http://api.example.org/', 'https://u@example.org/', 'https://example.org/?a', 'example.org'])
    t.notOk(accepts(url), url)
})

t.test('an account that the settings lack is named', async t => {
  const context = { config: { providers: {} }, secret: async () => '', signal: new AbortController().signal }
  await t.rejects(openServers(CLOUD_NAMES[0], context), { message: `do not define the provider "${CLOUD_NAMES[0]}"` })
})
