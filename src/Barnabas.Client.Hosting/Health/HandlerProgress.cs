using System.Collections.Concurrent;
using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Health;

/// <summary>
/// Counts what a service's handlers achieve. Records that fail and are moved or skipped leave no lag, so a run of them counts
/// as waiting work until a record of their topic succeeds. Thread-safe.
/// </summary>
internal sealed class HandlerProgress(TimeProvider time)
{
    /// <summary>Fewer failing records are taken for bad ones, however often they are tried.</summary>
    private const int MinRecords = 3;

    /// <summary>A topic may get no further record that could succeed.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, FailureRun> _runs = [];
    private long _successes;
    private long _finished;

    public long Successes => Volatile.Read(ref _successes);

    /// <summary>Also rises when a record is given up, which lets those behind it advance.</summary>
    public long Finished => Volatile.Read(ref _finished);

    public IEnumerable<WaitingWork> Waiting =>
        from run in _runs
        where run.Value.Records.Length >= MinRecords && time.GetElapsedTime(run.Value.LastAt) < Memory
        let text = $"finishes no record of {run.Key}, because its handlers keep failing, last with {run.Value.Last.GetType().Name}"
        select new WaitingWork((run.Key, "failures"), new Trouble(text, run.Value.Last), run.Value.FirstAt);

    public void OnSucceeded(string topic)
    {
        Interlocked.Increment(ref _successes);
        Interlocked.Increment(ref _finished);
        if (_runs.ContainsKey(topic))
        {
            _runs.TryRemove(topic, out _);
        }
    }

    /// <summary>A record has been moved, released or skipped.</summary>
    public void OnFailed<TKey, TValue>(ConsumerRecord<TKey, TValue> record, Exception failure) => OnFailed(record.TopicPartition, record.Offset, failure);

    public void OnFailed(TopicPartition partition, long offset, Exception failure)
    {
        Interlocked.Increment(ref _finished);
        long now = time.GetTimestamp();
        (int, long)[] record = [(partition.Partition, offset)];
        _runs.AddOrUpdate(
            partition.Topic,
            _ => new FailureRun(record, failure, now, now),
            (_, run) => new FailureRun([.. run.Records.Union(record).Take(MinRecords)], failure, run.FirstAt, now));
    }

    private sealed record FailureRun((int Partition, long Offset)[] Records, Exception Last, long FirstAt, long LastAt);
}
