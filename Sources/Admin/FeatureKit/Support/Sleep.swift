/// Sleeps for `duration`. Returns false if the task was cancelled.
package func sleepUnlessCancelled(_ duration: Duration) async -> Bool { (try? await Task.sleep(for: duration)) != nil }
