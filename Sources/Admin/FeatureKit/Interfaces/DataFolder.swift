/// This node's data folder, in which a feature may have a subfolder.
package protocol DataFolder: Sendable {
    var dataPath: String { get }
    /// Whether the card has failed, so that writes succeed but only go to memory. Reading it blocks.
    var isDataInMemory: Bool { get }

    /// Returns a sentence that says how to free space, if there is a way. It blocks.
    func freeSpaceAdvice() -> String?
}
