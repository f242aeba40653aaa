using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using System.Threading.Channels;
using Barnabas.Network.Brokers;
using Barnabas.Raft;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Threading;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// Gives a quorum a thread of its own, on which it answers the other nodes however long its listener works. To the listener's thread,
/// this is the quorum: calls take <paramref name="gate"/>, and the quorum's news wait for <see cref="DeliverNews"/>.
/// </summary>
/// <param name="quorum">Owned and disposed by this loop.</param>
/// <param name="gate">Held by whichever thread uses the quorum. So a disk that hangs in either thread silences it.</param>
/// <param name="threads">Runs the loop.</param>
/// <param name="time">Measures flushes.</param>
internal sealed class QuorumLoop(IQuorum quorum, Lock gate, Threads threads, TimeProvider time) : IQuorum, IPacedListener
{
    /// <summary>Committed batches beyond this wait in the log.</summary>
    public const int MaxQueuedBytes = 2 * 1024 * 1024;

    // Callers only wake the loop, so there is no need to do that on another thread.
    private readonly Channel<Action> _work = Channel.CreateUnbounded<Action>(
        new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });

    private readonly ConcurrentQueue<Action> _news = new();
    private IQuorumListener? _listener;
    private Task _running = Task.CompletedTask;
    private bool _isStarted;
    private long _queuedBytes;
    private int _isListenerWoken;
    private bool _needsFlush;
    private volatile bool _isHalted;
    private volatile ExceptionDispatchInfo? _failure;

    /// <summary>Makes the listener's thread call <see cref="DeliverNews"/>. Called on any thread.</summary>
    public required Action WakeListener { private get; init; }

    /// <summary>Takes the duration in ms of each flush of appended records, on the listener's thread.</summary>
    public required Action<long> OnFlushed { private get; init; }

    /// <summary>The leader that the listener was last told of.</summary>
    public LeaderAndEpoch Leader { get; private set; } = quorum.Leader;

    /// <summary>The quorum may append a change of its voters at any time, so a batch can land at a later offset.</summary>
    public long NextOffset => quorum.NextOffset;

    /// <summary>The records that were appended since the last call of <see cref="Flush"/>.</summary>
    public int UnflushedRecords { get; private set; }

    bool IPacedListener.IsFull => Volatile.Read(ref _queuedBytes) >= MaxQueuedBytes;

    private IQuorumListener Listener => _listener ?? throw new InvalidOperationException("The quorum has not started.");

    /// <summary>The listener gets what is on disk within this call, so a node that cannot load it never joins the others.</summary>
    public void Start(IQuorumListener listener)
    {
        _listener = listener;
        quorum.Start(this);
        _isStarted = true;
        _running = threads.Run("quorum", Run());
    }

    /// <summary>Runs an action on the quorum's thread, unless that has stopped. Thread-safe.</summary>
    public void Post(Action action) => _work.Writer.TryWrite(action);

    /// <summary>Passes on what the quorum has reported, and throws whatever has stopped the quorum.</summary>
    public void DeliverNews()
    {
        Interlocked.Exchange(ref _isListenerWoken, 0);
        DeliverQueued();
        if (quorum.Leader != Leader)
        {
            // Other threads already know of the new leader, and its report is about to be queued.
            AwaitStep();
            DeliverQueued();
        }

        _failure?.Throw();
    }

    /// <summary>Waits until the quorum has finished its current step, and has queued the news of that step.</summary>
    public void AwaitStep()
    {
        gate.Enter();
        gate.Exit();
    }

    /// <summary>Returns -1 and appends nothing if the term is over. The next <see cref="DeliverNews"/> then says why.</summary>
    public long Append(IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        lock (gate)
        {
            if (_failure is not null || quorum.Leader != Leader)
            {
                return -1;
            }

            long lastOffset = quorum.Append(records);
            _needsFlush = true;
            UnflushedRecords += records.Count;
            return lastOffset;
        }
    }

    public void Flush()
    {
        UnflushedRecords = 0;
        Post(FlushNow);
    }

    public OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records) =>
        quorum.WriteSnapshot(lastOffset, lastEpoch, lastTimestamp, records);

    public void CompleteSnapshot(OffsetAndEpoch id) => UnlessFailed(() => quorum.CompleteSnapshot(id));

    public void Clean() => UnlessFailed(quorum.Clean);

    public QuorumDescription Describe() => quorum.Describe();

    /// <summary>Completes when the thread has flushed the log, and has done what was posted before.</summary>
    public Task StopAsync()
    {
        Flush();
        _work.Writer.TryComplete();
        return _running;
    }

    /// <summary>Silences the quorum at once, because its listener has failed.</summary>
    public void Halt()
    {
        _isHalted = true;
        _work.Writer.TryComplete();
    }

    /// <summary>Call it after <see cref="StopAsync"/> has completed.</summary>
    public void Dispose() => quorum.Dispose();

    void IPacedListener.WhenDrained(Action resume) => Report(() => Post(resume));

    void IQuorumListener.OnSnapshot(Snapshot snapshot) => Report(() => Listener.OnSnapshot(snapshot));

    void IQuorumListener.OnCommitted(QuorumBatch batch)
    {
        Interlocked.Add(ref _queuedBytes, batch.SizeInBytes);
        Report(() =>
        {
            Interlocked.Add(ref _queuedBytes, -batch.SizeInBytes);
            Listener.OnCommitted(batch);
        });
    }

    void IQuorumListener.OnHighWatermark(long offset) => Report(() => Listener.OnHighWatermark(offset));

    void IQuorumListener.OnLeaderChange(LeaderAndEpoch leader) => Report(() =>
    {
        Leader = leader;
        Listener.OnLeaderChange(leader);
    });

    private IEnumerable<Task> Run()
    {
        while (true)
        {
            Task<bool> more = _work.Reader.WaitToReadAsync().AsTask();
            yield return more;
            if (_isHalted || !_work.Reader.TryRead(out Action? action))
            {
                yield break;
            }

            Do(action);
        }
    }

    private void Do(Action action)
    {
        lock (gate)
        {
            try
            {
                action();
            }
            catch (Exception failure)
            {
                _failure = ExceptionDispatchInfo.Capture(failure);
                Halt();
                WakeListener();
            }
        }
    }

    private void FlushNow()
    {
        long beganMs = time.MonotonicMs;
        quorum.Flush();
        if (_needsFlush)
        {
            _needsFlush = false;
            long durationMs = time.MonotonicMs - beganMs;

            // Not worth waking the listener.
            _news.Enqueue(() => OnFlushed(durationMs));
        }
    }

    private void UnlessFailed(Action action)
    {
        lock (gate)
        {
            _failure?.Throw();
            action();
        }
    }

    private void Report(Action news)
    {
        if (!_isStarted)
        {
            news();
            return;
        }

        _news.Enqueue(news);
        if (Interlocked.Exchange(ref _isListenerWoken, 1) == 0)
        {
            WakeListener();
        }
    }

    private void DeliverQueued()
    {
        while (_news.TryDequeue(out Action? news))
        {
            news();
        }
    }
}
