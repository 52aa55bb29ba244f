/** Resources for the tests of kinds. */
import type { ResourceRow } from '../../src/index.ts'

export const row = (kind: string, name: string, definition: ResourceRow['definition']): ResourceRow => ({
  id: `R${name}`,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1
})
