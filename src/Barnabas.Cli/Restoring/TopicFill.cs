using System.Collections.Immutable;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Running;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Creates a topic, copies a chain into it, and opens it to producers. It can continue the copy of another run, even of one that is
/// still running. Used once.
/// </summary>
internal sealed class TopicFill(RestoreSite site, RestoreMark mark, TopicChain chain)
{
    private const string CopyDisable = "remote.log.copy.disable";
    private const string FollowsTotal = "-2";

    /// <summary>
    /// While the records are copied, none may expire. A topic that is only compacted would not let its start be moved.
    /// </summary>
    private static readonly Dictionary<string, string> WhileCopying = new()
    {
        [Retention.Policy] = "delete",
        [Retention.Size] = "-1",
        [Retention.Time] = "-1",
    };

    /// <summary>What the limits of the topic must allow, as far as the chain has been copied.</summary>
    public RestoredContent Content { get; } = new(chain.Ranges.Partitions.Count);

    /// <summary>
    /// Returns null if a topic has the name, and the controller was not asked to replace it, or cannot. Ctrl-C must not leave a
    /// replaced topic missing.
    /// </summary>
    /// <param name="runningBrokers">The topic gets no more replicas, unless a new topic would by default.</param>
    /// <param name="replaced">The topic that the new one replaces in the same operation.</param>
    /// <param name="isTrial">Only checks the request.</param>
    public async Task<Guid?> CreateAsync(int runningBrokers, TopicCondition? replaced, bool isTrial = false)
    {
        int wanted = chain.First.Topic.Partitions[0].Replicas.Count;
        int replicas = wanted <= runningBrokers
            ? wanted
            : Math.Clamp(await DefaultFactorAsync().ConfigureAwait(false), runningBrokers, wanted);
        List<string> notes = replicas < wanted
            ? [$"{site.Name} gets {Count(replicas, "replica")} instead of {wanted}, because no more brokers are running."]
            : [];
        var topic = new NewTopic(site.Name, chain.Ranges.Partitions.Count, (short)replicas)
        {
            Configs = AcceptableSettings(chain.First.Topic, notes).SetItems(WhileCopying).SetItem(MirrorSetting.Key, $"{mark}"),
        };
        var options = new AlterationOptions { ValidateOnly = isTrial, Condition = replaced, Inheritance = Inheritance() };
        try
        {
            Guid id = (await site.Admin.CreateTopicsAsync([topic], options).ConfigureAwait(false))[site.Name].EnsureSuccess().Id;
            site.Run.Results.Tell(isTrial ? [] : notes);
            return id;
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.TopicAlreadyExists)
        {
            return null;
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.InvalidConfig
            && failure.Message.Contains("Unknown topic config name: barnabas.", StringComparison.Ordinal))
        {
            throw new ToolException(
                $"{site.Name} was not created, because the active controller does not know Barnabas's settings ({failure.Message}). "
                + "Run this version of Barnabas on the controllers, or restore the topic into another Barnabas cluster.",
                failure);
        }
    }

    /// <summary>Returns the number of records that this run has copied.</summary>
    /// <param name="id">The topic that has the mark.</param>
    /// <param name="groups">Their offsets are set before producers can write.</param>
    /// <param name="limitsOf">Decides the topic's settings, once all records are known.</param>
    public async Task<long> RunAsync(Guid id, TopicGroups groups, Func<RestoredContent, IEnumerable<ConfigAlteration>> limitsOf)
    {
        var writer = new CopyWriter(site.Admin.Cluster);
        var appender = new TopicAppender(
            writer, site.Name, id, mark.Setting, chain.Ranges.Partitions.Count, site.Run.Context.Time, site.Run.Cancellation);
        await using var disposing = appender.ConfigureAwait(false);
        try
        {
            site.Run.Context.Error.WriteLine($"Copying the records into {site.Name}.");
            await CopyAsync(appender).ConfigureAwait(false);
            site.Run.Context.Error.WriteLine($"Setting the groups' offsets in {site.Name}.");

            // Neither step may follow another run's release.
            await appender.CatchUpAsync().ConfigureAwait(false);
            await new GroupRestore(site.Run, site.Admin, site.Name, id).RunAsync(groups).ConfigureAwait(false);
            await appender.CatchUpAsync().ConfigureAwait(false);
            var filled = new TopicCondition { TopicId = id, Mark = $"{mark}" };
            await site.Present.AlterAsync([.. limitsOf(Content), ConfigAlteration.Delete(MirrorSetting.Key)], site.Run.Cancellation, filled)
                .ConfigureAwait(false);
        }
        catch
        {
            site.Run.Context.Error.WriteLine(
                $"{site.Name} is incomplete and refuses producers, unless another command has finished it. {RestoreText.Remedy(site.Name)}");
            throw;
        }

        await appender.WaitUntilReleasedAsync().ConfigureAwait(false);
        return appender.Records;
    }

    /// <summary>The default counts brokers that are down. If the cluster refuses such a topic, the real request reports why.</summary>
    private async Task<int> DefaultFactorAsync()
    {
        var trial = await site.Admin.CreateTopicsAsync([new NewTopic(site.Name)], new AlterationOptions { ValidateOnly = true }).ConfigureAwait(false);
        return trial[site.Name] is { IsSuccess: true, Value.ReplicationFactor: { } factor } ? factor : 1;
    }

    private async Task CopyAsync(TopicAppender appender)
    {
        await appender.CatchUpAsync().ConfigureAwait(false);

        // A partition that has been begun keeps its start. Its first records may have left the backup since.
        List<PartitionReport> unbegun = [.. chain.Ranges.Partitions.Where(one => one.Start > 0 && appender.EndOf(one.Partition) == 0)];
        unbegun.ForEach(one => appender.SkipTo(one.Partition, one.Start));
        await appender.FlushAsync().ConfigureAwait(false);
        var starts = unbegun.ToDictionary(one => new TopicPartition(site.Name, one.Partition), static one => one.Start);
        (await site.Admin.DeleteRecordsAsync(starts, null, site.Run.Cancellation).ConfigureAwait(false)).EnsureSuccess();

        using var progress = new RestoreProgress(site.Run, static offsets => Count(offsets, "offset"));
        await foreach (var (partition, batch) in chain.ReadCommittedAsync(progress.Show).ConfigureAwait(false))
        {
            Content.Add(partition, batch.Length, new RecordBatchHeader(batch.Span).MaxTimestamp);
            await appender.AppendAsync(partition, batch).ConfigureAwait(false);
        }

        // The last offsets may be those of markers, or of aborted or lost records, and must not be used again.
        foreach (PartitionReport one in chain.Ranges.Partitions)
        {
            appender.SkipTo(one.Partition, chain.Ranges.EndOf(one.Partition));
        }

        await appender.FlushAsync().ConfigureAwait(false);
    }

    /// <summary>Null for a copy under another name, which no client knows yet.</summary>
    private TopicInheritance? Inheritance()
    {
        // The clock covers the elections after the last point. Another cluster's ids of brokers mean nothing here.
        SavedTopic saved = chain.First.Topic;
        int lastEpoch = chain.Parts.SelectMany(static part => part.Topic.Partitions).Max(static one => one.LeaderEpoch);
        var placed = chain.First.Point.Cluster.ClusterId == site.ClusterId ? saved.Partitions : [];
        return saved.Name != site.Name ? null : new TopicInheritance
        {
            MinLeaderEpoch = Math.Max(lastEpoch + 1, ClockEpochs.At(site.Run.Context.NowMs)),
            Partitions = [.. placed.Select(static one => new TopicInheritance.EarlierPartition { Replicas = [.. one.Replicas] })],
        };
    }

    /// <summary>Replaces the settings that the controller would refuse by others with the same effect.</summary>
    private static ImmutableDictionary<string, string> AcceptableSettings(SavedTopic saved, List<string> notes)
    {
        var settings = saved.Settings.ToImmutableDictionary();
        foreach (var (key, value) in saved.Settings)
        {
            // Apache Kafka 3.9 may have accepted it.
            if (TopicConfigurationRules.Validate(new Dictionary<string, string?> { [key] = value }, allowsTiering: true) is { } error)
            {
                notes.Add($"The topic comes back without {key}, which the brokers have ignored. {error}");
                settings = settings.Remove(key);
            }
        }

        // Without uploads, the local limits must equal the total ones, which the copy lifts.
        if (RestorePlanner.IsTiered(saved) && bool.TryParse(settings.GetValueOrDefault(CopyDisable), out bool isDisabled) && isDisabled)
        {
            settings = settings.SetItem("local.retention.bytes", FollowsTotal).SetItem("local.retention.ms", FollowsTotal);
        }

        return settings;
    }
}
