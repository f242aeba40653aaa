using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring;

/// <summary>What every command works with: the destination, the selected topics and the time. Immutable.</summary>
internal sealed record MirrorSession(
    IMirrorDestination Destination, Predicate<string> IsSelected, MirrorClock Clock, MirrorTiming Timing, CancellationToken Stop)
{
    public const int MaxCalls = 32;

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

    public Task TickAsync() => Clock.DelayAsync(Timing.TickMs, Stop);

    /// <summary>Returns the selected topics that are copies or have been.</summary>
    /// <exception cref="ToolException">There is none.</exception>
    public async Task<TopicFacts[]> ReadCopiesAsync()
    {
        var topics = (await ClusterFacts.ReadAsync(Destination, IsSelected).ConfigureAwait(false)).Topics.Values;
        if (topics.FirstOrDefault(static topic => topic.SettingsError is not null) is { } hidden)
        {
            throw new ToolException(hidden.SettingsError!);
        }

        TopicFacts[] copies = [.. topics.Where(static topic => topic.HasEnded || topic.Mirror is { SourceCluster: not MirrorSetting.Backup })];
        return copies.Length > 0 ? copies : throw new ToolException($"No topic of {Destination.Name} is a copy and matches --topics.");
    }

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
                    throw new ToolException($"{MirrorSetting.Key} has been changed, but the leader of {partition} has not confirmed that.{reason}");
                }

                await TickAsync().ConfigureAwait(false);
            }

            open = [.. left.Select(static pair => pair.First)];
        }
    }
}
