using Barnabas.Protocol.Errors;
using Barnabas.Threading;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// A client that waits for an answer and gets exactly one. A shard passes it to <see cref="Decision.Reply{TResponse}"/>, in the same call or a later
/// one. Owned by the shard's loop; anyone may await <see cref="Answer"/>.
/// </summary>
internal sealed class PendingReply<TResponse> : IPendingReply
    where TResponse : class
{
    private readonly Completion<CoordinatorAnswer<TResponse>> _completion;

    public PendingReply()
        : this(Threads.System)
    {
    }

    internal PendingReply(Threads threads) => _completion = new(threads);

    public Task<CoordinatorAnswer<TResponse>> Answer => _completion.Task;

    public bool IsAnswered { get; private set; }

    /// <summary>Sends the response. Only the runtime calls this, because a shard's replies must wait until their records are committed.</summary>
    public void Complete(TResponse response) => Give(new(ErrorCode.None, response));

    public void Fail(ErrorCode error) => Give(new(error, null));

    private void Give(CoordinatorAnswer<TResponse> answer)
    {
        // The task follows later if its owner continues elsewhere.
        IsAnswered = true;
        _completion.Complete(answer);
    }
}
