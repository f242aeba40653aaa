using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Protocol.History;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Broker.Backups;

/// <summary>Saves the restore points that clients ask for, or names the broker that can. Thread-safe.</summary>
internal sealed class PointDemands(NodeContext node, RemoteTier tier, BackupConsent consent, RoundMember member, NodeTasks tasks)
{
    /// <summary>A partition's leader may be changing. After that, more rounds would not help.</summary>
    private const int MaxAttempts = 3;

    private const int MaxTimeoutMs = 300_000;
    private const string Slow = "The backup did not respond in time.";

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    /// <summary>Deletions that follow each other within this time are taken for a script.</summary>
    private static readonly TimeSpan MaxScriptPause = TimeSpan.FromSeconds(10);

    private volatile RoundResult? _latest;
    private volatile Stall? _stall;

    /// <summary>Whether the last round has written the latest point. After a failure, the store may no longer have that point.</summary>
    private volatile bool _isLatestSure;

    private int Leader => tier.Metadata.Image?.Partitions[0].Leader ?? -1;

    /// <summary>The result is null if this broker makes no restore points.</summary>
    public void OnEnded(RoundResult? result)
    {
        _isLatestSure = result is { List: not null };
        if (result is null or { List: not null })
        {
            _latest = result;
            _stall = null;
        }
    }

    public async Task<PointReply> AnswerAsync(PointQuery query, CancellationToken abandoned)
    {
        if (ReplyWithoutRound(query) is { } early)
        {
            return early;
        }

        // A script deletes many topics in a row. It must not wait for each if there is nothing to save, or no way to save it.
        bool precedesDeletion = query.Ends.Count > 0;
        if (precedesDeletion && _stall is { } stall && tasks.Time.GetElapsedTime(stall.At) < MaxScriptPause)
        {
            member.Requests.Demand();
            return GiveUp(query, stall.Reason);
        }

        if (precedesDeletion && _isLatestSure && member.Requests.Delay > TimeSpan.Zero
            && TopicCoverage.Of(_latest, query.Topic) is { } latest && latest.HasEndsOf(query))
        {
            return WithKeeping(latest.ToReply(PointOutcome.Saved));
        }

        using var timer = new CancellationTokenSource(TimeSpan.FromMilliseconds(Math.Min(query.TimeoutMs, MaxTimeoutMs)), tasks.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, abandoned, tasks.Stopping);
        try
        {
            return await SaveAsync(query, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            await tasks.Threads.Yield().ConfigureAwait(false);
            return timer.IsCancellationRequested ? GiveUp(query, Slow) : Unsaved(query, "The broker is stopping.");
        }
    }

    /// <summary>Returns null if this broker has to save a point.</summary>
    private PointReply? ReplyWithoutRound(PointQuery query)
    {
        var excluded = node.Current.Value.Get(TieredStorageConfigs.RemoteStorageBackupExcludeTopics);
        int leader = Leader;
        bool hasTakenPart = member.Latest is not null;
        if (consent.Configured == false || !SavedTopics.CanSave(query.Topic) || SavedTopics.IsExcluded(query.Topic, excluded)
            || (leader == node.Id ? consent.IsRefused : leader < 0 && !hasTakenPart))
        {
            return new PointReply { Outcome = (sbyte)PointOutcome.NoBackup };
        }

        var unsaved = new PointReply { Outcome = (sbyte)PointOutcome.NotInTime };
        if (leader < 0)
        {
            unsaved.Reason = "No broker leads the backup.";
        }
        else if (query.TimeoutMs <= 0 && (hasTakenPart || leader == node.Id))
        {
            unsaved.Reason = "No time was allowed for it.";
        }
        else if (leader != node.Id)
        {
            unsaved.LeaderId = leader;
        }
        else
        {
            return null;
        }

        return unsaved;
    }

    private async Task<PointReply> SaveAsync(PointQuery query, CancellationToken limit)
    {
        for (int attempt = 1; ; attempt++)
        {
            RoundResult? round = await member.Requests.DemandAsync().WaitAsync(limit).ConfigureAwait(false);
            await tasks.Threads.Yield().ConfigureAwait(false);
            TopicCoverage? coverage = TopicCoverage.Of(round, query.Topic);
            if (coverage is { Shortfall: null })
            {
                return WithKeeping(coverage.ToReply(PointOutcome.Saved));
            }

            if (ReplyWithoutRound(query) is { } changed)
            {
                return changed;
            }

            if (round is { List: not null } && coverage is null)
            {
                return Unsaved(query, $"The cluster has no topic {query.Topic}.");
            }

            if (attempt >= MaxAttempts && round?.HasMore != true)
            {
                return coverage is null ? GiveUp(query, round?.Flaw ?? Slow) : Unsaved(query, coverage.Shortfall);
            }

            await tasks.Threads.Delay(Backoff, tasks.Time, limit).ConfigureAwait(false);
        }
    }

    /// <summary>The backup as a whole has failed, so the next deletion need not wait to find that out.</summary>
    private PointReply GiveUp(PointQuery query, string reason)
    {
        // Anybody could make the backup look stalled with a short timeout.
        if (query.Ends.Count > 0 && query.TimeoutMs >= 2 * RoundRequests.Spacing.TotalMilliseconds)
        {
            _stall = new Stall(reason, tasks.Time.GetTimestamp());
        }

        return Unsaved(query, reason);
    }

    /// <summary>Tells the ends of the latest point. That point never counts as saved, because no round has confirmed that it still exists.</summary>
    private PointReply Unsaved(PointQuery query, string reason)
    {
        TopicCoverage? latest = TopicCoverage.Of(_latest, query.Topic);
        PointReply reply = latest is not null && (query.TopicId == Guid.Empty || query.TopicId == latest.TopicId)
            ? latest.ToReply(PointOutcome.NotInTime)
            : new PointReply { Outcome = (sbyte)PointOutcome.NotInTime };
        reply.Reason = reason;
        return WithKeeping(reply);
    }

    private PointReply WithKeeping(PointReply reply)
    {
        if (_latest?.List is { } list)
        {
            var keeping = PointKeeping.Of(node.Current.Value, list.HasDefaultHistory);
            reply.HistoryMs = keeping.HistoryMs;
            reply.DeletedMs = keeping.DeletedMs;
        }

        return reply;
    }

    private sealed record Stall(string Reason, long At);
}
