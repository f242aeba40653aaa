using Barnabas.Client.Errors;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>Tasks that may be completed under a lock.</summary>
internal static class Promises
{
    public static TaskCompletionSource Create() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>One failure concerns many records, so each task gets an exception of its own.</summary>
    public static void Complete(this TaskCompletionSource promise, KafkaException? failure)
    {
        if (failure is null)
        {
            promise.SetResult();
            return;
        }

        promise.SetException(failure.Told(failure.Message));
        // The failure has been logged, and the caller may have stopped waiting.
        _ = promise.Task.Exception;
    }
}
