using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Metadata;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// Keeps the copies up to date: the topics, their records and the groups' positions. <c>run</c> and <c>finish</c> call
/// <see cref="StepAsync"/> in a loop; only the lanes and the key checks work in the background. See docs/design/mirroring.md.
/// </summary>
internal sealed class Mirror : IAsyncDisposable
{
    private readonly MirrorSession _session;
    private readonly IMirrorSource _source;
    private readonly Lanes _lanes;
    private readonly SettingFlags? _flags;
    private readonly MirrorComparison _comparison;
    private long _surveyedMs;
    private long _surveyBackoffMs;
    private long _nextRoundMs;
    private long _roundIntervalMs;
    private bool _wantsSurvey;
    private GroupSnapshot? _oldestUnwritten;
    private string? _surveyError;
    private string? _roundError;
    private string? _groupError;
    private string? _progressError;
    private string? _comparisonError;

    /// <param name="session">The destination and the topics.</param>
    /// <param name="source">The cluster to copy.</param>
    /// <param name="flags">Those of <c>run</c>; null for <c>finish</c>, which creates no topics, changes no settings, and compares all keys.</param>
    /// <param name="bytesPerSecond">The throttle, if any.</param>
    public Mirror(MirrorSession session, IMirrorSource source, SettingFlags? flags, long? bytesPerSecond)
    {
        _session = session;
        _source = source;
        Topics = new TopicCopy(session, source, flags);
        Groups = new GroupCopy(session.Destination);
        _flags = flags;
        _comparison = new MirrorComparison(session, source) { IsForStandby = true };
        var throttle = new ReadThrottle(session.Clock, bytesPerSecond);
        _lanes = new Lanes(session, source, () => Topics.Copies, throttle);
        KeyChecks = new KeyChecks(session, source, throttle) { ComparesAll = flags is null };
    }

    public TopicCopy Topics { get; }

    public GroupCopy Groups { get; }

    public KeyChecks KeyChecks { get; }

    /// <summary>The result of the last round's comparison. Only <c>run</c> compares in every round.</summary>
    public IReadOnlyList<MirrorDifference> Differences { get; private set; } = [];

    /// <summary>The holds as this process knows them, which is sooner than a comparison does.</summary>
    public IEnumerable<MirrorDifference> Holds => Topics.Copies.Where(static copy => copy.Hold is not null)
        .Select(static copy => MirrorDifference.Held(copy.Plan.Name, copy.Plan.Reason is null ? copy.Partition.Partition : null, copy.Hold!)).Distinct();

    public long Bytes => _lanes.Bytes;

    /// <summary>What the last round has read; null if it could not read the groups and all ends.</summary>
    public GroupSnapshot? Latest { get; private set; }

    /// <summary>The last snapshot that the copy has reached, and whose positions were written as far as possible.</summary>
    public GroupSnapshot? Written { get; private set; }

    /// <summary>Sentences about the errors that keep a topic or a group from being copied at present.</summary>
    public IEnumerable<string> Troubles => new[] { _surveyError, _roundError, _groupError, _progressError, _comparisonError }
        .Concat(Topics.Troubles).Concat(Topics.Copies.Select(static copy => copy.Trouble)).Concat(Groups.Errors).OfType<string>().Distinct();

    /// <summary>Makes the first survey. Unlike later ones, it throws if a cluster cannot be used.</summary>
    public async Task StartAsync()
    {
        // A user who cannot record the progress learns that before anything is changed.
        await _session.Destination.ReadProgressAsync().ConfigureAwait(false);
        (await Topics.UpdateAsync().ConfigureAwait(false)).RequireTopics(_source);
        await CheckAsync().ConfigureAwait(false);
        await Topics.ConfigureAsync().ConfigureAwait(false);
        _surveyedMs = _session.Clock.Now.ElapsedMs;
    }

    /// <summary>Does what is due. Returns whether that included a round, which records the progress.</summary>
    public async Task<bool> StepAsync()
    {
        await _lanes.ThrowIfFailedAsync().ConfigureAwait(false);
        MirrorTiming timing = _session.Timing;
        long sinceSurveyMs = _session.Clock.Now.ElapsedMs - _surveyedMs;
        bool isUrgent = _wantsSurvey || _surveyError is not null || Topics.IsIncomplete || Topics.Copies.Any(static copy => copy.NeedsCheck);
        if (sinceSurveyMs >= (isUrgent ? _surveyBackoffMs : timing.SurveyMs))
        {
            _surveyBackoffMs = sinceSurveyMs > 2 * timing.RoundMs ? timing.TickMs : Longer(_surveyBackoffMs);
            await SurveyAsync().ConfigureAwait(false);
        }

        bool isRoundDue = _session.Clock.Now.ElapsedMs >= _nextRoundMs;
        if (_groupError is null || isRoundDue)
        {
            _groupError = await TryAsync(WriteGroupsAsync).ConfigureAwait(false);
        }

        if (!isRoundDue)
        {
            return false;
        }

        // The first rounds come sooner, so that a small copy is complete at once.
        _roundIntervalMs = Longer(_roundIntervalMs);
        _nextRoundMs = _session.Clock.Now.ElapsedMs + _roundIntervalMs;
        await ProbeAsync().ConfigureAwait(false);
        _roundError = await TryAsync(ReadGroupsAsync).ConfigureAwait(false);
        await KeyChecks.StartDueAsync(Topics.Copies).ConfigureAwait(false);
        _comparisonError = _flags is not null && (_roundError ?? _surveyError) is null ? await TryAsync(CompareAsync).ConfigureAwait(false) : null;
        _progressError = await TryAsync(RecordProgressAsync).ConfigureAwait(false);
        return true;
    }

    /// <summary>Copies topics, settings and log starts now, and checks the partitions that need it.</summary>
    public async Task SurveyAsync()
    {
        _wantsSurvey = false;
        _surveyError = await TryAsync(async () =>
        {
            await Topics.UpdateAsync().ConfigureAwait(false);
            await CheckAsync().ConfigureAwait(false);
            await Topics.ConfigureAsync().ConfigureAwait(false);
        }).ConfigureAwait(false);
        _surveyedMs = _session.Clock.Now.ElapsedMs;
    }

    public async Task RecordProgressAsync()
    {
        await ReadProgressAsync().ConfigureAwait(false);
        Dictionary<TopicPartition, MirrorProgress> reports = [];
        string? delay = _roundError ?? _surveyError ?? _groupError ?? _comparisonError ?? (Groups.Errors is [var error, ..] ? error : null);
        if (!ReferenceEquals(_oldestUnwritten, Latest) && _oldestUnwritten?.Awaited is { } awaited)
        {
            delay ??= $"group offsets wait until {awaited.Partition} is copied";
        }

        foreach (PartitionCopy copy in Topics.Copies)
        {
            // That progress is for rejoin to write.
            if (copy.Plan.Reason != TopicPlan.RejoiningReason && copy.Report() is { } progress)
            {
                reports[copy.Partition] = progress with { Note = progress.Note ?? delay };
            }
        }

        await _session.Destination.WriteProgressAsync(reports).ConfigureAwait(false);
    }

    /// <summary>Has the partitions checked again whose copies do not end exactly where a snapshot does.</summary>
    public Task RequireEndsAsync(GroupSnapshot snapshot) =>
        ProbeAsync([.. snapshot.Ends.Select(static pair => (pair.Key, (long?)pair.Value))], isExact: true);

    /// <summary>Compares the clusters. The result is recorded with the next progress.</summary>
    public async Task CompareAsync()
    {
        long beganMs = _session.Clock.Now.WallMs;
        if (_wantsSurvey)
        {
            await Topics.UpdateAsync().ConfigureAwait(false);
        }

        Differences = (await _comparison.CompareAsync(Topics.Plans, ComparedRecords.None).ConfigureAwait(false)).Differences;
        PartitionCopy[] recorded = [.. Topics.Copies.Where(static copy => copy.Plan.Reason != TopicPlan.RejoiningReason && copy.Report() is not null)];
        var shares = RecordedDifferences.Spread(Differences, Array.ConvertAll(recorded, static copy => copy.Partition));
        Array.ForEach(recorded, copy => copy.Amend(progress => progress with { ComparedMs = beganMs, Differences = [.. shares[copy.Partition]] }));
    }

    public async ValueTask DisposeAsync()
    {
        await KeyChecks.DisposeAsync().ConfigureAwait(false);
        await _lanes.DisposeAsync().ConfigureAwait(false);
    }

    private static void MarkOffsetsCopied(IEnumerable<PartitionCopy> copies, long readMs)
    {
        foreach (PartitionCopy copy in copies)
        {
            copy.Amend(progress => progress with { OffsetsMs = Math.Max(progress.OffsetsMs ?? 0, readMs) });
        }
    }

    private static async Task<string?> TryAsync(Func<Task> work)
    {
        try
        {
            await work().ConfigureAwait(false);
            return null;
        }
        catch (KafkaException e)
        {
            return e.Message;
        }
    }

    private long Longer(long backoffMs) => Math.Clamp(2 * backoffMs, _session.Timing.TickMs, _session.Timing.RoundMs);

    private async Task ReadProgressAsync()
    {
        var stored = await _session.Destination.ReadProgressAsync().ConfigureAwait(false);
        foreach (PartitionCopy copy in Topics.Copies)
        {
            copy.Merge(stored.GetValueOrDefault(copy.Partition));
            if (_flags is not null && !copy.Plan.IsOriginal)
            {
                copy.Amend(progress => progress with { Overridden = string.Join(',', Earlier(progress).Union(_flags.Overrides.Keys)) });
            }
        }

        string[] Earlier(MirrorProgress progress) => _flags.ForgetsEarlier ? [] : progress.Overridden.Split(',', StringSplitOptions.RemoveEmptyEntries);
    }

    private async Task CheckAsync()
    {
        await ReadProgressAsync().ConfigureAwait(false);
        var checks = await PartitionCheck.MakeAsync(_session, _source, [.. Topics.Copies.Where(static copy => copy.NeedsCheck)]).ConfigureAwait(false);
        var deletions = FindDeletions(Topics.Copies);
        if (checks.Length + deletions.Count == 0)
        {
            return;
        }

        // All this was read by name, so it only counts if the ids are still the same afterwards.
        await Topics.ReadAsync().ConfigureAwait(false);
        HashSet<PartitionCopy> current = [.. Topics.Copies];

        // Another run may have begun the copy meanwhile.
        await ReadProgressAsync().ConfigureAwait(false);
        checks = [.. checks.Where(check => current.Contains(check.Copy) && check.Copy.Accept(check))];

        // A hold, the time at which a copy began and the count of missed offsets must survive a kill.
        await RecordProgressAsync().ConfigureAwait(false);
        var begun = await BeginAsync([.. checks.Where(static check => check.Copy.Hold is null)]).ConfigureAwait(false);
        var before = deletions.Concat(FindDeletions(begun)).Where(pair => current.Contains(pair.Key) && pair.Key.Hold is null).ToList();
        var starts = await _session.Destination.DeleteRecordsAsync(before.ToDictionary(static pair => pair.Key.Partition, static pair => pair.Value))
            .ConfigureAwait(false);
        before.FindAll(pair => starts[pair.Key.Partition].IsSuccess).ForEach(static pair => pair.Key.OnDeleted(pair.Value));
        Topics.DeletionErrors = [.. starts.Failures.Select(static failure => failure.Value.Message)];

        Dictionary<PartitionCopy, long> FindDeletions(IEnumerable<PartitionCopy> copies) => copies
            .Select(static copy => (Copy: copy, Before: copy.FindDeletion())).Where(static one => one.Before is not null)
            .ToDictionary(static one => one.Copy, static one => one.Before!.Value);
    }

    private async Task<List<PartitionCopy>> BeginAsync(PartitionCheck[] checks)
    {
        CopyStep[] steps = Array.ConvertAll(checks, static check => check.Copy.Begin(check));
        try
        {
            // An empty append would fail whenever another run is busy, and this one would never learn how far the copy is.
            CopyStep[] skips = Array.FindAll(steps, static step => !step.Batches.IsEmpty);
            CopyResult[] results = await _session.Destination.AppendAsync(
                Array.ConvertAll(skips, static step => step.Cursor.Copy.Append(step.Batches)), _session.Stop).ConfigureAwait(false);
            var failed = skips.Zip(results).Where(static pair => pair.Second.Error != ErrorCode.None || pair.Second.LogEnd != pair.First.Batches.End).ToList();
            foreach (var (step, result) in failed)
            {
                step.Cursor.Copy.Fail(_session.Destination.WriteError(step.Cursor.Copy.Partition.Topic, result).Message);
            }

            List<CopyStep> begun = [.. steps.Except(failed.Select(static pair => pair.First))];
            begun.ForEach(static step => step.Cursor.Copy.Follow(step));
            begun.ForEach(step => _lanes.Open(step.Cursor.Leader.Broker));
            return begun.ConvertAll(static step => step.Cursor.Copy);
        }
        finally
        {
            Array.ForEach(steps, static step => step.Batches.Dispose());
        }
    }

    /// <summary>Notices a topic that has ended, or a destination that has lost records, even if nothing is being appended.</summary>
    private Task ProbeAsync() => ProbeAsync(
        [.. Topics.Copies.Select(static copy => (Copy: copy, End: copy.EndIfReached(0, afterMs: -1))).Where(static one => one.End is not null)], isExact: false);

    private async Task ProbeAsync(List<(PartitionCopy Copy, long? End)> known, bool isExact)
    {
        CopyResult[] results = await _session.Destination.AppendAsync(known.ConvertAll(static one => one.Copy.Append(null)), _session.Stop)
            .ConfigureAwait(false);
        foreach (var ((copy, end), result) in known.Zip(results))
        {
            if (result.Error != ErrorCode.None || result.LogEnd < end || (isExact && result.LogEnd > end))
            {
                bool isRoutine = result.Error is ErrorCode.None or ErrorCode.PolicyViolation;
                copy.Fail(isRoutine ? null : _session.Destination.WriteError(copy.Partition.Topic, result).Message);
            }
        }
    }

    private async Task ReadGroupsAsync()
    {
        GroupSnapshot? previous = Latest;
        Latest = null;
        long readMs = _session.Clock.Now.WallMs;
        var groups = await _source.GroupsAsync(static id => id != MirrorProgress.Group).ConfigureAwait(false);
        ClusterFacts topics = await _source.DescribeAsync().ConfigureAwait(false);
        PartitionCopy[] copies = [.. Topics.Copies.Where(static copy => copy.Plan.Action == TopicAction.Copy)];
        PartitionCopy[] led = Array.FindAll(copies, copy => topics.HasLeader(copy.Partition));
        Array.ForEach(led, copy => copy.OnLeader(topics.Topics[copy.Partition.Topic].Leaders[copy.Partition.Partition]));
        var ends = await _source.OffsetsAsync(Array.ConvertAll(led, static copy => copy.Partition), LogBound.End).ConfigureAwait(false);
        foreach (PartitionCopy copy in copies.Where(copy => ends.GetValueOrDefault(copy.Partition) is { IsSuccess: true }))
        {
            copy.OnEndListed(ends[copy.Partition].Value);
        }

        // The output for these offsets may be in a topic or partition that has no copy yet.
        if (!Topics.Covers(topics))
        {
            _wantsSurvey = true;
            return;
        }

        var awaited = copies.Where(static copy => copy.Hold is null).ToDictionary(
            static copy => copy, copy => (ends.GetValueOrDefault(copy.Partition) ?? throw _source.NoLeader(copy.Partition)).Value);

        // No broker lists the groups of such a partition, and none reports an error. The others are copied all the same.
        bool lacksGroups = topics.Topics.GetValueOrDefault(TopicName.ConsumerOffsets)?.Leaders.Any(static leader => leader.Broker < 0) == true;
        Latest = GroupSnapshot.Of(groups, awaited, _session.Clock.Now.ElapsedMs, previous) with { ReadMs = lacksGroups ? 0 : readMs };
        _oldestUnwritten ??= Latest;
        if (lacksGroups)
        {
            throw _source.Error(
                "list all groups", "", ErrorCode.CoordinatorNotAvailable, $"a partition of {TopicName.ConsumerOffsets} has no leader");
        }

        // A partition that no group reads has no offsets to wait for.
        HashSet<TopicPartition> consumed = [.. groups.SelectMany(static group => group.Offsets.Keys)];
        MarkOffsetsCopied(awaited.Keys.Where(copy => !consumed.Contains(copy.Partition)), readMs);
    }

    private async Task WriteGroupsAsync()
    {
        if (_oldestUnwritten is null)
        {
            return;
        }

        // The offsets of a replaced partition may be those of another topic, and its successor was not waited for.
        HashSet<PartitionCopy> current = [.. Topics.Copies];
        if (!_oldestUnwritten.Ends.Keys.All(current.Contains) || Latest?.Ends.Keys.All(current.Contains) == false)
        {
            _oldestUnwritten = null;
            Latest = null;
            return;
        }

        // Under steady writes a slow copy never reaches the latest ends, so the oldest ones are kept.
        GroupSnapshot snapshot = Latest?.FindReachedEnds() is null ? _oldestUnwritten : Latest;
        if (snapshot.FindReachedEnds() is null)
        {
            return;
        }

        await ProbeAsync().ConfigureAwait(false);
        if (snapshot.FindReachedEnds() is { } ends)
        {
            await Groups.WriteAsync(snapshot, ends).ConfigureAwait(false);
            MarkOffsetsCopied(snapshot.Ends.Keys.Where(copy => Groups.Errors.Count == 0 && ends.ContainsKey(copy.Partition)), snapshot.ReadMs);
            Written = snapshot;
            _oldestUnwritten = ReferenceEquals(snapshot, Latest) ? null : Latest;
        }
    }
}
