/** On a Node that is too old, importing the library fails with one sentence that names what is missing. */
import { execFileSync } from 'node:child_process'
import t from 'tap'

/** @returns the message of the error, or "loaded" */
function importAfter(setup: string, entry: string): string {
  const script = `const { stdout } = process; ${setup}
    stdout.write(await import('${entry}').then(() => 'loaded', error => error.message))`
  const words = ['--conditions=hivemind-src', '--input-type=module', '-e', script]
  return execFileSync(process.execPath, words, { cwd: import.meta.dirname, encoding: 'utf8' })
}

const sentence = (feature: string): string =>
  `@hivemind/api needs ${feature}, which Node ${process.versions.node} lacks; use Node 26 or later.`

t.test('the import names the feature that Node lacks', async t => {
  for (const feature of ['Map.groupBy', 'AbortSignal.any', 'URL.parse', 'process.getBuiltinModule'])
    t.equal(importAfter(`delete ${feature}`, '@hivemind/api'), sentence(feature))
  for (const entry of ['@hivemind/api', '@hivemind/api/openapi'])
    t.equal(importAfter('delete Promise.withResolvers', entry), sentence('Promise.withResolvers'), entry)
})

t.test('the check passes where there is no process, as in a browser', async t => {
  t.equal(importAfter('delete globalThis.process', '../src/host/node-features.ts'), 'loaded')
})
