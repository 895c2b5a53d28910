import { type Detector, type DetectorConfig, unlikelihood } from "#protocol/17-failures-and-rebalancing";

/** Keeps the times of the heartbeats, and two sums, so that `phi` has no loop. */
export function createDetector(config: DetectorConfig): Detector {
  const gaps = [config.firstGapMs];
  let [sum, squares] = [config.firstGapMs, config.firstGapMs * config.firstGapMs];
  let last = -1;
  const change = (gap: number, sign: number) => {
    sum += sign * gap;
    squares += sign * gap * gap;
  };
  return {
    heard(atMs) {
      if (last >= 0) {
        gaps.push(atMs - last);
        change(atMs - last, 1);
        if (gaps.length > config.windowSize) change(gaps.shift()!, -1);
      }
      last = atMs;
    },
    phi(atMs) {
      if (last < 0) return 0;
      const mean = sum / gaps.length;
      const deviation = Math.sqrt(Math.max(0, squares / gaps.length - mean * mean));
      return unlikelihood((atMs - last - mean) / Math.max(deviation, config.leastDeviationMs));
    },
  };
}
