/** The consumers of roles as a table, for `hivemind` and `hivemind-lite`. */
import type { ConsumerRow } from '@hivemind/api/consumer-rows'
import { type Paint, renderTable, type Style } from '@hivemind/command/output'

const colourOf = (state: ConsumerRow['state']): Paint =>
  state === 'running' ? 'green' : state === 'starting' || state === 'unknown' ? 'yellow' : 'red'

export const consumersTable = (rows: readonly ConsumerRow[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'ROLE' },
        { title: 'CONSUMER' },
        { title: 'NODE' },
        { title: 'STATE' },
        { title: 'POSITION' },
        { title: 'LAG', right: true },
        { title: 'PROBLEM' }
      ],
      rows: rows.map(({ role, name, node, state, position, lag, entry, error }) => [
        role,
        name,
        node ?? '-',
        { text: state, paint: colourOf(state) },
        position ?? '-',
        lag ?? '-',
        entry === null ? error || '-' : `entry ${entry}: ${error}`
      ]),
      empty: 'no role has consumers'
    },
    style
  )
