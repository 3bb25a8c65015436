package import ControlAPI

/// Executes operations on this node, along the same path as a client of the control socket.
package protocol OperationClient: Sendable {
    /// Executes a request with the rights of a caller. Cancellation ends the wait, but not the request.
    func execute(_ request: any ControlOperation, as caller: Caller) async -> ControlReply
}
