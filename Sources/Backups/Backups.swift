// SwiftPM needs a source file in each target. Delete this one with the first real one.
