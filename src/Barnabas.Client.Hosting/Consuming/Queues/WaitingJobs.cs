using System.Collections.Concurrent;
using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>The failed jobs that a service still holds, for their backoff or their dead letter, without a worker. Thread-safe.</summary>
internal sealed class WaitingJobs
{
    internal const int MaxJobs = 1024;
    internal const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>The timestamp of each job, by the task that settles it.</summary>
    private readonly ConcurrentDictionary<Task, long> _jobs = [];
    private readonly TaskCompletionSource _faulted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _bytes;

    public bool IsFull => Volatile.Read(ref _bytes) >= MaxBytes;

    public long? OldestTimestamp => _jobs.Min(static job => (long?)job.Value);

    /// <summary>Completes when a job has ended with an exception, which <see cref="SettledAsync"/> throws.</summary>
    public Task Faulted => _faulted.Task;

    /// <summary>Completes when the job's worker is free: at once, or with <paramref name="settling"/> if there is no room.</summary>
    public Task AddAsync(ConsumerRecord<byte[]?, byte[]?> record, Task settling)
    {
        if (settling.IsCompleted || IsFull)
        {
            return settling;
        }

        // Small jobs count as larger ones, so that one sum bounds their number too.
        long bytes = Math.Max((long)record.SerializedKeySize + record.SerializedValueSize, MaxBytes / MaxJobs);
        Interlocked.Add(ref _bytes, bytes);
        _jobs[settling] = record.Timestamp;
        _ = RemoveAsync(settling, bytes);
        return Task.CompletedTask;
    }

    /// <summary>Call when the workers have ended.</summary>
    public Task SettledAsync() => Task.WhenAll(_jobs.Keys);

    private async Task RemoveAsync(Task settling, long bytes)
    {
        await settling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!settling.IsCompletedSuccessfully)
        {
            _faulted.TrySetResult();
            return;
        }

        _jobs.TryRemove(settling, out _);
        Interlocked.Add(ref _bytes, -bytes);
    }
}
