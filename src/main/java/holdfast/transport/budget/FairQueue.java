package holdfast.transport.budget;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/// A bounded queue that groups its items by the client address they came from (see `Origin`). It
/// serves the addresses round-robin, so an address with many items delays only itself. When the
/// queue is full, an item of the address with the most items is dropped. Items must be distinct.
/// Not thread-safe.
public final class FairQueue<T> {
  private final int sizeMax;

  /// The waiting items by origin. The first origin is served next.
  private final Map<String, SequencedSet<T>> byOrigin = new LinkedHashMap<>();

  private int size;

  /// @param sizeMax the maximum number of items of all addresses together
  public FairQueue(int sizeMax) {
    this.sizeMax = sizeMax;
  }

  /// Adds `item`. If the queue overflows, removes and returns the newest item of the origin with
  /// the most items, which may be `item` itself.
  ///
  /// @param origin see `Origin`
  public Optional<T> add(String origin, T item) {
    byOrigin.computeIfAbsent(origin, _ -> new LinkedHashSet<>()).addLast(item);
    size++;
    return size <= sizeMax ? Optional.empty() : Optional.of(removeFromLargest(origin));
  }

  /// Removes an item. Returns false if it is not in the queue.
  public boolean remove(String origin, T item) {
    SequencedSet<T> items = byOrigin.get(origin);
    if (items == null || !items.remove(item)) {
      return false;
    }
    size--;
    if (items.isEmpty()) {
      byOrigin.remove(origin);
    }
    return true;
  }

  /// Removes and returns the newest item of the origin with the most items.
  ///
  /// @param last the origin to remove from if it is tied for the most items
  private T removeFromLargest(String last) {
    String largest = last;
    for (Map.Entry<String, SequencedSet<T>> entry : byOrigin.entrySet()) {
      if (entry.getValue().size() > byOrigin.get(largest).size()) {
        largest = entry.getKey();
      }
    }
    T removed = byOrigin.get(largest).getLast();
    remove(largest, removed);
    return removed;
  }

  /// Removes and returns the oldest item of the origin whose turn it is.
  public Optional<T> poll() {
    if (byOrigin.isEmpty()) {
      return Optional.empty();
    }
    String origin = byOrigin.keySet().iterator().next();
    SequencedSet<T> items = byOrigin.remove(origin);
    T item = items.removeFirst();
    size--;
    if (!items.isEmpty()) {
      byOrigin.put(origin, items);
    }
    return Optional.of(item);
  }

  public boolean isEmpty() {
    return byOrigin.isEmpty();
  }

  public int size() {
    return size;
  }
}
