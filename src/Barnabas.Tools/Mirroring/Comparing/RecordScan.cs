using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Comparing;

/// <summary>Reads the committed records between two offsets, without markers. For one pass by one task.</summary>
internal sealed class RecordScan(LogSide side, long from, long to) : IDisposable
{
    private const int FetchBytes = 4 << 20;
    private const int PinnedFetchBytes = 128 << 10;

    /// <summary>The markers and aborted batches after the record that was returned before the current one.</summary>
    private readonly Queue<(long First, long Last)> _withoutRecords = new();

    private long _returned = -1;
    private Leader _leader = side.Topic.Leaders[side.Index];
    private CopyBatches _fetched = new(from, from);
    private ReadOnlyMemory<byte> _rest;
    private BatchRecords? _batch;
    private RecordIterator _records;

    /// <summary>Whether the records of open and aborted transactions count too.</summary>
    public bool IsUncommitted { get; init; }

    /// <summary>No record below this offset is returned. It rises if the log's start overtakes the scan.</summary>
    public long Start { get; private set; } = from;

    private ReadThrottle? Throttle => side.IsSource ? side.Session.Throttle : null;

    /// <summary>Returns the next record, which is valid until the next call; null after the last.</summary>
    /// <exception cref="KafkaException">The records cannot be read.</exception>
    public async ValueTask<Record?> NextAsync()
    {
        ForgetBelow(_returned);
        while (true)
        {
            if (NextFetched() is { } record)
            {
                _returned = record.Offset;
                return record.Offset < to ? record : null;
            }

            if (_fetched.Position >= to)
            {
                return null;
            }

            await FetchPatientlyAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Whether an offset that the last step has passed belongs to a marker or an aborted batch. Unlike a gap that compaction
    /// has left, such an offset never had a committed record. Ask in rising order.
    /// </summary>
    public bool NeverHad(long offset)
    {
        ForgetBelow(offset);
        return _withoutRecords.TryPeek(out var next) && next.First <= offset;
    }

    public void Dispose()
    {
        _batch?.Dispose();
        _batch = null;
        _fetched.Dispose();
    }

    private void ForgetBelow(long offset)
    {
        while (_withoutRecords.TryPeek(out var next) && next.Last < offset)
        {
            _withoutRecords.Dequeue();
        }
    }

    private Record? NextFetched()
    {
        try
        {
            while (_batch is null || !_records.MoveNext())
            {
                _batch?.Dispose();
                _batch = null;
                if (_rest.IsEmpty)
                {
                    return null;
                }

                var header = new RecordBatchHeader(_rest.Span);
                if (!header.Attributes.IsControl)
                {
                    _batch = BatchRecords.Open(_rest, FetchedRecords.MaxBatchBytes);
                    _records = _batch.Value.GetEnumerator();
                }

                _rest = _rest[header.SizeInBytes..];
            }

            return _records.Current;
        }
        catch (InvalidRecordsException damage)
        {
            throw Error(ErrorCode.InvalidRecord, damage.Message);
        }
    }

    private async Task FetchPatientlyAsync()
    {
        MirrorSession session = side.Session;
        long deadlineMs = session.Clock.Now.ElapsedMs + session.Timing.MaxWaitMs;
        for (bool isRetry = false; ; isRetry = true)
        {
            try
            {
                if (isRetry)
                {
                    await session.TickAsync().ConfigureAwait(false);
                    await FindLeaderAsync().ConfigureAwait(false);
                }

                await FetchAsync().ConfigureAwait(false);
                session.OnRead?.Invoke(side, _rest.Length);
                if (Throttle is { } throttle)
                {
                    throttle.Count(_rest.Length, session.Clock.Now);
                    await throttle.WaitAsync(session.Stop).ConfigureAwait(false);
                }

                return;
            }
            catch (KafkaException e) when (e.IsRetriable && !side.IsPinned && session.Clock.Now.ElapsedMs < deadlineMs)
            {
                // The last error is thrown at the deadline.
            }
        }
    }

    private async Task FindLeaderAsync()
    {
        ClusterFacts cluster = await side.Cluster.DescribeAsync().ConfigureAwait(false);
        _leader = cluster.Topics.GetValueOrDefault(side.Topic.Name) is { } topic && topic.Id == side.Topic.Id && side.Index < topic.Leaders.Count
            ? topic.Leaders[side.Index]
            : throw Error(ErrorCode.InvalidTopicException, "it has been deleted");
    }

    private async Task FetchAsync()
    {
        long position = _fetched.Position;
        var wanted = new FetchFrom(side.Partition, side.Topic.Id, _leader.Epoch, position);
        int maxBytes = side.IsPinned ? PinnedFetchBytes : FetchBytes;
        var call = new FetchCall(_leader.Broker, [wanted], Throttle?.LimitFetch(maxBytes) ?? maxBytes) { IsUncommitted = IsUncommitted };
        using FetchReply reply = await side.Cluster.FetchAsync(call, side.Session.Stop).ConfigureAwait(false);
        var data = reply.Partitions.GetValueOrDefault(side.Partition);
        string? damage = null;
        if (data?.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            Start = Math.Max(Start, await side.BoundAsync(LogBound.Start).ConfigureAwait(false));
            Restart(Math.Max(position, Start));
        }
        else if (data is { ErrorCode: not ErrorCode.None })
        {
            throw Error(data.ErrorCode, message: null);
        }
        else if (data is not null)
        {
            Restart(position);
            damage = _fetched.AddFetched(data.Records.Memory, data.AbortedTransactions);
            _rest = _fetched.Bytes;
        }

        if (_fetched.Position == position)
        {
            throw damage is null
                ? Error(ErrorCode.OffsetNotAvailable, $"partition {side.Index} returns nothing at offset {position}")
                : Error(ErrorCode.InvalidRecord, $"the batch at offset {position} of partition {side.Index} is damaged");
        }
    }

    private void Restart(long position)
    {
        _fetched.Dispose();
        _fetched = new CopyBatches(position, position) { OnWithoutRecords = (first, last) => _withoutRecords.Enqueue((first, last)) };
    }

    private KafkaException Error(ErrorCode code, string? message) => side.Cluster.ReadError(side.Topic.Name, code, message);
}
