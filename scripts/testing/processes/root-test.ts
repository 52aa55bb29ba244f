/** The root test of the file that runs in a shared process, and the modules that each file gets anew. */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { pathToFileURL } from 'node:url'
import { Test, type TestOpts } from 'tap'
import type { Job } from './sharing.ts'

const FILE_TAP = import.meta.resolve('./file-tap.ts')
const ROOT = pathToFileURL('./').href

let running: Test | undefined

export function rootTest(): Test {
  if (running === undefined) throw new Error('no test file runs in this process')
  return running
}

/** Imports a file, whose tests then print what they would print in a process of their own. */
export function startFile({ file, testdir }: Job): Test {
  const options: TestOpts = { name: file, testdir, cb: async () => await import(pathToFileURL(file).href) }
  running = new Test(options)
  running.pipe(process.stdout, { end: false })
  running.runMain(() => {})
  return running
}

const isTestCode = (url: string): boolean => url.startsWith(ROOT) && /(^|\/)test\/.*\.ts$/.test(url.slice(ROOT.length))

/** A role keeps its state in objects that its `index.ts` creates. */
const definesRole = (url: string): boolean =>
  /\/roles\/.*\/index\.ts$/.test(url) && /^export const role\b/m.test(readFileSync(new URL(url), 'utf8'))

/** Node evaluates a module once for each URL. So no file sees the state or the hooks of another file's fixtures. */
const ofRunningFile = (url: string): string => `${url}?for=${encodeURIComponent(rootTest().name)}`

registerHooks({
  resolve(specifier, context, next) {
    if (specifier === 'tap') return { url: ofRunningFile(FILE_TAP), format: 'module-typescript', shortCircuit: true }
    const found = next(specifier, context)
    return isTestCode(found.url) || definesRole(found.url) ? { ...found, url: ofRunningFile(found.url) } : found
  }
})
