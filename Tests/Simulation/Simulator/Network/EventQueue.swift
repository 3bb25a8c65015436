import Wire

/// A priority queue (binary heap) ordered by time. Events that are due at the same instant keep their insertion order.
struct EventQueue<Event> {
    private struct Entry {
        let time: Instant
        let sequence: UInt64
        let event: Event

        func precedes(_ other: Entry) -> Bool {
            time.nanoseconds == other.time.nanoseconds
                ? sequence < other.sequence : time.nanoseconds < other.time.nanoseconds
        }
    }

    private var heap: [Entry] = []
    private var sequence: UInt64 = 0

    /// When the first event is due.
    var nextTime: Instant? { heap.first?.time }
    var count: Int { heap.count }

    mutating func schedule(_ event: Event, at time: Instant) {
        sequence += 1
        heap.append(Entry(time: time, sequence: sequence, event: event))
        var child = heap.count - 1
        while child > 0, heap[child].precedes(heap[(child - 1) / 2]) {
            heap.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    /// Moves the matching events to `time`, in the order in which they were due.
    mutating func reschedule(to time: Instant, where matches: (Event) -> Bool) {
        let entries = heap.sorted { $0.precedes($1) }
        // A sorted array is a valid heap.
        heap = entries.filter { !matches($0.event) }
        for entry in entries where matches(entry.event) { schedule(entry.event, at: time) }
    }

    mutating func popFirst() -> Event? {
        guard let first = heap.first else { return nil }
        let last = heap.removeLast()
        if !heap.isEmpty {
            heap[0] = last
            siftDown()
        }
        return first.event
    }

    private mutating func siftDown() {
        var parent = 0
        while true {
            var earliest = 2 * parent + 1
            guard earliest < heap.count else { return }
            if earliest + 1 < heap.count, heap[earliest + 1].precedes(heap[earliest]) { earliest += 1 }
            guard heap[earliest].precedes(heap[parent]) else { return }
            heap.swapAt(parent, earliest)
            parent = earliest
        }
    }
}
