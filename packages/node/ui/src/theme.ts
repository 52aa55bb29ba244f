/** The light or dark theme. It follows the system's setting until the user chooses a theme. */
import { Cell } from './cell.ts'

type Theme = 'light' | 'dark'

const KEY = 'hivemind-theme'
const prefersDark = matchMedia('(prefers-color-scheme: dark)')
const ofSystem = (): Theme => (prefersDark.matches ? 'dark' : 'light')

export const theme = new Cell(ofSystem())

function apply(): void {
  const chosen = localStorage.getItem(KEY)
  const current = chosen === 'light' || chosen === 'dark' ? chosen : ofSystem()
  document.documentElement.style.colorScheme = current
  if (current !== theme.value) theme.set(current)
}

export function followTheme(): void {
  apply()
  prefersDark.addEventListener('change', apply)
  addEventListener('storage', apply)
}

export function toggleTheme(): void {
  const other = theme.value === 'dark' ? 'light' : 'dark'
  if (other === ofSystem()) localStorage.removeItem(KEY)
  else localStorage.setItem(KEY, other)
  apply()
}
