using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Replaces a live topic with an empty one, which a restore fills with more records. First the topic refuses producers, and the backup
/// proves that it has all of the topic, and its mark. Until then a failure changes nothing. Used once.
/// </summary>
internal sealed class TopicReplacement(RestoreSite site, RestoreMark plan, TopicChain preview, TopicState present)
{
    /// <summary>The leader of the rounds may learn of the mark late, or a partition may be changing its leader.</summary>
    private const int MaxPoints = 10;

    private const string UseCopy = "For a copy, use barnabas restore with --as.";

    private const string OpenTransaction =
        "A transaction is open in the topic. Stop its producers, and run the command again when the transaction has ended.";

    private static readonly ListOffsetsOptions Committed = new() { IsolationLevel = IsolationLevel.ReadCommitted };

    private readonly TopicHold _hold = new(site, present, plan with { IsHold = true });

    private string Name => site.Name;

    private Guid Id => present.Topic.Id;

    private int Replicas => preview.First.Topic.Partitions[0].Replicas.Count;

    private CancellationToken Cancellation => site.Run.Cancellation;

    /// <summary>Refuses what would fail later, while the topic is still untouched.</summary>
    public async Task CheckAsync(TopicGroups groups)
    {
        if (preview.First.Point.Cluster.ClusterId != site.ClusterId)
        {
            throw Refusal(
                $"This is the backup of cluster {preview.First.Point.Cluster.ClusterId}, so it lacks the latest records. {UseCopy}");
        }

        // The command could not be repeated after a failure, or would wait in vain for the last records.
        PointList list = preview.First.Joined!.Points.List;
        if (list.HistoryMs == 0 || list.Latest.Excluded.Contains(Id))
        {
            throw Refusal($"The backup keeps no history, or the topic is now excluded from it. {UseCopy}");
        }

        if (present.Mark is { } mark && (!mark.IsHold || mark.Source != plan.Source))
        {
            throw Refusal($"Another restore holds the topic, or was interrupted. {RestoreText.Remedy(Name)}");
        }

        if (present.Mark is null && MirrorSetting.Of(present.Topic.Settings) is not null)
        {
            throw Refusal($"A mirror is filling the topic ({MirrorSetting.Key}). {UseCopy}");
        }

        if (SavedTopics.HasState(Name) && Id != plan.Source && present.Copies.Values.Any(static copy => copy.End > 0))
        {
            throw Refusal($"Schemas have been registered since the deletion, and may have the ids of earlier ones. {UseCopy}");
        }

        await RequireBrokersAsync().ConfigureAwait(false);
        try
        {
            await ReplaceAsync(preview, _hold.AsSeen, isTrial: true).ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.TopicAuthorizationFailed)
        {
            throw Refusal("You need Create and Delete on the topic, and AlterConfigs on the cluster if a rule protects the topic. "
                + "Ask an administrator to grant them, or to run the command.");
        }

        if (preview.Parts[^1].Topic.Id == Id)
        {
            await RequireSettableAsync(await OwnGroupsAsync(preview, groups).ConfigureAwait(false)).ConfigureAwait(false);
        }

        await RequireStoppedAsync(groups).ConfigureAwait(false);
    }

    /// <summary>Changes the topic's settings, unless another run has taken or replaced it since the preview.</summary>
    public async Task AlterAsync(IReadOnlyCollection<ConfigAlteration> changes)
    {
        await _hold.RequireUnchangedAsync().ConfigureAwait(false);
        try
        {
            await site.Present.AlterAsync(changes, Cancellation, _hold.AsSeen).ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.PolicyViolation)
        {
            // A protected topic may not go back to a limit that keeps less, such as the retention before it was compacted.
            ConfigAlteration[] unlimited =
                [RestoredLimits.Lift(Retention.Time), RestoredLimits.Lift(Retention.Size), ConfigAlteration.Set(Retention.Policy, "delete")];
            await site.Present.AlterAsync(unlimited, Cancellation, _hold.AsSeen).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the new topic, and what the backup has, with all of the replaced topic.</summary>
    public async Task<(Guid Id, TopicChain Chain, TopicGroups Groups)> RunAsync()
    {
        // A killed command can say nothing.
        site.Run.Context.Error.WriteLine(
            $"{Name} will refuse producers. If this command is killed, do not delete the topic. {RestoreText.Remedy(Name)}");
        TopicChain chain;
        TopicGroups groups;
        try
        {
            (chain, groups) = await SaveAsync(await _hold.TakeAsync().ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch
        {
            await _hold.GiveUpAsync().ConfigureAwait(false);
            throw;
        }

        site.Run.Context.Error.WriteLine($"The backup has all of {Name}, which is now replaced.");
        try
        {
            return (await ReplaceAsync(chain, _hold.AsHeld).ConfigureAwait(false), chain, groups);
        }
        catch (KafkaException refusal) when (refusal.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.TopicDeletionDisabled)
        {
            await _hold.GiveUpAsync().ConfigureAwait(false);
            throw;
        }
        catch (KafkaException)
        {
            // The replacement may still happen, so producers must stay out.
            site.Run.Context.Error.WriteLine($"{Name} may refuse producers, or be incomplete. {RestoreText.Remedy(Name)}");
            throw;
        }
    }

    /// <summary>The groups with offsets in the last part of a chain.</summary>
    private static async Task<TopicGroups> OwnGroupsAsync(TopicChain chain, TopicGroups all) =>
        chain.Parts.Count == 1 ? all : await chain.Parts[^1].ReadGroupsAsync().ConfigureAwait(false);

    /// <summary>A controller that ignores the condition takes the request for the creation of a topic that exists.</summary>
    private async Task<Guid> ReplaceAsync(TopicChain chain, TopicCondition replaced, bool isTrial = false) =>
        await new TopicFill(site, plan.ForFilling, chain).CreateAsync(Replicas, replaced, isTrial).ConfigureAwait(false)
        ?? throw Refusal($"The active controller cannot replace a topic. Run this version of Barnabas on the controllers. {UseCopy}");

    private async Task<(TopicChain, TopicGroups)> SaveAsync(long[] ends)
    {
        int[] all = [.. Enumerable.Range(0, ends.Length)];
        long[] stable = await site.Present.OffsetsAsync(OffsetSpec.Latest, all, Committed).ConfigureAwait(false);
        if (!stable.SequenceEqual(ends))
        {
            throw Refusal(OpenTransaction);
        }

        site.Run.Context.Error.WriteLine($"Waiting for a restore point with the last records and offsets of {Name}.");
        TopicChain chain = await AwaitPointAsync().ConfigureAwait(false);
        TopicCopy copy = chain.Parts[^1];
        TopicGroups groups = await chain.ReadGroupsAsync().ConfigureAwait(false);
        if (!site.Request.AcceptsLoss && chain.Damage.Concat(groups.Damage).FirstOrDefault() is { } damage)
        {
            throw Refusal($"{damage} Put the objects back, or add --accept-loss.");
        }

        long[] starts = await site.Present.OffsetsAsync(OffsetSpec.Earliest, all, Committed).ConfigureAwait(false);
        int lacking = Array.FindIndex(all, index => !Covers(copy.Partitions.ElementAtOrDefault(index), starts[index], ends[index]));
        if (lacking >= 0)
        {
            throw Refusal($"The backup lacks records that partition {lacking} still has. See barnabas restore --verify.");
        }

        if (RestoreMark.Parse(copy.Topic.Origin)?.Source == plan.Source)
        {
            throw Refusal(
                $"Another restore has already brought back records of the deleted topic, which would be there twice. {UseCopy}");
        }

        // Only a download finds wrong bytes, and the brokers' records must not be deleted before.
        using (var progress = new RestoreProgress(site.Run, static offsets => Wording.Count(offsets, "offset")))
        {
            await chain.ReadCommittedAsync(progress.Show).LongCountAsync(Cancellation).ConfigureAwait(false);
        }

        await RequireEndedAsync(copy.Undecided).ConfigureAwait(false);
        TopicGroups own = await OwnGroupsAsync(chain, groups).ConfigureAwait(false);
        await RequireSettableAsync(own).ConfigureAwait(false);
        await RequireStoppedAsync(groups).ConfigureAwait(false);
        if (groups.Damage is [])
        {
            await RequireSavedOffsetsAsync(copy, own).ConfigureAwait(false);
        }

        await RequireBrokersAsync().ConfigureAwait(false);

        // This comes last, because it also shows that no other run has taken the topic.
        long[] endsNow = await _hold.EndsAsync().ConfigureAwait(false);
        return endsNow.SequenceEqual(ends) ? (chain, groups) : throw Refusal("The topic has changed meanwhile. Run the command again.");
    }

    private static bool Covers(PartitionReport? saved, long start, long end) => saved is not null
        && saved.Start <= start
        && saved.End >= end
        && !saved.Holes.Any(hole => Math.Max(hole.Start, start) < Math.Min(hole.End, end));

    /// <summary>
    /// Returns the chain once it ends with a consistent point of the held topic. The mark in it lets another run
    /// continue.
    /// </summary>
    private async Task<TopicChain> AwaitPointAsync()
    {
        string? flaw = null;
        for (int attempt = 0; attempt < MaxPoints; attempt++)
        {
            PointHistory points = await site.NextPointAsync().ConfigureAwait(false);
            await _hold.EndsAsync().ConfigureAwait(false);
            TopicChain chain = await TopicChain.JoinAsync(site.Segments, points, Name, plan, Id, Cancellation)
                .ConfigureAwait(false);
            TopicCopy last = chain.Parts[^1];
            flaw = last.Point.Flaw;
            if (flaw is null && last.Point.Round == points.List.Latest.Round && last.Topic.Id == Id && RestoreMark.Of(last.Topic) == _hold.Mark)
            {
                return chain;
            }
        }

        throw Refusal($"The backup makes no consistent restore point with the topic. {flaw ?? "See barnabas restore --verify."}");
    }

    /// <summary>
    /// The stable offset never lies below the log's start, so it hides an open transaction in an emptied partition.
    /// That transaction could still commit, after its records have been left out.
    /// </summary>
    private async Task RequireEndedAsync(IReadOnlyList<AbortReport> undecided)
    {
        if (undecided.Count == 0)
        {
            return;
        }

        var partitions = undecided.Select(one => new TopicPartition(Name, one.Partition)).Distinct();
        var described = await site.Admin.DescribeProducersAsync(partitions, null, Cancellation).ConfigureAwait(false);
        if (described.EnsureSuccess().Any(static one => one.Value.Any(static producer => producer.TransactionStartOffset is not null)))
        {
            throw Refusal(OpenTransaction);
        }
    }

    /// <summary>The new topic would keep fewer replicas for good.</summary>
    private async Task RequireBrokersAsync()
    {
        int running = (await site.Admin.DescribeClusterAsync(null, Cancellation).ConfigureAwait(false)).Nodes.Length;
        if (running < Replicas)
        {
            throw Refusal($"The topic has {Replicas} replicas, but not as many brokers are running. Start the missing brokers.");
        }
    }

    /// <summary>The replacement deletes the offsets of all groups, including those that the user cannot see.</summary>
    private async Task RequireSettableAsync(TopicGroups groups)
    {
        if (await RestorePermissions.DeniedGroupsAsync(site, groups).ConfigureAwait(false) is [_, ..] denied)
        {
            throw Refusal($"That would delete the offsets of these groups, and you may not put them back: {string.Join(", ", denied)}. "
                + $"You need Read on the topic and on each group. Ask an administrator to run the command. {UseCopy}");
        }
    }

    /// <summary>A running consumer would lose its position while the topic is refilled, and its group's offsets cannot be set.</summary>
    private async Task RequireStoppedAsync(TopicGroups groups)
    {
        var listed = await site.Admin.ListGroupsAsync(null, Cancellation).ConfigureAwait(false);
        string[] running =
        [
            .. listed.Where(static group => group.State is not (GroupState.Empty or GroupState.Dead))
                .Select(static group => group.GroupId)
                .Intersect(groups.All.Select(static offset => offset.Group))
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
        var wanted = (await site.Admin.ListGroupsAsync(null, Cancellation).ConfigureAwait(false))
            .Where(static group => group.Type != GroupType.Share && group.GroupId != MirrorProgress.Group)
            .DistinctBy(static group => group.GroupId)
            .ToDictionary(static group => group.GroupId, IReadOnlyCollection<TopicPartition>? (_) => partitions);
        var committed = await site.Admin.ListConsumerGroupOffsetsAsync(wanted, null, Cancellation).ConfigureAwait(false);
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

    private ToolException Refusal(string reason) => new($"{Name} was not replaced. {reason}");
}
