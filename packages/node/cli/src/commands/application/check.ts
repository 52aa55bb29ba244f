/** `hivemind app check`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { renderTable, type Style } from '@hivemind/command/output'
import type { Project, ProjectService } from '@hivemind/compose'
import { exposuresOf, needsAdmin } from '@hivemind/contracts'
import { composeOptions, readComposeProject } from './compose-options.ts'

export const appCheck = defineCommand({
  name: 'app check',
  about: 'Read Compose files as "hivemind apply" does, without a cluster.',
  details: 'It builds and pulls nothing. It shows the services, and a note for each key that does not work as with ' +
    'Docker. What cannot be done is listed with its file and line, and the exit code is 2. Values of the environment ' +
    'and of secrets are not shown.',
  examples: ['hivemind app check', 'hivemind app check -f compose.yaml -f production.yaml -o json'],
  operands: [],
  options: composeOptions,
  needsNoAgent: true,
  async run ({ options }, context) {
    // It sends nothing anywhere, so a note is enough.
    const project = await readComposeProject(context, { ...options, 'allow-outside': true })
    const { formatNotes } = await import('@hivemind/compose')
    const { name, files, notes, services } = project
    context.output.show({
      kind: 'ApplicationCheck',
      item: { name, files, services: services.map(publicPart), exposed: exposuresOf(services), notes },
      text: style => [
        servicesText(project, style), '', ...formatNotes(notes).map(note => `note: ${note}`),
        `${name} is valid${services.some(({ spec }) => needsAdmin(spec)) ? ', and needs an admin' : ''}`
      ].join('\n')
    })
    return EXIT.ok
  }
})

/** The output may end in the log of a pipeline, so it has only the names of variables. */
const publicPart = ({ name, image, pack, spec, private: { environment } }: ProjectService): object => ({
  name, image: image.kind === 'build' ? { ...image, args: Object.keys(image.args) } : image, pack, spec,
  environment: Object.keys(environment)
})

const servicesText = ({ services }: Project, style: Style): string => renderTable({
  columns: ['SERVICE', 'IMAGE', 'REPLICAS', 'VOLUMES', 'EXPOSED'].map(title => ({ title })),
  rows: services.map(service => {
    const { name, image, spec: { job, replicas, volumes } } = service
    return [
      name, image.kind === 'pull' ? image.reference : 'build', job ? 'job' : replicas,
      volumes.map(volume => volume.name).join(', ') || '-',
      exposuresOf([service]).map(({ at, to }) => `${at} (${to})`).join(', ') || '-'
    ]
  }),
  empty: ''
}, style)
