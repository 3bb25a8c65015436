import NodeCore
import Testing
import Wire

@Suite("Gestures of the button")
struct ButtonGesturesTests {
    private typealias Gesture = ButtonGestures.Gesture

    private static func instant(_ milliseconds: Int) -> Instant {
        Instant.zero.advanced(by: .milliseconds(milliseconds))
    }

    /// The gestures for edges at these times in milliseconds. A reader that is `onTime` also wakes at each deadline.
    private func gestures(_ edges: [Int], isDown: Bool = false, onTime: Bool) -> [Gesture] {
        var (button, isDown, seen) = (ButtonGestures(isDown: isDown, at: .zero), isDown, [Gesture]())
        for edge in edges.map(Self.instant) {
            while onTime, let due = button.nextDeadline, due <= edge { seen += button.advance(to: due) }
            isDown.toggle()
            seen += button.record(isDown: isDown, at: edge)
        }
        while let due = button.nextDeadline { seen += button.advance(to: onTime ? due : Self.instant(1_000_000)) }
        return seen
    }

    @Test(
        "edges give the same gestures whether they are read on time or after a stall",
        arguments: [
            ([], []),
            ([100, 300], [.press]),
            ([100, 300, 400, 500], [.press, .press]),
            // A spike, and contacts that bounce at both ends.
            ([100, 129], []),
            ([100, 102, 104, 109, 110, 300, 303, 305], [.press]),
            ([100, 3099], [.press]),
            ([100, 3100], [.holdBegan, .holdEnded]),
            // A short gap neither restarts nor ends a hold.
            ([100, 2000, 2020, 3090, 3110, 4000, 4010, 5000], [.holdBegan, .holdEnded]),
            ([100, 20_099], [.holdBegan, .holdEnded]),
            ([100], [.holdBegan, .stuck]),
            ([100, 20_100], [.holdBegan, .stuck]),
            ([100, 60_000, 61_000, 61_200], [.holdBegan, .stuck, .press]),
        ] as [([Int], [ButtonGestures.Gesture])], [true, false])
    func edges(example: (edges: [Int], expected: [ButtonGestures.Gesture]), onTime: Bool) {
        #expect(gestures(example.edges, onTime: onTime) == example.expected)
    }

    @Test(
        "a button that is down at the start has no effect until it is pressed again",
        arguments: [
            ([], [.stuck]), ([500], []), ([5000], []), ([1000, 1010, 6000], []), ([30_000], [.stuck]),
            ([5000, 6000, 10_000], [.holdBegan, .holdEnded]),
        ] as [([Int], [ButtonGestures.Gesture])])
    func downAtStart(edges: [Int], expected: [ButtonGestures.Gesture]) {
        #expect(gestures(edges, isDown: true, onTime: true) == expected)
    }

    @Test("a release without a press has no effect, and an idle button needs no timer")
    func idle() {
        var button = ButtonGestures(isDown: false, at: .zero)
        #expect(button.record(isDown: false, at: Self.instant(5000)).isEmpty)
        #expect(button.nextDeadline == nil)
    }

    @Test("a hold is reported while the button is still down")
    func feedback() {
        var button = ButtonGestures(isDown: false, at: .zero)
        _ = button.record(isDown: true, at: .zero)
        #expect(button.advance(to: Self.instant(2999)).isEmpty)
        #expect(button.nextDeadline == Self.instant(3000))
        #expect(button.advance(to: Self.instant(3000)) == [.holdBegan])
    }

    @Test("lost edges can't join two presses into a hold", arguments: [1000, 4000])
    func lost(time: Int) {
        var button = ButtonGestures(isDown: false, at: .zero)
        var seen = button.record(isDown: true, at: .zero) + button.advance(to: Self.instant(time))
        seen += button.reset()
        seen += button.record(isDown: false, at: Self.instant(5000))
        seen += button.advance(to: Self.instant(60_000))
        #expect(seen == (time < 3000 ? [] : [.holdBegan, .holdCancelled]))
    }
}
