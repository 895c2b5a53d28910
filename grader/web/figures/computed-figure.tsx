import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { type Figure, type FigureProps, Frame } from "./frame.tsx";
import { useAnswer } from "./worker-client.ts";

export interface AskFigureOptions<Order, Value> {
  /** A function in the chapter's `-compute.ts`. It gets the reader's choices, and gives the value that is drawn. */
  readonly ask: string;
  readonly first: Order;
  /** All that a reader can choose, as far as a book without code has to know the answers. */
  readonly orders: readonly Order[];
  /** Sliders and buttons. */
  controls?(order: Order, change: (order: Order) => void): ComponentChildren;
  draw(value: Value, order: Order, change: (order: Order) => void): ComponentChildren;
  /** The figure's point, said of what is drawn. */
  says(value: Value, order: Order): string;
}

/** A drawing of something that the reader's work computes. What the reader chooses is computed anew. */
export function askFigure<Order, Value>(options: AskFigureOptions<Order, Value>): Figure {
  const { ask: name, first, orders } = options;
  const isKnown = orders.some((order) => JSON.stringify(order) === JSON.stringify(first));
  return {
    questions: (isKnown ? orders : [first, ...orders]).map((order) => ({ name, order })),
    View: (props) => <AskView {...options} {...props} />,
  };
}

function AskView<Order, Value>({
  slug,
  figure,
  ask: name,
  first,
  controls,
  draw,
  says,
}: AskFigureOptions<Order, Value> & FigureProps) {
  const [order, change] = useState<{ readonly now: Order }>({ now: first });
  const choose = (now: Order) => change({ now });
  const { answer, trouble } = useAnswer<Value>({ slug, figure, name, order: order.now });
  return (
    <Frame answer={answer} trouble={trouble}>
      {controls?.(order.now, choose)}
      {answer && draw(answer.value, order.now, choose)}
      {answer && (
        <p class="says" role="status">
          {says(answer.value, order.now)}
        </p>
      )}
    </Frame>
  );
}
