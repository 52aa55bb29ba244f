/** The variables that the cluster stores for an application. Their values are never sent to the browser. */
import type { AppStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { changeVariable, removeVariable, setVariable } from '../../agent/actions.ts'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Card } from '../../components/layout.tsx'
import { Empty, Loaded } from '../../components/results.tsx'
import { Age } from '../../components/values.tsx'
import { authorText } from '../../model/format.ts'
import { isUnderway } from '../../model/rollout.ts'

export function Variables({ app: status }: { readonly app: AppStatus }): JSX.Element {
  const { app, state } = status
  const result = useQuery(queries.variables(app))
  const canChange = result.value !== undefined && !isUnderway(status) && state !== 'removing'
  return (
    <Card title='Variables' aside={canChange && <ActionButton action={setVariable(app)} />}>
      {isUnderway(status) && <p class='note busy'>Variables can be changed again when the rollout has ended.</p>}
      <Loaded result={result}>
        {rows =>
          rows.length === 0 ? (
            <Empty title='No variable is stored' command={['app', 'env', 'set', app, '--file', '.env']}>
              Store keys and passwords in the cluster, so that no laptop or CI job needs them.
            </Empty>
          ) : (
            <ul class='items'>
              {rows.map(({ name, author, at }) => (
                <li key={name} class='line'>
                  <div>
                    <code>
                      <b>{name}</b>
                    </code>
                    <br />
                    <small class='muted'>
                      Set by {authorText(author)}, <Age at={at} />
                    </small>
                  </div>
                  {canChange && (
                    <span class='line push'>
                      <ActionButton action={changeVariable(app, name)} />
                      <ActionButton action={removeVariable(app, name)} />
                    </span>
                  )}
                </li>
              ))}
              <li class='muted'>
                Values are never shown. A stored value wins over the shell and .env of whoever applies.
              </li>
            </ul>
          )
        }
      </Loaded>
    </Card>
  )
}
