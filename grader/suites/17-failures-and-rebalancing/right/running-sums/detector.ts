import { type Detector, type DetectorConfig, unlikelihood } from "#protocol/17-failures-and-rebalancing";

/** Keeps two sums, so that a question costs the same however many gaps there are. */
export function createDetector(config: DetectorConfig): Detector {
  const ring = [config.firstGapMs];
  let oldest = 0;
  let sum = config.firstGapMs;
  let squares = config.firstGapMs ** 2;
  let last = Number.NaN;
  return {
    heard(atMs) {
      const gap = atMs - last;
      last = atMs;
      if (Number.isNaN(gap)) return;
      sum += gap;
      squares += gap * gap;
      if (ring.length < config.windowSize) {
        ring.push(gap);
        return;
      }
      const gone = ring[oldest]!;
      sum -= gone;
      squares -= gone * gone;
      ring[oldest] = gap;
      oldest = (oldest + 1) % config.windowSize;
    },
    phi(atMs) {
      if (Number.isNaN(last)) return 0;
      const mean = sum / ring.length;
      const variance = Math.max(0, squares / ring.length - mean * mean);
      return unlikelihood((atMs - last - mean) / Math.max(Math.sqrt(variance), config.leastDeviationMs));
    },
  };
}
