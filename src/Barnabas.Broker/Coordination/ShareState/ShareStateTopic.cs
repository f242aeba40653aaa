using Barnabas.Broker.Topics;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;

namespace Barnabas.Broker.ShareState;

/// <summary>Creates <c>__share_group_state</c> on first use. All callers share one attempt, and attempts are at least a second apart. Thread-safe.</summary>
internal sealed class ShareStateTopic(AutoTopicCreation creation, Threads threads, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task<ErrorCode>? _attempt;
    private long _started;

    /// <summary>Returns the controller's error, if it refused.</summary>
    public Task<ErrorCode> CreateAsync()
    {
        lock (_gate)
        {
            if (_attempt is null || (_attempt.IsCompleted && time.GetElapsedTime(_started) >= Interval))
            {
                (_started, _attempt) = (time.GetTimestamp(), AttemptAsync());
            }

            return threads.Share(_attempt);
        }
    }

    private async Task<ErrorCode> AttemptAsync()
    {
        // Leaves the lock.
        await threads.Yield().ConfigureAwait(false);
        return (await creation.CreateAsync([TopicName.ShareGroupState]).ConfigureAwait(false)).GetValueOrDefault(TopicName.ShareGroupState);
    }
}
