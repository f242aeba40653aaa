using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Network.Brokers;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// One term of this node as the active controller: makes decisions and appends their records, and replies once these are committed. Decisions build on each other
/// before they are committed, so the whole state is dropped at the end of the term. Owned by the controller loop.
/// </summary>
internal sealed class ControllerTerm
{
    /// <summary>For decisions that need not be atomic, as in Apache Kafka.</summary>
    internal const int MaxRecordsPerBatch = 10_000;

    private readonly IQuorum _quorum;
    private readonly Controller _controller;
    private readonly MetadataFollower _metadata;
    private readonly Threads _threads;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly int _epoch;
    private readonly Queue<Pending> _pending = new();

    public ControllerTerm(IQuorum quorum, Controller controller, MetadataFollower metadata, Threads threads, TimeProvider time, ILogger logger)
    {
        _quorum = quorum;
        _controller = controller;
        _metadata = metadata;
        _threads = threads;
        _time = time;
        _logger = logger;
        _epoch = quorum.Leader.Epoch;
        controller.Reset(metadata.Replayed);
    }

    /// <summary>Whether the term has begun with the decision that gives every broker a fresh session. Before that, all brokers would look dead.</summary>
    public bool IsActive { get; set; }

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Lets the controller decide, and appends the records. They are committed after the next flush. If a broker with very many partitions leaves, its partitions
    /// take several batches, so that no node has to fetch and apply them all at once.
    /// </summary>
    /// <returns>Whether all records were appended.</returns>
    /// <exception cref="RaftStorageException">The disk failed to write the records, and another voter could take over.</exception>
    public bool Decide(ControllerWork work)
    {
        long now = Now;
        VersionedRecord[][] batches = [];
        bool isDecided = Succeeds(work, () =>
        {
            var context = new ControllerContext(now, _quorum.NextOffset) { MonotonicMs = _time.MonotonicMs, AwaitsCommit = true };
            IReadOnlyList<VersionedRecord> records = work.Decide(_controller, context);
            _threads.Charge(records.Count);
            batches = work.IsAtomic || records.Count <= MaxRecordsPerBatch ? [[.. records]] : [.. records.Chunk(MaxRecordsPerBatch)];
        });
        for (int i = 0; isDecided && i < batches.Length; i++)
        {
            VersionedRecord[] batch = batches[i];
            long offset = _quorum.NextOffset;
            long bytes = 0;
            MetadataChange? change = null;
            if (batch.Length > 0)
            {
                if (!Succeeds(work, () => (offset, bytes) = Append(batch)))
                {
                    return false;
                }

                if (offset < 0)
                {
                    // The quorum has moved on during the decision, which fails with the others at the end of the term.
                    _pending.Enqueue(new Pending(long.MaxValue, [], now, 0, null, work));
                    return false;
                }

                change = _controller.Replay(batch, offset, _epoch, now);
                _threads.Charge(batch.Length);
            }

            _pending.Enqueue(new Pending(offset, batch, now, bytes, change, i == batches.Length - 1 ? work : null));
        }

        return isDecided;
    }

    /// <summary>Publishes and completes the decisions whose records are all below an offset.</summary>
    public void Complete(long committedOffset)
    {
        while (_pending.TryPeek(out Pending pending) && pending.Offset + pending.Records.Count <= committedOffset)
        {
            _pending.Dequeue();
            if (pending.Records.Count > 0 && !_metadata.TryAdopt(pending.Change, pending.Bytes))
            {
                _metadata.Replay(pending.Records, pending.Offset, _epoch, pending.Timestamp, pending.Bytes);
            }

            pending.Work?.Complete();
        }

        // A decision whose records could not be appended has been answered too, although its offset is never reached.
        _controller.OnCommitted(_pending.Count == 0 ? long.MaxValue : committedOffset, _time.MonotonicMs);
    }

    /// <summary>Fails the decisions that are not committed. A later controller may still commit their records.</summary>
    public void End(Exception reason)
    {
        while (_pending.TryDequeue(out Pending pending))
        {
            pending.Work?.Fail(reason);
        }
    }

    /// <summary>If the controller cannot decide or the records cannot be appended, the state is unchanged, and only this request fails.</summary>
    private bool Succeeds(ControllerWork work, Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (RaftStorageException e) when (e.IsDiskFailure && _quorum.Describe().Voters.Count > 1)
        {
            // An active controller that cannot write would keep the whole cluster from electing leaders, even for the partitions on the same full disk.
            work.Fail(e);
            throw;
        }
        catch (Exception e)
        {
            ControllerLog.RequestFailed(_logger, e);
            work.Fail(e);
            return false;
        }
    }

    /// <summary>The offset is negative if <see cref="QuorumLoop.Append"/> has refused the batch.</summary>
    private (long Offset, long Bytes) Append(VersionedRecord[] batch)
    {
        ReadOnlyMemory<byte>[] values = Array.ConvertAll(batch, static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record));
        long lastOffset = _quorum.Append(values);
        return (lastOffset - batch.Length + 1, values.Sum(static value => (long)value.Length));
    }

    /// <summary>A batch, and the decision that it completes; the decision is null if more of its batches follow.</summary>
    private readonly record struct Pending(
        long Offset, IReadOnlyList<VersionedRecord> Records, long Timestamp, long Bytes, MetadataChange? Change, ControllerWork? Work);
}
