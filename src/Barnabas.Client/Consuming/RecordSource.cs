using System.Runtime.CompilerServices;
using Barnabas.Client.Clusters;

namespace Barnabas.Client.Consuming;

/// <summary>Returns records to the application: in batches by polls, or one by one in a loop. For the application's thread.</summary>
internal sealed class RecordSource<TKey, TValue>(
    ConsumerOptions options,
    ConcurrentUseGuard user,
    LoopSignal poll,
    PollCycle cycle,
    RecordReader<TKey, TValue> reader,
    AutoCommit autoCommit,
    ConsumerInterceptors<TKey, TValue> interceptors,
    ConsumerTelemetry telemetry,
    ConsumerMetrics metrics)
{
    /// <summary>Longest time that a <c>ReadAllAsync</c> loop runs on fetched records before it attends to commits and the group.</summary>
    private const int MaxRunMs = 1000;

    private readonly Func<ConsumerRecords<TKey, TValue>?> _read = reader.Read;
    private readonly Func<ConsumerRecord<TKey, TValue>?> _next = reader.Next;

    /// <summary>Belongs to the latest <c>ReadAllAsync</c> loop that has not ended.</summary>
    private YieldedRecords<TKey, TValue>? _loop;

    /// <inheritdoc cref="IKafkaConsumer{TKey, TValue}.PollAsync"/>
    public async ValueTask<ConsumerRecords<TKey, TValue>> PollAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        using ConcurrentUseGuard.Use use = Enter();
        using CancellationTokenRegistration registration = WakeOn(cancellation);
        long start = options.Time.GetTimestamp();
        if (await cycle.RunAsync(_read, timeout, cancellation).ConfigureAwait(false) is not { } read)
        {
            return ConsumerRecords<TKey, TValue>.Empty;
        }

        autoCommit.OnReturned(read);
        telemetry.OnPolled(read, start);
        metrics.OnPolled(read.Count);
        return interceptors.OnConsume(read);
    }

    /// <inheritdoc cref="KafkaConsumer{TKey, TValue}.ReadAgain"/>
    public ConsumerRecords<TKey, TValue> ReadAgain(IEnumerable<ConsumerRecord<byte[]?, byte[]?>> bytes) =>
        interceptors.OnConsume(new ConsumerRecords<TKey, TValue>(bytes.Select(reader.ReadAgain)));

    /// <inheritdoc cref="IKafkaConsumer{TKey, TValue}.ReadAllAsync"/>
    public async IAsyncEnumerable<ConsumerRecord<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using CancellationTokenRegistration registration = WakeOn(cancellation);
        var given = new YieldedRecords<TKey, TValue>(telemetry, metrics, options.Time);
        YieldedRecords<TKey, TValue>? outer = _loop;
        _loop = given;
        try
        {
            while (true)
            {
                if (_loop != given)
                {
                    throw new InvalidOperationException("Another loop over ReadAllAsync has started on this consumer, and would take records away from this one. Use one consumer for each loop.");
                }

                ConsumerRecord<TKey, TValue> record = TakeNext() ?? await WaitForNextAsync(given, cancellation).ConfigureAwait(false);
                given.Add(record);
                autoCommit.OnReturned();
                if (interceptors.IsEmpty)
                {
                    yield return record;
                    continue;
                }

                foreach (var seen in interceptors.OnConsume(new([record])))
                {
                    yield return seen;
                }
            }
        }
        finally
        {
            _loop = _loop == given ? outer : _loop;
            given.Report();
        }
    }

    /// <summary>The next record if it has been fetched; null if not, or if the poll has other work to do first.</summary>
    private ConsumerRecord<TKey, TValue>? TakeNext()
    {
        if (cycle.IsDue)
        {
            return null;
        }

        using ConcurrentUseGuard.Use use = user.Enter();
        autoCommit.OnAsked();
        return reader.Next();
    }

    private async ValueTask<ConsumerRecord<TKey, TValue>> WaitForNextAsync(YieldedRecords<TKey, TValue> given, CancellationToken cancellation)
    {
        given.Report();
        using ConcurrentUseGuard.Use use = Enter();
        long start = options.Time.GetTimestamp();
        ConsumerRecord<TKey, TValue>? record = await cycle.RunAsync(_next, Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false);
        given.Begin(start);
        cycle.Schedule(MaxRunMs);
        return record!;
    }

    /// <summary>The application asks for records, so it has finished with the previous ones.</summary>
    private ConcurrentUseGuard.Use Enter()
    {
        ConcurrentUseGuard.Use use = user.Enter();
        reader.Settle(isDone: true);
        autoCommit.OnAsked();
        return use;
    }

    private CancellationTokenRegistration WakeOn(CancellationToken cancellation) => cancellation.UnsafeRegister(static poll => ((LoopSignal)poll!).Signal(), poll);
}
