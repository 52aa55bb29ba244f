/** What `app cp` says when it has ended. */

import { posix } from 'node:path'
import { EXIT, type ExitCode, formatSize } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { paint, printable, sign } from '@hivemind/command/output'
import type { Copied, Sample } from '@hivemind/system/copy'

interface FinishedCopy extends Copied, Readonly<Record<'app' | 'replica' | 'source', string>> {
  readonly direction: 'in' | 'out'
}

const LEFT_BEHIND = 'files were overwritten, but files that are not in the source remain'
const UNNEST = 'To fill the destination itself, delete that folder, and end the source with "/."'
const REMEDIES = {
  in: 'To delete them, stop the service, and copy FOLDER/. with --archive --delete',
  out: 'Delete them, or copy into a new folder'
}

/** One line that ends with the sample, or no line if there is none. */
function listed(text: string, sample: Sample | undefined): string[] {
  if (sample === undefined) return []
  const more = sample.count - sample.first.length
  return [printable(`${text}: ${sample.first.join(', ')}${more > 0 ? ` and ${more} more` : ''}`)]
}

export function showCopied({ output, progress }: Context, item: FinishedCopy): ExitCode {
  const { files, bytes, direction, replica, source, leftOut, leftOutCount, dropped, deleted, nestedAt } = item
  const remarks = [
    ...(nestedAt === undefined ? [] : [printable(`the destination exists, so the copy is in ${nestedAt}. ${UNNEST}`)]),
    ...listed('these links point outside the copy, so writing to them changes files outside it', item.outwardLinks),
    ...listed(`${LEFT_BEHIND}. ${REMEDIES[direction]}`, item.leftBehind)
  ]
  for (const remark of remarks) progress.print(remark)
  const sentence =
    `copied ${files} ${files === 1 ? 'file' : 'files'} with ${formatSize(bytes)} ` +
    `${direction === 'in' ? 'to' : 'from'} ${replica}`
  output.show({
    kind: 'CopiedFiles',
    item,
    text: style =>
      [
        `${paint(style, 'green', sign(style, 'done'))} ${printable(sentence)}`,
        ...listed(`deleted ${deleted?.count} not in the source`, deleted),
        ...listed('the items in parentheses were not copied', dropped),
        ...leftOut.map(({ path, why }) => printable(`left out ${posix.join(source, path)}: ${why}`)),
        ...(leftOutCount > leftOut.length ? [`left out ${leftOutCount - leftOut.length} more`] : [])
      ].join('\n')
  })
  return leftOutCount === 0 && dropped === undefined ? EXIT.ok : EXIT.partial
}
