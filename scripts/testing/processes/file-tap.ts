/** What a file imports as `tap` in a shared process. It is evaluated once for each file. */
import { rootTest } from './root-test.ts'

const t = rootTest()

export const { test } = t
// biome-ignore lint/style/noDefaultExport: It stands for tap, which has one.
export default t
