import JobCoordination
import Testing
import Wire

@Suite("The state of a job")
struct JobStateTests {
    @Test("a later write wins, and concurrent writes have one order")
    func order() throws {
        let first = try #require(JobState([9], after: nil))
        let (left, right) = (try #require(JobState([1], after: first)), try #require(JobState([2], after: first)))
        #expect([right, first, left].sorted() == [first, left, right])
    }

    @Test("the stored form stays the same")
    func coding() throws {
        let stored: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 1, 0, 2, 7, 8]
        var (reader, writer) = (ByteReader(stored + [0xFF]), ByteWriter())
        let state = try JobState(from: &reader)
        state.write(to: &writer)
        #expect(state == JobState([7, 8], after: nil) && writer.bytes == stored)
    }

    @Test("a value that is too large is refused")
    func limit() {
        #expect(JobState(Array(repeating: 0, count: JobState.maxByteCount + 1), after: nil) == nil)
    }
}
