import Wire

@testable import DNSFailover
@testable import HomeRecords

/// A DNS provider with atomic batches and rate limits like Route 53's and Cloudflare's together.
struct SimulatedProvider {
    struct Records: Equatable {
        var texts: [String] = []
        var addresses: [IPAddress] = []
        var isCNAME = false

        var owner: OwnerRecord? { OwnerRecord(among: texts) }
    }

    /// How the calls for one name fail.
    enum Fault: CaseIterable {
        case denied, writesDenied, failing, writesFailing

        func result(of call: ProviderCall) -> ProviderResult? {
            let isWrite = if case .write = call { true } else { false }
            guard isWrite || self == .denied || self == .failing else { return nil }
            return self == .denied || self == .writesDenied ? .badCredentials("no permission") : .failed("no zone")
        }
    }

    var names: [String: Records] = [:]
    var faults: [String: Fault] = [:]
    /// Whether writes are compare-and-swap. If not, name servers also lag behind.
    var hasWitness = true
    /// The share of calls that fail, half of them after they took effect.
    var errorRate = 0.0
    /// Whether all writes fail, while reads work.
    var failsWrites = false
    private(set) var failedWriteCount = 0
    /// Until when every call is throttled.
    var throttledUntil = Instant.zero
    /// The time of each HTTP request.
    private(set) var requests: [Instant] = []
    private(set) var writeCount = 0
    private(set) var route53Updates: [ProviderCall] = []
    private var stale: [String: (addresses: [IPAddress], until: Instant)] = [:]
    private var tokens = 10.0

    mutating func execute(_ call: ProviderCall, at now: Instant, using random: inout SeededGenerator) -> ProviderResult
    {
        tokens = min(10, tokens + 5 * ((requests.last ?? .zero).duration(to: now) / .seconds(1)))
        // These reads go to name servers, not to the API.
        if !hasWitness, case .readAddresses(let name) = call, let old = stale[name], now < old.until {
            return .addresses(old.addresses)
        }
        requests.append(now)
        if now < throttledUntil { return .throttled(retryAfter: now.duration(to: throttledUntil)) }
        guard tokens >= 1 else { return .throttled(retryAfter: .seconds(1)) }
        tokens -= 1
        if let result = faults[call.name]?.result(of: call) { return result }
        if failsWrites, case .write = call {
            failedWriteCount += 1
            return .failed("the answer is unknown")
        }
        let luck = Double.random(in: 0..<1, using: &random)
        if luck < errorRate / 2 { return .failed("the provider is down") }
        let result = apply(call, at: now)
        if result == .done { requests += Array(repeating: now, count: call.cost - 1) }
        return luck < errorRate ? .failed("the response was lost") : result
    }

    private mutating func apply(_ call: ProviderCall, at now: Instant) -> ProviderResult {
        var records = names[call.name] ?? Records()
        switch call {
        case .readTexts: return .texts(records.texts)
        case .readAddresses: return records.isCNAME ? .refused("it is a CNAME") : .addresses(records.addresses)
        case .updateRoute53: route53Updates.append(call)
        case .write(let name, let texts, let addresses):
            let isExpected =
                texts.map { Set($0.old) == Set(records.texts) } != false
                && addresses.map { Set($0.old) == Set(records.addresses) } != false
            guard isExpected || !hasWitness else { return .conflict }
            if !hasWitness { stale[name] = (records.addresses, now.advanced(by: .seconds(10))) }
            (records.texts, records.addresses) = (texts?.new ?? records.texts, addresses?.new ?? records.addresses)
            names[name] = records
            writeCount += 1
        }
        return .done
    }

    /// The highest number of requests within any period of this length.
    func peakRequests(within window: Duration) -> Int {
        var (first, peak) = (0, 0)
        for (index, time) in requests.enumerated() {
            while requests[first].advanced(by: window) <= time { first += 1 }
            peak = max(peak, index - first + 1)
        }
        return peak
    }
}
