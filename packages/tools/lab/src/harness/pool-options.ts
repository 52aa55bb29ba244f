/** The pool of a demo as options of `hivemind pool add`. Pure. */
import type { InputOf, POOL } from '@hivemind/contracts'

/** Settings of a pool whose machines run on this computer. */
export type LocalPool = Omit<InputOf<typeof POOL>, 'provider' | 'region' | 'size' | 'image' | 'price' | 'budget'>

export const poolOptions = (pool: LocalPool): readonly string[] =>
  Object.entries({ provider: 'local', ...pool }).flatMap(([field, value]) => [
    `--${field.replace(/Seconds$/, '').replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`,
    `${String(value)}${field.endsWith('Seconds') ? 's' : ''}`
  ])
