/** The budgets of 19.7, and what the reference designs measure. The names don't give the designs away. */
export const transactionTradeoff = {
  x: { label: "mean latency", unit: "ms", budget: 195 },
  y: { label: "traffic per transaction", unit: "messages", budget: 40 },
  references: [
    { name: "Design A", kind: "correct", variant: "solution", x: 0, y: 0 },
    { name: "Design B", kind: "correct", variant: "wider-window", x: 0, y: 0 },
    { name: "All through the log", kind: "over-budget", variant: "no-faster", x: 0, y: 0 },
    { name: "Trusting leader", kind: "wrong", variant: "lease-never-expires", x: 0, y: 0 },
  ],
} as const;
