using Barnabas.Broker.Background;
using Barnabas.Threading;

namespace Barnabas.Broker.Backups;

/// <summary>Lets a round begin before its time. All who request one before it begins share it. Thread-safe.</summary>
internal sealed class RoundRequests(NodeTasks tasks)
{
    private readonly Lock _gate = new();
    private Completion _requested = new(tasks.Threads);
    private Completion<RoundReply> _ended = new(tasks.Threads);

    /// <summary>Returns the outcome of a round that begins after this call.</summary>
    public Task<RoundReply> RequestAsync()
    {
        lock (_gate)
        {
            _requested.Complete();
            return _ended.Task.WaitAsync(tasks.Stopping);
        }
    }

    /// <summary>Waits until the next round is due or requested. Its leader, the only caller, completes the result.</summary>
    public async Task<Completion<RoundReply>> NextAsync(TimeSpan dueIn)
    {
        Task waiting = _requested.Task.WaitAsync(dueIn > TimeSpan.Zero ? dueIn : TimeSpan.Zero, tasks.Time, tasks.Stopping);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await tasks.Threads.Yield().ConfigureAwait(false);
        tasks.Stopping.ThrowIfCancellationRequested();
        lock (_gate)
        {
            Completion<RoundReply> ended = _ended;
            _requested = new Completion(tasks.Threads);
            _ended = new Completion<RoundReply>(tasks.Threads);
            return ended;
        }
    }
}
