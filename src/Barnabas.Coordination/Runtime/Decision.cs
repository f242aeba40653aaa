using Barnabas.Coordination.Catalog;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The consequences of one event. A shard writes them down, and its runtime carries them out: it appends the records as one batch, replays them and
/// then sets the timers. Once these and all earlier records are committed, it sends the replies and runs <see cref="OnCommitted"/>. If the append
/// fails, nothing is replayed, no timer is set, the replies carry the error, and <see cref="OnFailed"/> runs. Owned by the shard's loop, for one
/// event.
/// </summary>
internal sealed class Decision(long nowMs, ITopicCatalog topics)
{
    // Most decisions use two of these lists, for one element each.
    private List<CoordinatorRecord>? _records;
    private List<TimerChange>? _timers;
    private List<GivenReply>? _replies;
    private List<Action<Decision>>? _committed;
    private List<Action<Decision, ErrorCode>>? _failed;
    private List<BackgroundWork>? _background;
    private List<AwaitedWork>? _awaited;

    /// <summary>Milliseconds since the epoch.</summary>
    public long NowMs { get; } = nowMs;

    public ITopicCatalog Topics { get; } = topics;

    /// <summary>Milliseconds of a monotonic clock, for timeouts. Meaningless to another shard, so it is never recorded.</summary>
    internal long ElapsedMs { get; init; } = nowMs;

    /// <summary>The timers that earlier decisions have set, with deadlines in <see cref="ElapsedMs"/>.</summary>
    internal ShardTimers? EarlierTimers { private get; init; }

    /// <summary>How long the shard's latest records took from their decision until their commit; 0 before the first.</summary>
    internal long LatestCommitMs { get; init; }

    /// <summary>The size of the largest batch that the partition accepts.</summary>
    internal int MaxBatchBytes { get; init; } = int.MaxValue;

    public IReadOnlyList<CoordinatorRecord> Records => OrEmpty(_records);

    public IReadOnlyList<TimerChange> Timers => OrEmpty(_timers);

    public IReadOnlyList<GivenReply> Replies => OrEmpty(_replies);

    public IReadOnlyList<Action<Decision>> Committed => OrEmpty(_committed);

    public IReadOnlyList<Action<Decision, ErrorCode>> Failed => OrEmpty(_failed);

    public IReadOnlyList<BackgroundWork> Background => OrEmpty(_background);

    /// <summary>Null if there is none, as in nearly all decisions.</summary>
    internal IReadOnlyList<AwaitedWork>? Awaited => _awaited;

    /// <summary>How many records there are to append, markers included.</summary>
    internal int RecordCount => Outcome is null ? Records.Count : 1;

    /// <summary>The transactional producer that the records belong to. They take effect when its transaction commits.</summary>
    internal TransactionalProducer? Producer { get; private set; }

    /// <summary>The end of a transaction, which is then all that the decision records.</summary>
    internal TransactionOutcome? Outcome { get; private set; }

    public void Append(CoordinatorRecord record) => (_records ??= new(1)).Add(record);

    /// <summary>Makes the records part of a producer's transaction.</summary>
    internal void AppendWithin(TransactionalProducer producer) => Producer = producer;

    /// <summary>Appends the marker that ends a transaction.</summary>
    internal void EndTransaction(TransactionOutcome outcome) => Outcome = outcome;

    public void Reply<TResponse>(PendingReply<TResponse> to, TResponse response)
        where TResponse : class => (_replies ??= new(1)).Add(new(to, () => to.Complete(response), response));

    /// <summary>Sets or moves a timer.</summary>
    public void SetTimer(TimerKey timer, long delayMs) => (_timers ??= new(1)).Add(new(timer, NowMs + delayMs));

    public void CancelTimer(TimerKey timer) => (_timers ??= new(1)).Add(new(timer, null));

    /// <summary>How long ago an earlier decision set a timer with this delay; 0 if the timer is not set.</summary>
    internal int AgeOf(TimerKey timer, int delayMs) =>
        EarlierTimers?.DeadlineOf(timer) is { } deadline ? (int)Math.Clamp(ElapsedMs - (deadline - delayMs), 0, int.MaxValue) : 0;

    /// <summary>Continues with a new decision once the records are committed.</summary>
    public void OnCommitted(Action<Decision> next) => (_committed ??= new(1)).Add(next);

    /// <summary>
    /// Continues with a new decision if the event threw, if the records could not be appended, or if the partition was lost before they were committed.
    /// </summary>
    public void OnFailed(Action<Decision, ErrorCode> next) => (_failed ??= new(1)).Add(next);

    /// <summary>Runs a computation on immutable values outside the loop, then continues on the loop with a new decision.</summary>
    /// <param name="work">The computation.</param>
    /// <param name="next">Receives the result.</param>
    /// <param name="failed">Runs if the computation throws, which is also logged, so that nobody waits for its result forever.</param>
    public void Compute<T>(Func<T> work, Action<Decision, T> next, Action<Decision> failed) => (_background ??= new(1)).Add(new(
        () =>
        {
            T result = work();
            return decision => next(decision, result);
        },
        failed));

    /// <summary>Like <see cref="Compute"/>, for a call that completes later and needs no thread. It starts once the records are appended, not committed.</summary>
    internal void Await<T>(Func<Task<T>> call, Action<Decision, T> next, Action<Decision> failed) => (_awaited ??= []).Add(new(
        async () =>
        {
            T result = await call().ConfigureAwait(false);
            return decision => next(decision, result);
        },
        failed));

    private static IReadOnlyList<T> OrEmpty<T>(List<T>? list) => list ?? (IReadOnlyList<T>)[];
}
