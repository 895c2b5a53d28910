import { formatValue } from "./format-value.ts";
import { isContainer, shortenValue, type TraceSubjects } from "./truncate.ts";

const maxSetupWidth = 140;

/**
 * Describes the configuration of the nodes that a trace shows. Tests vary it, so a run can't be judged without it. The
 * result is undefined if there is nothing to tell.
 *
 * @param configs The first argument of each node's constructor.
 * @param isTimed Whether timing matters. Otherwise, the durations are left out.
 * @param ignored The names of further settings to leave out.
 */
export function describeSetup(
  configs: readonly (readonly [node: string, config: unknown])[],
  isTimed: boolean,
  about: TraceSubjects,
  ignored: readonly string[],
): string | undefined {
  const settings = new Map<string, { value: unknown; isShared: boolean }>();
  for (const [node, config] of configs)
    for (const [name, value] of isContainer(config) && !Array.isArray(config) ? Object.entries(config) : []) {
      if (value === undefined || value === node || !isData(value) || (isTuning(name, value) && !isTimed))
        continue;
      const first = settings.get(name) ?? { value, isShared: true };
      first.isShared &&= formatValue(first.value, 1000) === formatValue(value, 1000);
      settings.set(name, first);
    }
  const texts = [...settings]
    .filter(([name, { isShared }]) => isShared && !ignored.includes(name))
    .sort(([a, x], [b, y]) => Number(isTuning(a, x.value)) - Number(isTuning(b, y.value)))
    .map(([name, { value }]) => `${name} = ${shortenValue(value, 100, about)}`);
  const fitting = texts.filter((_, i) => texts.slice(0, i).join(", ").length < maxSetupWidth);
  if (fitting.length === 0) return undefined;
  return `Setup: ${fitting.join(", ")}${fitting.length < texts.length ? ", …" : ""}`;
}

function isTuning(name: string, value: unknown): boolean {
  return [name, ...(isContainer(value) ? Object.keys(value) : [])].some((key) => key.endsWith("Ms"));
}

/** Reports whether a value is plain data. */
function isData(value: unknown, depth = 0): boolean {
  if (!isContainer(value)) return typeof value !== "function";
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(Object.getPrototypeOf(value) ?? {}) === null;
  return isPlain && depth < 4 && Object.values(value).every((item) => isData(item, depth + 1));
}
