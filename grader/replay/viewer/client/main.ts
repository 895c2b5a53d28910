import type { PackedViewerData } from "../serialize.ts";
import { SpaceTimeDiagram } from "./diagram.ts";
import { el } from "./dom.ts";
import { headView, renderFailureTrace } from "./header.ts";
import { clientsView } from "./history-view.ts";
import { helpView, keysOf, listen } from "./keyboard.ts";
import { ViewerModel } from "./model.ts";
import { EventPanel } from "./panel.ts";
import { toolbar } from "./toolbar.ts";
import { ViewState } from "./view-state.ts";

const model = new ViewerModel(
  JSON.parse(document.getElementById("data")?.textContent ?? "") as PackedViewerData,
);
const view = new ViewState(model);
const diagram = new SpaceTimeDiagram(view);
const panel = new EventPanel(view);
const showHelp = () => help.showModal();
const tools = toolbar(view, showHelp);
const keys = keysOf(view, tools, showHelp);
const help = helpView(keys);

document.body.append(
  themeButton(),
  el(
    "main",
    {},
    el(
      "div",
      { class: "first" },
      headView(model),
      el("div", { class: "work" }, tools.element, diagram.element, panel.element),
    ),
    panel.voice,
    ...[clientsView(view), renderFailureTrace(view)].filter((part) => part !== undefined),
  ),
  help,
);
listen(keys, tools.search);
view.select(model.violation);
document.querySelector(".bar.witness")?.scrollIntoView({ inline: "center", block: "nearest" });
scrollTo(0, 0);

/** Creates the button that toggles between the dark and light themes. The default is the system's preference. */
function themeButton(): HTMLButtonElement {
  const isDark = () => {
    const chosen = document.documentElement.dataset.theme;
    return chosen ? chosen === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  };
  const name = () => (isDark() ? "light" : "dark");
  const button = el(
    "button",
    {
      type: "button",
      class: "theme",
      click: () => {
        document.documentElement.dataset.theme = name();
        button.textContent = name();
      },
    },
    name(),
  );
  return button;
}
