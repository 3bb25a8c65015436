internal import Settings

/// What a running restore has changed so far. It gives the result, or the message of a failure, with the undo.
struct RestoreJournal {
    /// Whether the cluster had nothing to go back to.
    let isBlank: Bool
    /// Whether the restored settings make a path private.
    let addsPrivatePages: Bool
    /// A sentence for each finished step.
    var done: [String] = []
    /// What has gone differently from the preview, in full sentences.
    var notes: [String] = []
    /// The commands that undo the new releases.
    var releaseUndo: [String] = []
    /// The commands that undo the changes of the settings.
    var settingsUndo: [String] = []
    /// Whether a site was restored that has no earlier release to go back to.
    var hasSiteWithoutUndo = false

    /// The steps, the notes and the undo.
    var result: RestoreResult {
        var result = RestoreResult()
        (result.done, result.notes) = (done, notes)
        guard !isBlank else { return result }
        // Releases go back first, because undoing the settings may remove their protection.
        result.undo = releaseUndo
        if hasSiteWithoutUndo, addsPrivatePages {
            result.notes.append(
                "Undoing the settings would make private pages public, because the main site has no earlier release. "
                    + "Publish another site before you undo them.")
        } else {
            result.undo += settingsUndo
        }
        return result
    }

    /// Adds to the failure of a step what the earlier steps have changed, and how to finish or undo that.
    func explain(_ failure: RestoreFailure) -> RestoreFailure {
        let result = result
        var sentences = [failure.description, "The restore is incomplete."]
        sentences += result.done + result.notes
        // The cluster may no longer count as blank, which changes the defaults.
        sentences.append("To finish it, run it again\(isBlank ? ", with the credentials and the apps' state" : "").")
        if !result.undo.isEmpty {
            sentences.append("To undo it, run in this order: \(HumanFormat.list(result.undo.map { "`\($0)`" })).")
        }
        return RestoreFailure(message: sentences.joined(separator: " "))
    }
}
