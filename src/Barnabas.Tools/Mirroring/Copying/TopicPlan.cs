using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

internal enum TopicAction
{
    Create,

    /// <summary>The destination's topic becomes a copy, if it was never written.</summary>
    Adopt,
    Copy,

    /// <summary>A copy gets no records, deletions or settings while the reason lasts.</summary>
    Hold,

    /// <summary>The topic is left alone.</summary>
    Refuse,
    Ended,
}

/// <summary>What to do with one topic, decided from what both clusters say about it. Immutable.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Source">Null if the source lacks it.</param>
/// <param name="Copy">Null if the destination lacks it.</param>
internal sealed record TopicPlan(string Name, TopicFacts? Source, TopicFacts? Copy)
{
    /// <summary>Stands for the source's cluster id while <c>rejoin</c> compares, so that no run writes or deletes.</summary>
    public const string Rejoining = "rejoin";

    public const string RejoiningReason = "'barnabas mirror rejoin' has not finished; run it again if it was interrupted";

    /// <summary>The size of the batches that are compared at one time. Each is in memory twice for each side.</summary>
    private const long MaxComparedBytes = 32 << 20;

    public TopicAction Action { get; init; }

    /// <summary>The sentence for a refusal, or the clause for a hold.</summary>
    public string? Reason { get; init; }

    /// <summary>The settings to give the destination's topic.</summary>
    public IReadOnlyDictionary<string, string> Changes { get; init; } = new Dictionary<string, string>();

    /// <summary>How many brokers the destination has.</summary>
    public int Brokers { get; init; }

    /// <inheritdoc cref="MirrorSetting.IsOriginal"/>
    public bool IsOriginal => Copy?.Mirror is { IsOriginal: true };

    /// <summary>Whether either side may lack records because later ones have the same key.</summary>
    public bool IsCompacted => Source is { IsCompacted: true } || Copy is { IsCompacted: true };

    /// <summary>How long the source keeps a tombstone for certain; null if it removes none.</summary>
    public long? TombstoneMs => (Source is { Settings.Count: > 0 } ? Source : Copy) is { IsCompacted: true } topic
        && (topic.Number(Retention.TombstoneTime) ?? TimeSpan.MillisecondsPerDay) is >= 0 and var ms ? ms : null;

    /// <summary>How many partitions to check at once. A fetch returns a whole batch, however little it asks for.</summary>
    public int ChecksAtOnce
    {
        get
        {
            long batchBytes = Source?.Number("max.message.bytes") ?? Copy?.Number("max.message.bytes") ?? 0;
            return (int)Math.Clamp(MaxComparedBytes / Math.Max(batchBytes, 1), 2, MirrorSession.MaxCalls);
        }
    }

    /// <summary>Returns null for a topic that has nothing to do with this source.</summary>
    /// <param name="name">The topic.</param>
    /// <param name="source">The source's selected topics.</param>
    /// <param name="destination">The destination's selected topics.</param>
    /// <param name="flags">Those of <c>run</c>; null for a command that leaves the settings alone.</param>
    public static TopicPlan? Of(string name, ClusterFacts source, ClusterFacts destination, SettingFlags? flags)
    {
        var plan = new TopicPlan(name, source.Topics.GetValueOrDefault(name), destination.Topics.GetValueOrDefault(name)) { Brokers = destination.Brokers };
        if (plan.Copy is { HasEnded: true })
        {
            return plan with { Action = TopicAction.Ended };
        }

        MirrorSetting? recorded = plan.Copy?.Mirror;
        if (plan.Source is not { } original)
        {
            return recorded?.SourceCluster == source.Id ? plan.Held("the source no longer has the topic") : null;
        }

        if (plan.Copy?.SettingsError is { } error)
        {
            return plan.Refused(error);
        }

        if (recorded?.SourceCluster == MirrorSetting.Backup)
        {
            return plan.Refused($"The topic {name} is being restored from a backup, so it is not mirrored.");
        }

        var wanted = new MirrorSetting(source.Id, destination.Id, original.Id).AsOriginalIf(plan.IsOriginal);
        if (recorded is not null && plan.FindHold(recorded, wanted) is { } hold)
        {
            return plan.Held(hold);
        }

        if (original.Mirror is not null)
        {
            return plan.Refused($"The source's topic {name} is itself a mirror topic. Run 'barnabas mirror finish' or "
                + "'barnabas mirror failover' on the source first.");
        }

        if (plan.Copy?.Leaders.Count > original.Leaders.Count)
        {
            return plan.Refused($"The topic {name} has more partitions here than in the source, so it is not mirrored. "
                + "'barnabas mirror rejoin' shows how to replace the topic.");
        }

        return plan.WithSettings(wanted, flags);
    }

    /// <summary>Returns the source's <c>min.insync.replicas</c> if it is higher than a topic's, and there are as many replicas.</summary>
    public long? HigherMinInSync(int replicas, TopicFacts here)
    {
        long wanted = Math.Min(Source!.Number(CopiedSettings.MinInSync) ?? 0, Source.ReplicationFactor);
        return replicas >= Source.ReplicationFactor && wanted > here.Number(CopiedSettings.MinInSync) ? wanted : null;
    }

    public TopicPlan Refused(string sentence) => this with { Action = TopicAction.Refuse, Reason = sentence };

    public TopicPlan RefusedAsWritten() =>
        Refused($"The topic {Name} has records of its own here, so it is not mirrored. "
            + "'barnabas mirror rejoin' saves those records to files, and turns the topic into a mirror topic.");

    /// <summary>Whether what was learned about the partitions under one plan still holds under the other.</summary>
    public bool Continues(TopicPlan earlier) =>
        Action == earlier.Action && Reason == earlier.Reason && Copy?.Id == earlier.Copy?.Id && Copy?.Mirror == earlier.Copy?.Mirror;

    private TopicPlan Held(string clause) => this with { Action = TopicAction.Hold, Reason = clause };

    private string? FindHold(MirrorSetting recorded, MirrorSetting wanted) => recorded switch
    {
        { SourceCluster: Rejoining } => RejoiningReason,
        _ when recorded.SourceCluster != wanted.SourceCluster => $"the source's cluster id is {wanted.SourceCluster}, and was {recorded.SourceCluster}",
        _ when recorded.DestinationCluster != wanted.DestinationCluster => "the destination's cluster id has changed since mirroring began",

        // A source that is upgraded gives ids to its topics.
        _ when recorded.SourceTopic != Guid.Empty && recorded.SourceTopic != wanted.SourceTopic => "the source's topic has been recreated",
        _ when Copy!.Leaders.Count > Source!.Leaders.Count => "the topic has more partitions here than in the source",
        _ => null,
    };

    private TopicPlan WithSettings(MirrorSetting wanted, SettingFlags? flags)
    {
        var settings = flags is null || IsOriginal ? [] : CopiedSettings.Of(Source!, flags);
        if (settings is null)
        {
            string reason = Source!.SettingsError ?? $"The source hides the settings of the topic {Name}.";
            return Refused($"{reason} To mirror the topic anyway, add --fallback-config for retention.ms and cleanup.policy.");
        }

        if (settings.Count > 0 && Copy is not null && HigherMinInSync(Copy.ReplicationFactor, Copy) is { } minimum)
        {
            settings.TryAdd(CopiedSettings.MinInSync, $"{minimum}");
        }

        if (Copy is { Mirror: not null })
        {
            var changes = settings.Where(pair => Copy.Settings.GetValueOrDefault(pair.Key) != pair.Value);
            return this with { Action = TopicAction.Copy, Changes = changes.ToDictionary() };
        }

        settings[MirrorSetting.Key] = wanted.ToString();
        return this with { Action = Copy is null ? TopicAction.Create : TopicAction.Adopt, Changes = settings };
    }
}
