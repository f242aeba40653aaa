using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring;

/// <summary>What every command works with: the destination, the selected topics and the time. Immutable.</summary>
internal sealed record MirrorSession(
    IMirrorDestination Destination, Predicate<string> IsSelected, MirrorClock Clock, MirrorTiming Timing, CancellationToken Stop)
{
    public const int MaxCalls = 32;

    /// <summary>The values of <c>--accept</c>: a kind of difference, or a kind, a colon and a topic or group.</summary>
    public IReadOnlyCollection<string> Accepted { get; init; } = [];

    /// <summary>Limits what comparisons read from the source.</summary>
    public ReadThrottle? Throttle { get; init; }

    /// <summary>Called with the size of each fetch of a comparison.</summary>
    public Action<LogSide, int>? OnRead { get; init; }

    /// <summary>Works on several items at once, so that a distant cluster's delay does not add up.</summary>
    public static Task ForEachAsync<T>(IReadOnlyList<T> items, Func<T, Task> work, int atOnce = MaxCalls)
    {
        int next = -1;
        return Task.WhenAll(Enumerable.Range(0, Math.Min(atOnce, items.Count)).Select(async _ =>
        {
            for (int index; (index = Interlocked.Increment(ref next)) < items.Count;)
            {
                await work(items[index]).ConfigureAwait(false);
            }
        }));
    }

    public bool Accepts(string kind, string name) => Accepted.Contains(kind) || Accepted.Contains($"{kind}:{name}");

    public MirrorDifference Judge(MirrorDifference difference) =>
        !difference.IsAccepted && Accepts($"{difference.Kind}".ToLowerInvariant(), difference.Group is "" ? difference.Topic : difference.Group)
            ? difference with { IsAccepted = true, Message = $"Accepted: {difference.Fact}" }
            : difference;

    public Task TickAsync() => Clock.DelayAsync(Timing.TickMs, Stop);

    /// <summary>Changes what topics are, and waits until their leaders act on it.</summary>
    /// <param name="topics">The topics as they are now.</param>
    /// <param name="settingOf">The new setting of each; null to end its copy.</param>
    /// <exception cref="ToolException">The setting has been changed, but a leader has not confirmed it in time.</exception>
    public async Task MarkAsync(IReadOnlyList<TopicFacts> topics, Func<TopicFacts, MirrorSetting?> settingOf)
    {
        await ForEachAsync(topics, topic => Destination.ConfigureTopicAsync(
            topic.Name, new Dictionary<string, string> { [MirrorSetting.Key] = settingOf(topic)?.ToString() ?? MirrorSetting.Ended })).ConfigureAwait(false);

        // A leader refuses a copy request unless its log has exactly the request's setting.
        List<(CopyAppend Probe, ErrorCode Awaited)> open =
        [
            .. from topic in topics
               let setting = settingOf(topic)
               from partition in topic.Partitions
               select (new CopyAppend(partition, topic.Id, setting ?? topic.Mirror!, null), setting is null ? ErrorCode.PolicyViolation : ErrorCode.None),
        ];
        long deadlineMs = Clock.Now.ElapsedMs + Timing.MaxWaitMs;
        while (open.Count > 0)
        {
            CopyResult[] results = await Destination.AppendAsync([.. open.Select(static one => one.Probe)], Stop).ConfigureAwait(false);
            var left = open.Zip(results).Where(static pair => pair.Second.Error != pair.First.Awaited).ToList();
            if (left is [var (first, result), ..])
            {
                TopicPartition partition = first.Probe.Partition;
                if (Clock.Now.ElapsedMs >= deadlineMs || result.Error == ErrorCode.TopicAuthorizationFailed)
                {
                    string reason = result.Error == ErrorCode.None ? "" : $" {Destination.WriteError(partition.Topic, result).Message}";
                    throw new ToolException($"{MirrorSetting.Key} has been changed, but the leader of {partition} has not "
                        + $"confirmed the change.{reason}");
                }

                await TickAsync().ConfigureAwait(false);
            }

            open = [.. left.Select(static pair => pair.First)];
        }
    }
}
