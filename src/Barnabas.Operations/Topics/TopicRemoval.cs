using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Plans;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Topics;

/// <summary>Plans and runs the deletion of a topic, or of all its records, for the tools and the console. Immutable.</summary>
internal sealed class TopicRemoval(AdminClient admin, string topic, bool keepsTopic, TimeProvider time, CancellationToken cancellation)
{
    private const long HighWatermark = -1;
    private const string WithoutPoint = "withoutPoint";
    private const string Policy = "Brokers empty a topic only if its cleanup.policy includes delete";

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The cluster's rules, if the caller knows them. Otherwise they are read with the user's rights.</summary>
    public TopicRules? Rules { get; init; }

    /// <summary>Whether the cluster may have a backup, although it cannot save a point of this topic.</summary>
    public bool MayHaveBackup { get; init; } = true;

    /// <summary>The brokers' <c>auto.create.topics.enable</c>; null if the caller does not know it.</summary>
    public bool? CreatesTopicsOnDemand { get; init; }

    /// <summary>Called before the first change. It may throw to prevent that change.</summary>
    public Action? BeforeChange { get; init; }

    /// <summary>With <paramref name="isGrowing"/>, the plan includes the records that arrive until it runs.</summary>
    public async Task<Plan> PlanAsync(bool isGrowing = false)
    {
        bool savesPoint = await RestorePoints.CanSaveAsync(admin, topic, LookupTimeout, time, cancellation).ConfigureAwait(false) == true;
        return await PlanAsync(await ReadAsync().ConfigureAwait(false), shown: null, savesPoint, isGrowing).ConfigureAwait(false);
    }

    /// <summary>Returns the attempt to save a restore point first; null without a backup.</summary>
    /// <param name="shown">The stakes that the user has confirmed; null to go on whatever is at stake.</param>
    /// <exception cref="OperationException">The topic's state has prevented it, or the plan has changed.</exception>
    public async Task<LastPoint?> RunAsync(Stakes? shown)
    {
        var partitions = keepsTopic ? (await DescribeAsync().ConfigureAwait(false)).Partitions : [];
        if (partitions.FirstOrDefault(static partition => partition.Leader is null) is { } offline)
        {
            throw Conflict($"Partition {offline.Partition} is offline, so the topic cannot be emptied now. Nothing was deleted.");
        }

        // Saving can take seconds, so the plan is checked afterwards.
        LastPoint? point = await LastPoint.SaveAsync(admin, topic, time, cancellation).ConfigureAwait(false);
        var confirmedEnds = shown is null ? null : await CheckAsync(shown, point).ConfigureAwait(false);
        BeforeChange?.Invoke();
        if (!keepsTopic)
        {
            (await admin.DeleteTopicsAsync([topic], null, cancellation).ConfigureAwait(false))[topic].EnsureSuccess();
            return point;
        }

        // Records that arrive after the saved ends stay, so that an undo has no gap.
        await EmptyAsync(partitions.Select(one => new TopicPartition(topic, one.Partition)).ToDictionary(
            static id => id, id => point?.SavedEndOf(id.Partition) ?? confirmedEnds?.GetValueOrDefault(id) ?? HighWatermark)).ConfigureAwait(false);
        return point;
    }

    private static OperationException Conflict(string message) => new(message) { IsConflict = true };

    /// <summary>Returns the ends that the user has confirmed; null if later records are meant too.</summary>
    private async Task<Dictionary<TopicPartition, long>?> CheckAsync(Stakes shown, LastPoint? point)
    {
        Contents contents = await ReadAsync().ConfigureAwait(false);
        bool isSaved = point is { Result.IsSaved: true };
        Plan plan = await PlanAsync(contents, shown, isSaved, isGrowing: false).ConfigureAwait(false);
        if (!isSaved && !shown.ContainsKey(WithoutPoint))
        {
            string loss = point is { HasOnlyEarlierPoint: true }
                ? "so this can be undone only if the store still has an earlier one"
                : "so the records since the last one would be lost";
            string failure = $"The restore point could not be saved, {loss}. {point?.Result.Reason}";
            plan = plan with { Notes = [], Warnings = [failure.TrimEnd(), .. plan.Warnings] };
        }

        plan.RequireWithin(shown);
        return shown.IncludesArrivals ? null : contents.Ends;
    }

    private async Task<Plan> PlanAsync(Contents contents, Stakes? shown, bool savesPoint, bool isGrowing)
    {
        // The ends count instead of the records, because retention may delete as many records as arrive.
        var stakes = Stakes.OfGrowing("ends", contents.Ends?.Values.Sum(), shown, isGrowing);
        stakes[$"topic {contents.Id}"] = 1;
        if (!savesPoint)
        {
            stakes[WithoutPoint] = 1;
        }

        var resource = ConfigResource.Topic(topic);
        var settings = (await admin.DescribeConfigsAsync([resource], null, cancellation).ConfigureAwait(false))[resource];
        string? ValueOf(string key) => settings.IsSuccess ? settings.Value.Find(key)?.Value : null;
        string? policy = ValueOf(Retention.Policy);
        bool isCompacted = policy?.Contains("compact", StringComparison.Ordinal) == true;
        string records = contents.Records is { } count ? Wording.Count(count, "record") : "records";
        string? bound = isCompacted && contents.Records > 0 ? "up to" : null;
        string loss = keepsTopic ? $"{bound ?? "the"} {records} of {topic}" : $"the topic {topic} and {bound ?? "its"} {records}";
        string? internalWarning = InternalTopic.WarningFor(topic);
        string? keyWarning = keepsTopic && isCompacted
            ? "The latest value of every key is deleted too. No tombstones are written, so applications keep the values that they have read."
            : null;
        bool isWritten = stakes.IncludesArrivals && contents.Ends is not null;
        string prospect = savesPoint && internalWarning is null ? "The topic has a backup, so a restore point is saved first."
            : MayHaveBackup ? "This can be undone only if a backup has the topic."
            : "This cannot be undone.";
        string? refusal = await ProtectionAsync(ValueOf(MirrorSetting.Key)).ConfigureAwait(false);
        if (keepsTopic && policy?.Contains("delete", StringComparison.Ordinal) == false)
        {
            refusal ??= $"{Policy}, and this one is only compacted. To empty it anyway, add delete to that setting, empty the topic, and "
                + "change the setting back. In between, retention.ms and retention.bytes apply. A tombstone removes a single key.";
        }

        return Plan.Of($"deletes {loss}{(stakes.IncludesArrivals ? ", and all that arrives meanwhile" : "")}", stakes) with
        {
            Notes = [prospect],
            Warnings = [.. new[] { internalWarning, keyWarning, isWritten ? ReturnWarning() : null }.OfType<string>()],
            Refusal = refusal,
            Word = topic,
        };
    }

    /// <summary>For a topic that is being written; null if that topic stays as the action leaves it.</summary>
    private string? ReturnWarning()
    {
        if (keepsTopic || CreatesTopicsOnDemand == false)
        {
            return null;
        }

        string condition = CreatesTopicsOnDemand == true ? "Because" : "If";
        return $"A producer is writing to {topic}. {condition} the brokers have auto.create.topics.enable=true, it will create the topic "
            + "again at once, with the default partitions and settings. Stop the producer first.";
    }

    private async Task<TopicDescription> DescribeAsync() =>
        (await admin.DescribeTopicsAsync([topic], null, cancellation).ConfigureAwait(false))[topic].EnsureSuccess();

    private async Task<Contents> ReadAsync()
    {
        TopicDescription found = await DescribeAsync().ConfigureAwait(false);
        var starts = await ListAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var ends = starts is null ? null : await ListAsync(OffsetSpec.Latest).ConfigureAwait(false);
        return new Contents(found.Id, ends, ends?.Values.Sum() - starts?.Values.Sum());

        async Task<Dictionary<TopicPartition, long>?> ListAsync(OffsetSpec spec)
        {
            if (found.Partitions.Any(static partition => partition.Leader is null))
            {
                return null;
            }

            var wanted = found.Partitions.ToDictionary(one => new TopicPartition(topic, one.Partition), _ => spec);
            var listed = await admin.ListOffsetsAsync(wanted, new ListOffsetsOptions { Timeout = LookupTimeout }, cancellation).ConfigureAwait(false);
            return listed.Failures.Any() ? null : listed.ToDictionary(static pair => pair.Key, static pair => pair.Value.Value.Offset);
        }
    }

    private async Task EmptyAsync(Dictionary<TopicPartition, long> ends)
    {
        var outcomes = await admin.DeleteRecordsAsync(ends, null, cancellation).ConfigureAwait(false);
        if (outcomes.Failures.ToArray() is not [var first, ..] failed)
        {
            return;
        }

        if (failed.Length < ends.Count)
        {
            throw Conflict($"Emptied {ends.Count - failed.Length} of {ends.Count} partitions. {first.Key}: {first.Value.Message}");
        }

        if (first.Value.Code != ErrorCode.PolicyViolation)
        {
            throw first.Value;
        }

        // The response to DeleteRecords has no room for a message.
        throw Conflict(await ReadRulesAsync().ConfigureAwait(false) is { } rules
            ? rules.CheckRecordDeletion(ShapeOf(mirror: null)).Message ?? $"{Policy}. Nothing was deleted."
            : $"{Policy}, and no rule protects it. Nothing was deleted.");
    }

    private async Task<string?> ProtectionAsync(string? mirror) => await ReadRulesAsync().ConfigureAwait(false) is { } rules
        ? (keepsTopic ? rules.CheckRecordDeletion(ShapeOf(mirror)) : rules.CheckDeletion(ShapeOf(mirror))).Message
        : null;

    private TopicShape ShapeOf(string? mirror)
    {
        var settings = ImmutableDictionary<string, string>.Empty;
        return new(topic, Partitions: 0, Replicas: 0, string.IsNullOrEmpty(mirror) ? settings : settings.Add(MirrorSetting.Key, mirror));
    }

    /// <summary>Null if the user may not read the rules, or the broker hides them. The brokers enforce them anyway.</summary>
    private async Task<TopicRules?> ReadRulesAsync()
    {
        try
        {
            return Rules ?? await new RuleBook(admin, cancellation).ReadAsync().ConfigureAwait(false);
        }
        catch (Exception unreadable) when (unreadable is KafkaException or OperationException)
        {
            return null;
        }
    }

    /// <summary>The figures are null if a leader has not told them.</summary>
    private sealed record Contents(Guid Id, Dictionary<TopicPartition, long>? Ends, long? Records);
}
