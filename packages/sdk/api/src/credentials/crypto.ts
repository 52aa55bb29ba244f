/** Loads node:crypto on first use: most programs only read, and it takes 8 ms to load. */

export const randomBytes = (count: number): Buffer => process.getBuiltinModule('node:crypto').randomBytes(count)

export const sha256 = (bytes: Uint8Array): Buffer =>
  process.getBuiltinModule('node:crypto').hash('sha256', bytes, 'buffer')
