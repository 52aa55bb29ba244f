/** Provides the SDK and zod to all modules that are imported after this one: `node --import`. */
import { provideSdk } from './runner/module-loader.ts'

provideSdk()
