namespace Barnabas.Protocol.Copying;

/// <summary>
/// Reads the result of a mirror's comparison from the recorded progress, without the source. <c>mirror status</c>,
/// <c>mirror failover</c>, the gauge and <c>cluster status</c> all judge by it. Pure.
/// </summary>
internal static class MirrorVerdict
{
    /// <summary>Returns the differences that one mirror topic's progress holds. They may be about topics that are missing.</summary>
    /// <param name="topic">A topic that is being mirrored.</param>
    /// <param name="partitions">From <see cref="MirrorProgress.OfTopic"/>.</param>
    /// <param name="nowMs">Unix time.</param>
    /// <param name="maxAgeSeconds">The age above which the topic is stale; null to ignore the age.</param>
    public static List<MirrorDifference> Of(string topic, IReadOnlyList<MirrorProgress?> partitions, long nowMs, long? maxAgeSeconds)
    {
        List<MirrorDifference> differences = [];
        foreach (var (index, progress) in partitions.Index())
        {
            differences.AddRange(progress?.Differences ?? []);
            if (progress?.Hold is { } hold)
            {
                differences.Add(MirrorDifference.Held(topic, progress.LastingHold is null ? null : index, hold));
            }
        }

        if (maxAgeSeconds is { } max && FindStaleness(topic, partitions, nowMs, max) is { } sentence)
        {
            string? note = partitions.Select(static progress => progress?.Note).FirstOrDefault(static note => note is not null);
            string advice = note is not null ? $"Last report: {note.TrimEnd('.')}."
                : partitions.Any(static progress => progress is { NeedsKeyComparison: true })
                    ? "Check that 'barnabas mirror run' is running, and let it read the whole topic to compare the keys."
                    : "Check that 'barnabas mirror run' is running.";
            differences.Add(new MirrorDifference(DifferenceKind.Stale, topic, $"{sentence} {advice}"));
        }

        return [.. differences.Distinct()];
    }

    private static string? FindStaleness(string topic, IReadOnlyList<MirrorProgress?> partitions, long nowMs, long maxSeconds)
    {
        if (partitions.Count == 0 || partitions.Any(static progress => progress is not { WasComplete: true, SinceMs: > 0 }))
        {
            return $"{topic} is not known to have been complete.";
        }

        long recordSeconds = (nowMs - partitions.Min(static progress => progress!.SinceMs)) / 1000;
        return (MirrorAge.Of(partitions, nowMs).Milliseconds / 1000) switch
        {
            _ when recordSeconds > maxSeconds => $"{topic} was last complete {recordSeconds} s ago.",
            _ when partitions.Any(static progress => progress is { NeedsKeyComparison: true, Hold: null }) =>
                $"{topic} may have other keys than the source, and they have not been compared yet.",
            null => $"The group offsets of {topic} have not been copied and checked yet.",
            var seconds when seconds > maxSeconds => $"The group offsets of {topic} were last copied and checked {seconds} s ago.",
            _ => null,
        };
    }
}
