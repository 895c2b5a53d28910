import type { Figure } from "../frame.tsx";
import { sqlConsole } from "./19/console.tsx";

export const figures: { readonly [name: string]: Figure } = { console: sqlConsole };
