import type { Command, Prewrite, Reply, Shard } from "#protocol/14-distributed-sql";

type Entry = { readonly command: Command; readonly reply: Reply };

/** Keeps nothing but the commands that have changed something, in one list. What holds now is looked up there each time. */
export function newShard(): Shard {
  const entries: Entry[] = [];
  const about = (key: string) => entries.filter(({ command }) => command.key === key);
  const isEnd = ({ reply }: Entry) => reply.type === "Committed" || reply.type === "Aborted";

  /** The lock on a row: a Prewrite whose transaction hasn't ended there. */
  function lockOn(key: string): Prewrite | undefined {
    const ofKey = about(key);
    const ended = new Set(ofKey.filter(isEnd).map(({ command }) => command.startTs));
    const found = ofKey.find(({ command }) => command.type === "Prewrite" && !ended.has(command.startTs));
    return found?.command as Prewrite | undefined;
  }

  function versionsOf(key: string) {
    const ofKey = about(key);
    return ofKey.flatMap(({ command, reply }) => {
      if (reply.type !== "Committed") return [];
      const written = ofKey.find(
        (it) => it.command.type === "Prewrite" && it.command.startTs === command.startTs,
      );
      const row = (written?.command as Prewrite | undefined)?.row;
      return row ? [{ commitTs: reply.commitTs, row }] : [];
    });
  }

  function replyTo(command: Command): Reply {
    const { key, startTs } = command;
    const end = about(key).find((entry) => isEnd(entry) && entry.command.startTs === startTs);
    if (end && command.type !== "Get") return end.reply;
    const lock = lockOn(key);
    const intent = lock && {
      startTs: lock.startTs,
      priorityTs: lock.priorityTs,
      primary: lock.primary,
      row: lock.row,
    };
    switch (command.type) {
      case "Get": {
        if (intent?.row && intent.startTs < startTs) return { type: "Locked", intent };
        const versions = versionsOf(key).filter(({ commitTs }) => commitTs <= startTs);
        return { type: "Value", row: versions.at(-1)?.row ?? null };
      }
      case "Prewrite": {
        if (intent && intent.startTs !== startTs) return { type: "Locked", intent };
        const newer = versionsOf(key).find(({ commitTs }) => commitTs > startTs);
        return newer ? { type: "WriteConflict", conflictTs: newer.commitTs } : { type: "Prewritten" };
      }
      case "Commit":
        return intent?.startTs === startTs
          ? { type: "Committed", commitTs: command.commitTs }
          : { type: "Aborted" };
      case "Rollback":
        return { type: "Aborted" };
    }
  }

  return {
    apply(command) {
      const isOver = about(command.key).some(
        (entry) => isEnd(entry) && entry.command.startTs === command.startTs,
      );
      const reply = replyTo(command);
      const hasChanged = ["Prewritten", "Committed", "Aborted"].includes(reply.type);
      if (hasChanged && !isOver) entries.push({ command, reply });
      return reply;
    },
  };
}
