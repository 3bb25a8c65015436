internal import Archives
internal import ControlAPI
internal import Releases
internal import WebServer

/// Why an upload came to nothing, for whoever sent it: the words of the command, and a status code.
enum UploadRefusal {
    static func answer(_ error: ArchiveError) -> UploadAnswer {
        switch error {
        case .refused(let reason): answer(reason)
        case .unreadable: UploadAnswer(.failed, text(PublishRefusal.text(error)))
        default: UploadAnswer(.unusable, text(PublishRefusal.text(error)))
        }
    }

    static func answer(_ error: ImportError) -> UploadAnswer {
        let outcome: UploadAnswer.Outcome =
            switch error {
            case .store(.noSpace): .noRoom
            case .store: .failed
            case .stopped: .unavailable
            default: .unusable
            }
        return UploadAnswer(outcome, text(PublishRefusal.text(error)))
    }

    static func answer(_ error: FileListImport.Failure) -> UploadAnswer {
        switch error {
        case .refused(let reason): answer(reason)
        case .empty: UploadAnswer(.unusable, "The list is empty. \(PublishRefusal.unaffected)")
        case .badLine(let number):
            UploadAnswer(
                .unusable,
                "Line \(number) isn't one that sha256sum prints, or it's cut off. Make the list like this: find . -type f -print0 | "
                    + "xargs -0 sha256sum. \(PublishRefusal.unaffected)")
        }
    }

    /// The status of a site that has arrived whole, and wasn't published.
    static func outcome(of fault: PublishOutcome.Fault?) -> UploadAnswer.Outcome {
        switch fault {
        case .noSpace: .noRoom
        case .storage: .failed
        case nil: .conflict
        }
    }

    /// As a sentence, and with the query in place of the command's option.
    static func text(_ refusal: String) -> String {
        let sentence = refusal.prefix(1).uppercased() + refusal.dropFirst()
        return sentence.replacing("use --force", with: "add ?force to the URL")
    }

    /// A refusal as the client wants it: in words, or as `bramble publish --json` has it.
    static func answer(_ refusal: UploadAnswer, to offer: UploadOffer) -> UploadAnswer {
        let text = String(decoding: refusal.content, as: UTF8.self).split(separator: "\n").joined(separator: " ")
        guard offer.wantsJSON, !refusal.isJSON,
            let report = try? JSONText.text(PublishReport(outcome: .refused(text)))
        else { return refusal }
        return UploadAnswer(
            refusal.outcome, Array((report + "\n").utf8), isJSON: true, retryAfter: refusal.retryAfter)
    }

    /// Others may read along where this came from. It tells nobody whether the token is valid.
    static func unprotected(_ offer: UploadOffer) -> UploadAnswer {
        let advice =
            offer.visitor.cameThroughProxy
            ? "This came through a proxy, and the server doesn't know whether it was encrypted on the way there. Use an address that "
                + "begins with https://. If it's your server, also name the proxy under trusted_proxies in bramble.toml."
            : "From here, you can only publish over HTTPS. Use an address that begins with https://."
        let warning =
            offer.token == nil || offer.visitor.isSecure
            ? "" : " Others may have read the token that you sent: if it was a valid one, revoke it, and make another."
        return UploadAnswer(.forbidden, advice + warning)
    }

    static let stopping = UploadAnswer(
        .unavailable, "This node is stopping. Send your site again, to the floating address or to another node.",
        retryAfter: 5)
}
