/** All nodes at a glance: tiles with names for a few, a honeycomb for many. */
import type { Member } from '@hivemind/api'
import type { JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Card } from '../../components/layout.tsx'
import { Loaded } from '../../components/results.tsx'
import { State } from '../../components/values.tsx'
import { useWidth } from '../../components/width.ts'
import { hrefOf } from '../../model/address.ts'
import { HEXAGON, honeycombOf } from '../../model/honeycomb.ts'
import { sortRows } from '../../model/rows.ts'
import { nodeGroups, nodeState, raftRole, toneOf } from '../../model/states.ts'

const TILES_MAX = 12

interface Group {
  readonly nodes: readonly Member[]
}

export function NodeMap(): JSX.Element {
  const result = useQuery(queries.members)
  const counts = [...Map.groupBy(result.value ?? [], nodeState)].map(([state, { length }]) => (
    <a key={state} href={hrefOf('nodes', '', { filter: state })}>
      <State state={`${length} ${state}`} tone={toneOf(state)} />
    </a>
  ))
  return (
    <Card title='Nodes' aside={<div class='line'>{counts}</div>}>
      <Loaded result={result}>
        {members => (
          <div class='body stack'>
            {nodeGroups(sortRows(members, ({ name }) => name, false)).map(([title, nodes]) => (
              <div key={title} class='group'>
                <h3>
                  {title} <span class='muted'>{nodes.length}</span>
                </h3>
                {nodes.length > TILES_MAX ? <Comb nodes={nodes} /> : <Tiles nodes={nodes} />}
              </div>
            ))}
          </div>
        )}
      </Loaded>
    </Card>
  )
}

/** The sign tells states apart without colours. */
const Hexagon = ({ state }: { readonly state: string }): JSX.Element => (
  <g class={`hexagon ${toneOf(state)}`}>
    <polygon points={HEXAGON} />
    {state !== 'alive' && <path d={state === 'unreachable' ? 'M-4-4l8 8M4-4l-8 8' : 'M-4 0h8'} />}
  </g>
)

function Tiles({ nodes }: Group): JSX.Element {
  const leader = useQuery(queries.status).value?.leader?.name
  return (
    <div class='tiles'>
      {nodes.map(node => {
        const state = nodeState(node)
        return (
          <a key={node.id} href={hrefOf('nodes', node.name)}>
            <svg viewBox='-14 -14 28 28' aria-hidden='true'>
              <Hexagon state={state} />
            </svg>
            <b>{node.name}</b>
            <small class='muted'>{state === 'alive' ? raftRole(node, leader) : state}</small>
          </a>
        )
      })}
    </div>
  )
}

/** Hundreds of stops would be in the way of the Tab key, so the counts above lead to the same nodes in a list. */
function Comb({ nodes }: Group): JSX.Element {
  const box = useRef<HTMLDivElement>(null)
  const width = useWidth(box)
  const { heightPx, centreOf } = honeycombOf(nodes.length, width)
  return (
    <div ref={box} class='comb'>
      {width > 0 && (
        <svg width={width} height={heightPx} aria-hidden='true'>
          {nodes.map((node, at) => (
            <g key={node.id} transform={`translate(${centreOf(at).join()})`}>
              <a href={hrefOf('nodes', node.name)} tabindex={-1}>
                <title>{`${node.name}: ${nodeState(node)}`}</title>
                <Hexagon state={nodeState(node)} />
              </a>
            </g>
          ))}
        </svg>
      )}
    </div>
  )
}
