/** Renders a color legend from a map of CSS class to text. */
export function Legend({ names }: { readonly names: { readonly [className: string]: string } }) {
  return (
    <ul class="legend">
      {Object.entries(names).map(([className, name]) => (
        <li key={className} class={className}>
          {name}
        </li>
      ))}
    </ul>
  );
}
