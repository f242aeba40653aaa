using Barnabas.Client.Errors;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>The settlements between two calls of <c>CommitAsync</c>. Guarded by the loop's lock.</summary>
internal sealed class CommitRound
{
    private TaskCompletionSource? _done;
    private CommitRound? _next;
    private KafkaException? _failure;
    private int _failures;
    private int _pending;

    public void Begin() => _pending++;

    public void End(KafkaException? failure)
    {
        _failure ??= failure;
        _failures += failure is null ? 0 : 1;
        for (CommitRound? round = this; round is not null && --round._pending == 0 && round._done is not null; round = round._next)
        {
            round._done.Complete(
                round._failure?.Told($"The settlement of {round._failures} records has failed, so they may be delivered again. {round._failure.Message}"));
        }
    }

    /// <summary>Returns a task for the end of this round. The next round does not end before it.</summary>
    public Task Close(CommitRound next)
    {
        (_done, _next) = (Promises.Create(), next);
        next.Begin();
        Begin();
        End(null);
        return _done.Task;
    }
}
