/** The backups of an application's volumes, each of which can be restored. */
import type { AppStatus, BackupEntry } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { backUp, restoreData } from '../../agent/actions.ts'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { useScope } from '../../agent/rights.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Card, Facts } from '../../components/layout.tsx'
import { Empty, Loaded, WithRole } from '../../components/results.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { bytesText, dateText } from '../../model/format.ts'

interface AppProps {
  readonly app: AppStatus
}

const volumesOf = ({ parts }: BackupEntry): readonly string[] =>
  parts.filter(({ type }) => type === 'volume').map(({ name }) => name)

const columnsOf = (app: string): ReadonlyArray<Column<BackupEntry>> => [
  { title: 'Time', value: row => row.at, cell: row => dateText(row.at), weight: 3 },
  { title: 'Volumes', value: row => volumesOf(row).join(', '), weight: 3, isMinor: true },
  { title: 'Files', value: row => row.files, isNumber: true, isMinor: true },
  { title: 'Size', value: row => row.bytes, cell: row => bytesText(row.bytes), isNumber: true },
  { title: 'Action', value: () => '', cell: row => <ActionButton action={restoreData(app, row)} />, weight: 3 }
]

const PHASES = {
  filling: 'Fetching the backup data',
  switching: 'Switching services to the restored data',
  done: 'Done'
}

const NotEnabled = (): JSX.Element => (
  <Card title='Backups'>
    {useScope() === undefined ? (
      <Empty title='Backups are not enabled' command={['backup', 'enable', '--help']} />
    ) : (
      <Empty title='Backups are not enabled'>Ask an admin to enable them.</Empty>
    )}
  </Card>
)

export const Backups = ({ app }: AppProps): JSX.Element => (
  <WithRole name={queries.BACKUP} otherwise={<NotEnabled />}>
    <BackupList app={app} />
  </WithRole>
)

const BackupList = ({ app: { app, restore } }: AppProps): JSX.Element => (
  <Card title='Backups' aside={<ActionButton action={backUp(app)} />}>
    {restore && (
      <Facts
        facts={{
          'Last restore': PHASES[restore.phase],
          Download: restore.progress,
          Problem: restore.obstacle
        }}
      />
    )}
    <Loaded result={useQuery(queries.backups(app))}>
      {entries => {
        const rows = entries.filter(entry => volumesOf(entry).length > 0)
        return rows.length > 0 ? (
          <Table noun='backup' columns={columnsOf(app)} rows={rows} keyOf={row => row.name} isOrdered />
        ) : (
          <Empty title='No volume has a backup'>A volume gets its schedule from x-hivemind.backup.</Empty>
        )
      }}
    </Loaded>
  </Card>
)
