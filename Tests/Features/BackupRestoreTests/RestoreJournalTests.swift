import Testing

@testable import BackupRestore

@Suite struct RestoreJournalTests {
    private func message(isBlank: Bool = false, hasSiteWithoutUndo: Bool = false) -> String {
        var journal = RestoreJournal(isBlank: isBlank, addsPrivatePages: true)
        journal.done = ["The settings are restored."]
        (journal.settingsUndo, journal.releaseUndo) = (["bramble config undo 7"], ["bramble rollback 0a1b2c3d"])
        journal.hasSiteWithoutUndo = hasSiteWithoutUndo
        return journal.explain(RestoreFailure(message: "The card is full.")).description
    }

    @Test func aFailureNamesTheFinishedStepsAndUndoesTheSettingsLast() {
        #expect(
            message() == "The card is full. The restore is incomplete. The settings are restored. To finish it, run it "
                + "again. To undo it, run in this order: `bramble rollback 0a1b2c3d` and `bramble config undo 7`.")
    }

    @Test func aFailureOffersNoUndoThatMakesPrivatePagesPublic() {
        let text = message(hasSiteWithoutUndo: true)
        #expect(!text.contains("config undo") && text.contains("would make private pages public"))
    }

    @Test func aBlankClusterHasNoUndoAndNeedsOtherOptionsTheSecondTime() {
        #expect(message(isBlank: true).hasSuffix("run it again, with the credentials and the apps' state."))
    }
}
