/**
 * The role process as the agent starts it: one file that also is the SDK, with `base.js` and `zod.js` beside it. As
 * hundreds of modules they would take most of the time of a start.
 *
 * Code that imports the SDK, base or zod of this installation gets these three files, so the process has one copy of
 * each. A role that brings its own copies keeps them.
 */
import { registerHooks } from 'node:module'
import './main.ts'

export * from './index.ts'

const BUNDLES = new Map([
  [import.meta.resolve('@hivemind/role'), import.meta.url],
  [import.meta.resolve('@hivemind/base'), import.meta.resolve('./base.js')],
  [import.meta.resolve('zod'), import.meta.resolve('./zod.js')],
  [import.meta.resolve('zod/v4'), import.meta.resolve('./zod.js')]
])

registerHooks({
  resolve(specifier, context, next) {
    const found = next(specifier, context)
    return { ...found, url: BUNDLES.get(found.url) ?? found.url }
  }
})
