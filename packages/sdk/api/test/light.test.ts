/** A short-lived command must start fast: importing the client must not load zod. */
import { execFileSync } from 'node:child_process'
import t from 'tap'

t.test('importing the client loads no validator', async t => {
  const script = `
    import { registerHooks } from 'node:module'
    const loaded = []
    registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) })
    await import('@hivemind/api')
    await import('@hivemind/api/internal')
    console.log(JSON.stringify(loaded))`
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const
  const loaded = JSON.parse(
    execFileSync(process.execPath, ['--conditions=hivemind-src', '--input-type=module', '-e', script], options)
  ) as string[]
  t.ok(loaded.some(url => url.endsWith('/client.ts')))
  const root = new URL('../../../..', import.meta.url).href
  const paths = loaded.map(url => url.replace(root, '/')) // The folders above the checkout may have any name.
  t.same(
    paths.filter(url => url.includes('node_modules') || /\/(contract|openapi|schemas|src\/routes)/.test(url)),
    []
  )
})
