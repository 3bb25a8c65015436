package import ControlAPI

/// Executes the requests of one operation. The caller's permission has been checked, and the input is valid.
package struct OperationHandler: Sendable {
    /// The operation.
    package let type: any ControlOperation.Type
    /// Returns the reply to a request of that type.
    package let execute: @Sendable (any ControlOperation) async -> ControlReply

    /// Creates a handler. The caller gets the description of an error, so throw a `Refusal`.
    package init<Request: ControlOperation>(
        _ type: Request.Type, _ body: @escaping @Sendable (Request) async throws -> Request.Output
    ) {
        self.type = type
        execute = { request in
            guard let request = request as? Request else { return .failure("this request has another handler") }
            do { return Request.reply(try await body(request)) } catch { return .failure("\(error)") }
        }
    }
}
