/**
 * What to do about a problem. Logs are linked, and any other command can be copied. A step says who may take it if the
 * reader may not.
 */
import { needsText, type ShownStep } from '@hivemind/base/problems'
import type { JSX } from 'preact'
import { type Advice, logsLinkOf, splitStep } from '../model/problems.ts'
import { CopyButton } from './values.tsx'

/** The replica that fails, if that is known. */
interface OfReplica {
  readonly replica?: string | undefined
}

export const Remedy = ({ of: { remedy, steps }, replica }: OfReplica & { readonly of: Advice }): JSX.Element => (
  <span class='remedy'>{steps?.map(step => <StepText key={step.text} step={step} replica={replica} />) ?? remedy}</span>
)

function StepText({ step, replica }: OfReplica & { readonly step: ShownStep }): JSX.Element {
  const [before, line, after] = splitStep(step)
  const link = logsLinkOf(step, replica)
  return (
    <>
      {before}
      {link ? (
        <a href={link.href}>{link.text}</a>
      ) : (
        line && (
          <code>
            {line}
            <CopyButton text={line} label={`Copy ${line}`} />
          </code>
        )
      )}
      {step.needs && (
        <>
          {' '}
          <span class='tag'>{needsText(step.needs)}</span>
        </>
      )}
      {after}{' '}
    </>
  )
}
