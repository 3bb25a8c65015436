/// Tells the failure of one name, such as one in a zone without permission, from a failure of the provider or the
/// credentials. Most providers report both with the same error.
///
/// When a call fails again, another name is read as a control. If the call keeps failing while others succeed, its name
/// is isolated: the failure counts as a refusal, which is retried once a minute and causes no backoff for the others.
struct FailureIsolator: Sendable {
    /// What a call's result means.
    enum Verdict: Equatable {
        /// It says something about the provider.
        case general
        /// It is a first denial, and the control call needn't wait.
        case undecided
        /// Only this name fails, for this reason.
        case isolated(String)
    }

    /// Reads may work while writes fail, so each kind of call has its own history.
    private struct Key: Hashable {
        enum Kind { case readTexts, readAddresses, write }

        let name: String
        let kind: Kind

        init(_ call: ProviderCall) {
            name = call.name
            kind =
                switch call {
                case .readTexts: .readTexts
                case .readAddresses: .readAddresses
                case .write, .updateRoute53: .write
                }
        }
    }

    /// The failures since the last success of one kind of call for one name.
    private struct History {
        var count = 0
        /// How many of them came after another call had succeeded.
        var confirmedCount = 0
        /// Whether any call has succeeded since the last of them.
        var hasOtherSucceeded = false
        var isDenied = false
        var isIsolated = false
    }

    private let names: [String]
    private let hasWitness: Bool
    private var histories: [Key: History] = [:]
    /// The last call, if it has failed, and whether the pacer was spared that.
    private var lastFailure: (key: Key, isUndecided: Bool)?

    init(_ settings: FailoverSettings) {
        (names, hasWitness) = (settings.names + [settings.ownName].compactMap { $0 }, settings.hasWitness)
    }

    /// Returns the control call to make before `call` is repeated; nil if none is due.
    func control(before call: ProviderCall) -> ProviderCall? {
        let key = Key(call)
        guard let lastFailure, lastFailure.key == key || lastFailure.isUndecided, let history = histories[key],
            history.isDenied || history.count > 1, !history.hasOtherSucceeded
        else { return nil }
        return names.filter { $0 != call.name }
            .map { hasWitness ? ProviderCall.readTexts(name: $0) : .readAddresses(name: $0) }
            .min { histories[Key($0)]?.count ?? 0 < histories[Key($1)]?.count ?? 0 }
    }

    /// Takes note of a result, and returns what it means.
    /// - Parameter isWitness: Whether other homes look for this home's answers at the call's name. Such a name needs
    ///   more evidence, because the homes may not agree on the witness after a random series of errors.
    mutating func classify(_ result: ProviderResult, of call: ProviderCall, isWitness: Bool) -> Verdict {
        guard names.count > 1 else { return .general }
        let key = Key(call)
        lastFailure = nil
        switch result {
        case .badCredentials(let reason): return addFailure(key, reason, isDenied: true, threshold: 1)
        case .failed(let reason): return addFailure(key, reason, isDenied: false, threshold: isWitness ? 6 : 2)
        case .texts, .addresses, .done, .conflict:
            histories[key] = nil
            for other in histories.keys { histories[other]?.hasOtherSucceeded = true }
        // A refusal may not have reached the provider. It only makes this name a worse control.
        case .refused: histories[key, default: History()].count += 1
        case .throttled: break
        }
        return .general
    }

    private mutating func addFailure(_ key: Key, _ reason: String, isDenied: Bool, threshold: Int) -> Verdict {
        var history = histories[key] ?? History()
        if history.hasOtherSucceeded { history.confirmedCount += 1 }
        (history.count, history.hasOtherSucceeded, history.isDenied) = (history.count + 1, false, isDenied)
        history.isIsolated = history.isIsolated || history.confirmedCount >= threshold
        histories[key] = history
        if history.isIsolated { return .isolated(reason) }
        let isUndecided = isDenied && history.count == 1
        lastFailure = (key, isUndecided)
        return isUndecided ? .undecided : .general
    }
}
