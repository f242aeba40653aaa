using Barnabas.Broker.Background;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Registry;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// This broker's copy of the registry. It reads from the leader of <c>_schemas</c>, so it works the same with or without a replica of its own. Thread-safe: only
/// a round changes the copy, and one runs at a time.
/// </summary>
internal sealed class RegistryFollower
{
    private const int LoggedOddRecords = 100;

    private readonly RegistryContext _context;
    private readonly RegistryMemory _memory;
    private readonly SharedRounds<CatchUp> _rounds;
    private volatile RegistrySnapshot _snapshot = RegistrySnapshot.Empty;
    private int _oddRecords;

    public RegistryFollower(RegistryContext context, RegistryMemory memory)
    {
        _context = context;
        _memory = memory;
        _rounds = new("reading the schema registry", context.Tasks, GuardedRoundAsync);
    }

    /// <summary>What this broker knows without asking. It may be behind, but is never that of a deleted topic.</summary>
    public RegistryState Known => _snapshot is var snapshot && snapshot.TopicId == _context.Topic.Current?.Id ? snapshot.State : RegistryState.Empty;

    /// <summary>Tries once to get every write that any broker has acknowledged so far.</summary>
    public Task<CatchUp> CatchUpAsync() =>
        _snapshot is var snapshot && _context.Topic.Current is { } topic && topic.Id == snapshot.TopicId && _context.Replica.EndsAt(topic, snapshot.End)
            ? Task.FromResult(new CatchUp(snapshot, snapshot.Error))
            : _rounds.NextAsync();

    /// <summary>Keeps the copy fresh until the broker stops, so that a deletion also reaches the answers that do not wait for the leader.</summary>
    public async Task RefreshAsync()
    {
        while (!_context.Stopping.IsCancellationRequested)
        {
            await _context.Tasks.DelayAsync(RegistryTimeouts.Refresh).ConfigureAwait(false);
            if (_context.Topic.Current is not null)
            {
                await _rounds.NextAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task<CatchUp> GuardedRoundAsync()
    {
        try
        {
            return _context.Stopping.IsCancellationRequested ? Behind("the broker is stopping") : await RoundAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_context.Stopping.IsCancellationRequested)
        {
            return Behind("the broker is stopping");
        }
        catch (InvalidRecordsException damage)
        {
            return Behind($"{SchemasTopic.Name} cannot be read: {damage.Message.TrimEnd('.')}");
        }
        catch (Exception failure)
        {
            RegistryLog.Failed(_context.Logger, failure, $"read {SchemasTopic.Name}");
            return Behind($"{SchemasTopic.Name} cannot be read; see the broker's log");
        }
    }

    private async Task<CatchUp> RoundAsync()
    {
        var topic = _context.Topic.Current;
        if (_snapshot.TopicId != Guid.Empty && _snapshot.TopicId != topic?.Id)
        {
            RegistryLog.Deleted(_context.Logger, _snapshot.State.SchemaCount);
            Publish(RegistrySnapshot.Empty);
        }

        return topic is null ? new(RegistrySnapshot.Empty, await _context.Topic.CheckAbsenceAsync().WaitAsync(_context.Stopping).ConfigureAwait(false))
            : _context.Topic.FindError() is { } error ? Behind(error)
            : topic.Partitions[0].Leader < 0 ? Behind($"{SchemasTopic.Name} has no leader")
            : await ReadAsync(topic).ConfigureAwait(false);
    }

    private async Task<CatchUp> ReadAsync(TopicImage topic)
    {
        long nowMs = _context.Node.Time.MonotonicMs;
        var blank = RegistrySnapshot.Empty with { TopicId = topic.Id };
        var copy = _snapshot.TopicId == topic.Id ? _snapshot : blank;
        var page = await ReadPageAsync(topic, copy, needsProof: true).ConfigureAwait(false);
        bool isTruncated = page.Error == ErrorCode.OffsetOutOfRange;
        bool mayMissTombstones = page.Number > copy.End && _context.Node.Time.MonotonicMs - copy.ReadAtMs >= _context.Topic.DeleteRetentionMs;
        if (copy.Next > 0 && (isTruncated || mayMissTombstones))
        {
            if (isTruncated)
            {
                RegistryLog.Truncated(_context.Logger, copy.Next);
                Publish(blank);
            }

            copy = blank;
            page = await ReadPageAsync(topic, copy, needsProof: true).ConfigureAwait(false);
        }

        var (end, doubt) = (page.Number, page.Message);
        while (page.Error == ErrorCode.None && !page.Data.IsEmpty)
        {
            var before = copy;
            copy = await _context.Disk.Run(() => before.After(page.Data, _context.Batches, OnOddRecord)).ConfigureAwait(false);
            if (copy.Next >= end)
            {
                break;
            }

            _context.Stopping.ThrowIfCancellationRequested();
            page = copy.Next > before.Next
                ? await ReadPageAsync(topic, copy, needsProof: false).ConfigureAwait(false)
                : throw new InvalidRecordsException($"There is no complete batch at offset {copy.Next}.");
        }

        if (page.Error != ErrorCode.None)
        {
            return Behind(page.Message!);
        }

        if (_snapshot.TopicId != topic.Id)
        {
            RegistryLog.Loaded(_context.Logger, copy.State.SchemaCount, copy.State.SubjectCount, end);
        }

        Publish(copy with { End = Math.Max(Math.Max(copy.End, copy.Next), end), ReadAtMs = nowMs });
        return new(_snapshot, doubt ?? copy.Error);
    }

    private async Task<RegistryReply> ReadPageAsync(TopicImage topic, RegistrySnapshot copy, bool needsProof)
    {
        var partition = topic.Partitions[0];
        RegistryQuery query = new(RegistryQueryKind.Read, topic.Id, partition.LeaderEpoch) { Offset = copy.Next, LastEpoch = copy.LastEpoch, NeedsProof = needsProof };
        var reply = await _context.Peers.AskAsync(partition.Leader, query).WaitAsync(_context.Stopping).ConfigureAwait(false);
        if (!reply.IsIgnored)
        {
            return reply;
        }

        // Apache Kafka does not prove that it still leads, so this broker asks the followers itself.
        int[] followers = needsProof ? [.. partition.Isr.Remove(partition.Leader)] : [];
        string? doubt = await _context.Proof.FindErrorAsync(topic.Id, partition.LeaderEpoch, followers, followers.Length).ConfigureAwait(false);
        reply = await _context.Apache.ReadAsync(partition.Leader, query).ConfigureAwait(false);
        return reply with { Message = reply.Message ?? doubt };
    }

    private CatchUp Behind(string reason) => new(_snapshot, reason);

    private void Publish(RegistrySnapshot snapshot)
    {
        _snapshot = snapshot;
        _context.Metrics.OnState(snapshot.State.SubjectCount, snapshot.State.SchemaCount);
        _context.Metrics.OnSize(snapshot.State.Bytes, _memory.MaxStoredBytes);
        _memory.Hold(snapshot.State);
    }

    private void OnOddRecord(long offset, string problem)
    {
        if (_oddRecords < LoggedOddRecords)
        {
            _oddRecords++;
            RegistryLog.OddRecord(_context.Logger, offset, problem);
        }
    }
}
