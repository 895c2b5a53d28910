/* Remembers how far the reader has got in the reading or the step that Continue offers, so that it leads to that paragraph. */
import { listPassages } from "../passages.ts";
import { readStoredJson, writeStored } from "../storage.ts";
import {
  findPlace,
  findPlaceBlock,
  onScrollPause,
  type ReadingPlace,
  updateHistoryState,
} from "./reading-place.ts";
import { hasReadFirstPage, isLookingUp, listLessonPages, objectivesId } from "./reading-progress.ts";

/** What Continue offers. */
export interface BookmarkTarget {
  readonly url: string;
  /** Whether the reader is working on a step, so that the rest of its lesson is only something to look at. */
  readonly isOneStep: boolean;
}

interface Bookmark {
  readonly url: string;
  readonly place: ReadingPlace;
  /** This is set from a click on Continue until its page opens. */
  readonly isRequested?: boolean;
}

const key = "bookmark";
const readBookmark = () => readStoredJson<Bookmark>(key);
const isHere = (url: string) => url !== "" && new URL(url, location.href).pathname === location.pathname;

/** Returns whether the reader has begun to read what is at an address. */
export const hasBookmark = (url: string | undefined) => url !== undefined && readBookmark()?.url === url;

/** Makes an address that is about to be followed open at its bookmark, if it has one. */
export function requestBookmark(url: string | undefined): void {
  if (hasBookmark(url)) writeStored(key, { ...readBookmark(), isRequested: true });
}

/** Hands a requested bookmark to paging.ts, and from then on moves it as the reader scrolls through the target. */
export function keepBookmark(getTarget: () => BookmarkTarget | undefined): void {
  const { url = "", place, isRequested } = readBookmark() ?? {};
  if (isRequested && isHere(url)) {
    // A chapter's opening and a long lesson span several pages.
    if (place && !url.includes("-step-")) history.replaceState(history.state, "", `#${place.page}`);
    updateHistoryState({ place });
    writeStored(key, { url, place });
  }
  onScrollPause(() => {
    const target = getTarget();
    const reached = target && isHere(target.url) && !isLookingUp() ? findPlace() : undefined;
    const block = reached && findPlaceBlock(reached);
    if (target && block && listTargetBlocks(target).some((each) => each.contains(block)))
      writeStored(key, { url: target.url, place: reached } satisfies Bookmark);
  });
}

function listTargetBlocks({ url, isOneStep }: BookmarkTarget): readonly Element[] {
  const start = document.getElementById(url.split("#")[1] ?? "") ?? document.querySelector(".page h1");
  const page = start?.closest<HTMLElement>(".page");
  if (!page) return [];
  if (!url.includes("#")) {
    const pages = [...document.querySelectorAll(".page")];
    const last = pages.findIndex((each) => each.querySelector(`#${objectivesId}`));
    // A glance ahead must not move the bookmark past a first page that is still unread.
    return pages.slice(0, hasReadFirstPage(url.replace(/^\.\/|\.html$/g, "")) ? Math.max(last, 0) + 1 : 1);
  }
  if (!isOneStep && !document.body.matches(".writing")) return listLessonPages(page);
  return listPassages(page).find(({ blocks }) => blocks.some((block) => block.contains(start)))?.blocks ?? [];
}
