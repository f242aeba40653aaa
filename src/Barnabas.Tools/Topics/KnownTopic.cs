using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Operations.Plans;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Watching;

namespace Barnabas.Tools.Topics;

/// <summary>Finds a topic by its exact name, or says which names are near it. Stateless.</summary>
internal static class KnownTopic
{
    /// <summary>For a single listing, which leaves a broker's figures out rather than wait a minute for it.</summary>
    public static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(15);

    /// <exception cref="ToolException">It does not exist.</exception>
    public static async Task<TopicDescription> DescribeAsync(
        Invocation run, IAdminClient admin, string name, DescribeTopicsOptions? options = null)
    {
        var outcome = (await admin.DescribeTopicsAsync([name], options, run.Cancellation).ConfigureAwait(false))[name];
        if (outcome.Error?.Code is not (ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException))
        {
            return outcome.EnsureSuccess();
        }

        var all = await admin.ListTopicsAsync(null, run.Cancellation).ConfigureAwait(false);
        string advice = Suggestion.For(name, all.Select(static topic => topic.Name), "see 'barnabas topics list' and 'barnabas topics create'");
        throw new ToolException($"There is no topic '{name}': {advice}");
    }

    /// <summary>All of its partitions, or only one.</summary>
    public static async Task<TopicPartition[]> PartitionsAsync(Invocation run, IAdminClient admin, string name, int? only = null) =>
        PartitionsOf(await DescribeAsync(run, admin, name).ConfigureAwait(false), only);

    /// <inheritdoc cref="PartitionsAsync"/>
    public static TopicPartition[] PartitionsOf(TopicDescription topic, int? only)
    {
        string name = topic.Name;
        int count = topic.Partitions.Length;
        return only < 0 || only >= count
            ? throw new ToolException($"{name} has no partition {only}: its partitions are 0 to {count - 1}.")
            : [.. Enumerable.Range(only ?? 0, only is null ? count : 1).Select(index => new TopicPartition(name, index))];
    }

    public static async Task<Outcome<ConfigDescription>> SettingsAsync(
        Invocation run, IAdminClient admin, string name, DescribeConfigsOptions? options = null)
    {
        var topic = ConfigResource.Topic(name);
        return (await admin.DescribeConfigsAsync([topic], options, run.Cancellation).ConfigureAwait(false))[topic];
    }

    /// <summary>Says what the cluster would lose with this topic's records. Returns whether it depends on them.</summary>
    public static bool WarnIfInternal(Invocation run, string name)
    {
        string? warning = InternalTopic.WarningFor(name);
        if (warning is not null)
        {
            run.Context.Error.WriteLine(warning);
        }

        return warning is not null;
    }

    /// <summary>Says how to undo a deletion, after the result. Scripts read only standard output, which stays the same.</summary>
    public static void Advise(Invocation run, string? undo)
    {
        if (undo is null)
        {
            return;
        }

        // Elsewhere the order does not matter, and a closed pipe must not change the exit code.
        if (run.Context.IsTerminal)
        {
            run.Out.Flush();
        }

        run.Context.Error.WriteLine(undo);
    }

    /// <summary>Deletes a topic or its records, once the user has agreed. Returns the attempt to save a restore point first.</summary>
    public static async Task<LastPoint?> RemoveAsync(Invocation run, AdminClient admin, Confirmation confirmation, string name, bool keepsTopic)
    {
        // Otherwise the plan has this warning.
        if (run.Has(confirmation.Yes))
        {
            WarnIfInternal(run, name);
        }

        var removal = new TopicRemoval(admin, name, keepsTopic, run.Context.Time, run.Cancellation);
        LastPoint? point = null;
        await confirmation.RunAsync(run, () => removal.PlanAsync(), RemoveShownAsync).ConfigureAwait(false);
        return point;

        async Task RemoveShownAsync(Stakes? shown) => point = await removal.RunAsync(shown).ConfigureAwait(false);
    }

    /// <summary>The offsets between the partitions' starts and ends; null if a leader has not told them.</summary>
    public static async Task<long?> CountAsync(Invocation run, IAdminClient admin, TopicDescription topic)
    {
        var logs = await LogsAsync(run, admin, topic).ConfigureAwait(false);
        return logs.Count == topic.Partitions.Length ? logs.Values.Total(static log => log.End - log.Start) : null;
    }

    public static Task<Dictionary<TopicPartition, LogBounds>> LogsAsync(Invocation run, IAdminClient admin, params TopicDescription[] topics)
    {
        var leaders = TopicDescriptionCalls.LeadersOf(topics);
        return new LogBoundsLookup(admin, ListingTimeout, run.Cancellation) { Leaders = leaders }.ReadAsync(leaders.Keys);
    }

    /// <summary>Says on standard error which figures are missing.</summary>
    public static async Task<Dictionary<TopicPartition, PartitionSample>> SampleAsync(
        Invocation run, AdminClient admin, params TopicDescription[] topics)
    {
        var brokers = new LogSizes(admin, run.Context.Time, ListingTimeout);
        var leaders =
            from topic in topics
            from partition in topic.Partitions
            where partition.Leader is not null
            group new TopicPartition(topic.Name, partition.Partition) by partition.Leader!.Id;
        Dictionary<TopicPartition, long> sizes = [];
        foreach (var (led, asked) in leaders.Select(led => (led, brokers.OfAsync(led.Key, run.Cancellation))).ToArray())
        {
            try
            {
                var logs = await asked.ConfigureAwait(false);
                foreach (TopicPartition id in led.Where(logs.ContainsKey))
                {
                    sizes[id] = logs[id].Local + (logs[id].Remote ?? 0);
                }
            }
            catch (Exception e) when (e is KafkaException or OperationCanceledException && !run.Cancellation.IsCancellationRequested)
            {
                run.Context.Error.WriteLine($"Sizes on broker {led.Key} are not known: {(e as KafkaException)?.Message ?? "it does not respond."}");
            }
        }

        var bounds = await LogsAsync(run, admin, topics).ConfigureAwait(false);
        return topics.SelectMany(static topic => topic.Partitions, Sample).ToDictionary();

        (TopicPartition, PartitionSample) Sample(TopicDescription topic, PartitionDescription partition)
        {
            var id = new TopicPartition(topic.Name, partition.Partition);
            LogBounds log = bounds.GetValueOrDefault(id);
            long? bytes = sizes.TryGetValue(id, out long size) ? size : null;
            var sample = new PartitionSample(
                log.End, bytes, partition.Leader?.Id, partition.Replicas.Length, partition.InSyncReplicas.Length, topic.IsInternal);
            return (id, sample with { Start = log.Start });
        }
    }
}
