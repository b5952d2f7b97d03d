package holdfast.chat;

import java.util.ArrayList;
import java.util.List;

/// An undo log that simulates a disk which loses unsynced transactions in a crash. States that
/// share a journal lose their writes together.
public final class Journal {
  private final List<Runnable> undos = new ArrayList<>();

  /// For each committed but unsynced transaction, the number of undo steps that precede it.
  private final List<Integer> starts = new ArrayList<>();

  private int openFrom;

  /// Records how to undo one change of the open transaction.
  public void recordUndo(Runnable undo) {
    undos.add(undo);
  }

  /// Commits the open transaction.
  public void commit() {
    starts.add(openFrom);
    openFrom = undos.size();
  }

  /// Rolls back the open transaction.
  public void rollback() {
    while (undos.size() > openFrom) {
      undos.removeLast().run();
    }
  }

  /// Makes every committed transaction durable.
  public void sync() {
    undos.subList(0, openFrom).clear();
    starts.clear();
    openFrom = 0;
  }

  /// Returns the number of committed transactions that a crash may lose.
  public int unsynced() {
    return starts.size();
  }

  /// Undoes the open transaction and all unsynced ones except the first `kept`, which become
  /// durable.
  public void crash(int kept) {
    int floor = kept < starts.size() ? starts.get(kept) : openFrom;
    while (undos.size() > floor) {
      undos.removeLast().run();
    }
    undos.clear();
    starts.clear();
    openFrom = 0;
  }
}
