using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Network.Connecting;

/// <summary>A request queued or in flight on a <see cref="KafkaConnection"/>. The connection's lock guards everything except the task.</summary>
/// <param name="frame">Owned by the connection.</param>
/// <param name="expectsResponse">Whether the broker responds to the request.</param>
/// <param name="timeout">In ticks of the time provider.</param>
/// <param name="threads">Runs the continuations of the task.</param>
/// <param name="receiver">Receives the response instead of the task; null if the task is used.</param>
internal sealed class OutboundRequest(MessageWriter frame, bool expectsResponse, long timeout, Threads threads, IResponseReceiver? receiver = null)
{
    private volatile bool _isAbandoned;

    /// <summary>Completes with the response, or with null once the request is sent if it has none. Null if a receiver is used.</summary>
    public Completion<ResponseFrame?>? Answer { get; } = receiver is null ? new(threads) : null;

    public MessageWriter Frame { get; } = frame;

    public bool ExpectsResponse { get; } = expectsResponse;

    public long Timeout { get; } = timeout;

    /// <summary>Timestamp of the time provider: the time of sending plus the timeout.</summary>
    public long Deadline { get; set; }

    public int CorrelationId { get; set; }

    /// <summary>Set when the caller has stopped waiting: if the request is still unsent, it is dropped.</summary>
    public bool IsAbandoned { get => _isAbandoned; set => _isAbandoned = value; }

    public void Complete(ResponseFrame? response)
    {
        if (receiver is not null)
        {
            receiver.OnResponse(response!);
        }
        else if (!Answer!.Value.Complete(response))
        {
            response?.Dispose();
        }
    }

    public void Fail(IOException failure)
    {
        receiver?.OnFailure(failure);
        Answer?.Fail(failure);
    }
}
