using Barnabas.Threading;

namespace Barnabas.Broker.Background;

/// <summary>
/// Runs one round of some work at a time. A caller gets the result of a round that began after its call, so the result is never older than the call, and all
/// callers that arrive during one round share the next. Thread-safe.
/// </summary>
internal sealed class SharedRounds<T>(string name, NodeTasks tasks, Func<Task<T>> round)
{
    private readonly Lock _gate = new();
    private Completion<T>? _next;
    private bool _isRunning;

    public Task<T> NextAsync()
    {
        Task<T> result;
        bool starts;
        lock (_gate)
        {
            result = (_next ??= new Completion<T>(tasks.Threads)).Task;
            (starts, _isRunning) = (!_isRunning, true);
        }

        if (starts)
        {
            tasks.Start(name, RunAsync);
        }

        return result;
    }

    private async Task RunAsync()
    {
        while (Take() is { } waiting)
        {
            try
            {
                waiting.Complete(await round().ConfigureAwait(false));
            }
            catch (Exception failure)
            {
                waiting.Fail(failure);
            }
        }
    }

    private Completion<T>? Take()
    {
        lock (_gate)
        {
            (var waiting, _next) = (_next, null);
            _isRunning = waiting is not null;
            return waiting;
        }
    }
}
