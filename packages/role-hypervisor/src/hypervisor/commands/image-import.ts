/** `hivemind image import`: the part that works on the node with the file. `placement` then writes the resource. */

import { setTimeout as delay } from 'node:timers/promises'
import { type Ask, type CommandInput, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { ImageStore } from '../images/image-store.ts'
import { isFile } from '../images/source.ts'

const SAY_MS = 500

const input = z.strictObject({
  name: z.string().regex(/^[a-zA-Z0-9][\w.-]{0,62}$/, 'expected letters, digits, dots and dashes')
    .describe('Name of the image.'),
  file: z.string().max(4_096).optional().describe('File on this node, or a URL.'),
  initrd: z.string().max(4_096).optional().describe('For a kernel: file with its initial RAM disk.'),
  parameters: z.string().max(1_024).regex(/^[\x20-\x7e]*$/, 'expected one line of ASCII').optional()
    .describe('For a kernel: its parameters.'),
  sha256: z.string().regex(/^[0-9a-fA-F]{64}$/, 'expected 64 hexadecimal digits').optional()
    .describe('SHA-256 that the file must have.'),
  demo: z.boolean().default(false).describe('Make a small guest from the kernel and BusyBox of this node, without a file.')
})

const readsFile = ({ file = '', initrd = '' }: z.output<typeof input>): boolean =>
  initrd !== '' || (file !== '' && isFile(file))

export const imageImportAsk = (store: Pick<ImageStore, 'import'>): Ask => defineAsk(input,
  async function * ({ name, file = '', demo, initrd = '', parameters = '', sha256 = '' }, context) {
    if (demo === (file !== '')) throw new Error('expected either a file or URL, or --demo')
    let text = 'reading it'
    let said = ''
    const work = store.import({ source: file, initrd, parameters, sha256 }, context.signal, now => { text = now })
    let isDone = false
    const done = work.then(() => { isDone = true }, () => { isDone = true })
    while (!isDone) {
      if (said !== text) yield `${name}: ${text}`
      said = text
      await Promise.race([done, delay(SAY_MS)])
    }
    yield { name, ...await work }
  }, {
    // An image is a program that nodes run.
    local: true, needs: 'admin', ownNode: true, stricter: { needs: 'root', about: 'with a file', when: readsFile },
    audit: ({ name }) => name
  })

export const imageImportCommand: CommandInput = {
  about: 'Import an image for guests from a file of this node, or a URL.',
  details: 'It can be a disk (qcow2, raw, VMDK, VDI, VHD, VHDX), an archive of files for containers (tar, docker save, ' +
    'OCI), or a Linux kernel, also compressed with gzip, xz or zstd. Other nodes fetch it when they need it. ' +
    'Only root on this node may import a file.',
  arguments: ['name', 'file'], paths: ['file', 'initrd'], columns: ['name', 'format', 'size', 'sha256'],
  examples: [
    'hivemind image import debian-12 /srv/debian-12-genericcloud-amd64.qcow2',
    'hivemind image import tools tools.tar.gz',
    'hivemind image import rescue vmlinuz --initrd initrd.img --parameters "console=ttyS0"',
    'hivemind image import tiny --demo'
  ],
  next: { role: 'placement', ask: 'image-add' }
}
