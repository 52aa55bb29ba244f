/** Line drawings on a grid of 24 by 24. They only decorate a text. */
import type { JSX } from 'preact'

const PATHS = {
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  problems: 'M12 21a9 9 0 100-18 9 9 0 000 18zM12 7.5V13M12 16.3v.01',
  services: 'M9 3h6v5H9zM3 16h6v5H3zM15 16h6v5h-6zM12 8v4M6 16v-4h12v4',
  roles: 'M4 7h9M17 7h3M4 17h3M11 17h9M13 4.5h4v5h-4zM7 14.5h4v5H7z',
  events: 'M13 3L5 13.5h6L10 21l9-11h-6.5z',
  nodes: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01',
  applications: 'M12 3l9 5-9 5-9-5zM3 12.5l9 5 9-5M3 16.5l9 5 9-5',
  guests: 'M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9',
  traffic: 'M3 12h4l3-8 4 16 3-8h4',
  pools: 'M4 20v-5M9.3 20v-9M14.7 20V8M20 20V4',
  users: 'M9 11a3.5 3.5 0 100-7 3.5 3.5 0 000 7zM3 20c0-7 12-7 12 0M16 4.5c3 1 3 5 0 6M18 15c2 1 3 2.5 3 5',
  log: 'M4 6h.01M4 12h.01M4 18h.01M9 6h11M9 12h11M9 18h7',
  search: 'M11 18a7 7 0 100-14 7 7 0 000 14zM16 16l4.5 4.5',
  check: 'M5 12.5l4.5 4.5L19 7.5',
  alert: 'M12 4l9.5 16h-19zM12 10v4.5M12 17.3v.01',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  theme: 'M20 14.5A8.5 8.5 0 019.5 4 8.5 8.5 0 1020 14.5z',
  leave: 'M10 4H5v16h5M15 8l4 4-4 4M19 12H10'
} as const
export type IconName = keyof typeof PATHS

export const Icon = ({ name }: { readonly name: IconName }): JSX.Element => (
  <svg class='icon' viewBox='0 0 24 24' aria-hidden='true'>
    <path d={PATHS[name]} />
  </svg>
)

export const IconButton = ({
  icon,
  label,
  onClick
}: {
  readonly icon: IconName
  readonly label: string
  readonly onClick: () => void
}): JSX.Element => (
  <button type='button' class='plain' aria-label={label} title={label} onClick={onClick}>
    <Icon name={icon} />
  </button>
)
