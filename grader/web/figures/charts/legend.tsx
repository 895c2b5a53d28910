/** What the colors of a figure mean, by their classes. */
export function Legend({ names }: { readonly names: { readonly [look: string]: string } }) {
  return (
    <ul class="legend">
      {Object.entries(names).map(([look, name]) => (
        <li key={look} class={look}>
          {name}
        </li>
      ))}
    </ul>
  );
}
