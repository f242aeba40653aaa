using Barnabas.Broker.Backups;
using Barnabas.Broker.Restoring;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Deletes a live topic so that a restore can create it again with more records. First the topic refuses producers, and the backup
/// proves that it has all of the topic. Until then a failure changes nothing. Used once.
/// </summary>
internal sealed class TopicReplacement(Invocation run, AdminClient admin, TopicCopy preview, Func<Task<TopicCopy>> readAgain)
{
    /// <summary>The next round may have begun before the last write.</summary>
    private const int AwaitedRounds = 2;

    private const int MaxIntervals = 10;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly CopyWriter _writer = new(admin.Cluster);
    private readonly MirrorSetting _fence =
        new MirrorSetting(MirrorSetting.Backup, admin.Cluster.View.ClusterId ?? "", preview.Topic.Id).AsOriginalIf(true);

    public required bool AcceptsLoss { get; init; }

    private string Name => preview.Topic.Name;

    private string Remedy => $"Run the command again, or give up with: barnabas topics set {Name} {MirrorSetting.Key}=default";

    /// <summary>Refuses what would fail later, while the topic is still untouched.</summary>
    public async Task CheckAsync(TopicGroups groups)
    {
        if (preview.Point.Cluster.ClusterId != admin.Cluster.View.ClusterId)
        {
            throw Refusal($"This is the backup of cluster {preview.Point.Cluster.ClusterId}, so it lacks the latest records. Use --as.");
        }

        // The command could not be repeated after a failure, or would wait in vain for the last records.
        PointList list = preview.Joined!.Points.List;
        if (list.HistoryMs == 0 || preview.Point.Round < list.Latest.Round)
        {
            throw Refusal("The backup keeps no history, or the topic is now excluded from it. Use --as.");
        }

        var resource = ConfigResource.Topic(Name);
        var settings = (await admin.DescribeConfigsAsync([resource], null, run.Cancellation).ConfigureAwait(false))[resource];
        if (MirrorSetting.Parse(settings.Value.Find(MirrorSetting.Key)?.Value) is { } mirror && mirror != _fence)
        {
            throw Refusal($"A mirror or another restore is filling the topic ({MirrorSetting.Key}). Use --as.");
        }

        var trial = new AlterationOptions { ValidateOnly = true };
        var created = (await admin.CreateTopicsAsync([new NewTopic(Name)], trial, run.Cancellation).ConfigureAwait(false))[Name];
        if (created.Error?.Code != ErrorCode.TopicAlreadyExists)
        {
            created.EnsureSuccess();
        }

        await RequireBrokersAsync().ConfigureAwait(false);
        await RequireStoppedAsync(groups).ConfigureAwait(false);
    }

    /// <summary>Returns what the backup has of the deleted topic.</summary>
    public async Task<(TopicCopy Copy, TopicGroups Groups)> DeleteAsync()
    {
        // A killed command can say nothing, and the producers' error only names a mirror.
        run.Context.Error.WriteLine($"{Name} will refuse producers. If this command is killed before it deletes {Name}, "
            + $"do not delete the topic yourself. {Remedy}");
        (TopicCopy, TopicGroups) saved;
        try
        {
            await AlterAsync(ConfigAlteration.Set(MirrorSetting.Key, $"{_fence}"), run.Cancellation).ConfigureAwait(false);
            saved = await SaveAsync().ConfigureAwait(false);
        }
        catch
        {
            await ReleaseAsync().ConfigureAwait(false);
            throw;
        }

        // After any other error the deletion may still happen, so producers must stay out.
        Guid id = preview.Topic.Id;
        var deleted = (await admin.DeleteTopicsAsync([id], null, run.Cancellation).ConfigureAwait(false))[id];
        if (deleted.Error?.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.TopicDeletionDisabled)
        {
            await ReleaseAsync().ConfigureAwait(false);
        }
        else if (!deleted.IsSuccess)
        {
            run.Context.Error.WriteLine($"{Name} refuses producers until you run the command again.");
        }

        deleted.EnsureSuccess();
        return saved;
    }

    private async Task<(TopicCopy, TopicGroups)> SaveAsync()
    {
        long[] ends = await EndsAsync().ConfigureAwait(false);
        long[] stable = await OffsetsAsync(OffsetSpec.Latest, ends.Length).ConfigureAwait(false);
        if (!stable.SequenceEqual(ends))
        {
            throw Refusal("A transaction is open in the topic. Stop its producers, and run the command again when the transaction has ended.");
        }

        run.Context.Error.WriteLine($"Waiting for a restore point with the last records and offsets of {Name}.");
        TopicCopy copy = await AwaitPointAsync().ConfigureAwait(false);
        TopicGroups groups = await copy.ReadGroupsAsync().ConfigureAwait(false);
        if (!AcceptsLoss && copy.Damage.Concat(groups.Damage).FirstOrDefault() is { } damage)
        {
            throw Refusal($"{damage} Put the objects back, or add --accept-loss.");
        }

        long[] starts = await OffsetsAsync(OffsetSpec.Earliest, ends.Length).ConfigureAwait(false);
        foreach (int index in Enumerable.Range(0, ends.Length))
        {
            if (copy.Topic.Id != preview.Topic.Id || !Covers(copy.Partitions.ElementAtOrDefault(index), starts[index], ends[index]))
            {
                throw Refusal($"The backup lacks records that partition {index} still has. See barnabas restore --verify.");
            }
        }

        // Only a download finds wrong bytes, and the brokers' records must not be deleted before.
        using (var progress = new RestoreProgress(run, static offsets => RestoreWords.Count(offsets, "offset")))
        {
            await copy.ReadCommittedAsync(progress.Show).LongCountAsync(run.Cancellation).ConfigureAwait(false);
        }

        await RequireStoppedAsync(groups).ConfigureAwait(false);
        if (groups.Damage is [])
        {
            await RequireSavedOffsetsAsync(copy, groups).ConfigureAwait(false);
        }

        await RequireBrokersAsync().ConfigureAwait(false);
        long[] endsNow = await EndsAsync().ConfigureAwait(false);
        return endsNow.SequenceEqual(ends) ? (copy, groups) : throw Refusal("The topic has changed meanwhile. Run the command again.");
    }

    private static bool Covers(PartitionReport? saved, long start, long end) => saved is not null
        && saved.Start <= start
        && saved.End >= end
        && !saved.Holes.Any(hole => Math.Max(hole.Start, start) < Math.Min(hole.End, end));

    /// <summary>Returns the copy once its last point is consistent, and began after this call.</summary>
    private async Task<TopicCopy> AwaitPointAsync()
    {
        PointList list = await ListAsync().ConfigureAwait(false);
        long wanted = list.Latest.Round + AwaitedRounds;
        var interval = TimeSpan.FromMilliseconds(list.IntervalMs);
        long began = run.Context.Time.GetTimestamp();
        while (run.Context.Time.GetElapsedTime(began) < (MaxIntervals * interval) + Timeout)
        {
            if (list.LastUsable?.Round >= wanted)
            {
                TopicCopy copy = await readAgain().ConfigureAwait(false);
                if (copy.Point.Flaw is null && copy.Point.Round >= wanted)
                {
                    return copy;
                }

                wanted = list.Latest.Round + 1;
            }

            await Task.Delay(Backoff + (interval / 30), run.Context.Time, run.Cancellation).ConfigureAwait(false);
            list = await ListAsync().ConfigureAwait(false);
        }

        throw Refusal($"The backup makes no consistent restore point with the topic. {list.Latest.Flaw ?? "See barnabas restore --verify."}");
    }

    private async Task<PointList> ListAsync()
    {
        BackupStore backup = preview.Joined!.Points.Backup;
        return (await PointHistory.RequireAsync(backup.Store, backup.Id, run.Cancellation).ConfigureAwait(false)).List;
    }

    /// <summary>A leader responds once it refuses producers, and all that it has taken is committed.</summary>
    private async Task<long[]> EndsAsync()
    {
        var topic = (await admin.DescribeTopicsAsync([Name], null, run.Cancellation).ConfigureAwait(false))[Name].EnsureSuccess();
        CopyAppend[] probes =
        [
            .. from index in Enumerable.Range(0, topic.Partitions.Length)
               select new CopyAppend(new TopicPartition(Name, index), preview.Topic.Id, _fence, Batches: null),
        ];
        long began = run.Context.Time.GetTimestamp();
        while (true)
        {
            CopyResult[] results = await _writer.AppendAsync(probes, run.Cancellation).ConfigureAwait(false);
            int failed = Array.FindIndex(results, static result => result.Error != ErrorCode.None);
            if (failed < 0)
            {
                return [.. results.Select(static result => result.LogEnd)];
            }

            bool mayRetry = results[failed].Error == ErrorCode.PolicyViolation || results[failed].Error.IsRetriable;
            if (!mayRetry || run.Context.Time.GetElapsedTime(began) > Timeout)
            {
                throw Refusal($"Partition {failed} cannot be written: {results[failed].Message}");
            }

            await Task.Delay(Backoff, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        }
    }

    private async Task<long[]> OffsetsAsync(OffsetSpec which, int count)
    {
        TopicPartition[] partitions = [.. Enumerable.Range(0, count).Select(index => new TopicPartition(Name, index))];
        var options = new ListOffsetsOptions { IsolationLevel = IsolationLevel.ReadCommitted };
        var offsets = await admin.ListOffsetsAsync(partitions.ToDictionary(static id => id, _ => which), options, run.Cancellation)
            .ConfigureAwait(false);
        return [.. partitions.Select(id => offsets[id].Value.Offset)];
    }

    /// <summary>The new topic would keep fewer replicas for good.</summary>
    private async Task RequireBrokersAsync()
    {
        int running = (await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false)).Nodes.Length;
        int replicas = preview.Topic.Partitions[0].Replicas.Count;
        if (running < replicas)
        {
            throw Refusal($"The topic has {replicas} replicas, but not as many brokers are running. Start the missing brokers, or use --as.");
        }
    }

    /// <summary>A running consumer would lose its position while the topic is refilled, and its group's offsets cannot be set.</summary>
    private async Task RequireStoppedAsync(TopicGroups groups)
    {
        var listed = await admin.ListGroupsAsync(null, run.Cancellation).ConfigureAwait(false);
        string[] running =
        [
            .. listed.Where(static group => group.State is not (GroupState.Empty or GroupState.Dead))
                .Select(static group => group.GroupId)
                .Intersect(groups.Consumers.Concat(groups.Queues).Select(static offset => offset.Group))
                .Order(StringComparer.Ordinal),
        ];
        if (running.Length > 0)
        {
            throw Refusal($"Stop the consumers of these groups, and run the command again: {string.Join(", ", running)}.");
        }
    }

    /// <summary>A consumer that assigns its own partitions commits without being a member, and the deletion would drop that commit.</summary>
    private async Task RequireSavedOffsetsAsync(TopicCopy copy, TopicGroups groups)
    {
        TopicPartition[] partitions = [.. copy.Partitions.Select(saved => new TopicPartition(Name, saved.Partition))];
        var wanted = (await admin.ListGroupsAsync(null, run.Cancellation).ConfigureAwait(false))
            .Where(static group => group.Type != GroupType.Share && group.GroupId != MirrorProgress.Group)
            .DistinctBy(static group => group.GroupId)
            .ToDictionary(static group => group.GroupId, IReadOnlyCollection<TopicPartition>? (_) => partitions);
        var committed = await admin.ListConsumerGroupOffsetsAsync(wanted, null, run.Cancellation).ConfigureAwait(false);
        HashSet<OffsetOfGroup> savedOffsets = [.. groups.Consumers];
        string[] moved =
        [
            .. from one in committed
               where one.Value.Error?.Code != ErrorCode.GroupAuthorizationFailed
               let offsets = one.Value.EnsureSuccess()
               where copy.Partitions.Any(saved => offsets[partitions[saved.Partition]].EnsureSuccess() is { Offset: >= 0 } live
                   && !savedOffsets.Contains(
                       new OffsetOfGroup(one.Key, saved.Partition, Math.Clamp(live.Offset, saved.Start, saved.End), live.Metadata)))
               select one.Key,
        ];
        if (moved.Length > 0)
        {
            throw Refusal("These groups have committed offsets meanwhile. Stop their consumers, and run the command again: "
                + $"{string.Join(", ", moved.Order(StringComparer.Ordinal))}.");
        }
    }

    private async Task ReleaseAsync()
    {
        try
        {
            await AlterAsync(ConfigAlteration.Delete(MirrorSetting.Key), CancellationToken.None).ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            run.Context.Error.WriteLine($"{Name} may still refuse producers. {failure.Message} {Remedy}");
        }
    }

    private async Task AlterAsync(ConfigAlteration change, CancellationToken cancellation)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new() { [ConfigResource.Topic(Name)] = [change] };
        (await admin.IncrementalAlterConfigsAsync(changes, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private ToolException Refusal(string reason) => new($"{Name} was not replaced. {reason}");
}
