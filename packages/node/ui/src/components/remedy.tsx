/** What to do about a problem. Each command can be copied, and says who may run it if the reader may not. */
import { needsText, type ShownStep } from '@hivemind/base/problems'
import type { JSX } from 'preact'
import { type Advice, splitStep } from '../model/problems.ts'
import { CopyButton } from './values.tsx'

export const Remedy = ({ of: { remedy, steps } }: { readonly of: Advice }): JSX.Element =>
  <span class='remedy'>{steps?.map(step => <StepText key={step.text} step={step} />) ?? remedy}</span>

function StepText ({ step }: { readonly step: ShownStep }): JSX.Element {
  const [before, line, after] = splitStep(step)
  return <>
    {before}
    {line && <code>{line}<CopyButton text={line} label={`Copy ${line}`} /></code>}
    {step.needs && <> <span class='tag'>{needsText(step.needs)}</span></>}
    {after}{' '}
  </>
}
